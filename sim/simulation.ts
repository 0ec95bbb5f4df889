import type { Concerns } from '../src/cluster/consensus/concerns.ts';
import type { Event } from '../src/cluster/consensus/events.ts';
import type { MemberId } from '../src/cluster/consensus/identity.ts';
import { InvariantError } from '../src/cluster/consensus/invariant.ts';
import { membershipOf } from '../src/cluster/consensus/membership.ts';
import type { Message } from '../src/cluster/consensus/messages.ts';
import { Random } from '../src/runtime/testing/random.ts';
import { Chaos } from './chaos.ts';
import { Checker, Violation } from './checker.ts';
import { Disk } from './disk.ts';
import { drawScenario, type Scenario } from './faults.ts';
import { Machines } from './machines.ts';
import type { Member, World } from './member.ts';
import { Network } from './network.ts';
import { encodeProposal, mix } from './state-machine.ts';
import { Timeline } from './timeline.ts';

export interface Options {
  readonly seed: number;
  /** Faulty classes of the core. */
  readonly concerns?: Partial<Concerns>;
  /** A wiped disk returns with its old identity, which rule 6 forbids. */
  readonly wipedKeepsIdentity?: boolean;
  readonly trace?: (line: string) => void;
}

export interface Outcome {
  readonly seed: number;
  /** Null if no check failed. */
  readonly failure: { readonly check: string; readonly message: string; readonly atMs: number } | null;
  /** A hash of all steps. Equal hashes mean equal runs. */
  readonly traceHash: number;
  readonly steps: number;
  readonly acknowledged: number;
}

/** After the faults end, the cluster must agree and commit a new entry within this virtual time. */
const CONVERGE_MS = 20_000;
/** Elections between distant machines take longer: this many ms for each ms of distance. */
const CONVERGE_DISTANCE = 200;
const ISOLATION_MS = 3_000;
/** After the chaos, clients are slow enough for all members to catch up, and fast enough to show it. */
const CALM_PROPOSE_MS = 25;
const MEASURE_MS = 100;
/** The cluster must have been healthy for this long. */
const STABLE_MS = 1_500;

/** Runs one seed: chaos, healing, the isolation of one member, and the final checks. */
export function simulate(options: Options): Outcome {
  const simulation = new Simulation(options);
  let failure: Outcome['failure'] = null;
  try {
    simulation.run();
  } catch (error) {
    const known = error instanceof Violation ? error.check : error instanceof InvariantError ? 'invariant' : null;
    const message = error instanceof Error ? error.message : String(error);
    failure = { check: known ?? 'host', message, atMs: Math.round(simulation.timeline.now) };
    if (known === null) options.trace?.(error instanceof Error ? (error.stack ?? '') : '');
  }
  const { traceHash, steps, checker } = simulation;
  return { seed: options.seed, failure, traceHash, steps, acknowledged: checker.acknowledgedCount };
}

class Simulation implements World {
  readonly cluster = 'sim';
  readonly timeline = new Timeline();
  readonly random: Random;
  readonly scenario: Scenario;
  readonly checker: Checker;
  readonly concerns: Partial<Concerns>;
  diskSlowness = 1;
  readonly frozenDisks = new Map<number, number>();
  traceHash = 0;
  steps = 0;
  private readonly options: Options;
  private readonly network: Network;
  private readonly machines: Machines;
  private readonly chaos: Chaos;
  private chaotic = true;
  private nextProposal = 1;
  private proposing = true;
  private readonly keepalives: boolean;

  constructor(options: Options) {
    this.options = options;
    this.random = new Random(options.seed);
    this.scenario = drawScenario(this.random, options.seed);
    this.concerns = options.concerns ?? {};
    this.network = new Network(this.timeline, this.random, this.scenario.network);
    const trace = (line: string) => this.trace(line);
    const { wipedKeepsIdentity = false } = options;
    this.machines = new Machines(this, this.network, trace);
    this.chaos = new Chaos(this, this.machines, this.network, { wipedKeepsIdentity, trace });
    this.checker = new Checker((id) => this.machines.disksOf(id));
    this.keepalives = this.scenario.faults.includes('copy');
  }

