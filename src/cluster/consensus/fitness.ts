import type { State } from './state.ts';

/**
 * Decides whether this member should be the master, by its own disk and by reports of its host.
 *
 * Any majority of disks can commit a change, so a master whose own disk hangs keeps answering. But there is no reserve left: if
 * one more disk fails, everybody waits. So it hands over to a member with a working disk. A member with a hanging disk does not
 * campaign, since it could not even save its vote.
 *
 * A disk is only slow in comparison with others. If all disks are slow, a handover would gain nothing. So the master compares
 * its own write with the time that a majority needed for the same entries.
 */
export class Fitness {
  protected readonly state: State;
  /** Whether this instance can answer clients, as reported by the host. */
  private serves = true;
  /** When `serves` last changed. */
  private servesSince = 0;
  /** The start of the write to which `majorityAt` belongs; null if there is none. */
  private write: number | null = null;
  /** When a majority had all entries of this write on disk; null if not yet. */
  private majorityAt: number | null = null;
  private masterSince = 0;
  /** The earliest time for the next handover. */
  private handOverAt = 0;

  constructor(state: State) {
    this.state = state;
  }

  /** This member became master. */
  start(): void {
    this.masterSince = this.state.now;
    this.handOverAt = this.state.now;
  }

  serving(serves: boolean): void {
    if (serves !== this.serves) this.servesSince = this.state.now;
    this.serves = serves;
  }

  /** Whether this member may campaign. The only voter always may, since nobody can replace it. */
  get mayCampaign(): boolean {
    const { state } = this;
    const { writingSince } = state.durability;
    const hangs = writingSince !== null && state.now > writingSince + state.timing.diskOverdueMs;
    return this.alone || (this.serves && !hangs);
  }

  /** Call this at the master after each event. @param majorityHas the last entry on the disks of a majority */
  observe(majorityHas: number): void {
    const { durability, log, now } = this.state;
    if (durability.writingSince !== this.write) {
      this.write = durability.writingSince;
      this.majorityAt = null;
    }
    if (this.write !== null && this.majorityAt === null && majorityHas >= log.handedOver) this.majorityAt = now;
  }

  /** Call this at the master with each tick. @returns whether to hand over now */
  wantsRelief(): boolean {
    const { state } = this;
    if (this.alone || state.now < this.handOverAt) return false;
    const stalled = !this.serves && state.now >= this.servesSince + state.timing.graceMs;
    if (!stalled && !this.diskOverdue()) return false;
    this.handOverAt = state.now + state.timing.handOverPauseMs;
    return true;
  }

  /** A new master stays for a few seconds. Otherwise disks that stall in turn would keep passing mastership around. */
  protected diskOverdue(): boolean {
    const { now, timing } = this.state;
    if (this.write === null || this.majorityAt === null || now < this.masterSince + timing.handOverPauseMs)
      return false;
    const majorityMs = this.majorityAt - this.write;
    return now - this.write > Math.max(timing.diskOverdueMs + timing.graceMs, SLOWER_THAN_MAJORITY * majorityMs);
  }

  private get alone(): boolean {
    const voters = this.state.membership.counted();
    return voters.length === 1 && voters[0] === this.state.self.member;
  }
}

/** The master's disk may take this many times as long as a majority for the same entries. */
const SLOWER_THAN_MAJORITY = 4;
