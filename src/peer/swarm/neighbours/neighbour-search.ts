import { SK_NEIGHBOURS } from '../../../bittorrent/introductions.ts';
import { Backoff } from '../../../runtime/backoff.ts';
import { ENOUGH_TO_SEED } from '../connecting/make-room.ts';
import type { PeerSession } from '../session/peer-session.ts';
import { HANDSHAKE_MS } from '../session/session-ends.ts';
import type { DialLimits } from './dial-choice.ts';
import { isPublisher, type NeighboursOwner, tell } from './neighbour.ts';
import { FIRST_NEIGHBOURS, WANTED_NEIGHBOURS } from './neighbour-graph.ts';

/** A download that has received nothing for this long, and expects nothing, looks beyond its neighbours. */
export const STARVING_TICKS = 3;
/** A neighbour that has never carried data is replaced only after this much silence. */
const DEAD_TICKS = 15;
/** A starving download also returns to one address that it has tried before, this often. */
const RETURN_TICKS = 3;
/** Even a download that is supplied tries a new address this often. That peer may be much faster. */
export const EXPLORE_TICKS = 10;
/** The waits between questions for more neighbours. A small job is over before the first one. */
const QUESTIONS = { firstMs: 1_000, longestMs: 60_000 };
/** The first neighbours do not fill a fast link. So a large download asks as soon as a crowd has had time to arrive. */
const LARGE_BYTES = 64 * 1024 * 1024;
const ARRIVAL_MS = 200;

export function dialLimitsOf(owner: NeighboursOwner, extra: DialLimits['extra']): DialLimits {
  const { state, have, isOrigin } = owner.download;
  const working = workingOf(owner);
  const neighbours = working.map(({ endpoint, link }) => endpoint ?? link.remote);
  if (isOrigin) return { neighbours, wanted: ENOUGH_TO_SEED, extra };
  if (state === 'seeding' && have.isFull) return { neighbours, wanted: FIRST_NEIGHBOURS, isFinished: true };
  return { neighbours, wanted: WANTED_NEIGHBOURS + Number(working.some(isPublisher)), extra };
}

/** Decides when a content needs more nearby peers, and asks its neighbours for them. */
export class NeighbourSearch {
  /** See `DialLimits.extra`. It lasts until the next tick. */
  readonly extra = { untried: 0, any: 0 };
  readonly #owner: NeighboursOwner;
  readonly #waits = new Backoff(QUESTIONS);
  #askedMs: number;
  #ticks = 0;
  #emptyTicks = 0;
  #receivedBytes = 0;

  constructor(owner: NeighboursOwner) {
    this.#owner = owner;
    const { download } = owner;
    this.#askedMs = download.now();
    if (download.picker.bytesLeft < LARGE_BYTES) return;
    download.scope.after(ARRIVAL_MS, () => this.#ask(download.now(), false)).unref();
  }

  /** Call this every second. */
  tick(nowMs: number): void {
    const { download, downMeter } = this.#owner;
    const isDownloading = download.state === 'downloading';
    const lacksData = isDownloading && !download.picker.isDone;
    const isWaiting = lacksData || (isDownloading && download.manifest?.isMissing === true);
    this.#emptyTicks = isWaiting && downMeter.total === this.#receivedBytes ? this.#emptyTicks + 1 : 0;
    this.#receivedBytes = downMeter.total;
    const isStarving =
      this.#emptyTicks >= STARVING_TICKS && !workingOf(this.#owner).some((each) => isPromising(each, nowMs));
    const explores = ++this.#ticks % EXPLORE_TICKS === 0;
    this.extra.untried = isStarving ? WANTED_NEIGHBOURS : Number(explores);
    this.extra.any = Number(isStarving && this.#emptyTicks % RETURN_TICKS === 0);
    if (lacksData && nowMs - this.#askedMs >= this.#waits.delayMs) this.#ask(nowMs, isStarving);
  }

  /** A neighbour has left or has stalled. */
  lost({ isNearby, downMeter }: PeerSession): void {
    if (isNearby && downMeter.total > 0) this.#waits.reset();
  }

  #ask(nowMs: number, isStarving: boolean): void {
    const working = workingOf(this.#owner);
    const publisher = working.find(isPublisher);
    const neighbours = working.filter((each) => each !== publisher);
    if (neighbours.length >= WANTED_NEIGHBOURS && !isStarving) return;
    const nearby = working.filter(canAnswer);
    // A peer may take us for nearby although we do not, and then names nobody by PEX.
    const introducers = nearby.length > 0 ? nearby : [...this.#owner.sessions.values()].filter(canAnswer);
    if (introducers.length === 0) return;
    const anyone = introducers[Math.floor(this.#owner.download.scope.random.next() * introducers.length)];
    // The publisher knows most peers, and which of them have room.
    const asksPublisher = publisher !== undefined && introducers.includes(publisher) && !isStarving;
    tell(asksPublisher ? publisher : anyone, 'ask', neighbours);
    this.#askedMs = nowMs;
    this.#waits.next();
  }
}

/**
 * Returns the nearby sessions, except dead ones. A peer that is slow to start may only be busy, and replacing
 * it would make a busy crowd busier.
 */
function workingOf({ sessions }: NeighboursOwner): PeerSession[] {
  const hasDied = ({ health, downMeter, upMeter }: PeerSession) =>
    health.isStalled && (downMeter.total + upMeter.total > 0 || health.liveness.quietTicks >= DEAD_TICKS);
  return [...sessions.values()].filter((each) => each.isNearby && !hasDied(each));
}

function isPromising({ isIntroducing, connectedMs, hidesPieces, pieces }: PeerSession, nowMs: number): boolean {
  return isIntroducing ? nowMs - connectedMs < HANDSHAKE_MS : hidesPieces || pieces.isInteresting;
}

function canAnswer({ extensions, isIntroducing, health }: PeerSession): boolean {
  return extensions.supports(SK_NEIGHBOURS) && !isIntroducing && !health.isStalled;
}
