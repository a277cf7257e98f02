// One page of a folder, with breadcrumbs. The node folds and counts the keys, so a large folder costs no more than a small one.

import { byId, element, keepChildren, setAttribute, setText } from './dom.js';
import { crumbsOf, entriesOf, entriesOfGrants, hashOf, idOf, parentOf, printable } from './folders.js';
import { bytes, count, list, plural } from './format.js';
import { listKeys, onNextChange, sumFolders } from './requests.js';
import { rights } from './rights.js';

const pageSize = 100;
const refreshInterval = 1000; // the list reloads at most once per interval, however often keys change
const sumInterval = 10000; // adding up a folder reads all its keys

export class KeyList {
  #origin;
  #onSelect;
  #onChange;
  #onListed;
  #prefix = null;
  #pages = ['']; // the id after which each page starts, up to the current page
  #next = null;
  #entries = [];
  #selected = null; // an entry's id
  #reads = 0;
  #sums = { prefix: null, dueAt: 0, byFolder: new Map() };
  #stopWatching = () => {};

  /**
   * @param origin returns the node to send requests to
   * @param onSelect called with the selected key's entry, or null, and whether the user wants to go to the value
   * @param onChange called when keys may have changed
   * @param onListed called when a page of keys has arrived
   */
  constructor(origin, onSelect, onChange, onListed) {
    this.#origin = origin;
    this.#onSelect = onSelect;
    this.#onChange = onChange;
    this.#onListed = onListed;
    byId('search').addEventListener('submit', (event) => {
      event.preventDefault();
      this.#goTo(byId('prefix').value);
    });
    byId('as-folders').addEventListener('change', () => this.#turnTo(['']));
    byId('next').addEventListener('click', () => this.#next !== null && this.#turnTo([...this.#pages, this.#next]));
    byId('previous').addEventListener('click', () => this.#pages.length > 1 && this.#turnTo(this.#pages.slice(0, -1)));
    byId('key-list').addEventListener('keydown', (event) => this.#onKeyDown(event));
    byId('key-list').addEventListener('click', (event) => this.#enter(this.find(event.target.closest('[role=option]')?.dataset.key)));
  }

  get prefix() {
    return this.#prefix;
  }

  find(id) {
    return this.#entries.find((entry) => entry.id === id);
  }

  open(prefix) {
    byId('new-key').hidden = !rights().mayWriteBelow('');
    byId('folder-history').hidden = !rights().mayList(prefix);
    if (prefix === this.#prefix) {
      this.#refresh();
      return;
    }

    this.#prefix = prefix;
    byId('prefix').value = prefix;
    showCrumbs(prefix);
    this.select(null);
    this.#showNothing('');
    this.#turnTo(['']);
  }

  close() {
    this.#reads += 1;
    this.#stopWatching();
  }

  /** Removes what the last user has seen. */
  forget() {
    this.close();
    this.#prefix = null;
    this.#showNothing('');
  }

  select(entry, isToBeSeen = false) {
    this.#selected = entry?.id ?? null;
    this.#markSelected()?.scrollIntoView({ block: 'nearest' });
    this.#onSelect(entry?.isFolder ? null : entry, isToBeSeen);
  }

  async reload() {
    const read = ++this.#reads;
    this.#stopWatching();
    if (!rights().mayList(this.#prefix)) {
      this.#showGrants();
      this.#afterPause(() => this.#refresh());
      return;
    }

    try {
      const page = await listKeys(this.#origin(), this.#prefix, this.#pages.at(-1), pageSize, byId('as-folders').checked);
      if (read === this.#reads) {
        this.#showPage(page);
        this.#onListed();
        this.#sumFolders();
        this.#afterPause(() => (page.skipped ? this.#refresh() : this.#watch(page.revision)));
      }
    } catch (failure) {
      if (read === this.#reads) {
        this.#showNothing(failure.isAboutRights ? `${failure.message} Type a prefix that you may read.` : failure.message);
        if (!failure.isFinal) {
          this.#afterPause(() => this.#refresh());
        }
      }
    }
  }

  /** A node lists a prefix only to a user who may read all its keys. So above the user's own keys, the list shows the way to them. */
  #showGrants() {
    const entries = entriesOfGrants(rights().grantsBelow(this.#prefix), this.#prefix);
    this.#next = null;
    this.#sums = { prefix: null, dueAt: 0, byFolder: new Map() };
    this.#showEntries(entries, rights().hasKeys ? 'You may read no keys that begin with this.' : 'You may read no keys.');
    setText(byId('list-source'), 'that you may read');
    ['list-note', 'page-text'].forEach((id) => setText(byId(id), ''));
    if (entries.length === 1 && !entries[0].isFolder && this.#selected === null) {
      this.select(entries[0]);
    }
  }

  /** Without the sizes, the list is still right. */
  async #sumFolders() {
    const isKnown = this.#sums.prefix === this.#prefix;
    if ((isKnown && performance.now() < this.#sums.dueAt) || !this.#entries.some((entry) => entry.isFolder)) {
      return;
    }

    const sums = { prefix: this.#prefix, dueAt: Infinity, byFolder: isKnown ? this.#sums.byFolder : new Map() };
    this.#sums = sums;
    const answer = await sumFolders(this.#origin(), sums.prefix).catch(() => null);
    sums.dueAt = performance.now() + sumInterval;
    sums.byFolder = new Map(answer?.missing.length === 0 ? answer.folders.map((folder) => [folder.prefix, folder]) : []);
    if (sums.prefix === this.#prefix && this.#entries.length > 0) {
      this.#showEntries(this.#entries, '');
    }
  }

  #afterPause(action) {
    const pause = setTimeout(action, refreshInterval);
    this.#stopWatching = () => clearTimeout(pause);
  }

  #watch(revision) {
    this.#stopWatching = onNextChange(this.#origin(), this.#prefix, revision, () => this.#refresh());
  }

  #refresh() {
    this.reload();
    this.#onChange();
  }

  #goTo(prefix) {
    if (prefix === this.#prefix) {
      this.#turnTo(['']);
    } else {
      location.hash = hashOf(prefix);
    }
  }

  #turnTo(pages) {
    this.#pages = pages;
    this.#next = null;
    byId('key-list').scrollTop = 0;
    this.reload();
  }

  #enter(entry) {
    if (entry?.isFolder) {
      this.#goTo(entry.key);
    } else if (entry) {
      this.select(entry, true);
    }
  }

  #onKeyDown(event) {
    const at = this.#entries.findIndex(({ id }) => id === this.#selected);
    const last = this.#entries.length - 1;
    const target = { ArrowDown: Math.min(at + 1, last), ArrowUp: Math.max(at - 1, 0), Home: 0, End: last }[event.key];
    if (target !== undefined && last >= 0) {
      event.preventDefault();
      this.select(this.#entries[target]);
    } else if (event.key === 'Enter') {
      this.#enter(this.#entries[at]);
    } else if (event.key === 'Backspace') {
      this.#goTo(parentOf(this.#prefix));
    }
  }

  #showPage(page) {
    this.#next = page.more ? idOf(page.next, page.next64) : null;
    this.#showEntries(entriesOf(page, this.#prefix), page.skipped ? 'No keys are available.' : this.#emptyText());
    setText(byId('list-source'), `as ${page.node} sees them`);
    setText(byId('list-note'), page.skipped ? `This list lacks the keys of ${list(page.skipped)}: no answer.` : '');
    setText(byId('page-text'), `Page ${count(this.#pages.length)}${page.count ? ` · ${plural(page.count, 'key', 'keys')}` : ''}`);
  }

  #emptyText() {
    if (this.#pages.length > 1) {
      return 'No more keys.';
    }

    if (this.#prefix.includes('\ufffd')) {
      return 'A folder whose name is not UTF-8 cannot be opened. To see its keys, go back and turn off Folders.';
    }

    return this.#prefix === '' ? 'No keys yet.' : 'No keys begin with this.';
  }

  #showNothing(reason) {
    this.#next = null;
    this.#showEntries([], reason);
    ['list-source', 'list-note', 'page-text'].forEach((id) => setText(byId(id), ''));
  }

  #showEntries(entries, emptyText) {
    this.#entries = entries;
    if (entries.length === 0) {
      byId('key-list').replaceChildren(element('p', { class: 'empty', 'data-key': '' }, emptyText));
    } else {
      keepChildren(byId('key-list'), entries, ({ id }) => id, createRow, (row, entry) => updateRow(row, entry, this.#sums.byFolder.get(entry.key)));
    }

    this.#markSelected();
    byId('previous').disabled = this.#pages.length === 1;
    byId('next').disabled = this.#next === null;
  }

  /** Returns the selected row, if it is on this page. */
  #markSelected() {
    const rows = [...byId('key-list').querySelectorAll('[role=option]')];
    const selected = rows.find((row) => row.dataset.key === this.#selected);
    rows.forEach((row) => setAttribute(row, 'aria-selected', row === selected));
    setAttribute(byId('key-list'), 'aria-activedescendant', selected?.id ?? null);
    return selected;
  }
}

function showCrumbs(prefix) {
  const create = (crumb) => element('a', { href: hashOf(crumb.prefix) }, crumb.name);
  keepChildren(byId('crumbs'), crumbsOf(prefix), (crumb) => crumb.prefix, create, (link, crumb) => {
    setAttribute(link, 'aria-current', crumb.prefix === prefix ? 'location' : null);
  });
}

let rowNumber = 0;

function createRow() {
  return element('div', { role: 'option', id: `key-${rowNumber++}` }, element('span', { class: 'key-text' }), element('span', { class: 'quiet number' }));
}

function updateRow(row, { key, name, isFolder, size, ttl, session }, sum) {
  const folderText = sum ? `${plural(sum.keys, 'key', 'keys')}, ${bytes(sum.bytes)}` : 'folder';
  const expires = ttl !== undefined || session === true;
  const keyText = size === undefined ? 'key' : `${expires ? 'expires · ' : ''}${bytes(size)}`;
  setAttribute(row, 'class', isFolder ? 'folder' : null);
  setText(row.firstElementChild, name === '' ? '(this folder\'s own key)' : name);
  setAttribute(row.firstElementChild, 'title', printable(key));
  setText(row.lastElementChild, isFolder ? folderText : keyText);
}
