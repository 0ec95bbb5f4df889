import { LATEST_CHORES_MS } from '../src/cluster/chores.ts';
import type { CommitRule } from '../src/cluster/consensus/commit-rule.ts';
import type { Concerns } from '../src/cluster/consensus/concerns.ts';
import { timingOf } from '../src/cluster/consensus/config.ts';
import { Core } from '../src/cluster/consensus/core.ts';
import type { Effect, Persist } from '../src/cluster/consensus/effects.ts';
import type { Event } from '../src/cluster/consensus/events.ts';
import type { ClusterId, MemberId } from '../src/cluster/consensus/identity.ts';
import type { Message } from '../src/cluster/consensus/messages.ts';
import type { Random } from '../src/runtime/testing/random.ts';
import { AllStored } from './all-stored.ts';
import type { Checker, Observed } from './checker.ts';
import type { Disk } from './disk.ts';
import type { Scenario } from './faults.ts';
import { applyEntry, decodeSnapshot, encodeSnapshot, snapshotMeta, type Tables } from './state-machine.ts';
import type { Timeline } from './timeline.ts';

/** The environment of a member. */
export interface World {
  readonly cluster: ClusterId;
  readonly timeline: Timeline;
  readonly random: Random;
  readonly scenario: Scenario;
  readonly checker: Checker;
  readonly concerns: Partial<Concerns>;
  /** Called after every step, to check the invariants of all members. */
  afterStep(member: Member, event: Event): void;
  send(from: Member, message: Message): void;
  halted(member: Member): void;
  /** Called when the member was reminded of entries that its disk has lost. */
  remindedOfMore(member: Member): void;
  /** Current multiplier of disk latency. */
  diskSlowness: number;
  /** Hanging disks: machine and end time. */
  readonly frozenDisks: Map<number, number>;
}

const CHUNK_BYTES = 64;
/** How often a hanging write checks whether the disk works again. */
const THAW_MS = 20;

/** One process: the real core, with a host that performs its effects on the simulated disk and network. */
export class Member implements Observed {
  readonly core: Core;
  readonly disk: Disk;
  readonly slot: number;
  readonly label: string;
  readonly boot: number;
  readonly nonce: number;
  readonly graceMs: number;
  readonly commit: CommitRule;
  /** Virtual time. */
  readonly startedAt: number;
  /** The tables in memory, which answer clients. */
  tables: Tables;
  running = true;
  /** Events that wait while the process is stopped (SIGSTOP); null: it runs. */
  private stopped: Event[] | null = null;
  /** The current persist. */
  private writing: Persist | null = null;
  private readonly snapshots = new Map<number, { tables: Tables; bytes: Uint8Array }>();
  /** The proposal of each request. */
  private readonly requests = new Map<number, number>();
  private nextRequest = 1;
  /** The next tick, on the clock of this member. */
  private alarm: { readonly at: number } | null = null;
  private readonly world: World;
  private readonly allStored: AllStored | null;
  private readonly rate: number;
  private readonly clockOffset: number;

