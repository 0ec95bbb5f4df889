import { LazySet } from '../../runtime/lazy-collections.ts';
import { AnnouncingEverywhere, type Askable } from './announce-everywhere.ts';
import type { AnnouncedContent, AnnounceEvents, Announcing } from './announcement.ts';
import { withTimeout } from './trackers/with-timeout.ts';

/** If no connected peer has anything we need, ask the trackers for more peers after this time. The delay doubles each time. */
const FIRST_HUNGER_MS = 5_000;
const LONGEST_HUNGER_MS = 30_000;
/** How long the `stopped` announce waits for the reply to the first announce. */
const FIRST_ANSWER_MS = 1_000;
/** A tracker may word its warning differently each time. */
const MAX_WARNINGS_TOLD = 5;
const NEVER_RAISED = new AbortController().signal;

/** Where all contents of a peer are announced. */
export type AnnounceTargets = Pick<Askable, 'cluster' | 'trackers' | 'neighbours'>;

interface PresentContent extends AnnouncedContent {
  /** Its own trackers. */
  readonly tiers: readonly (readonly string[])[];
}

/**
 * The announces of one content, which enters and leaves its swarm whenever it is resumed and paused. Each stay is one `Announcing`.
 * This class keeps them in order, so that trackers never get `started` and `stopped` the wrong way round.
 */
export class ContentPresence {
  readonly #content: PresentContent;
  readonly #targets: AnnounceTargets;
  readonly #warnings = new LazySet<string>();
  #announcing: AnnouncingEverywhere | undefined;
  /** Settles once a tracker has replied or failed. */
  #answered: Promise<void> = Promise.resolve();
  #farewell: Promise<unknown> = Promise.resolve();
  #hungerMs = FIRST_HUNGER_MS;
  #hungryAtMs = 0;

  constructor(content: PresentContent, targets: AnnounceTargets) {
    this.#content = content;
    this.#targets = targets;
  }

  /** Undefined while the content is not announced. */
  get announcing(): AnnouncingEverywhere | undefined {
    return this.#announcing;
  }

  /** The last `stopped` announce. Later announces must not overtake it. */
  get farewell(): Promise<unknown> {
    return this.#farewell;
  }

  /** Resolves when `enter` may be called. @param turn something else to wait for first */
  ready(turn: Promise<void> | undefined): Promise<unknown> {
    return turn?.then(() => this.#farewell) ?? this.#farewell;
  }

  /** Announces the content until `leave`. It must not be announced already. `events` gets each warning only once, over all stays. */
  enter(ownTrackers: Omit<Askable, keyof AnnounceTargets>, events: Required<AnnounceEvents>): void {
    const answered = Promise.withResolvers<void>();
    this.#answered = answered.promise;
    this.#announcing = new AnnouncingEverywhere(
      this.#content,
      { ...this.#targets, ...ownTrackers },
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
          answered.resolve();
          events.failed(error);
        },
      },
    );
  }

  /** Tells the trackers that this peer has left, if the content is announced. `farewell` resolves when that is over. */
  leave(): void {
    const announcing = this.#announcing;
    this.#announcing = undefined;
    if (announcing) this.#farewell = this.#takeLeave(announcing, this.#answered);
  }

  /** Asks for more peers, at growing intervals. @param isHungry true if no connected peer has anything we need */
  tick(nowMs: number, isHungry: boolean): void {
    if (!isHungry) {
      this.#hungerMs = FIRST_HUNGER_MS;
      this.#hungryAtMs = nowMs + this.#hungerMs;
    } else if (nowMs >= this.#hungryAtMs) {
      this.#announcing?.morePeers();
      this.#hungerMs = Math.min(2 * this.#hungerMs, LONGEST_HUNGER_MS);
      this.#hungryAtMs = nowMs + this.#hungerMs;
    }
  }

  /** Waits for the first announce. If `stopped` overtook it, the tracker would list this peer until it expires. */
  async #takeLeave(announcing: Announcing, answered: Promise<void>): Promise<void> {
    const expectedForMs = this.#content.tiers.length === 0 ? this.#targets.cluster?.expectedForMs : undefined;
    await withTimeout(Math.min(FIRST_ANSWER_MS, expectedForMs ?? FIRST_ANSWER_MS), NEVER_RAISED, answered);
    await announcing.stop();
  }
}
