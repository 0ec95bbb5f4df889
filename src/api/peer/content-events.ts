import type { LocalContent } from '../../sharing/items/local-content.ts';
import type { EventStream } from './event-stream.ts';
import { type ContentChanges, type ContentSnapshot, PUSH_MS } from './peer-schemas.ts';
import { base64, changedRuns } from './piece-map.ts';

/** Minimum time between updates of the peer list; people cannot read faster. */
const PEERS_MS = 500;

/** Streams the pieces and peers of a content to one client, until the client disconnects or the content is removed. */
export function tellContent(content: LocalContent, stream: EventStream): void {
  const pusher = new ContentPusher(content, stream);
  const timer = setInterval(() => {
    if (!content.isRemoved) {
      pusher.push();
    } else {
      stream.send('removed', '{}');
      stream.end();
    }
  }, PUSH_MS);
  stream.onClose(() => clearInterval(timer));
  pusher.push();
}

class ContentPusher {
  readonly #content: LocalContent;
  readonly #stream: EventStream;
  /** Whether the pieces were known at the last snapshot. */
  #hasPieces = false;
  #map = new Uint8Array(0);
  #next = new Uint8Array(0);
  #peers: string | undefined;
  #peersMs = Number.NEGATIVE_INFINITY;

  constructor(content: LocalContent, stream: EventStream) {
    this.#content = content;
    this.#stream = stream;
  }

  push(): void {
    if (!this.#stream.isReady) return;
    const hasPieces = this.#content.layout !== undefined;
    if (this.#peers === undefined || hasPieces !== this.#hasPieces) this.#sendSnapshot();
    else this.#sendChanges();
  }

  #sendChanges(): void {
    const changes: ContentChanges = {};
    if (this.#hasPieces) {
      this.#content.mapPieces(this.#next);
      const runs = changedRuns(this.#map, this.#next);
      [this.#map, this.#next] = [this.#next, this.#map];
      if (runs.length > 0) changes.runs = runs;
    }
    if (performance.now() - this.#peersMs >= PEERS_MS) {
      const peers = this.#content.peers;
      const told = JSON.stringify(peers);
      if (told !== this.#peers) changes.peers = peers;
      this.#peers = told;
      this.#peersMs = performance.now();
    }
    if (changes.runs || changes.peers) this.#stream.send('changes', JSON.stringify(changes));
    else this.#stream.stayAlive();
  }

  #sendSnapshot(): void {
    const { layout } = this.#content;
    const pieceCount = layout?.pieceCount ?? 0;
    this.#hasPieces = layout !== undefined;
    this.#map = new Uint8Array(pieceCount);
    this.#next = new Uint8Array(pieceCount);
    if (layout) this.#content.mapPieces(this.#map);
    const peers = this.#content.peers;
    this.#peers = JSON.stringify(peers);
    this.#peersMs = performance.now();
    const pieces = layout ? { ...layout, map: base64(this.#map) } : null;
    this.#stream.send('snapshot', JSON.stringify({ pieces, peers } satisfies ContentSnapshot));
  }
}
