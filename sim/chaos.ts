import { isMember, type Membership } from '../src/cluster/consensus/membership.ts';
import { Disk } from './disk.ts';
import type { Fault } from './faults.ts';
import type { Machines } from './machines.ts';
import type { Member, World } from './member.ts';
import type { Network } from './network.ts';

/** Two processes with the same identity must not run for longer than this. */
const COPY_MS = 7_000;

/** Causes random faults from the scenario's mix until it ends. */
export class Chaos {
  private readonly world: World;
  private readonly machines: Machines;
  private readonly network: Network;
  private readonly wipedKeepsIdentity: boolean;
  private readonly trace: (line: string) => void;
  /** Number of partitions, so that the end of one does not heal the next. */
  private mendings = 0;
  private over = false;
  /** Earlier states of disks, by machine: backups. */
  private readonly copies = new Map<number, Disk>();
  /** A disk is about to be reset to one, so no other fault may happen. */
  private turningBack = false;

  constructor(
    world: World,
    machines: Machines,
    network: Network,
    { wipedKeepsIdentity, trace }: { wipedKeepsIdentity: boolean; trace: (line: string) => void },
  ) {
    this.world = world;
    this.machines = machines;
    this.network = network;
    this.wipedKeepsIdentity = wipedKeepsIdentity;
    this.trace = trace;
  }

  begin(): void {
    this.planFault();
  }

  /** Causes no more faults and ends current ones. */
  end(): void {
    this.over = true;
    this.mendings++;
    this.world.diskSlowness = 1;
    this.world.frozenDisks.clear();
    this.network.becalm();
    for (const slot of this.machines.slots) {
      slot.process?.resume();
      this.machines.planRestart(slot);
    }
  }

  private planFault(): void {
    const { random, scenario } = this.world;
    if (scenario.faults.length === 0) return;
    this.world.timeline.after(random.exponential(scenario.faultEveryMs), () => {
      if (this.over) return;
      this.fault(random.pick(scenario.faults));
      this.planFault();
    });
  }

  private fault(fault: Fault): void {
    const { random, timeline } = this.world;
    // While a copied folder runs, its original must stay reachable, or the copy looks like a restart.
    if (this.machines.hasDoubles() || this.machines.isRecovering() || this.turningBack) return;
    const running = this.machines.processes();
    if (running.length === 0) return;
    const victim = random.pick(running);
    if (random.chance(0.5)) this.copies.set(victim.slot, this.machines.slots[victim.slot].disk.copy());
    const master = running.find(({ core }) => core.role === 'master') ?? victim;
    switch (fault) {
      case 'crash':
        this.machines.crash(victim);
        return;
      case 'crash-master':
        this.machines.crash(master);
        return;
      case 'crash-all':
        if (random.chance(0.8)) return; // rarer: it interrupts everything else
        for (const process of running) this.machines.crash(process);
        return;
      case 'fsync-failure':
        // The instance stops. Any part of the write may be on the disk.
        this.machines.crash(victim);
        return;
      case 'pause':
        this.trace(`pause ${victim.label}`);
        victim.pause();
        timeline.after(random.between(10, 1_500), () => victim.resume());
        return;
      case 'partition':
        this.partition((a, b) => a !== b, false);
        return;
      case 'one-way':
        this.partition((a, b) => a !== b, true);
        return;
      case 'link': {
        // Two members cannot reach each other, but all others can reach both.
        const other = random.pick(this.machines.slots).number;
        const pair = [master.slot, other];
        if (random.chance(0.5)) this.planBounces(running.filter(({ slot }) => !pair.includes(slot)));
        this.partition((_, __, from, to) => pair.includes(from) && pair.includes(to), false);
        return;
      }
      case 'bounce':
        this.machines.bounce(victim);
        return;
      case 'isolate-master':
        this.partition((_, __, from, to) => from === master.slot || to === master.slot, random.chance(0.3));
        return;
      case 'slow-disk':
        this.world.diskSlowness = 20;
        timeline.after(random.between(100, 1_000), () => {
          this.world.diskSlowness = 1;
        });
        return;
      case 'frozen-disk': {
        const { slot } = random.chance(0.5) ? master : victim;
        this.trace(`the disk of machine ${slot} hangs`);
        this.world.frozenDisks.set(slot, timeline.now + random.between(200, 5_000));
        return;
      }
      case 'wipe':
        this.wipe(victim);
        return;
      case 'older-disk':
        if (this.world.scenario.network.ordered) this.turnBack(victim.slot);
        return;
      case 'copy':
        this.copy(victim);
        return;
      case 'transfer':
        this.trace(`transfer from ${master.label}`);
        master.take({ type: 'transfer' });
        return;
      case 'remove': {
        const { voters, learners } = master.core.membership.membership;
        const member = random.pick([...voters, ...learners]);
        // As with `wipe`: the remaining members must still have a quorum.
        const left = voters.filter((id) => id !== member);
        const gone = left.filter((id) => this.machines.lost.has(id)).length;
        if (gone > Math.floor((left.length - 1) / 2)) return;
        this.trace(`remove ${member}`);
        master.take({ type: 'remove', member });
        return;
      }
    }
  }

