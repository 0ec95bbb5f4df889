import { hash, randomInt } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { TestContext } from 'node:test';
import { encode } from '../../../bittorrent/bencode.ts';
import { formatInfoHash } from '../../../bittorrent/info-hash.ts';
import { encodeInfo, encodeMetainfo, planContent } from '../../../bittorrent/metainfo-create.ts';
import { type TestContent, testContent } from '../../../peer/store/testing/test-content.ts';
import { sendRange, serve } from '../../../peer/swarm/web/testing/test-web-seed.ts';
import { waitFor } from '../../../runtime/testing/wait-for.ts';

export const PIECE_BYTES = 16_384;

export interface SiteTorrent {
  readonly sha1: string;
  readonly bytes: Uint8Array;
  readonly called: string;
}

export interface TorrentOptions {
  /** Each gives an announce URL of this site. */
  readonly passkeys?: readonly string[];
  readonly isPrivate?: boolean;
  readonly pieceLength?: number;
  readonly padFiles?: boolean;
  /** Default: true. */
  readonly hasWebSeed?: boolean;
}

/** An HTTP tracker that names no peers, and a web seed for the folder `content` with the files `0`, `1` and `2`. */
export class TorrentSite {
  readonly content: TestContent;
  readonly url: string;
  readonly #asked: readonly string[];

  static async start(t: TestContext): Promise<TorrentSite> {
    const files = [2, 3, 1.5].map((pieces, index) => ({ path: [String(index)], length: pieces * PIECE_BYTES }));
    const content = testContent(files, { pieceLength: PIECE_BYTES, seed: randomInt(2 ** 31) });
    const { url, asked } = await serve(t, (request, response) => {
      if (request.url!.includes('/announce')) response.end(encode({ interval: 1_800, peers: '' }));
      else sendRange(content, request, response);
    });
    return new TorrentSite(content, url, asked);
  }

  private constructor(content: TestContent, url: string, asked: readonly string[]) {
    this.content = content;
    this.url = url;
    this.#asked = asked;
  }

  get fileRequests(): number {
    return this.#asked.filter((url) => !url.includes('/announce')).length;
  }

  announceUrl(passkey: string): string {
    return `${this.url}announce?passkey=${passkey}`;
  }

  announces(passkey: string): URLSearchParams[] {
    const queries = this.#asked.map((url) => new URL(url, this.url).searchParams);
    return queries.filter((query) => query.get('passkey') === passkey);
  }

  hears(passkey: string, event: string): Promise<URLSearchParams> {
    return waitFor(`${event} of ${passkey}`, () => this.announces(passkey).find((each) => each.get('event') === event));
  }

  torrent(options: TorrentOptions = {}): SiteTorrent {
    const {
      passkeys = [],
      isPrivate = false,
      pieceLength = PIECE_BYTES,
      padFiles = false,
      hasWebSeed = true,
    } = options;
    const files = Array.from(this.content.info.files, ({ path, length }) => ({ path: path.slice(1), length }));
    const layout = planContent('content', files, { pieceLength, padFiles });
    const data = Buffer.alloc(layout.size);
    for (const { kind, path, offset } of layout.files)
      if (kind === 'file') data.set(this.content.file(Number(path[1])), offset);
    const pieceHash = (_: unknown, at: number) =>
      hash('sha1', data.subarray(at * pieceLength, (at + 1) * pieceLength), 'buffer');
    const info = encodeInfo(layout, Buffer.concat(Array.from({ length: layout.pieceCount }, pieceHash)), { isPrivate });
    const trackers = passkeys.map((passkey) => [this.announceUrl(passkey)]);
    const bytes = encodeMetainfo(info, { trackers, webSeeds: hasWebSeed ? [this.url] : [] });
    return { sha1: formatInfoHash(hash('sha1', info, 'buffer')), bytes, called: 'the test torrent' };
  }

  writeFiles(folder: string): void {
    for (const [index, { path }] of [...this.content.info.files].entries()) {
      mkdirSync(dirname(join(folder, ...path)), { recursive: true });
      writeFileSync(join(folder, ...path), this.content.file(index));
    }
  }
}
