import { formatInfoHash } from '../../bittorrent/info-hash.ts';
import { backoffMs } from '../../runtime/backoff.ts';
import { LazySet } from '../../runtime/lazy-collections.ts';
import type { Scope } from '../../runtime/scope.ts';
import { AnnouncingEverywhere, type Askable } from './announce-everywhere.ts';
import type { AnnouncedContent, AnnounceEvents, TrackerReport } from './announcement.ts';
import { withTimeout } from './trackers/with-timeout.ts';

/** When to ask the trackers for more peers, while no connected peer has anything we need. */
const HUNGER = { firstMs: 5_000, longestMs: 30_000 };
/** How long the `stopped` announce waits for the reply to the first announce. */
const FIRST_ANSWER_MS = 1_000;
/** A tracker may word its warning differently each time. */
const MAX_WARNINGS_TOLD = 5;

/** Where all contents of a peer are announced. */
export type AnnounceTargets = Pick<Askable, 'cluster' | 'trackers' | 'neighbours'>;

interface PresentContent extends AnnouncedContent {
  /** Its own trackers. */
  readonly tiers: readonly (readonly string[])[];
}

/** How a content wants to be announced. */
export interface PresenceOptions extends Omit<Askable, keyof AnnounceTargets> {
  /** The first announce waits for this. It must not reject. */
  readonly turn?: Promise<void> | undefined;
}

export interface PresenceEvents extends Required<AnnounceEvents> {
  /** The announces have begun. */
  entered?(): void;
}

interface DesiredPresence {
  readonly options: PresenceOptions;
  readonly events: PresenceEvents;
  /** True once `options.turn` has resolved. */
  isDue: boolean;
}

interface Present {
  readonly kind: 'present';
  readonly announcing: AnnouncingEverywhere;
  /** Resolves once a tracker has replied or failed. */
  readonly answered: Promise<void>;
}

type State = typeof ABSENT | Present | { readonly kind: 'leaving'; readonly farewell: Promise<void> };

const ABSENT = { kind: 'absent' } as const;

/**
 * The announces of one content. The content only says whether it wants to be present. The state follows in a circle,
 * absent -> present -> leaving -> absent, so trackers never get `started` and `stopped` the wrong way round.
 */
export class ContentPresence {
  readonly #content: PresentContent;
  readonly #targets: AnnounceTargets;
  readonly #scope: Scope;
  readonly #warnings = new LazySet<string>();
  #desired: DesiredPresence | undefined;
  /** Only `#step` changes it. */
  #state: State = ABSENT;
  /** The trackers' last replies before the content left. */
  #keptReports: readonly TrackerReport[] | undefined;
  #hungryRequests = 0;
  #hungryAtMs = 0;

  /** @param scope the content's. Once it is closed, no announces begin, but `setAbsent` still tells the trackers */
  constructor(content: PresentContent, targets: AnnounceTargets, scope: Scope) {
    this.#content = content;
    this.#targets = targets;
    this.#scope = scope;
  }

  /** Undefined while the content is not announced. */
  get announcing(): AnnouncingEverywhere | undefined {
    return this.#state.kind === 'present' ? this.#state.announcing : undefined;
  }

  /** What each tracker has replied last, also after the content has left. Empty while it is about to enter. */
  get reports(): readonly TrackerReport[] {
    if (this.#desired) return this.announcing?.reports ?? [];
    return this.#keptReports ?? [];
  }

  /** Resolves once the trackers know of the last `setAbsent`, or have had a few seconds to acknowledge it. */
  get farewell(): Promise<void> {
    return this.#state.kind === 'leaving' ? this.#state.farewell : Promise.resolve();
  }

  /**
   * Has the content announced, but not before this returns. Until the announces begin, the latest call counts. After
   * that, a call changes nothing: for other trackers, call `setAbsent` first.
   * @param events gets each warning only once, however often the content leaves and returns
   */
  setPresent(options: PresenceOptions, events: PresenceEvents): void {
    if (this.#state.kind === 'present') return;
    const desired = { options, events, isDue: false };
    this.#desired = desired;
    void Promise.resolve(options.turn).then(() => {
      desired.isDue = true;
      this.#step();
    });
  }

  /** Ends the announces. Trackers get `stopped`, even if `setPresent` follows immediately. */
  setAbsent(): void {
    this.#desired = undefined;
    this.#step();
  }

  /** Asks for more peers, at growing intervals. @param isHungry true if no connected peer has anything we need */
  tick(nowMs: number, isHungry: boolean): void {
    if (isHungry && nowMs < this.#hungryAtMs) return;
    if (isHungry) this.announcing?.morePeers();
    this.#hungryRequests = isHungry ? this.#hungryRequests + 1 : 0;
    this.#hungryAtMs = nowMs + backoffMs(HUNGER, this.#hungryRequests);
  }

  /** Takes the next step towards what is desired. Not an async loop, which every idle content would keep in memory. */
  #step(): void {
    const state = this.#state;
    const desired = this.#desired;
    if (state.kind === 'absent' && desired?.isDue && !this.#scope.isClosed) {
      this.#state = this.#enter(desired);
      this.#log('announces begin');
      desired.events.entered?.();
    } else if (state.kind === 'present' && !desired) {
      const farewell = this.#leave(state).finally(() => {
        this.#state = ABSENT;
        this.#step();
      });
      this.#state = { kind: 'leaving', farewell };
    }
  }

  #enter({ options, events }: DesiredPresence): Present {
    const answered = Promise.withResolvers<void>();
    const announcing = new AnnouncingEverywhere(
      this.#content,
      { ...this.#targets, ...options },
      {
        ...events,
        peers: (peers, source) => {
          if (source.kind !== 'local') answered.resolve();
          events.peers(peers, source);
        },
        warned: (message) => {
          if (this.#warnings.has(message) || this.#warnings.size >= MAX_WARNINGS_TOLD) return;
          this.#warnings.add(message);
          events.warned(message);
        },
        failed: (error) => {
          // The message may quote a passkey.
          this.#log(`an announce failed: ${error.code}`);
          answered.resolve();
          events.failed(error);
        },
      },
    );
    return { kind: 'present', announcing, answered: answered.promise };
  }

  /** Waits for the first announce. If `stopped` overtook it, the tracker would list this peer until it expires. */
  async #leave({ announcing, answered }: Present): Promise<void> {
    const expectedForMs = this.#content.tiers.length === 0 ? this.#targets.cluster?.expectedForMs : undefined;
    const waitMs = Math.min(FIRST_ANSWER_MS, expectedForMs ?? FIRST_ANSWER_MS);
    this.#keepReports(announcing);
    await withTimeout(this.#scope.clock, waitMs, undefined, answered);
    const isAcknowledged = await announcing.stop();
    // A reply may have arrived meanwhile.
    this.#keepReports(announcing);
    this.#log(isAcknowledged ? 'announces ended' : 'announces ended, but a tracker did not acknowledge it');
  }

  /** A tracker that has not replied since the content returned keeps its earlier reply. */
  #keepReports({ reports }: AnnouncingEverywhere): void {
    const earlier = new Map(this.#keptReports?.map(({ url, result }) => [url, result]));
    this.#keptReports = reports.map((report) => ({
      ...report,
      isAsking: false,
      result: report.result ?? earlier.get(report.url),
      nextUnixMs: undefined,
    }));
  }

  #log(message: string): void {
    this.#scope.logger.debug(`${formatInfoHash(this.#content.infoHash)}: ${message}`);
  }
}
