// The list of dead letters, with their content, their errors and their buttons.

import { byId, element, keepChildren, setText } from './dom.js';
import { printable } from './folders.js';
import { count, plural, timeOfDay } from './format.js';
import { contentOf } from './jobs.js';
import { changeAllLetters, deleteLetter, maxShown, readLetters, retryLetter } from './queues.js';
import { rights } from './rights.js';

/**
 * @typedef {import('./queues.js').Letter} Letter
 * @typedef {import('./queues.js').LetterChange} LetterChange
 * @typedef {import('./queues.js').Queue} Queue
 */

const maxQueues = 25;

/** @param {number} number */
const letters = (number) => plural(number, 'dead letter', 'dead letters');

export class DeadLetters {
  #node;
  #onChanged;
  #confirmed = () => {}; // what the open dialog asks about

  /**
   * @param {() => string} node returns the node to send requests to
   * @param {() => void} onChanged called after dead letters were retried or deleted
   */
  constructor(node, onChanged) {
    this.#node = node;
    this.#onChanged = onChanged;
    byId('letter-cancel').addEventListener('click', () => dialog().close());
    byId('letter-form').addEventListener('submit', () => this.#confirmed());
  }

  /** @param {Queue[]} queues */
  async show(queues) {
    const shown = queues.filter(({ dead }) => dead > 0).slice(0, maxQueues);
    const rows = [];
    for (const { name } of shown) {
      rows.push(...await readLetters(this.#node(), name));
    }

    byId('letter-more').hidden = shown.every(({ dead }) => dead <= maxShown);
    byId('letters-panel').hidden = rows.length === 0;
    keepChildren(byId('letter-queues'), shown, (/** @type {Queue} */ { name }) => name, (/** @type {Queue} */ { name }) => this.#createForQueue(name), (/** @type {Element} */ row, /** @type {Queue} */ { name, dead }) => {
      setText(row.firstElementChild, `${name}: ${letters(dead)}`);
    });
    keepChildren(byId('letters'), rows, (/** @type {Letter} */ { key, revision }) => `${revision} ${key}`, (/** @type {Letter} */ letter) => this.#create(letter), () => {});
  }

  /** @param {string} queue */
  #createForQueue(queue) {
    const retry = element('button', { type: 'button', class: 'retry' }, 'Retry all');
    const remove = element('button', { type: 'button', class: 'danger' }, 'Delete all');
    retry.addEventListener('click', () => this.#changeAll(retryLetter, queue, 'Retried'));
    remove.addEventListener('click', () => this.#ask('Delete all dead letters of this queue?', queue, () => this.#changeAll(deleteLetter, queue, 'Deleted')));
    return element('li', {}, element('strong'), buttonsFor(queue, retry, remove));
  }

  /** @param {Letter} letter */
  #create(letter) {
    const retry = element('button', { type: 'button', class: 'retry' }, 'Retry');
    const remove = element('button', { type: 'button', class: 'danger' }, 'Delete');
    retry.addEventListener('click', () => this.#change(retryLetter, letter, 'is back in its queue'));
    remove.addEventListener('click', () => this.#ask('Delete this job?', letter.id, () => this.#change(deleteLetter, letter, 'was deleted')));
    const facts = [printable(letter.queue), printable(letter.id), ...(letter.failedAt ? [timeOfDay(letter.failedAt)] : [])];
    const stack = element('details', { class: 'stack' }, element('summary', {}, 'Details'), element('pre', {}, letter.details));
    stack.hidden = letter.details === '';
    return element(
      'li',
      {},
      element('div', {}, element('p', {}, letter.summary || 'No error is stored.'), contentOf(letter), element('p', { class: 'quiet' }, facts.join(' · ')), stack),
      buttonsFor(letter.queue, retry, remove),
    );
  }

  /**
   * @param {string} question
   * @param {string} name
   * @param {() => void} action
   */
  #ask(question, name, action) {
    this.#confirmed = action;
    setText(byId('letter-confirm-title'), question);
    setText(byId('letter-id'), printable(name));
    dialog().showModal();
    byId('letter-cancel').focus();
  }

  /**
   * @param {LetterChange} action
   * @param {Letter} letter
   * @param {string} result
   */
  async #change(action, letter, result) {
    try {
      await action(this.#node(), letter.queue, letter);
      setText(byId('letter-note'), `The job ${printable(letter.id)} ${result}.`);
    } catch (failure) {
      setText(byId('letter-note'), /** @type {Error} */ (failure).message);
    }

    this.#onChanged();
  }

  /**
   * @param {LetterChange} action
   * @param {string} queue
   * @param {string} verb
   */
  async #changeAll(action, queue, verb) {
    const tally = { done: 0, skipped: 0 };
    const report = (/** @type {string} */ rest) => setText(byId('letter-note'), `${verb} ${letters(tally.done)} of ${queue}${rest}`);
    try {
      await changeAllLetters(this.#node(), queue, action, tally, () => report(' so far. Keep this page open.'));
      report(tally.skipped === 0 ? '.' : `. ${count(tally.skipped)} had changed meanwhile, or a job has the same id.`);
    } catch (failure) {
      report(`, and then stopped. ${/** @type {Error} */ (failure).message}`);
    }

    this.#onChanged();
  }
}

/** @type {(queue: string, ...buttons: HTMLElement[]) => HTMLElement} */
const buttonsFor = (queue, ...buttons) =>
  element('div', { class: 'buttons' }, ...(rights().mayWriteBelow(`queue/${queue}/dead/`) ? buttons : []));

const dialog = () => /** @type {HTMLDialogElement} */ (byId('letter-confirm'));
