import type { AnnouncedContent, AnnounceEvents, Announcing, AnnouncingStatus, TrackerReport } from './announcement.ts';
import type { AnnounceOptions, TrackerClient } from './trackers/tracker-client.ts';
import { TrackerError } from './trackers/tracker-error.ts';

interface Announces {
  announce(content: AnnouncedContent, events: AnnounceEvents): Announcing;
}

/** Where to ask for peers of a content. Any may be missing. */
export interface Askable extends AnnounceOptions {
  /** The Peer Info Requester. */
  readonly cluster?: (Announces & { readonly expectedForMs?: number | undefined }) | undefined;
  /** Local discovery. */
  readonly neighbours?: (Announces & { readonly roster?: { readonly recentSize: number } }) | undefined;
  readonly trackers?: TrackerClient | undefined;
  /** Tracker URLs that came with the content, in tiers (BEP 12). */
  readonly tiers?: readonly (readonly string[])[];
}

const NOBODY_TO_ASK: AnnouncingStatus = {
  state: 'stopped',
  nextInMs: Number.POSITIVE_INFINITY,
  seeders: undefined,
  leechers: undefined,
  warning: undefined,
  failure: new TrackerError('NO_TRACKER', 'the content names no tracker'),
  trackers: [],
};

/**
 * Announces a content to the cluster, to the trackers that came with it, and in the local network; a private one only
 * to its trackers (BEP 27). A magnet link's content may turn out to be private when its metadata arrives. `changed`
 * then leaves everywhere, and starts again with one of its trackers at a time.
 */
export class AnnouncingEverywhere implements Announcing {
  readonly #content: AnnouncedContent;
  readonly #events: AnnounceEvents;
  /** Undefined if it has no trackers of its own. */
  readonly #askTrackers: (() => readonly Announcing[]) | undefined;
  readonly #elsewhere: readonly Announcing[];
  #atTrackers: readonly Announcing[];
  #wasPrivate: boolean;
  #isStopped = false;

  constructor(content: AnnouncedContent, askable: Askable, events: AnnounceEvents) {
    const { cluster, neighbours, trackers, tiers = [] } = askable;
    this.#content = content;
    this.#events = events;
    this.#wasPrivate = content.isPrivate ?? false;
    if (trackers && tiers.length > 0) {
      const report = trackers.newReport(content);
      this.#askTrackers = () => trackers.announce(report, tiers, events, askable);
    }
    this.#atTrackers = this.#askTrackers?.() ?? [];
    const ways = content.isPrivate ? [] : [cluster, neighbours];
    // Unlike `flatMap`, `map` leaves no spare room in the array, which each content keeps.
    this.#elsewhere = ways.filter((way) => way !== undefined).map((way) => way.announce(content, events));
  }

  /**
   * The status of the tracker that knows the most peers, or else of one that fails. It includes the first warning and
   * the reports of all trackers.
   */
  get status(): AnnouncingStatus {
    const all = [...this.#atTrackers, ...this.#elsewhere].flatMap(({ status }) => status ?? []);
    const living = all.filter(({ state }) => state !== 'stopped');
    const working = living.filter(isWorking).sort((a, b) => peersOf(b) - peersOf(a));
    const failing = living.filter(({ failure }) => failure !== undefined);
    const best = working[0] ?? failing.find(isRefused) ?? failing[0] ?? living[0] ?? all[0] ?? NOBODY_TO_ASK;
    const warning = living.find((each) => each.warning)?.warning;
    return { ...best, warning, trackers: living.flatMap(({ trackers }) => trackers) };
  }

  /** What each tracker has replied last. Unlike `status`, it has the replies after `stop` too. */
  get reports(): TrackerReport[] {
    return this.#allowed.flatMap(({ status }) => status?.trackers ?? []);
  }

  changed(): void {
    if (this.#content.isPrivate && !this.#wasPrivate) this.#becomePrivate();
    else for (const each of this.#allowed) each.changed();
  }

  widened(): void {
    if (this.#content.isPrivate) return;
    for (const each of this.#elsewhere) {
      if (each.widened) each.widened();
      else each.changed();
    }
  }

  morePeers(): void {
    for (const each of this.#allowed) each.morePeers();
  }

  meetLeechers(connected: number): boolean {
    return this.#allowed.map((each) => each.meetLeechers?.(connected)).includes(true);
  }

  async stop(withinMs?: number): Promise<boolean> {
    this.#isStopped = true;
    const told = await Promise.all([...this.#atTrackers, ...this.#elsewhere].map((each) => each.stop(withinMs)));
    return !told.includes(false);
  }

  get #allowed(): readonly Announcing[] {
    return this.#content.isPrivate ? this.#atTrackers : [...this.#atTrackers, ...this.#elsewhere];
  }

  #becomePrivate(): void {
    this.#wasPrivate = true;
    for (const each of this.#elsewhere) void each.stop();
    const askTrackers = this.#askTrackers;
    if (!askTrackers) return;
    // The new announce must not overtake `stopped`.
    void Promise.all(this.#atTrackers.map((each) => each.stop())).then(() => {
      if (!this.#isStopped) this.#atTrackers = askTrackers();
    });
    this.#events.switched?.();
  }
}

function isWorking({ failure, trackers }: AnnouncingStatus): boolean {
  return failure === undefined && trackers.some(({ result }) => result && result.failure === undefined);
}

function peersOf({ seeders = 0, leechers = 0 }: AnnouncingStatus): number {
  return seeders + leechers;
}

function isRefused({ failure }: AnnouncingStatus): boolean {
  return failure?.code === 'REFUSED' || failure?.code === 'NOT_ALLOWED';
}
