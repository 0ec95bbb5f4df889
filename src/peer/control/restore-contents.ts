import { setTimeout as sleep } from 'node:timers/promises';
import { formatInfoHash, parseInfoHash } from '../../bittorrent/info-hash.ts';
import { formatMagnet, parseMagnet } from '../../bittorrent/magnet.ts';
import type { PeerContentOptions } from '../content/content-options.ts';
import type { DownloadManager } from '../content/download-manager.ts';
import type { PeerContent, PeerSources } from '../content/peer-content.ts';
import type { Remembered } from '../content/remembered-contents.ts';
import type { Publisher } from '../paths/versions/publisher.ts';
import type { Content } from '../store/database.ts';

/** Contents that are opened at the same time at a start, so that the threads exchange their messages in batches. */
const RESTORED_TOGETHER = 64;
/** Complete contents are announced after that, this many at a time, so that the user and other peers are served meanwhile. */
const ANNOUNCED_TOGETHER = 50;
const BETWEEN_ANNOUNCES_MS = 100;

/** The parts of a `Peer` that a restart needs. */
interface RestoringPeer {
  readonly manager: Pick<DownloadManager, 'enter'>;
  readonly sources: PeerSources;
  readonly publisher: Publisher | undefined;
}

/**
 * Starts the contents of earlier runs. If one fails, the others still start.
 * @param saved the contents in the database, by sha1
 * @param mayAnnounce complete contents are not announced before this resolves
 */
export function restoreContents(
  saved: ReadonlyMap<string, Content>,
  { paused, magnets, publishers = {} }: Remembered,
  { manager, sources, publisher }: RestoringPeer,
  mayAnnounce: Promise<void>,
): Promise<unknown> {
  const isPaused = new Set(paused);
  // A magnet link may have been saved before its metadata arrived. It then comes second, and changes nothing.
  const all: Iterable<PeerContentOptions> = [
    ...saved.values().map(({ sha1, folder, metainfo }) => ({ infoHash: parseInfoHash(sha1), folder, metainfo })),
    ...magnets.map(({ magnet, ...place }) => ({ ...parseMagnet(magnet), ...place })),
  ].values();
  let [turn, count] = [mayAnnounce, 0];
  const startNext = async () => {
    for (const options of all) {
      if (++count % ANNOUNCED_TOGETHER === 0)
        turn = turn.then(() => sleep(BETWEEN_ANNOUNCES_MS, undefined, { ref: false }));
      const sha1 = formatInfoHash(options.infoHash);
      const mode = isPaused.has(sha1) ? 'paused' : 'run';
      const content = await manager.enter({ ...options, turn, publisher: publishers[sha1] }, sources, mode, 'pause');
      publisher?.restore(content);
    }
  };
  return Promise.all(Array.from({ length: RESTORED_TOGETHER }, startNext));
}

/** Returns what `restoreContents` needs in the next run, besides the database. @param saved what the database had at the start */
export function toRemember(contents: readonly PeerContent[], saved: ReadonlyMap<string, Content>): Remembered {
  // As a magnet link, a sent content would be announced after a restart. Its sender offers it again instead.
  const unopened = contents.filter(({ download, sent, isStaged }) => !download && !sent && !isStaged);
  // The link of a saved one, whose disk was away, would bring it back after an update has replaced it.
  const magnets = unopened.filter(({ sha1 }) => !saved.has(sha1));
  const named = contents.filter(({ state, versions }) => versions.namedKey !== undefined && state !== 'seeding');
  return {
    ...(named.length > 0 && {
      publishers: Object.fromEntries(named.map((each) => [each.sha1, each.versions.namedKey!])),
    }),
    paused: contents.filter(({ isPausedByHand }) => isPausedByHand).map(({ sha1 }) => sha1),
    magnets: magnets.map(({ infoHash, name, tiers, folder, saveAs, offered }) => {
      const link = { infoHash, trackers: tiers.flat(), peers: [], ...(name === undefined ? {} : { name }) };
      return { magnet: formatMagnet(link), folder, saveAs, offered };
    }),
  };
}
