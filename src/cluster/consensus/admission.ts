import type { Incarnation, MemberId } from './identity.ts';
import type { Envelope, Hello, Refused, Welcome } from './messages.ts';
import { majority } from './quorum.ts';
import type { State } from './state.ts';

interface Known {
  boot: number;
  nonce: number;
  heardAt: number;
  /** Its process was reported dead. */
  dead: boolean;
  /** Its process announced its end. */
  hasStopped: boolean;
}

/**
 * One process per identity (rule 6).
 *
 * If someone copies a data folder, two processes have the same identity and could vote twice. So each member listens to only one
 * incarnation of another member: the first one it heard, until that one is dead or silent and one with a higher boot count
 * appears. A restarted member sends `hello` and does nothing else until the others reply with `welcome`. If they refuse it, it
 * stays silent and stops after a while.
 *
 * Messages cannot prove everything: if a copy starts while its original is cut off or paused for longer than livenessMs, it
 * looks like a restart. The host should also refuse a data folder that has moved.
 */
export class Admission {
  protected readonly state: State;
  /** The accepted incarnation of every member heard in this run. `forgetStrangers` limits the size. */
  private readonly known = new Map<MemberId, Known>();
  /** Members whose process was reported dead before anything was heard of it. */
  private readonly absent = new Set<MemberId>();
  /** Members that welcomed this incarnation and have not refused it since. */
  private readonly welcomedBy = new Set<MemberId>();
  /**
   * Members that refuse this incarnation, and when they last did. Contains this member itself after a keepalive of a duplicate.
   */
  private readonly refusedBy = new Map<MemberId, number>();
  private masterWelcomed = false;
  /** Since when at least one member has refused this incarnation. */
  private refusedSince: number | null = null;
  /** This incarnation was accepted before somebody refused it. */
  private established: boolean;
  /** Only hellos are sent and received. */
  muted: boolean;
  private askAt: number;

  constructor(state: State) {
    this.state = state;
    // The first run of a new identity cannot have a duplicate.
    this.muted = state.self.boot > 1;
    this.established = !this.muted;
    this.askAt = state.now;
  }

  /** Whether the message comes from the accepted incarnation of its sender. If not, tells the sender. */
  accepts({ from, boot, nonce }: Envelope): boolean {
    if (this.hear({ member: from, boot, nonce }, true)) return true;
    this.state.send(from, { type: 'refused', term: this.state.term, refusedBoot: boot, refusedNonce: nonce });
    return false;
  }

  /**
   * A keepalive extends the life of an accepted incarnation, but never admits a new one. If it has this member's ID, there is a
   * duplicate.
   */
  keepalive(incarnation: Incarnation): void {
    const { member, boot, nonce } = this.state.self;
    if (incarnation.member !== member) this.hear(incarnation, false);
    else if (this.muted && (incarnation.boot !== boot || incarnation.nonce !== nonce)) {
      this.refusedByMember(member);
    }
  }

  /** @returns whether the accepted incarnation has died */
  died(member: MemberId, boot: number, hasStopped = false): boolean {
    const known = this.known.get(member);
    if (known === undefined) this.absent.add(member);
    else if (known.boot === boot) {
      known.dead = true;
      known.hasStopped ||= hasStopped;
    }
    this.reconsider();
    return known === undefined || known.boot === boot;
  }

  /** Whether a process of this member was heard in this run and is not known to be dead. */
  mayBeRunning(member: MemberId): boolean {
    return this.known.get(member)?.dead === false;
  }

  /** Whether the last process of this member was reported dead. */
  isDead(member: MemberId): boolean {
    return this.known.get(member)?.dead ?? this.absent.has(member);
  }

  /** Whether the last process of this member ended in an orderly way. */
  hasStopped(member: MemberId): boolean {
    return this.known.get(member)?.hasStopped ?? false;
  }

  /** When any message or keepalive of the member last arrived. The start of this run counts too. */
  heardAt(member: MemberId): number {
    return this.known.get(member)?.heardAt ?? this.state.startedAt;
  }

  tick(): void {
    const { state } = this;
    if (!this.muted || state.now < this.askAt) return;
    this.askAt = state.now + state.timing.askMs;
    for (const id of state.acquaintances) state.send(id, { type: 'hello', term: state.term });
    // Members refuse every hello again. If one has stopped doing so, it is gone, or the duplicate is.
    for (const [id, at] of this.refusedBy) if (state.now > at + state.timing.livenessMs) this.notRefusedBy(id);
    this.reconsider();
  }