  private partition(cut: (sideA: boolean, sideB: boolean, from: number, to: number) => boolean, oneWay: boolean): void {
    const { network } = this;
    const { random } = this.world;
    this.mendings++;
    const mending = this.mendings;
    network.mend();
    const sides = this.machines.slots.map(() => random.chance(0.5));
    for (const a of this.machines.slots) {
      for (const b of this.machines.slots) {
        if (a === b || !cut(sides[a.number], sides[b.number], a.number, b.number)) continue;
        if (oneWay && a.number > b.number) continue;
        network.cutLink(a.number, b.number);
      }
    }
    this.trace(`partition ${sides.map((side) => (side ? 'a' : 'b')).join('')}${oneWay ? ' one way' : ''}`);
    this.world.timeline.after(random.between(100, 2_000), () => {
      if (mending === this.mendings) network.mend();
    });
  }

  /** Repeatedly restarts the members that can still reach both ends of a cut link, so that they forget their promises. */
  private planBounces(witnesses: Member[]): void {
    for (const { slot } of [...witnesses, ...witnesses, ...witnesses]) {
      this.world.timeline.after(this.world.random.between(300, 1_000), () => {
        const { process } = this.machines.slots[slot];
        if (process !== null && !this.over) this.machines.bounce(process);
      });
    }
  }

  /** Destroys a disk, unless a membership would permanently lose its quorum. */
  private wipe(process: Member): void {
    const memberships = this.machines.slots.map(
      (slot) => slot.process?.core.membership.membership ?? slot.disk.membership,
    );
    // Shortly after a learner is lost, it may still be promoted, since it seems to be alive.
    const bearable = ({ voters, learners }: Membership) => {
      const gone = [...voters, ...learners].filter((id) => id === process.member || this.machines.lost.has(id)).length;
      const size = voters.length + (learners.includes(process.member) ? 1 : 0);
      return gone <= Math.floor((size - 1) / 2);
    };
    const concerned = memberships.filter((membership) => isMember(membership, process.member));
    if (!concerned.every(bearable)) return;
    const slot = this.machines.slots[process.slot];
    this.machines.crash(process);
    if (this.wipedKeepsIdentity) {
      const { boot } = slot.disk;
      slot.disk = new Disk(process.member, slot.disk.base.membership);
      slot.disk.boot = boot;
    } else this.machines.lose(slot);
  }

  /**
   * Returns the disk of a slave to an earlier state. The member cannot know which entries it has lost, so the master must tell it
   * before any other fault happens. So this first repairs the network and the disks, and waits until the slave is up to date.
   */
  private turnBack(slotNumber: number, patience = 100): void {
    const { machines, network, world } = this;
    const { process } = machines.slots[slotNumber];
    const earlier = this.copies.get(slotNumber);
    const master = machines.processes().find(({ core, clock }) => core.role === 'master' && core.mayAnswer(clock()));
    this.turningBack = patience > 0 && earlier !== undefined && !this.over;
    if (!this.turningBack || earlier === undefined) return;
    this.mendings++;
    network.mend();
    world.diskSlowness = 1;
    world.frozenDisks.clear();
    const match = process === null ? undefined : master?.core.progress.get(process.member)?.match;
    const isReady = machines.allUp() && process !== null && match !== undefined && match >= process.core.commitIndex;
    if (!isReady || machines.slots.some((slot) => slot.process?.paused)) {
      world.timeline.after(20, () => this.turnBack(slotNumber, patience - 1));
      return;
    }
    this.turningBack = false;
    this.copies.delete(slotNumber);
    if (earlier.member === process.member) machines.turnBack(process, earlier);
  }

  /**
   * Sometimes crashes the master as soon as it has told a member which entries that member lost. The cluster must cope with this
   * even if no other member has those entries.
   */
  remindedOfMore(member: Member): void {
    const master = this.machines.processes().find(({ core }) => core.role === 'master');
    if (this.over || master === undefined || master === member || this.world.random.chance(0.5)) return;
    this.world.timeline.after(0, () => this.machines.crash(master));
  }

  /** Starts a second instance from a copy of a running one's data folder. */
  private copy(original: Member): void {
    if (this.machines.full || this.machines.slots.some(({ process }) => process?.paused)) return;
    // The others need time to hear the original first.
    if (this.world.timeline.now < original.startedAt + 1_000) return;
    // Only its own keepalives protect a lone voter against a copy, so they must arrive.
    const alone = original.core.membership.membership.voters.length === 1;
    const { ordered, loss, strays } = this.world.scenario.network;
    if (alone && !ordered && loss + strays > 0.01) return;
    this.network.mend();
    const disk = this.machines.slots[original.slot].disk.copy();
    const slot = this.machines.add(disk);
    this.machines.start(slot);
    const copy = slot.process;
    this.world.timeline.after(COPY_MS, () => {
      if (original.running && slot.process === copy && copy !== null)
        this.world.checker.fail('duplicate', `${original.member} runs twice`);
    });
  }
}
