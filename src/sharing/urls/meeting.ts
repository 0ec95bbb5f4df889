// One member's part in the swarm of a file. It tells its neighbours its own status, and the best ones that it has
// received. A member that has the file keeps links only to those that lack it, and has no timer without them.

import type { PeerEndpoint } from '../../bittorrent/magnet.ts';
import { Backoff } from '../../runtime/backoff.ts';
import type { Timer } from '../../runtime/clock.ts';
import type { Scope } from '../../runtime/scope.ts';
import type { MemberLink } from '../machines/members/member-link.ts';
import { ID_BYTES } from '../machines/members/member-messages.ts';
import { MemberSearch, type MemberSources } from '../machines/members/member-search.ts';
import { Members, type SwarmHost } from '../machines/members/members.ts';
import type { Election } from './election.ts';
import {
  type FetchStatus,
  MAX_PASSED_ON,
  MAX_REFUSALS_PASSED_ON,
  type Phase,
  STATUS_FORMAT,
  type StatusMessage,
} from './fetch-status.ts';

/** Each member forwards a changed status within this time. */
const TICK_MS = 100;
const BEAT_MS = 1_000;
/** How often a fetcher or a lone member searches for others. The swarm may have formed as separate groups. */
const SEARCHES = { firstMs: 1_000, longestMs: 60_000 };

export interface MeetingHost extends SwarmHost, MemberSources {
  /** The name that other machines show for this one. */
  readonly machine: () => string;
}

/** The download that a member speaks for. */
export interface Seeker {
  readonly election: Election;
  /** How much it has from the server. */
  bytes(): number;
}

export class UrlMeeting {
  readonly members: Members<StatusMessage>;
  readonly #host: MeetingHost;
  readonly #scope: Scope;
  readonly #search: MemberSearch;
  readonly #searchDelay = new Backoff(SEARCHES);
  /** Undefined once it has the file. */
  #seeker: Seeker | undefined;
  #own: FetchStatus;
  #best: readonly FetchStatus[] = [];
  #refused: readonly FetchStatus[] = [];
  #beatAtMs = 0;
  #searchAtMs: number;
  #timer: Timer | undefined;