  constructor(world: World, slot: number, disk: Disk, rate: number) {
    this.world = world;
    this.slot = slot;
    this.disk = disk;
    this.rate = rate;
    this.startedAt = world.timeline.now;
    // This must be durable before the core is created.
    disk.boot++;
    this.boot = disk.boot;
    this.nonce = world.random.integer(0, 2 ** 31);
    this.clockOffset = world.random.between(0, 1e6);
    this.label = `${disk.member}.${disk.boot}@${slot}`;
    this.tables = disk.tables;
    const { scenario } = world;
    const timeouts = scenario.electionTimeoutsMs;
    const timing = timingOf(timeouts[(slot + this.boot) % timeouts.length]);
    this.graceMs = timing.graceMs;
    this.commit = scenario.commitRules[(slot + this.boot) % scenario.commitRules.length];
    this.core = new Core({
      commit: this.commit,
      cluster: world.cluster,
      self: { member: disk.member, boot: this.boot, nonce: this.nonce },
      stored: disk.stored(),
      now: this.clock(),
      random: world.random.next,
      timing: { replaceAfterMs: scenario.replaceAfterMs, evenVotersMs: 2_000, ...timing },
      limits: {
        keepLogBytes: scenario.keepLogBytes,
        snapshotChunkBytes: CHUNK_BYTES,
        messageBytes: 400,
        // Over a distance, this limits how fast a member can catch up.
        inflightMessages: scenario.network.distanceMs > 0 ? 64 : 4,
        caughtUpEntries: 20,
        pendingProposals: 64,
      },
      concerns: world.concerns,
    });
    this.allStored = this.commit === 'all' ? new AllStored(this, this.graceMs, world.checker) : null;
    this.planTick();
    this.planCheckpoint();
  }

  get member(): MemberId {
    return this.disk.member;
  }

  get paused(): boolean {
    return this.stopped !== null;
  }

  readonly clock = (): number => this.clockOffset + this.world.timeline.now * this.rate;

  propose(id: number, data: Uint8Array): void {
    const requestId = this.nextRequest++;
    this.requests.set(requestId, id);
    this.take({ type: 'proposed', requests: [{ requestId, data }] });
  }

  take(event: Event): void {
    if (!this.running) return;
    if (this.stopped !== null) {
      // Keep as many messages as a socket buffer, but no ticks.
      if (event.type !== 'tick' && this.stopped.length < 1_000) this.stopped.push(event);
      return;
    }
    const before = { commit: this.core.commitIndex, applied: this.core.appliedIndex };
    const effects = this.core.step(event, this.clock());
    this.allStored?.stepped(event, before.commit);
    this.world.checker.stepped(this, effects, before);
    for (const effect of effects) this.perform(effect);
    this.world.afterStep(this, event);
    this.planTick();
  }

  pause(): void {
    this.stopped ??= [];
  }

  resume(): void {
    const missed = this.stopped;
    this.stopped = null;
    if (missed === null) return;
    // In half of the cases the timer fires first.
    if (this.world.random.chance(0.5)) this.take({ type: 'tick' });
    for (const event of missed) this.take(event);
    this.planTick();
  }

  /** Kills the process. The disk keeps a random part of the current write. */
  crash(): void {
    this.running = false;
    if (this.writing !== null) this.disk.crash(this.writing, this.world.random);
    this.writing = null;
  }

  private perform(effect: Effect): void {
    switch (effect.type) {
      case 'persist':
        this.persist(effect);
        return;
      case 'send':
        this.world.send(this, effect.message);
        return;
      case 'apply':
        for (const entry of effect.entries) {
          this.tables = applyEntry(this.tables, entry);
          this.world.checker.applied(this);
        }
        return;
      case 'restore':
        this.tables = this.disk.tables;
        this.world.checker.applied(this);
        return;
      case 'reply': {
        const id = this.requests.get(effect.requestId);
        if (id === undefined) throw new Error(`a second answer to request ${effect.requestId}`);
        this.requests.delete(effect.requestId);
        this.world.checker.replied(id, effect);
        return;
      }
      case 'trim':
        this.disk.trim(effect.base);
        return;
      case 'read-snapshot':
        this.readSnapshot(effect);
        return;
      case 'stage-chunk':
        this.stage(effect);
        return;
      case 'halt':
        this.running = false;
        this.world.halted(this);
        return;
      case 'older-data':
        this.world.remindedOfMore(this);
        return;
      case 'role':
      case 'membership':
      case 'transfer-ended':
      case 'removal':
        return;
    }
  }

  private persist(effect: Persist): void {
    if (this.writing !== null) throw new Error('a second persist before the first one was finished');
    this.writing = effect;
    const { random, scenario } = this.world;
    this.finishWrite(effect, random.exponential(scenario.disk.delayMs) * this.world.diskSlowness);
  }

