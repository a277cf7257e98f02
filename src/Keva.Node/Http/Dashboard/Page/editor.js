// The dialog that sets a key. It asks before it replaces a value that the user has not seen, replaces JSON with broken JSON, or brings a
// key back that has gone meanwhile.

import { byId, setAttribute, setText } from './dom.js';
import { idOf } from './folders.js';
import { bytes, count } from './format.js';
import { findJsonFault } from './json-fault.js';
import { noteOnExpiry } from './lifetime.js';
import { readKey, setKey } from './requests.js';
import { bestForm } from './values.js';

export class Editor {
  #node;
  #onSet;
  #known = null; // the value when the editor opened, or when the user was asked to confirm
  #warned = null; // the text of which the user knows that it is not JSON

  /**
   * @param node returns the node to send requests to
   * @param onSet called with the key once it is set
   */
  constructor(node, onSet) {
    this.#node = node;
    this.#onSet = onSet;
    byId('editor-cancel').addEventListener('click', () => byId('editor').close());
    byId('editor-key').addEventListener('input', () => {
      this.#know(null);
      this.#note('', 'Set');
    });
    byId('editor-value').addEventListener('input', () => {
      if (this.#warned !== null) {
        this.#warned = null;
        this.#note('', 'Replace');
      }
    });
    byId('editor-form').addEventListener('submit', (event) => {
      event.preventDefault();
      this.#save();
    });
  }

  /** @param value the key's current value; null for a new key */
  open(key, text, value = null) {
    this.#know(value);
    this.#warned = null;
    byId('editor-key').value = key;
    byId('editor-key').readOnly = value !== null;
    byId('editor-value').value = text;
    setText(byId('editor-title'), value === null ? 'New key' : 'Change the value');
    this.#note('', value === null ? 'Set' : 'Replace');
    byId('editor').showModal();
    (value === null ? byId('editor-key') : byId('editor-value')).focus();
  }

  async #save() {
    const key = byId('editor-key').value;
    byId('editor-save').disabled = true;
    try {
      const present = await readKey(this.#node(), idOf(key));
      if (this.#askAboutChange(present) || this.#warnOfBrokenJson(present)) {
        return;
      }

      await this.#write(key, present);
      byId('editor').close();
      this.#onSet(key);
    } catch (failure) {
      if (failure.code === 'precondition_failed') {
        // Another client changed the key first. Ask the user again, about the current value.
        await this.#save();
        return;
      }

      this.#note(failure.message, byId('editor-save').textContent);
    } finally {
      byId('editor-save').disabled = false;
    }
  }

  #write(key, present) {
    const text = byId('editor-value').value;
    return present === null
      ? setKey(this.#node(), idOf(key), text, null)
      : setKey(this.#node(), idOf(key), text, present.revision, 'keep');
  }

  /** Notes what the user has seen of the key. */
  #know(value) {
    this.#known = value;
    setText(byId('editor-expiry'), noteOnExpiry(value));
  }

  /** Returns whether it has asked, which it does if the key differs from what the user has seen. */
  #askAboutChange(present) {
    if (present?.revision === this.#known?.revision) {
      return false;
    }

    this.#know(present);
    if (present === null) {
      this.#note('The key has expired or was deleted meanwhile. Create it again, without an expiry?', 'Create');
    } else {
      this.#note(`The key has a value of ${bytes(present.bytes.length)}, set at revision ${count(Number(present.revision))}. Replace it?`, 'Replace');
    }

    return true;
  }

  /** Returns whether it has warned. It does so once for each text, and selects the place of the fault. */
  #warnOfBrokenJson(present) {
    const field = byId('editor-value');
    const fault = present !== null && bestForm(present.bytes) === 'json' && field.value !== this.#warned ? findJsonFault(field.value) : null;
    if (fault !== null) {
      this.#warned = field.value;
      this.#note(`The value was JSON, and this is not: line ${fault.line}, column ${fault.column} needs ${fault.expected}.`, 'Save anyway', 'bad');

      // A browser scrolls to the caret when a field gets the focus, but not to a selection.
      field.blur();
      field.setSelectionRange(fault.at, fault.at);
      field.focus();
      field.setSelectionRange(fault.at, fault.at + 1);
    }

    return fault !== null;
  }

  #note(text, button, level = null) {
    setAttribute(byId('editor-note'), 'data-level', level);
    setText(byId('editor-note'), text);
    setText(byId('editor-save'), button);
  }
}
