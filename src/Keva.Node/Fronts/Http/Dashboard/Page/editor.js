// The dialog that sets a key. It asks for confirmation before replacing a value.

import { byId, setText } from './dom.js';
import { idOf } from './folders.js';
import { bytes, count } from './format.js';
import { readKey, setKey } from './requests.js';

export class Editor {
  #node;
  #onSet;
  #known = null; // the value when the editor opened, or when the user was asked to confirm
  #agreed = null; // the key whose value the user has agreed to replace

  /**
   * @param node returns the node to send requests to
   * @param onSet called with the key once it is set
   */
  constructor(node, onSet) {
    this.#node = node;
    this.#onSet = onSet;
    byId('editor-cancel').addEventListener('click', () => byId('editor').close());
    byId('editor-key').addEventListener('input', () => this.#note('', 'Set'));
    byId('editor-form').addEventListener('submit', (event) => {
      event.preventDefault();
      this.#save();
    });
  }

  /** @param value the key's current value; null for a new key */
  open(key, text, value = null) {
    this.#known = value;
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

  #note(text, button) {
    setText(byId('editor-note'), text);
    setText(byId('editor-save'), button);
  }
}
