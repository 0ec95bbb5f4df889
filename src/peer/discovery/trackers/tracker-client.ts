import { Alarms } from '../../../runtime/alarms.ts';
import { Scope } from '../../../runtime/scope.ts';
import { mayTellOf } from '../../base/named-by-strangers.ts';
import type { AnnouncedContent, AnnounceEvents, Announcing, RetryPolicy } from '../announcement.ts';
import { Announcer } from '../announcer.ts';
import { ContentReport } from '../content-report.ts';
import { type MachineNetwork, SYSTEM_NETWORK } from '../network/machine-network.ts';
import { MAX_IN_FLIGHT } from './address-queue.ts';
import { PlainTracker, type TrackerOwner } from './plain-tracker.ts';
import { TieredRound, type TieredRoundOptions } from './tiered-round.ts';
import { TrackerAccess } from './tracker-access.ts';
import { isTrackerUrl, parseTrackerUrl, type TrackerUrl } from './tracker-address.ts';
import { TrackerTiers } from './tracker-tiers.ts';

/** A UDP tracker counts as silent after nine seconds. The pause before the next announce then doubles as in BEP 15. */
export const UDP_RETRIES: RetryPolicy = { waitMs: 3_000, copies: 3 };
/** For `stopped`, so that several copies fit into the time limit. */
const HURRY: RetryPolicy = { waitMs: 500, copies: 6 };
/** After this much silence, the next trackers of the tier are asked too. */
export const SILENCE_MS = 3_000;
/** Minimum time between announces if the tracker names none, as in other clients. */
export const LEAST_GAP_MS = 60_000;
/** The time for `stopped` at a tracker that has never answered. Most torrents name some that are long dead. */
export const UNANSWERED_STOP_MS = 500;

export interface TrackerClientOptions {
  /** Default: `UDP_RETRIES`. */
  readonly udpRetries?: RetryPolicy;
  /** Default: the real one. */
  readonly machine?: MachineNetwork;
  /** Must stay open until `close` has done its work. By default, the client has a root scope of its own. */
  readonly scope?: Scope;
}

export interface AnnounceOptions {
  /** True if the user typed the URLs, which may then point to any address. */
  readonly areTyped?: boolean;
}

/** Announces all contents of a peer to the trackers of their torrent files and magnet links. */
export class TrackerClient {
  readonly #scope: Scope;
  readonly #alarms: Alarms;
  readonly #access: TrackerAccess;
  readonly #roundOptions: TieredRoundOptions;
  readonly #announcing = new Set<Announcing>();
  /** The URL of the tracker that last gave peers for each content. It outlasts a pause, as those peers do. */
  readonly #lastTrackers = new WeakMap<AnnouncedContent, string>();
  readonly #lastReports = new WeakMap<AnnouncedContent, ContentReport>();

  constructor({ scope, machine = SYSTEM_NETWORK, udpRetries = UDP_RETRIES }: TrackerClientOptions = {}) {
    this.#scope = scope?.child() ?? Scope.root();
    this.#alarms = new Alarms(this.#scope);
    this.#access = new TrackerAccess(machine, this.#scope);
    const { clock, random } = this.#scope;
    this.#roundOptions = { clock, random: random.next, retries: udpRetries, hurry: HURRY, silenceMs: SILENCE_MS };
  }

  /** True if further announces may have to queue. A queued announce takes more memory than an idle content. */
  get isBusy(): boolean {
    return this.#access.unanswered >= MAX_IN_FLIGHT;
  }

  /** Trackers take all announces with the same report for those of one peer. */
  newReport(content: AnnouncedContent): ContentReport {
    const report = new ContentReport(content, this.#scope.random, this.#lastReports.get(content));
    this.#lastReports.set(content, report);
    return report;
  }

  /**
   * Starts announcing the content. Skips invalid addresses.
   * @param tiers tracker URLs in tiers (BEP 12)
   * @returns one announcer for each tracker that is used at the same time; none without a valid address
   */
  announce(
    report: ContentReport,
    tiers: readonly (readonly string[])[],
    events: AnnounceEvents,
    { areTyped = false }: AnnounceOptions = {},
  ): Announcing[] {
    const { content } = report;
    const { isPrivate = false } = content;
    const owner: TrackerOwner = {
      report,
      access: this.#access,
      clock: this.#scope.clock,
      areTyped,
      answered: (tracker, { answer, address }) => {
        if (isPrivate && !rounds[0].accepts(tracker)) return;
        const { href } = tracker.url;
        if (isPrivate && (this.#lastTrackers.get(content) ?? href) !== href) events.switched?.();
        this.#lastTrackers.set(content, href);
        const allowed = answer.peers.filter((peer) => mayTellOf(peer, address));
        events.peers(allowed, { kind: 'tracker', url: href });
      },
    };
    const rounds = this.#groupsOf(content, distinctUrls(tiers)).map((group) => {
      const trackers = group.map((tier) => tier.map((url) => new PlainTracker(url, owner)));
      return new TieredRound(new TrackerTiers(trackers, this.#roundOptions.random), this.#roundOptions, isPrivate);
    });
    return rounds.map((round) => this.#announcer(round, content, events));
  }

  /** Sends `stopped` to all trackers, within this time. */
  async close(withinMs?: number): Promise<void> {
    await Promise.all([...this.#announcing].map((each) => each.stop(withinMs)));
    await this.#scope.close();
  }

  /** The policy. Returns groups of tiers; one tracker of each group is used at a time. */
  #groupsOf(content: AnnouncedContent, tiers: TrackerUrl[][]): TrackerUrl[][][] {
    if (tiers.length === 0) return [];
    if (content.isPrivate) {
      // It continues with the tracker that it used last.
      const first = tiers.flat().filter(({ href }) => href === this.#lastTrackers.get(content));
      return [[first, ...tiers.map((tier) => tier.filter((url) => !first.includes(url)))]];
    }
    // Clients pick any tracker of a tier, so the machine that shares must be known to all of them.
    if (content.sharedAt !== undefined) return tiers.flat().map((url) => [[url]]);
    return tiers.map((tier) => [tier]);
  }

  #announcer(round: TieredRound, content: AnnouncedContent, events: AnnounceEvents): Announcer {
    const announcer: Announcer = new Announcer(round, {
      scope: this.#scope,
      alarms: this.#alarms,
      gapMs: LEAST_GAP_MS,
      doublesGap: true,
      unansweredStopMs: UNANSWERED_STOP_MS,
      isIncomplete: () => content.progress().left !== 0,
      events,
      stopped: () => this.#announcing.delete(announcer),
    });
    this.#announcing.add(announcer);
    return announcer;
  }
}

/** Removes the trackers that cannot be asked, and duplicates except for the first of each. */
function distinctUrls(tiers: readonly (readonly string[])[]): TrackerUrl[][] {
  const seen = new Set<string>();
  const isNew = (text: string) => {
    const isKnown = seen.has(text);
    seen.add(text);
    return !isKnown;
  };
  const distinct = tiers.map((tier) => tier.filter(isNew).filter(isTrackerUrl).map(parseTrackerUrl));
  return distinct.filter((tier) => tier.length > 0);
}