  private finishWrite(effect: Persist, afterMs: number): void {
    const { timeline, frozenDisks } = this.world;
    timeline.after(afterMs, () => {
      if (this.writing !== effect) return;
      const frozenMs = (frozenDisks.get(this.slot) ?? 0) - timeline.now;
      if (frozenMs > 0) {
        // The disk may recover earlier.
        this.finishWrite(effect, Math.min(frozenMs, THAW_MS));
        return;
      }
      this.writing = null;
      this.disk.write(effect);
      this.take({ type: 'persisted', seq: effect.seq });
    });
  }

  private readSnapshot(effect: Effect & { type: 'read-snapshot' }): void {
    if (effect.index === null) {
      const { tables } = this;
      for (const index of this.snapshots.keys()) if (index < this.core.log.base.index) this.snapshots.delete(index);
      this.snapshots.set(tables.index, { tables, bytes: encodeSnapshot(tables) });
    }
    const snapshot = this.snapshots.get(effect.index ?? this.tables.index);
    const { to, transfer, offset } = effect;
    this.world.timeline.after(this.world.random.between(0, 5), () => {
      if (snapshot === undefined) {
        this.take({ type: 'snapshot-read', to, transfer, chunk: null });
        return;
      }
      const data = snapshot.bytes.slice(offset, offset + effect.maxBytes);
      const last = offset + data.length >= snapshot.bytes.length;
      this.take({
        type: 'snapshot-read',
        to,
        transfer,
        chunk: { meta: snapshotMeta(snapshot.tables), offset, data, last },
      });
    });
  }

  private stage({ meta, offset, data, last }: Effect & { type: 'stage-chunk' }): void {
    const { staged } = this.disk;
    const before = offset === 0 ? new Uint8Array(0) : (staged.get(meta.index) ?? new Uint8Array(0));
    if (before.length !== offset) throw new Error(`chunk at ${offset} staged after ${before.length} bytes`);
    const bytes = new Uint8Array(offset + data.length);
    bytes.set(before);
    bytes.set(data, offset);
    staged.set(meta.index, bytes);
    const next = bytes.length;
    const outcome = !last ? 'partial' : decodeSnapshot(bytes) === null ? 'corrupt' : 'complete';
    this.world.timeline.after(1, () => this.take({ type: 'chunk-staged', index: meta.index, next, outcome }));
  }

  /** Like the real host, this sleeps until the core wants a tick or the chores are due. */
  private planTick(): void {
    const { timeline, random, scenario } = this.world;
    const alarm = { at: Math.min(this.core.tickAt, this.clock() + LATEST_CHORES_MS) };
    if (this.alarm !== null && this.alarm.at <= alarm.at) return;
    this.alarm = alarm;
    const delayMs = Math.max(1, Math.ceil(alarm.at - this.clock()));
    timeline.after(delayMs / this.rate + random.between(0, scenario.tickJitterMs), () => {
      if (this.alarm !== alarm) return;
      this.alarm = null;
      this.take({ type: 'tick' });
    });
  }

  /** Regularly brings the tables on disk up to date with the log on disk, so that the log can be trimmed. */
  private planCheckpoint(): void {
    this.world.timeline.after(this.world.random.between(100, 400), () => {
      if (!this.running) return;
      const { disk, core, paused } = this;
      const { index } = disk.tables;
      // While a snapshot is being installed, the log in memory starts after the entries on disk.
      if (!paused && index >= core.log.base.index) {
        const upTo = Math.min(core.commitIndex, core.log.durable);
        while (disk.tables.index < upTo) {
          disk.tables = applyEntry(disk.tables, core.log.entry(disk.tables.index + 1));
        }
        if (disk.tables.index > index) this.take({ type: 'applied', index: disk.tables.index });
      }
      this.planCheckpoint();
    });
  }
}
