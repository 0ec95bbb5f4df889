import { type MemberId, NotMasterError, UncertainError } from '../../src/cluster/replicated-log.ts';
import type { Random } from '../../src/runtime/testing/random.ts';
import type { Parts } from './bugs.ts';
import { Instance, newState, type World } from './instance.ts';

export const FAULTS = ['election', 'kill-master', 'kill-slave', 'snapshot', 'restart-all', 'failed-batches'] as const;
export type Fault = (typeof FAULTS)[number];

interface Proposal extends PromiseWithResolvers<bigint> {
  readonly batch: Uint8Array;
}

/** Three instances on a log that keeps the promises of `ReplicatedLog`. The simulation of the consensus checks those. */
export class Cluster implements World {
  readonly parts: Parts;
  readonly isLarge: boolean;
  readonly members = ['a', 'b', 'c'];
  readonly committed: Uint8Array[] = [];
  /** Has every committed batch, and nothing else. */
  readonly truth = newState(() => 0, false);
  /** The state hash after each number of batches. */
  readonly hashes = [this.truth.stateHash];
  readonly instances: Instance[];
  nowMs = 0;
  master: Instance;
  readonly #random: Random;
  readonly #lostShare: number;
  readonly #proposals: Proposal[] = [];
  #messages: { readonly to: MemberId; readonly message: Uint8Array }[] = [];

  constructor(random: Random, parts: Parts) {
    this.#random = random;
    this.parts = parts;
    this.isLarge = random.chance(0.8);
    this.#lostShare = random.pick([0, 0.3, 1]);
    this.instances = this.members.map((id) => this.#start(id));
    this.master = this.instances[0];
  }

  propose(from: Instance, batch: Uint8Array): Promise<bigint> {
    if (from !== this.master) return Promise.reject(new NotMasterError(undefined));
    const proposal = { batch, ...Promise.withResolvers<bigint>() };
    this.#proposals.push(proposal);
    return proposal.promise;
  }

  send(to: MemberId, message: Uint8Array): void {
    if (!this.#random.chance(this.#lostShare)) this.#messages.push({ to, message });
  }

  /** Commits the proposals so far. Slaves may get batches and messages later, and in any order. */
  advance(): void {
    for (const { batch, resolve } of this.#proposals.splice(0)) {
      this.#commit(batch);
      this.master.catchUp();
      resolve(BigInt(this.committed.length));
    }
    for (const instance of this.instances) if (this.#random.chance(0.7)) instance.catchUp();
    this.#messages = this.#messages.filter(({ to, message }) => {
      if (this.#random.chance(0.3)) return true;
      this.instances[this.members.indexOf(to)].messages.emit(message);
      return false;
    });
  }

  suffer(fault: Fault): void {
    const slave = this.#random.pick(this.instances.filter((instance) => instance !== this.master));
    switch (fault) {
      case 'kill-slave':
        this.#restart(slave);
        return;
      case 'snapshot':
        slave.loadSnapshot();
        return;
      case 'failed-batches':
        this.#failProposals();
        this.master.catchUp();
        return;
      case 'election':
        this.#elect([]);
        return;
      case 'kill-master':
        this.#elect([this.master]);
        return;
      case 'restart-all':
        this.#elect([...this.instances]);
    }
  }

  #elect(killed: readonly Instance[]): void {
    this.#failProposals();
    const former = this.master;
    for (const instance of killed) this.#restart(instance);
    this.master = this.#random.pick(this.instances.filter((instance) => instance !== former));
    this.master.catchUp();
    for (const instance of this.instances) instance.roles.emit();
  }

  /** Some of the first ones are committed nevertheless. */
  #failProposals(): void {
    const proposals = this.#proposals.splice(0);
    for (const { batch } of proposals.slice(0, this.#random.integer(0, proposals.length))) this.#commit(batch);
    for (const { reject } of proposals) reject(new UncertainError('a simulated fault'));
  }

  #commit(batch: Uint8Array): void {
    this.committed.push(batch);
    this.truth.apply(0n, batch);
    this.hashes.push(this.truth.stateHash);
  }

  #restart(instance: Instance): void {
    this.instances[this.instances.indexOf(instance)] = this.#start(instance.id);
  }

  #start(id: MemberId): Instance {
    return new Instance(id, this, this.#random.pick([0.99, 1, 1.01]));
  }
}
