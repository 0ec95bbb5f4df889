import { DEFAULT_TIMING } from '../src/cluster/consensus/config.ts';
import type { Event } from '../src/cluster/consensus/events.ts';
import type { MemberId } from '../src/cluster/consensus/identity.ts';
import type { Checker, Observed } from './checker.ts';

/**
 * Checks rule 12 for one process with the commit rule `all`. Whatever it commits as the master is on the disk of every voter that it does not
 * report as left out. And it leaves a voter out only if that one has died, or was silent or behind for the stated time. That time is
 * shorter for a voter that it reports as unsteady.
 */
export class AllStored {
  private readonly seen: Observed;
  private readonly checker: Checker;
  private readonly patienceMs: number;
  private readonly startedAt: number;
  private readonly dead = new Set<MemberId>();
  /** When each voter last acknowledged the whole log. */
  private readonly currentAt = new Map<MemberId, number>();
  private leftOut: readonly MemberId[] = [];

  constructor(seen: Observed, graceMs: number, checker: Checker) {
    this.seen = seen;
    this.checker = checker;
    this.patienceMs = DEFAULT_TIMING.leaveOutMs + graceMs;
    this.startedAt = seen.clock();
  }

  stepped(event: Event, commitBefore: number): void {
    const { core } = this.seen;
    if (event.type === 'died') this.dead.add(event.member);
    if (core.role !== 'master') return;
    // A slow voter may be left out with the very acknowledgement that makes it current.
    for (const id of core.leftOut) if (!this.leftOut.includes(id)) this.requireReason(id);
    this.noteCurrentVoters();
    this.leftOut = core.leftOut;
    if (core.commitIndex > commitBefore) this.requireStored();
  }

  private noteCurrentVoters(): void {
    const { core, member, clock } = this.seen;
    if (core.log.durable >= core.lastIndex) this.currentAt.set(member, clock());
    for (const [id, { match, heardAt }] of core.progress) {
      if (match >= core.lastIndex) this.currentAt.set(id, heardAt);
    }
  }

  private requireReason(id: MemberId): void {
    const ms = this.seen.clock() - (this.currentAt.get(id) ?? this.startedAt);
    const isUnsteady = this.seen.core.unsteady.some((voter) => voter.id === id);
    if (this.dead.has(id) || ms >= (isUnsteady ? DEFAULT_TIMING.lateMs : this.patienceMs)) return;
    this.checker.fail('left-out-early', `${this.seen.label} leaves out ${id}, which had everything ${ms} ms ago`);
  }

  private requireStored(): void {
    const { core, label } = this.seen;
    const entry = core.log.entry(core.commitIndex);
    for (const id of core.membership.membership.voters) {
      if (core.leftOut.includes(id) || this.checker.hasStored(id, entry)) continue;
      this.checker.fail('durable-all', `${label} commits ${entry.index}, which is not on the disk of ${id}`);
    }
  }
}
