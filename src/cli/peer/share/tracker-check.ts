// Tells the user of `share` whether the trackers work. It reads the status of the items, so it is the same for the
// command's own peer and for the one in the background.

import { setTimeout as sleep } from 'node:timers/promises';
import type { PeerControl, SharedContent, TrackerStatus } from '../../../sharing/base/peer-control.ts';
import type { LocalPeer } from '../../../sharing/items/local-peer.ts';
import type { TransferView } from '../view/transfer-view.ts';
import type { ShareOptions } from './share-options.ts';

/** A tracker that has not answered by then is reported. The peer keeps asking it. */
const ANSWER_TIMEOUT_MS = 5_000;
const FIRST_POLL_MS = 20;

interface Checked {
  readonly peer: Pick<PeerControl, 'list'>;
  readonly view: Pick<TransferView, 'warn' | 'say'>;
  readonly options: ShareOptions;
  /** Ends the check. */
  readonly signal: AbortSignal;
}

/** Warns if the cluster does not answer although the user needs it, or has named it. The peer keeps looking for it. */
export async function checkCluster(peer: LocalPeer, view: TransferView, options: ShareOptions): Promise<void> {
  const hasOthers = Boolean(options.announce?.length);
  const isChosen = Boolean(options.tracker || options.cluster);
  if (options.private || (!isChosen && (options.localDiscovery || hasOthers))) return;
  try {
    await peer.locateTracker();
  } catch (error) {
    const { code, message } = error as Error & { code?: string };
    if (code === 'NO_TRACKER') view.warn(hasOthers ? message : `${message}; ${withoutTracker(options)}`);
  }
}

/** Checks the trackers of `--announce`. */
export class TrackerCheck {
  readonly #checked: Checked;
  /** The IDs and sha1s of the shared items. */
  readonly #keys: ReadonlySet<string>;
  /** The URLs of which the user was warned, and which have not worked since. */
  readonly #failing = new Set<string>();

  constructor(shared: readonly SharedContent[], checked: Checked) {
    this.#checked = checked;
    this.#keys = new Set(shared.flatMap(({ id, sha1 }) => [id, sha1]));
  }

  /** Waits a few seconds at most for the first answers, and warns of each tracker that does not work. */
  async first(): Promise<void> {
    const { view, options } = this.#checked;
    const deadlineMs = performance.now() + ANSWER_TIMEOUT_MS;
    let all = await this.#trackers();
    for (let ms = FIRST_POLL_MS; !areSettled(all.filter(isOfTorrent)) && performance.now() < deadlineMs; ms *= 2) {
      if (!(await this.#pause(Math.min(ms, deadlineMs - performance.now())))) return;
      all = await this.#trackers();
    }
    for (const { url, state, message } of all.filter(isOfTorrent)) {
      if ((state !== 'failed' && state !== 'asking') || this.#failing.has(url)) continue;
      this.#failing.add(url);
      const why = message ?? `the tracker has not answered within ${ANSWER_TIMEOUT_MS / 1_000} seconds`;
      view.say([], { event: 'announce-failed', url, message: why });
      view.warn(`cannot announce to ${url}: ${why}`);
    }
    if (this.#failing.size > 0 && !all.some(isWorking)) view.warn(withoutTracker(options));
  }

  /** Says when a tracker works after all. Returns once all do, or the check is ended. */
  async untilAllWork(): Promise<void> {
    while (this.#failing.size > 0 && (await this.#pause(ANSWER_TIMEOUT_MS))) {
      const byUrl = Map.groupBy((await this.#trackers()).filter(isOfTorrent), ({ url }) => url);
      for (const url of this.#failing) {
        if (!byUrl.get(url)?.every(isWorking)) continue;
        this.#failing.delete(url);
        this.#checked.view.say([`The tracker ${url} works now.`], { event: 'announce-works', url });
      }
    }
  }

  async #trackers(): Promise<TrackerStatus[]> {
    const items = await this.#checked.peer.list();
    const shared = items.filter(({ id, sha1 }) => this.#keys.has(id) || this.#keys.has(sha1));
    return shared.flatMap(({ trackers = [] }) => trackers);
  }

  /** @returns false if the check is ended */
  #pause(ms: number): Promise<boolean> {
    return sleep(Math.max(0, ms), true, { signal: this.#checked.signal }).catch(() => false);
  }
}

function withoutTracker(options: ShareOptions): string {
  const who = options.localDiscovery && !options.private ? 'only this network' : 'nobody';
  return `until a tracker answers, ${who} can find what you share`;
}

/** All trackers are `unused` for a moment, until the announces begin. */
function areSettled(trackers: readonly TrackerStatus[]): boolean {
  const states = new Set(trackers.map(({ state }) => state));
  return !states.has('asking') && !(states.size === 1 && states.has('unused'));
}

function isOfTorrent({ isCluster }: TrackerStatus): boolean {
  return !isCluster;
}

function isWorking({ state }: TrackerStatus): boolean {
  return state === 'working';
}
