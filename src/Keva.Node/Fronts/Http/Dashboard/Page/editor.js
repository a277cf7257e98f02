// The dialog that sets a key. It asks for confirmation before replacing a value, and before it replaces JSON with broken JSON.

import { byId, setAttribute, setText } from './dom.js';
import { idOf } from './folders.js';
import { bytes, count } from './format.js';
import { findJsonFault } from './json-fault.js';
import { readKey, setKey } from './requests.js';
import { bestForm } from './values.js';

export class Editor {
  #node;
  #onSet;
  #known = null; // the value when the editor opened, or when the user was asked to confirm
  #agreed = null; // the key whose value the user has agreed to replace
  #warned = null; // the text of which the user knows that it is not JSON

  /**
   * @param node returns the node to send requests to
   * @param onSet called with the key once it is set
   */
  constructor(node, onSet) {
    this.#node = node;
    this.#onSet = onSet;
    byId('editor-cancel').addEventListener('click', () => byId('editor').close());
    byId('editor-key').addEventListener('input', () => this.#note('', 'Set'));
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
    this.#known = value;
    this.#warned = null;
    this.#agreed = value === null ? null : key;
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
      const isAsExpected = present === null || (this.#agreed === key && present.revision === this.#known?.revision);
      if (isAsExpected && this.#warnOfBrokenJson(present)) {
        return;
      }

      if (isAsExpected) {
        await setKey(this.#node(), idOf(key), byId('editor-value').value, present?.revision ?? null);
        byId('editor').close();
        this.#onSet(key);
      } else {
        this.#known = present;
        this.#agreed = key;
        this.#note(`The key has a value of ${bytes(present.bytes.length)}, set at revision ${count(Number(present.revision))}. Replace it?`, 'Replace');
      }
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