  /** @param scope it leaves the swarm when this closes */
  constructor(infoHash: Uint8Array, host: MeetingHost, role: Seeker | Held, scope: Scope) {
    this.#host = host;
    this.#scope = scope;
    const id = scope.random.bytes(ID_BYTES).toString('hex');
    const own = { id, name: host.machine(), beat: 0 };
    this.#seeker = 'election' in role ? role : undefined;
    this.#own = 'election' in role ? { ...own, phase: 'waiting', bytes: role.bytes() } : { ...own, ...statusOf(role) };
    this.#searchAtMs = scope.clock.now() + this.#searchDelay.next();
    const events = {
      opened: (member: MemberLink<StatusMessage>) => this.#greet(member),
      received: (member: MemberLink<StatusMessage>, message: StatusMessage) => this.#receive(member, message),
      closed: () => {},
    };
    this.members = new Members(infoHash, STATUS_FORMAT, host, events, scope);
    this.#search = new MemberSearch(this, host, host, this.#seeker !== undefined);
    this.#search.joinCluster();
    scope.signal.addEventListener('abort', () => this.#search.close());
    if (this.#seeker) this.#startTicking();
  }

  /** The status that was last sent to the neighbours. */
  get own(): FetchStatus {
    return this.#own;
  }

  get isPublisher(): boolean {
    return this.#own.phase === 'fetching';
  }

  get hasPublisher(): boolean {
    return !this.#seeker || this.#best.some(({ phase }) => phase !== 'waiting');
  }

  /** True while a tracker has answered, but has not been asked for the other members yet. */
  get isSearching(): boolean {
    return this.#host.cluster?.isPromising ?? false;
  }

  /** The number of neighbours that lack the file. */
  get lacking(): number {
    return this.members.greeted.filter(({ state }) => state!.own.phase !== 'complete').length;
  }

  /** Returns the neighbours that have a torrent, or are copying it. */
  peersOf(sha1: string): PeerEndpoint[] {
    return this.members.greeted.flatMap(({ state, endpoint }) => (state!.own.sha1 === sha1 && endpoint) || []);
  }

  /** @param sha1 for `copying` */
  setPhase(phase: Exclude<Phase, 'complete'>, sha1?: string): void {
    if (phase !== this.#own.phase) this.#announce({ phase, sha1 });
  }

  /** Call this once the torrent is shared. */
  hold(held: Held): void {
    this.#seeker = undefined;
    this.#best = [];
    this.#refused = [];
    this.#announce(statusOf(held));
    this.#search.setLeecher(false);
  }

  /** Call this when the machine has new addresses, or has woken up. */
  moved(): void {
    this.#search.changed();
    this.members.moved();
  }

  /** See `MemberSearch`. */
  followAudience(): void {
    this.#search.followAudience();
  }

  #announce(changes: Partial<FetchStatus>): void {
    const bytes = this.#seeker?.bytes() ?? this.#own.bytes;
    this.#own = { ...this.#own, bytes, ...changes, beat: this.#own.beat + 1 };
    this.#beatAtMs = this.#scope.clock.now() + BEAT_MS;
    this.#broadcastState();
  }

  #greet(member: MemberLink<StatusMessage>): void {
    this.#startTicking();
    this.#sendState(member);
  }

  #receive(member: MemberLink<StatusMessage>, { state }: StatusMessage): void {
    if (!state) return;
    if (!this.#seeker && state.own.phase === 'complete') member.close('both have the file');
    for (const status of [state.own, ...state.best, ...(state.refused ?? [])]) {
      if (status.id !== this.#own.id) this.#seeker?.election.receive(status, this.#scope.clock.now());
    }
  }

  #startTicking(): void {
    this.#timer ??= this.#scope.every(TICK_MS, () => this.#tick(this.#scope.clock.now())).unref();
  }

  #tick(nowMs: number): void {
    if (this.#seeker) this.#seek(this.#seeker, nowMs);
    else for (const member of this.members.all) member.tick(nowMs);
    if (nowMs >= this.#beatAtMs) this.#announce({});
    if (this.#seeker || this.members.all.size > 0) return;
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  #seek({ election }: Seeker, nowMs: number): void {
    this.members.tick(nowMs);
    const best = election.ranking(nowMs).slice(0, MAX_PASSED_ON);
    const refused = election.refused.slice(-MAX_REFUSALS_PASSED_ON);
    const hasOtherBest = best.length !== this.#best.length || best.some((status, at) => status !== this.#best[at]);
    const hasChanged = hasOtherBest || refused.at(-1)?.id !== this.#refused.at(-1)?.id;
    this.#best = best;
    this.#refused = refused;
    if (hasChanged) this.#broadcastState();
    if (nowMs < this.#searchAtMs || (!this.isPublisher && this.members.count > 0)) return;
    this.#searchAtMs = nowMs + this.#searchDelay.next();
    this.members.connect(1);
    this.#search.more();
  }

  #broadcastState(): void {
    for (const member of this.members.all) this.#sendState(member);
  }

  #sendState(member: MemberLink<StatusMessage>): void {
    const isAlone = this.#seeker !== undefined && this.members.count === 0;
    member.sendState({
      port: this.#host.port,
      isAlone,
      beats: true,
      own: this.#own,
      best: this.#best,
      refused: this.#refused,
    });
  }
}

/** A complete file that this peer shares. */
export interface Held {
  readonly sha1: string;
  readonly size: number;
}

function statusOf({ sha1, size }: Held): Pick<FetchStatus, 'phase' | 'bytes' | 'sha1'> {
  return { phase: 'complete', bytes: size, sha1 };
}
