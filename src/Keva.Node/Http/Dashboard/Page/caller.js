// @ts-check
// Asks the nodes for the user's own token. A user who may not observe gets no pictures, so these answers also show which node runs.

import { readOwnToken } from './requests.js';
import { Rights, rights, setRights } from './rights.js';

const askInterval = 3000;
const maxOrigins = 10;

export class Caller {
  #origins;
  #onRights;
  #onContact;
  #round = 0;
  #dueAt = Infinity;

  /** @type {string | undefined} the rights in use, as JSON; undefined until the first answer or failure */
  #applied;

  /** @type {string | null} the token's name; null without a token */
  name = null;

  /** @type {{ origin: string, node: string } | null} the node that has answered the last question */
  contact = null;

  /**
   * @param {string[]} origins the nodes to ask, the preferred one first
   * @param {() => void} onRights called when the page can go on, and again if the rights change
   * @param {() => void} onContact called after each question
   */
  constructor(origins, onRights, onContact) {
    this.#origins = [...new Set(origins)].slice(0, maxOrigins);
    this.#onRights = onRights;
    this.#onContact = onContact;
  }

  /** Whether the page must still wait for the rights. */
  get isStarting() {
    return this.#applied === undefined;
  }

  /** @param {boolean} isSignedIn whether the user has entered a token, or has chosen to go on without one */
  restart(isSignedIn) {
    this.#round += 1;
    this.#dueAt = Infinity;
    this.#applied = undefined;
    this.name = null;
    this.contact = null;
    if (isSignedIn) {
      this.#ask();
    } else {
      this.#apply(null);
    }
  }

  /** Call this every second. */
  tick() {
    if (performance.now() >= this.#dueAt) {
      this.#ask();
    }
  }

  async #ask() {
    const round = this.#round;
    this.#dueAt = Infinity;
    const answer = await this.#askAny();
    if (round !== this.#round) {
      return;
    }

    this.contact = answer;
    if (answer !== null) {
      this.name = answer.name ?? null;
      this.#apply(answer.allow);
    } else if (this.isStarting) {
      this.#apply(null);
    }

    const hasPictures = answer !== null && rights().mayObserve;
    this.#dueAt = hasPictures ? Infinity : performance.now() + askInterval;
    this.#onContact();
  }

  async #askAny() {
    for (const origin of this.#origins) {
      try {
        return { ...await readOwnToken(origin), origin };
      } catch (failure) {
        if (/** @type {import('./requests.js').RequestFailed} */ (failure).isAboutRights) {
          return null;
        }
      }
    }

    return null;
  }

  /** @param {string[] | null} texts null if the rights are not known */
  #apply(texts) {
    const json = JSON.stringify(texts);
    if (json !== this.#applied) {
      this.#applied = json;
      setRights(texts === null ? null : new Rights(texts));
      this.#onRights();
    }
  }
}
