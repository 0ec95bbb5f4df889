import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { encode } from '../../src/bittorrent/bencode.ts';

const REPLY = encode({ interval: 1_800, complete: 1, incomplete: 0, peers: '' });
/** More than a client's burst. A dropped connection would cost it a second. */
const BACKLOG = 4_096;

/** An HTTP tracker on loopback that notices immediately when a client has announced all its torrents as complete. */
export class CountingTracker implements Disposable {
  #round: { readonly seeded: Set<string>; readonly count: number; readonly done: () => void } | undefined;
  readonly #server = createServer(({ url = '' }, response) => {
    response.end(REPLY);
    const round = this.#round;
    if (!round || !/[?&]left=0(?:&|$)/.test(url) || url.includes('event=stopped')) return;
    round.seeded.add(/info_hash=([^&]*)/.exec(url)![1]);
    if (round.seeded.size === round.count) round.done();
  });

  static async open(): Promise<CountingTracker> {
    const tracker = new CountingTracker();
    await once(tracker.#server.listen(0, '127.0.0.1', BACKLOG), 'listening');
    return tracker;
  }

  get url(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}/announce`;
  }

  /** Resolves once this many torrents have been announced, counted from now. */
  seeded(count: number): Promise<void> {
    return new Promise((done) => {
      this.#round = { seeded: new Set(), count, done };
    });
  }

  [Symbol.dispose](): void {
    this.#server.close().closeAllConnections();
  }
}
