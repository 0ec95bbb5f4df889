// What the user is told if nothing is shared under a name: the likely cause, and soon.

import { formatEndpoint } from '../../bittorrent/magnet.ts';
import { DEFAULT_GROUP } from '../../bittorrent/tracker-service.ts';
import type { Scope } from '../../runtime/scope.ts';
import { areSiblings } from '../../runtime/text/did-you-mean.ts';
import { nearestName } from '../../runtime/text/nearest-name.ts';
import type { Directory } from '../discovery/directory.ts';
import type { Network } from '../discovery/network/network.ts';
import type { PeerInfoRequester } from '../discovery/peer-info-requester.ts';
import { TrackerError } from '../discovery/trackers/tracker-error.ts';

/** Only if no peer has the name by then is everybody asked for a list. That takes at least the rest of TYPO_MS. */
const PROMPT_MS = 500;
/** No search ends sooner because a similar name exists. */
const TYPO_MS = 1_000;
/** With more searches under way, they are slow because they wait for each other. */
const MAX_WATCHED = 8;
/** For each question to the cluster. */
const MAX_SIMILAR = 200;
const MAX_SUGGESTED = 3;

export interface NameSources {
  readonly directory: Pick<Directory, 'find' | 'search' | 'nearbyNames'>;
  readonly cluster: Pick<PeerInfoRequester, 'tracker' | 'notice'>;
  readonly network: Pick<Network, 'settings' | 'scope' | 'blocked'>;
}

interface Survey {
  /** True if some list has the name after all. */
  readonly isListed: boolean;
  /** The names that the user may have meant, the nearest first. */
  readonly similar: readonly string[];
}

/** The number of searches under way in each directory. */
const searches = new WeakMap<NameSources['directory'], number>();

/**
 * Finds a name as `Directory.find` does. If nobody has it but somebody has nearly the same, it fails early and names
 * that.
 * @param onWaiting is told if nobody seems to have the name, while the search continues
 */
export function withGuesses(sources: NameSources, onWaiting?: (message: string) => void): Pick<Directory, 'find'> {
  return {
    async find(name) {
      const answered = Promise.withResolvers<void>();
      const finding = sources.directory.find(name, answered.resolve);
      const decided = Promise.race([finding, answered.promise]);
      const early = await earlyGuess(sources, name, decided, onWaiting);
      if (early) throw mistyped(sources, name, early);
      return await finding.catch(async (error: TrackerError) => {
        if (error.code !== 'NO_SUCH_CONTENT' && error.code !== 'NO_TRACKER') throw error;
        const { similar = [] } = (await surveyFor(sources, name)) ?? {};
        throw similar.length === 0 ? await withAdvice(sources, error) : mistyped(sources, name, similar);
      });
    },
  };
}

/**
 * Returns the similar names, if it is clear before the search ends that one of them was meant.
 * @param finding settles when there is nothing more to guess
 */
async function earlyGuess(
  sources: NameSources,
  name: string,
  finding: Promise<unknown>,
  onWaiting: ((message: string) => void) | undefined,
): Promise<readonly string[] | undefined> {
  const ended = Promise.allSettled([finding]).then(() => undefined);
  const { directory } = sources;
  const { scope } = sources.network;
  const count = (change: number) => searches.set(directory, (searches.get(directory) ?? 0) + change);
  count(1);
  void ended.then(() => count(-1));
  if (!(await Promise.race([ended, after(scope, PROMPT_MS)])) || searches.get(directory)! > MAX_WATCHED)
    return undefined;
  const surveyed = Promise.all([surveyFor(sources, name), after(scope, TYPO_MS - PROMPT_MS)]);
  const [survey] = (await Promise.race([ended, surveyed])) ?? [];
  if (!survey || survey.isListed) return undefined;
  if (survey.similar.length > 0 && !areSiblings(name, survey.similar[0])) return survey.similar;
  onWaiting?.(`Nobody seems to share ${JSON.stringify(name)}; still looking`);
  return undefined;
}

/** The error has the nearest name as `meant`, also in a reply of the peer's API. */
function mistyped({ cluster }: NameSources, name: string, similar: readonly string[]): TrackerError {
  const choices = similar.map((each) => JSON.stringify(each)).join(' or ');
  const message = `nothing shared is named ${JSON.stringify(name)}; did you mean ${choices}?`;
  return Object.assign(new TrackerError(cluster.tracker ? 'NO_SUCH_CONTENT' : 'NO_TRACKER', message), {
    meant: similar[0],
  });
}

/** Completes the error of `nobodyHas`. Firewalls are to blame only if no machine has answered. */
export async function withAdvice(
  { directory, cluster, network }: NameSources,
  error: TrackerError,
): Promise<TrackerError> {
  const nearby = error.code === 'NO_TRACKER' ? await directory.nearbyNames() : undefined;
  if (!nearby) return error;
  if (network.blocked) {
    return new TrackerError('NO_TRACKER', `${error.message}, but ${network.blocked.message}`, { cause: error });
  }
  const advice = nearby.isAnswered
    ? '; `swarmkeeper contents` lists what they share.'
    : ', and none answers: is `swarmkeeper share` running, or does a firewall block UDP port 5353?';
  // Where it was asked matters if nobody answers, if another cluster does, or if the user has chosen the place.
  const isChosen = formatEndpoint(network.settings.group) !== formatEndpoint(DEFAULT_GROUP);
  const where = (error.cause as Error | undefined)?.message.replace(/: start one .*/, '');
  const tracker =
    where && (isChosen || cluster.notice || !nearby.isAnswered)
      ? `Also, ${where}; name one with`
      : 'For other networks, add';
  return new TrackerError('NO_TRACKER', `${error.message}${advice} ${tracker} --tracker HOST:PORT`, { cause: error });
}

/** Returns undefined if the lists cannot be read. */
async function surveyFor({ directory, cluster }: NameSources, name: string): Promise<Survey | undefined> {
  try {
    const names = [...((await directory.nearbyNames())?.names ?? [])];
    // A cluster's list may be huge. One mistake leaves the start or the end of a name intact.
    const letters = [...name];
    const third = Math.ceil(letters.length / 3);
    const parts = [letters.slice(0, third), letters.slice(-third)].map((part) => ({ search: part.join('') }));
    for (const query of cluster.tracker ? [{ search: name }, ...parts] : []) {
      const { contents } = await directory.search({ ...query, limit: MAX_SIMILAR, stale: true });
      names.push(...contents.flatMap((content) => content.name ?? []));
    }
    const isListed = names.some((each) => each.normalize() === name.normalize());
    return { isListed, similar: isListed ? [] : similarNames(name, names) };
  } catch (error) {
    if (error instanceof TrackerError) return undefined;
    throw error;
  }
}

function similarNames(typed: string, names: readonly string[]): string[] {
  const nearest = nearestName(typed, names);
  if (nearest === undefined) return [];
  const longer = names.filter((each) => each.normalize().startsWith(typed.normalize()));
  return [...new Set([nearest, ...longer.sort()])].slice(0, MAX_SUGGESTED);
}

/** It must not keep a command running that has found its content. */
function after(scope: Scope, ms: number): Promise<true> {
  return new Promise((resolve) => scope.after(ms, () => resolve(true)).unref());
}