  run(): void {
    const { scenario, timeline, random } = this;
    this.options.trace?.(JSON.stringify(scenario));
    const members: MemberId[] = [];
    for (let i = 0; i < scenario.voters; i++) members.push(this.machines.newMemberId());
    const membership = membershipOf(members);
    for (const id of members) this.machines.add(new Disk(id, membership));
    for (const slot of this.machines.slots) this.machines.start(slot);
    for (let i = 0; i < scenario.joiners; i++)
      timeline.after(random.between(0, scenario.chaosMs), () => this.machines.join());
    this.planProposal();
    this.chaos.begin();
    if (this.keepalives) this.planKeepalives();
    if (scenario.network.distanceMs > 0) this.planMeasurements();
    timeline.runUntil(scenario.chaosMs);
    this.trace('heal');
    this.chaotic = false;
    this.chaos.end();
    this.converge('liveness');
    this.isolateOne();
    this.quiesce();
    this.checker.finished(this.processes());
  }

  afterStep(member: Member, event: Event): void {
    this.steps++;
    const { core } = member;
    this.traceHash = mix(mix(mix(this.traceHash, member.slot), core.term), core.commitIndex);
    this.traceHash = mix(this.traceHash, Math.floor(this.timeline.now * 1000));
    if (this.options.trace !== undefined && event.type !== 'tick') this.traceStep(member, event);
    this.checker.answering(this.runningMasters());
  }

  send(from: Member, message: Message): void {
    for (const slot of this.machines.slots) {
      if (slot.disk.member !== message.to || slot.process === from) continue;
      this.network.deliver(from.slot, slot.number, () => slot.process?.take({ type: 'message', message }));
    }
  }

  halted(member: Member): void {
    this.machines.halted(member);
  }

  remindedOfMore(member: Member): void {
    this.chaos.remindedOfMore(member);
  }

  private runningMasters(): Member[] {
    const masters: Member[] = [];
    for (const { process } of this.machines.slots) {
      if (process?.core.role === 'master' && !process.paused) masters.push(process);
    }
    return masters;
  }

  private processes(): Member[] {
    return this.machines.processes();
  }

  /** Sends keepalives between all instances, for the `heard` events. */
  private planKeepalives(): void {
    this.timeline.after(100, () => {
      const { slots } = this.machines;
      for (const { process: from } of slots) {
        if (from === null || from.paused) continue;
        const { member, boot, nonce } = from;
        for (const to of slots) {
          if (to.number === from.slot) continue;
          this.network.deliver(from.slot, to.number, () => to.process?.take({ type: 'heard', member, boot, nonce }));
        }
      }
      this.planKeepalives();
    });
  }

  /**
   * Tells the members how far apart they are. Measurements may be wrong during the chaos: that can cost time, but
   * nothing may be answered wrongly.
   */
  private planMeasurements(): void {
    this.timeline.after(MEASURE_MS, () => {
      for (const process of this.processes()) {
        const wrong = this.chaotic && this.random.chance(0.2);
        const roundTrips = new Map(
          this.processes().map(({ member, slot }) => [
            member,
            wrong ? this.random.between(0, 1_000) : 2 * this.network.distanceMs(process.slot, slot),
          ]),
        );
        process.take({ type: 'round-trips', roundTrips });
      }
      this.planMeasurements();
    });
  }

  // --- the end of the run

  private get convergeMs(): number {
    return CONVERGE_MS + CONVERGE_DISTANCE * this.scenario.network.distanceMs;
  }

  /** How long the master keeps an unsteady voter out on purpose. */
  private get holdMs(): number {
    const master = this.processes().find(({ core }) => core.role === 'master');
    return Math.max(0, ...(master?.core.unsteady ?? []).map(({ holdMs }) => holdMs));
  }

  /** Waits until there is one master, all members have the same entries, and new proposals are acknowledged. */
  private converge(check: string): void {
    const { timeline, checker } = this;
    const deadline = timeline.now + this.convergeMs;
    const before = checker.acknowledgedCount;
    let stableSince = timeline.now;
    while (timeline.now < deadline + this.holdMs) {
      timeline.runUntil(timeline.now + 100);
      if (!this.stable()) stableSince = timeline.now;
      if (timeline.now > stableSince + STABLE_MS && checker.acknowledgedCount > before + 5) return;
    }
    const state = this.machines.slots.map(({ process, disk }) => {
      if (process === null) return `${disk.member}:down`;
      const { core } = process;
      return `${process.label}:${core.role}/${core.term}/${core.commitIndex}${core.muted ? '/muted' : ''}`;
    });
    checker.fail(check, `not converged after ${this.convergeMs} ms: ${state.join(' ')}`);
  }

