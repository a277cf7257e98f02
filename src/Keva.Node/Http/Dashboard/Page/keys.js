// The key browser: shows, sets and deletes the key that is selected in the list.

import { byId, element, keepChildren, setAttribute, setText } from './dom.js';
import { bytes, count, plural, span } from './format.js';
import { deleteKey, readKey } from './requests.js';
import { Editor } from './editor.js';
import { idOf, printable } from './folders.js';
import { KeyList } from './key-list.js';
import { describeExpiry } from './lifetime.js';
import { rights } from './rights.js';
import { bestForm, shownAs, textOf } from './values.js';
import { Versions } from './versions.js';

const editableBytes = 64 * 1024;

export class KeyBrowser {
  #origin;
  #list;
  #selected = null; // the key with its id
  #value = null; // the displayed value and its key; may briefly belong to the previous selection
  #formChosenFor = null; // the id for which the display form was last chosen
  #editor;
  #versions;
  #isToBeSeen = false; // whether to scroll to the value once it has loaded
  #asked = null; // the value that is to be deleted

  /** @param origin returns the node to send requests to */
  constructor(origin) {
    this.#origin = origin;
    this.#editor = new Editor(origin, (key) => this.#afterChange(key));
    this.#list = new KeyList(origin, (entry, isToBeSeen) => this.#select(entry, isToBeSeen), () => {
      this.#read();
      this.#versions.refresh();
    }, () => this.#value !== null && this.#showValue());
    this.#versions = new Versions(origin, (entry) => this.#list.select(entry));
    byId('key-list').addEventListener('keydown', (event) => {
      if (event.key === 'Delete' && this.#value !== null && this.#value.id === this.#selected?.id && !byId('delete-value').hidden) {
        this.#askToDelete();
      }
    });
    byId('to-list').addEventListener('click', () => {
      byId('list-panel').scrollIntoView();
      byId('key-list').focus({ preventScroll: true });
    });
    byId('value-form').addEventListener('change', () => this.#showValue());
    byId('new-key').addEventListener('click', () => this.#editor.open(this.#proposeKey(), ''));
    byId('reload-value').addEventListener('click', () => this.#read());
    byId('edit-value').addEventListener('click', () => this.#editor.open(this.#value.key, textOf(this.#value.bytes), this.#value));
    byId('delete-value').addEventListener('click', () => this.#askToDelete());
    byId('confirm-cancel').addEventListener('click', () => byId('confirm').close());
    byId('confirm-form').addEventListener('submit', (event) => {
      event.preventDefault();
      this.#delete();
    });
  }

  /** Called when the view becomes visible, and when the prefix or the token changes. */
  open(prefix) {
    this.#list.open(prefix);
  }

  /** Called when the view is hidden. */
  close() {
    this.#list.close();
  }

  /** Called when somebody signs in or out. */
  forget() {
    this.#list.forget();
    this.#showNoValue('Choose a key.');
    byId('history-panel').hidden = true;
  }

  /** The beginning of a new key's name. */
  #proposeKey() {
    const { prefix } = this.#list;
    if (rights().mayList(prefix)) {
      return prefix;
    }

    return this.#selected?.key ?? rights().grantsBelow(prefix).find(({ key }) => rights().mayWrite(key))?.key ?? prefix;
  }

  /** @param isToBeSeen whether to scroll to the value; false for the arrow keys, so that the user stays in the list */
  #select(entry, isToBeSeen) {
    this.#isToBeSeen = isToBeSeen;
    this.#selected = entry;
    this.#versions.follow(this.#list.prefix, entry);
    if (entry === null) {
      this.#showNoValue('Choose a key.');
    }

    this.#read();
  }

  async #read() {
    if (this.#selected === null) {
      return;
    }

    const { id, key } = this.#selected;
    const { value, failure } = await readKey(this.#origin(), id).then((found) => ({ value: found }), (error) => ({ failure: error }));
    if (id !== this.#selected?.id) {
      return;
    }

    if (value) {
      this.#value = { ...value, id, key };
      if (this.#formChosenFor !== id) {
        this.#formChosenFor = id;
        document.querySelector(`#value-form input[value=${bestForm(value.bytes)}]`).checked = true;
      }

      this.#showValue();
    } else {
      this.#showNoValue(failure?.message ?? 'The key does not exist.');
    }

    this.#bringIntoView();
  }

  /** On a narrow screen the value is below the list, which may fill the screen. */
  #bringIntoView() {
    if (this.#isToBeSeen && byId('value-panel').offsetTop > byId('list-panel').offsetTop) {
      byId('to-list').hidden = false;
      byId('value-panel').scrollIntoView();
    }

    this.#isToBeSeen = false;
  }

  #showNoValue(reason) {
    this.#value = null;
    byId('value').hidden = true;
    byId('value-empty').hidden = false;
    setText(byId('value-empty'), reason);
    ['value-key', 'value-text', 'value-note'].forEach((id) => setText(byId(id), ''));
  }

  #showValue() {
    const value = this.#value;
    byId('value').hidden = false;
    byId('value-empty').hidden = true;
    const form = document.querySelector('#value-form input:checked').value;
    const { text, note } = shownAs(value.bytes, form);
    const line = this.#list.find(value.id);
    const facts = [
      ['Size', bytes(value.bytes.length)],
      ['Revision', count(Number(value.revision))],
      ['Written', line?.version ? plural(line.version, 'time', 'times') : ''],
      ['Read', value.consistency === 'stale' ? `stale, ${value.age === null || value.age === 'unknown' ? 'of unknown age' : `at most ${span(Number(value.age) * 1000)} old`}` : value.consistency],
      ['From', value.node ?? ''],
      ['Expires', describeExpiry(value, line)],
    ].filter(([, fact]) => fact !== '');
    keepChildren(byId('value-facts'), facts, ([name]) => name, ([name]) => element('div', {}, element('dt', {}, name), element('dd')), (row, [, fact]) => setText(row.lastElementChild, fact));
    setText(byId('value-key'), printable(value.key));
    setText(byId('value-text'), text);
    setText(byId('value-note'), note);
    const whole = textOf(value.bytes);
    // Form fields drop carriage returns, and the key field also drops line feeds.
    const isKeyPlain = value.id === idOf(value.key) && !/[\r\n]/.test(value.key);
    const isEditable = value.bytes.length <= editableBytes && whole !== null && !whole.includes('\r') && isKeyPlain;
    ['edit-value', 'delete-value'].forEach((id) => { byId(id).hidden = !rights().mayWrite(value.key); });
    byId('edit-value').disabled = !isEditable;
    setAttribute(byId('edit-value'), 'title', isEditable ? null : 'Only text of up to 64 KiB with plain ends of lines can be changed here; use keva kv set.');
  }

  #askToDelete() {
    this.#asked = this.#value;
    setText(byId('confirm-key'), printable(this.#value.key));
    setText(byId('confirm-note'), '');
    byId('confirm').showModal();
    byId('confirm-cancel').focus();
  }

  async #delete() {
    try {
      await deleteKey(this.#origin(), this.#asked.id, this.#asked.revision);
      byId('confirm').close();
      this.#list.select(null);
      setText(byId('value-note'), `Deleted ${printable(this.#asked.key)}.`);
      this.#list.reload();
    } catch (failure) {
      setText(byId('confirm-note'), failure.message);
    }
  }

  #afterChange(key) {
    this.#list.reload();
    this.#list.select({ key, id: idOf(key) }, true);
  }
}
