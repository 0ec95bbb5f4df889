import { hash } from 'node:crypto';
import { Readable } from 'node:stream';
import { LRUCache } from 'lru-cache';
import { encodeTrackers } from '../../../bittorrent/published-torrent.ts';
import { CodedError } from '../../../runtime/coded-error.ts';
import type { StoredTorrent } from '../../../tracker/base/catalogue.ts';
import type { Tracker } from '../../../tracker/tracker.ts';
import { disposition } from '../../disposition.ts';
import type { Links } from './cluster-links.ts';

const CACHE_BYTES = 8 << 20;
/** What a cached part takes beside its bytes. */
const RECORD_BYTES = 2_048;

export interface TorrentFile {
  readonly bytes: number;
  readonly etag: string;
  readonly disposition: string;
  readonly body: Uint8Array | Readable;
}

interface Part {
  readonly torrent: StoredTorrent;
  readonly bytes: Uint8Array;
}

/** Makes torrent files from their stored parts and the present trackers. A long file is streamed, so a slow visitor holds only one part. */
export class TorrentFiles {
  readonly #catalogue: Tracker['catalogue'];
  readonly #parts = new LRUCache<string, Part, { sha1: string; at: number }>({
    maxSize: CACHE_BYTES,
    sizeCalculation: ({ bytes }) => bytes.length + RECORD_BYTES,
    ignoreFetchAbort: true,
    fetchMethod: (_key, _stale, { context: { sha1, at } }) => this.#catalogue.part(sha1, at),
  });

  constructor(catalogue: Tracker['catalogue']) {
    this.#catalogue = catalogue;
  }

  /** Returns undefined unless the torrent is published and served. */
  async open(sha1: string, links: Links): Promise<TorrentFile | undefined> {
    const first = await this.#part(sha1, 0);
    if (first === undefined) return undefined;
    const { torrent } = first;
    const trackers = encodeTrackers(links.tiersOf(torrent));
    const body = () =>
      first.bytes.length === torrent.bytes
        ? withTrackers(first, 0, trackers)
        : Readable.from(this.#stream(first, trackers), { objectMode: false });
    return {
      bytes: torrent.bytes + trackers.length,
      etag: `"${torrent.digest}${hash('sha1', trackers, 'base64url')}"`,
      disposition: disposition(`${torrent.name.replaceAll('/', '_')}.torrent`, 'attachment'),
      get body() {
        return body();
      },
    };
  }

  async *#stream(first: Part, trackers: Uint8Array): AsyncGenerator<Uint8Array> {
    const { sha1, digest, bytes } = first.torrent;
    for (let at = 0; at < bytes;) {
      const part = at === 0 ? first : await this.#part(sha1, at);
      if (part?.torrent.digest !== digest)
        throw new CodedError('CLOSED', 'the torrent has changed during its download');
      yield withTrackers(part, at, trackers);
      at += part.bytes.length;
    }
  }

  #part(sha1: string, at: number): Promise<Part | undefined> {
    return this.#parts.fetch(`${this.#catalogue.state.index} ${sha1} ${at}`, { context: { sha1, at } });
  }
}

/** Inserts the trackers if they belong into the part at this offset. */
function withTrackers({ torrent, bytes }: Part, at: number, trackers: Uint8Array): Uint8Array {
  const cut = torrent.trackersAt - at;
  if (cut < 0 || cut >= bytes.length) return bytes;
  return Buffer.concat([bytes.subarray(0, cut), trackers, bytes.subarray(cut)]);
}
