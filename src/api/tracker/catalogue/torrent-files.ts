import { LRUCache } from 'lru-cache';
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
  /** The beginning of the file, as views of the cache. */
  readonly start: readonly Uint8Array[];
  /** Undefined if that is all. */
  readonly rest: AsyncIterable<Uint8Array> | undefined;
}

interface Part {
  readonly torrent: StoredTorrent;
  readonly bytes: Uint8Array;
  readonly disposition: string;
}

/** Makes torrent files from their stored parts and the present trackers. A long file is streamed, so a slow visitor holds only one part. */
export class TorrentFiles {
  readonly #catalogue: Tracker['catalogue'];
  readonly #parts = new LRUCache<string, Part, { sha1: string; at: number }>({
    maxSize: CACHE_BYTES,
    sizeCalculation: ({ bytes }) => bytes.length + RECORD_BYTES,
    ignoreFetchAbort: true,
    fetchMethod: async (_key, _stale, { context: { sha1, at } }) => {
      const part = await this.#catalogue.part(sha1, at);
      return part && { ...part, disposition: disposition(fileNameOf(part.torrent), 'attachment') };
    },
  });

  constructor(catalogue: Tracker['catalogue']) {
    this.#catalogue = catalogue;
  }

  /** Returns undefined unless the torrent is published and served. */
  async open(sha1: string, links: Links): Promise<TorrentFile | undefined> {
    const first = await this.#part(sha1, 0);
    if (first === undefined) return undefined;
    const { torrent } = first;
    const trackers = links.trackersOf(torrent);
    return {
      bytes: torrent.bytes + trackers.bytes.length,
      etag: `"${torrent.digest}${trackers.digest}"`,
      disposition: first.disposition,
      start: withTrackers(first, 0, trackers.bytes),
      rest: first.bytes.length < torrent.bytes ? this.#after(first, trackers.bytes) : undefined,
    };
  }

  async *#after(first: Part, trackers: Uint8Array): AsyncGenerator<Uint8Array> {
    const { sha1, digest, bytes } = first.torrent;
    for (let at = first.bytes.length; at < bytes;) {
      const part = await this.#part(sha1, at);
      if (part?.torrent.digest !== digest)
        throw new CodedError('CLOSED', 'the torrent has changed during its download');
      yield* withTrackers(part, at, trackers);
      at += part.bytes.length;
    }
  }

  #part(sha1: string, at: number): Promise<Part | undefined> {
    return this.#parts.fetch(`${this.#catalogue.state.index} ${sha1} ${at}`, { context: { sha1, at } });
  }
}

function fileNameOf({ name }: StoredTorrent): string {
  return `${name.replaceAll('/', '_')}.torrent`;
}

/** Inserts the trackers if they belong into the part at this offset. */
function withTrackers({ torrent, bytes }: Part, at: number, trackers: Uint8Array): Uint8Array[] {
  const cut = torrent.trackersAt - at;
  return cut < 0 || cut >= bytes.length ? [bytes] : [bytes.subarray(0, cut), trackers, bytes.subarray(cut)];
}
