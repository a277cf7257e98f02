// Streams of pictures from the members. The page keeps a stream open to each member that it may connect to. If a node dies, even the node
// that served the page, the other streams are already open.

import { openStream } from './stream.js';

const silenceLimit = 3500; // a node sends a picture each second
const firstRetry = 500;
const longestRetry = 5000;
const mostStreams = 9;
const keptEvents = 200;

const addressOf = (origin) => origin.replace(/^https?:\/\//, '');

export class Connections {
  #streams = new Map();
  #ownOrigin;
  #others;
  #onPicture;
  #primary = null;

  /**
   * @param ownOrigin where the page came from
   * @param others the members' origins that the page may connect to; one of them may be the page's own node by another name
   * @param onPicture called when a picture has come, or a node has gone
   */
  constructor(ownOrigin, others, onPicture) {
    this.#ownOrigin = ownOrigin;
    this.#others = others.filter((origin) => origin !== ownOrigin).slice(0, mostStreams);
    this.#onPicture = onPicture;
    document.addEventListener('visibilitychange', () => this.#goOn());
  }

  /** The latest pictures of the nodes that answer, by the nodes' ids. */
  get pictures() {
    return new Map(this.#live().map((stream) => [stream.picture.node_id, stream.picture]));
  }

  /**
   * The node whose view the page shows and to which it sends requests. This is the node that served the page while it responds, otherwise
   * another responding node. The result contains the node's origin, latest picture and events.
   */
  get primary() {
    return this.#primary;
  }

  /** Whether the page is still waiting for the first response of the node that served it. */
  get isStarting() {
    return this.#primary === null && this.#streams.get(this.#ownOrigin)?.failures === 0;
  }

  /** Call this every second. It detects silent streams and reconnects to nodes that may be back. */
  tick() {
    if (this.#streams.size === 0) {
      return;
    }

    const now = performance.now();
    for (const stream of this.#streams.values()) {
      if (stream.close && now - stream.heardAt > silenceLimit) {
        this.#fail(stream);
      }
    }

    if (this.#streams.get(this.#ownOrigin).failures > 0 || this.#live().length > 0) {
      this.#others.forEach((origin) => this.#streamTo(origin));
    }

    for (const stream of this.#streams.values()) {
      if (!stream.close && now >= stream.retryAt && this.#mayAnswer(stream)) {
        this.#open(stream);
      }
    }
  }

  #streamTo(origin) {
    // Until the first picture arrives, the page does not know which of the other origins is its own node.
    if (!this.#streams.has(origin) && !this.#isOwnByAnotherName(origin)) {
      const stream = { origin, close: null, picture: null, events: [], heardAt: 0, failures: 0, retryAt: 0 };
      this.#streams.set(origin, stream);
      this.#open(stream);
    }
  }

  #isOwnByAnotherName(origin) {
    const picture = this.#streams.get(this.#ownOrigin)?.picture;
    const self = picture?.members.find((member) => member.id === picture.node_id);
    return self !== undefined && origin !== this.#ownOrigin && addressOf(origin) === self.http_address;
  }

  #open(stream) {
    stream.heardAt = performance.now();
    stream.close = openStream(`${stream.origin}/v1/dashboard?since=${stream.events.at(-1)?.id ?? 0}`, (name, data) => {
      stream.heardAt = performance.now();
      stream.failures = 0;
      stream.picture = JSON.parse(data);
      stream.events = [...stream.events, ...stream.picture.events].slice(-keptEvents);
      this.#choosePrimary();
      this.#onPicture();
    }, () => this.#fail(stream));
  }

  #fail(stream) {
    stream.close?.();
    stream.close = null;
    stream.picture = null;
    stream.retryAt = performance.now() + Math.min(firstRetry * 2 ** stream.failures, longestRetry);
    stream.failures += 1;
    this.#choosePrimary();
    this.#onPicture();
  }

  // While any node responds, skip the nodes that are known to be down.
  #mayAnswer(stream) {
    const others = this.#live();
    const address = addressOf(stream.origin);
    const lines = others.flatMap(({ picture }) => picture.members.filter((member) => member.http_address === address));
    return lines.length === 0 || lines.some((member) => member.status !== 'failed');
  }

  #choosePrimary() {
    const live = this.#live();
    const own = this.#streams.get(this.#ownOrigin);

    // On a busy machine, the first picture may come so late that the page has already turned to another node.
    if (own?.picture?.leader) {
      this.#primary = own;
    } else if (!live.includes(this.#primary)) {
      this.#primary = live.find((stream) => stream.picture.leader === stream.picture.node) ?? live[0] ?? null;
    }
  }

  #live() {
    return [...this.#streams.values()].filter((stream) => stream.picture !== null);
  }

  /** Starts over for a different user. The node that served the page is tried first. */
  restart() {
    this.stop();
    this.#streamTo(this.#ownOrigin);
  }

  /** Closes all streams until the next restart. */
  stop() {
    this.#closeAll();
    this.#streams.clear();
    this.#primary = null;
  }

  // A hidden page keeps no streams open: all pages of a browser share six connections to a node.
  #goOn() {
    this.#closeAll();
    if (!document.hidden) {
      this.tick();
    }
  }

  #closeAll() {
    for (const stream of this.#streams.values()) {
      stream.close?.();
      stream.close = null;
      stream.failures = 0;
      stream.retryAt = 0;
    }
  }
}
