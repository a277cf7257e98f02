// The list of dead letters, with their errors and their buttons.

import { byId, element, keepChildren, setText } from './dom.js';
import { printable } from './folders.js';
import { timeOfDay } from './format.js';
import { deleteLetter, retryLetter } from './queues.js';

export class DeadLetters {
  #node;
  #onChanged;
  #doomed = null; // the dead letter about which the dialog asks

  /**
   * @param node returns the node to send requests to
   * @param onChanged called after a dead letter was retried or deleted
   */
  constructor(node, onChanged) {
    this.#node = node;
    this.#onChanged = onChanged;
    byId('letter-cancel').addEventListener('click', () => byId('letter-confirm').close());
    byId('letter-form').addEventListener('submit', () => this.#change(deleteLetter, this.#doomed, 'was deleted'));
  }

  show(letters, hasMore) {
    byId('letter-more').hidden = !hasMore;
    byId('letters-panel').hidden = letters.length === 0;
    keepChildren(byId('letters'), letters, ({ name, revision }) => `${revision} ${name}`, (letter) => this.#create(letter), () => {});
  }

  #create(letter) {
    const retry = element('button', { type: 'button', class: 'retry' }, 'Retry');
    const remove = element('button', { type: 'button', class: 'danger' }, 'Delete');
    retry.addEventListener('click', () => this.#change(retryLetter, letter, 'is back in its queue'));
    remove.addEventListener('click', () => this.#ask(letter));
    const facts = [printable(letter.queue), printable(letter.id), ...(letter.failedAt ? [timeOfDay(letter.failedAt)] : [])];
    const stack = element('details', {}, element('summary', {}, 'Details'), element('pre', {}, letter.details));
    stack.hidden = letter.details === '';
    return element(
      'li',
      {},
      element('div', {}, element('p', {}, letter.summary || 'No error is stored.'), element('p', { class: 'quiet' }, facts.join(' · ')), stack),
      element('div', { class: 'buttons' }, retry, remove),
    );
  }

  #ask(letter) {
    this.#doomed = letter;
    setText(byId('letter-id'), printable(letter.id));
    byId('letter-confirm').showModal();
    byId('letter-cancel').focus();
  }

  async #change(action, letter, result) {
    try {
      await action(this.#node(), letter);
      setText(byId('letter-note'), `The job ${printable(letter.id)} ${result}.`);
    } catch (failure) {
      setText(byId('letter-note'), failure.message);
    }

    this.#onChanged();
  }
}