  /** It was refused for so long that the other process must be alive. */
  get hopeless(): boolean {
    const { duplicateStopMs, establishedStopMs } = this.state.timing;
    const patienceMs = this.established ? establishedStopMs : duplicateStopMs;
    return this.refusedSince !== null && this.state.now > this.refusedSince + patienceMs;
  }

  /** @param byMaster whether this member is the master and has a valid lease */
  onHello({ from, boot, nonce }: Hello, byMaster: boolean): void {
    const { term } = this.state;
    this.state.send(from, { type: 'welcome', term, welcomedBoot: boot, welcomedNonce: nonce, byMaster });
  }

  onWelcome(message: Welcome): void {
    const { self } = this.state;
    if (message.welcomedBoot !== self.boot || message.welcomedNonce !== self.nonce) return;
    this.welcomedBy.add(message.from);
    if (message.byMaster) {
      this.masterWelcomed = true;
      this.state.hasFollowed = true;
    }
    this.notRefusedBy(message.from);
    this.reconsider();
  }

  onRefused(message: Refused): void {
    const { self } = this.state;
    if (message.refusedBoot !== self.boot || message.refusedNonce !== self.nonce) return;
    // A process that was never accepted respects a refusal from anyone. An accepted one ignores learners, since they never count.
    if (this.established && this.state.membership.current.learners.includes(message.from)) return;
    this.refusedByMember(message.from);
    this.masterWelcomed = false;
    this.muted = true;
  }

  /** Forgets instances that are not members. Called regularly, so that strangers cannot fill the map. */
  forgetStrangers(members: readonly MemberId[]): void {
    const bound = this.state.limits.voters + 2 * this.state.limits.learners;
    if (this.known.size + this.absent.size <= bound) return;
    for (const id of this.known.keys()) if (!members.includes(id)) this.known.delete(id);
    for (const id of this.absent) if (!members.includes(id)) this.absent.delete(id);
  }

  /** Whether an incarnation with this boot count may replace the accepted one. */
  protected mayReplace(known: Known, boot: number): boolean {
    const { livenessMs, duplicateStopMs } = this.state.timing;
    const silentMs = this.state.now - known.heardAt;
    // The incarnation with the higher boot count was a duplicate and has stopped, so the older run may return.
    if (boot <= known.boot) return silentMs > duplicateStopMs;
    return known.dead || silentMs > livenessMs;
  }

  private refusedByMember(member: MemberId): void {
    this.refusedBy.set(member, this.state.now);
    this.welcomedBy.delete(member);
    this.refusedSince ??= this.state.now;
  }

  private notRefusedBy(member: MemberId): void {
    this.refusedBy.delete(member);
    if (this.refusedBy.size === 0) this.refusedSince = null;
  }

  private hear({ member, boot, nonce }: Incarnation, admits: boolean): boolean {
    const known = this.known.get(member);
    if (known !== undefined && (known.boot !== boot || known.nonce !== nonce)) {
      if (!admits || !this.mayReplace(known, boot)) return false;
    }
    if (known === undefined || known.boot !== boot || known.nonce !== nonce) {
      this.known.set(member, { boot, nonce, heardAt: this.state.now, dead: false, hasStopped: false });
      this.absent.delete(member);
    } else {
      known.heardAt = this.state.now;
      known.dead = false;
    }
    return true;
  }

  /**
   * Ends the silence once all reachable members have welcomed this incarnation, or once a quorum has and the others had time to
   * object.
   */
  private reconsider(): void {
    if (!this.muted || this.refusedBy.size > 0) return;
    const { state } = this;
    const voters = state.membership.counted();
    const others = voters.filter((id) => id !== state.self.member);
    const welcomes = others.filter((id) => this.welcomedBy.has(id)).length + (voters.length > others.length ? 1 : 0);
    const unheard = others.filter(
      (id) => !this.welcomedBy.has(id) && !this.absent.has(id) && !this.known.get(id)?.dead,
    );
    // The only voter cannot ask others. But if there were a duplicate, several of its keepalives would have arrived by now.
    const waitMs = others.length > 0 ? state.timing.helloWaitMs : state.timing.livenessMs;
    const waited = state.now >= state.startedAt + waitMs;
    const complete = unheard.length === 0 && others.length > 0;
    // A member that was offline for long may have an outdated membership and never reach its quorum. One welcome without any
    // refusal is then enough.
    const unopposed = this.welcomedBy.size > 0 && state.now >= state.startedAt + state.timing.duplicateStopMs;
    const enough = welcomes >= majority(voters.length) || this.masterWelcomed || unopposed;
    if (voters.length === 0 || (enough && (complete || waited))) {
      this.muted = false;
      this.established = voters.length > 0;
    }
  }
}