  /** Stops the proposals. Soon all members must have the same entries. */
  private quiesce(): void {
    this.proposing = false;
    const { timeline } = this;
    const deadline = timeline.now + this.convergeMs;
    while (timeline.now < deadline) {
      timeline.runUntil(timeline.now + 100);
      const processes = this.processes();
      const commits = new Set(processes.map(({ core }) => core.commitIndex));
      const last = Math.max(...processes.map(({ core }) => core.lastIndex));
      if (commits.size === 1 && commits.has(last)) return;
    }
    this.checker.fail('liveness', 'members have different entries at the end');
  }

  private stable(): boolean {
    const processes = this.processes();
    if (!this.machines.allUp()) return false;
    const master = processes.find(({ core }) => core.role === 'master');
    if (master === undefined || !master.core.mayAnswer(master.clock())) return false;
    const { voters, learners } = master.core.membership.membership;
    // Wiped members are listed until they are replaced. All running members must be listed and nearly up to date.
    return processes.every(({ member, core }) => {
      if (core.muted || master.core.leftOut.includes(member)) return false;
      if (!voters.includes(member) && !learners.includes(member)) return learners.length >= 16;
      return core.term === master.core.term && core.commitIndex + 40 >= master.core.commitIndex;
    });
  }

  /** Rule 9: an isolated slave does not cause an election when it returns, and an isolated master steps down. */
  private isolateOne(): void {
    const { random, timeline, network, checker } = this;
    const processes = this.processes();
    const master = processes.find(({ core }) => core.role === 'master') as Member;
    const victim = random.pick(processes);
    this.trace(`isolate ${victim.label}`);
    const { term } = master.core;
    for (const slot of this.machines.slots) {
      if (slot.number === victim.slot) continue;
      network.cutLink(slot.number, victim.slot);
      network.cutLink(victim.slot, slot.number);
    }
    const joined = master.core.membership.index;
    timeline.runUntil(
      timeline.now +
        Math.min(ISOLATION_MS, this.scenario.replaceAfterMs - 200) +
        (victim === master ? master.graceMs : 0),
    );
    const { voters } = master.core.membership.membership;
    if (victim === master && voters.length > 1 && master.core.role === 'master') {
      checker.fail('check-quorum', `${master.label} is still master after its isolation`);
    }
    network.mend();
    this.converge('liveness-after-isolation');
    const unchanged = master.core.membership.index === joined;
    if (victim !== master && unchanged && (master.core.role !== 'master' || master.core.term !== term)) {
      // Without this voter there may be no quorum. Then the master steps down, which is not a disturbance.
      if (voters.length > 2 && !voters.some((id) => this.machines.lost.has(id))) {
        checker.fail('disturbance', `the return of ${victim.label} cost ${master.label} its mastership`);
      }
    }
  }

  // --- clients

  private planProposal(): void {
    const mean = this.chaotic ? this.scenario.proposeEveryMs : CALM_PROPOSE_MS;
    this.timeline.after(this.random.exponential(mean), () => {
      if (!this.proposing) return;
      this.planProposal();
      const processes = this.processes();
      if (processes.length === 0) return;
      const id = this.nextProposal++;
      const master = processes.find(({ core }) => core.role === 'master');
      const to = master !== undefined && this.random.chance(0.9) ? master : this.random.pick(processes);
      to.propose(id, encodeProposal(id));
    });
  }

  private trace(line: string): void {
    this.options.trace?.(`${this.timeline.now.toFixed(2).padStart(10)} ${line}`);
  }

  private traceStep(member: Member, event: Event): void {
    const { core } = member;
    const what = event.type === 'message' ? describe(event.message) : event.type;
    this.trace(
      `${member.label} ${core.role}/${core.term} last=${core.lastIndex} commit=${core.commitIndex} <- ${what}`,
    );
  }
}

function describe(message: Message): string {
  const { type, from, boot, to: _to, cluster: _cluster, nonce: _nonce, ...rest } = message;
  const fields = Object.entries(rest).map(([key, value]) => {
    if (value instanceof Uint8Array) return `${key}=${value.length}B`;
    if (key === 'entries') return `entries=${(value as { term: number }[]).map((entry) => entry.term).join(',')}`;
    return `${key}=${typeof value === 'object' ? JSON.stringify(value) : value}`;
  });
  return `${type} from ${from}.${boot} ${fields.join(' ')}`;
}
