import { MAX_SCRAPE_HASHES, type ScrapeEntry } from '../../../bittorrent/bep15.ts';
import type { Scope } from '../../../runtime/scope.ts';
import type { Announcer } from '../announcer.ts';
import type { TrackerError } from '../trackers/tracker-error.ts';
import type { ClusterLink, Swarm } from './cluster-link.ts';

/** A seeder learns of new leechers after this time. One small datagram asks for 74 contents. */
export const WATCH_MS = 3_000;
/**
 * Contents that are asked for each time. A peer with more takes them in turns, so that its idle cost stays the same.
 */
export const MAX_WATCHED = 8 * MAX_SCRAPE_HASHES;
/** Wait if the tracker does not answer scrapes. */
const UNSUPPORTED_MS = 5 * 60_000;

export interface WatchedContent {
  readonly content: Swarm;
  readonly announcer: Announcer;
}

/** A swarm that this peer has not joined. */
export interface ObservedSwarm extends Swarm {
  counted(counts: ScrapeEntry): void;
}

/**
 * Asks the cluster every few seconds how many peers the announced contents have, until the scope closes. Thus a seeder
 * notices leechers that cannot reach it, and every peer notices an outage between its announces. After an outage,
 * everything is announced again: the tracker that answers then may belong to another cluster, or may have lost its
 * data.
 * @param observed returns further swarms to ask for this time
 */
export async function watchSwarms(
  link: ClusterLink,
  contents: ReadonlySet<WatchedContent>,
  scope: Scope,
  observed: () => readonly ObservedSwarm[] = () => [],
): Promise<void> {
  const { signal } = scope;
  let { outages } = link;
  for (let waitMs = WATCH_MS, next = 0; ;) {
    await scope.sleep(waitMs);
    waitMs = WATCH_MS;
    const watched = inTurn(contents, next);
    next = (next + watched.length) % Math.max(1, contents.size);
    watched.push(...observed());
    try {
      for (let at = 0; at < watched.length; at += MAX_SCRAPE_HASHES) {
        const some = watched.slice(at, at + MAX_SCRAPE_HASHES);
        const counts = await link.scrape(some, signal);
        for (const [i, { counted }] of some.entries()) if (counts[i]) counted(counts[i]);
      }
    } catch (error) {
      if (signal.aborted) throw error;
      const { code } = error as TrackerError;
      if (code !== 'NO_ANSWER' && code !== 'REFUSED') throw error;
      scope.logger.debug(`the tracker does not count swarms: ${code}`);
      waitMs = UNSUPPORTED_MS;
      continue;
    }
    if (link.outages !== outages) for (const { announcer } of contents) announcer.changed();
    outages = link.outages;
  }
}

/**
 * A request may wait for a tracker forever. So the result keeps no iterator and no announcer, which would hold the
 * contents that leave meanwhile.
 */
function inTurn(contents: ReadonlySet<WatchedContent>, first: number): ObservedSwarm[] {
  const all = [...contents];
  return [...all.slice(first, first + MAX_WATCHED), ...all.slice(0, first)].slice(0, MAX_WATCHED).map(observeWeakly);
}

function observeWeakly({ content: { infoHash, audience }, announcer }: WatchedContent): ObservedSwarm {
  const reference = new WeakRef(announcer);
  return { infoHash, audience, counted: (counts) => reference.deref()?.counted(counts) };
}
