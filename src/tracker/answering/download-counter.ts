import { EVENT_COMPLETED } from '../../bittorrent/bep15.ts';
import { dayOf } from '../base/catalogue.ts';
import { LEVELS } from '../base/feature-levels.ts';
import { encodeCatalogue } from '../base/log/catalogue-operations.ts';
import { FLAG_COMPLETED, FLAG_FINISHED } from '../base/log/operations.ts';
import type { TrackerState } from '../state/tracker-state.ts';
import { mix } from '../swarms/state-hash.ts';
import type { Announce } from './announce.ts';
import type { LogGroups } from './log-group.ts';

/** What the table says about the announcing peer. */
export type Listed = 'no' | 'leecher' | 'seeder';

/**
 * Decides on the master which announces count as a download: a `completed`, and any announce of a listed leecher that has nothing left.
 * aria2, for example, only sends `stopped` if it does not seed.
 *
 * A client may report one download several times: to each announce URL, and over IPv4 and IPv6, which the table sees as two peers. So
 * each peer ID counts once for a content.
 */
export class DownloadCounter {
  readonly #state: TrackerState;
  readonly #groups: LogGroups;

  constructor(state: TrackerState, groups: LogGroups) {
    this.#state = state;
    this.#groups = groups;
  }

  /** Returns the flag for the announce's operation, or 0. Call this just before that is written, since it writes what must precede it. */
  flagOf(announce: Announce, listed: Listed): number {
    if (announce.left !== 0) return 0;
    const hasCatalogue = this.#groups.featureLevel >= LEVELS.catalogue;
    let flag: number;
    if (announce.event === EVENT_COMPLETED) flag = FLAG_COMPLETED;
    else if (listed === 'leecher' && hasCatalogue) flag = FLAG_FINISHED;
    else return 0;
    if (hasCatalogue) this.#writeDay(announce);
    // Clients that send no peer ID cannot be told apart.
    if (announce.peerId.every((byte) => byte === 0)) return flag;
    const digest = digestOf(announce);
    if (this.#state.recentDownloads.has(digest)) return 0;
    // The flag has no effect on a seeder, such as a client that has only fetched the metadata so far.
    if (listed !== 'seeder') this.#remember(digest, hasCatalogue);
    return flag;
  }

  #remember(digest: number, isShared: boolean): void {
    const { recentDownloads } = this.#state;
    recentDownloads.add(digest);
    if (isShared) this.#groups.writer.downloader(digest);
    this.#groups.whenSettled((error) => {
      // The client will repeat its announce.
      if (error) recentDownloads.delete(digest);
    });
  }

  #writeDay({ infoHashWords }: Announce): void {
    const { catalogue } = this.#state;
    const day = dayOf(Date.now());
    if (day === catalogue.head.day || catalogue.torrents.find(infoHashWords, 0) < 0) return;
    const operation = encodeCatalogue({ type: 'day', day });
    this.#groups.writer.encoded(operation, operation.length);
  }
}

/** Returns 53 bits that stand for the content, the peer ID and the port. */
function digestOf({ infoHashWords, peerId, addressWords, family }: Announce): number {
  const port = addressWords[family === 4 ? 2 : 8];
  const half = (seed: number) => peerId.reduce(mix, infoHashWords.reduce(mix, mix(seed, port)));
  return (half(1) >>> 0) * 2 ** 21 + (half(2) >>> 11);
}
