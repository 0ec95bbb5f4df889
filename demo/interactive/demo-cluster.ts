import { rmSync } from 'node:fs';
import { findOutsider, type Instance, masterOf, startInstance, viewOf } from '../instance.ts';
import { report } from '../output.ts';
import type { Sandbox } from '../sandbox.ts';
import { type Status, settledStatus } from './status.ts';

/** A cluster has at most seven voters, so more instances would only use memory. */
export const MAX_INSTANCES = 7;

/** The instances of the interactive demo, and what the viewer can do to them. Run only one action at a time. */
export class DemoCluster {
  readonly #sandbox: Sandbox;
  /** The running and the dead ones, in the order of their last start. Each has a data folder. */
  #instances: Instance[];
  #lastNumber: number;
  #lastMaster: Instance | undefined;

  constructor(sandbox: Sandbox, founders: readonly Instance[]) {
    this.#sandbox = sandbox;
    this.#instances = [...founders];
    this.#lastNumber = founders.length;
  }

  get running(): Instance[] {
    return this.#instances.filter(({ command }) => command.isRunning);
  }

  /**
   * The instance whose pages the viewer gets. That is the master, whose page has the rates at first hand.
   * Without a master, it is the instance that has run longest, and so has seen the most events.
   */
  get shown(): Instance | undefined {
    return this.#lastMaster?.command.isRunning ? this.#lastMaster : this.running.at(0);
  }

  /** Waits until no election and no change of the voters is due. */
  async status(): Promise<Status> {
    if (this.running.length === 0) throw new Error('no instance is running; press r to restart one');
    return await this.#sandbox.waitFor('the cluster to settle', async () => {
      await this.#refuseOutsiders();
      const { running } = this;
      const master = await this.#findMaster();
      const view = await viewOf(master ?? running[0]);
      const names = running.map(({ name }) => name);
      const status = view && settledStatus(view, names);
      if (status?.master === undefined) return status;
      return status.master === master?.name && status;
    });
  }

  async killMaster(): Promise<void> {
    const { master, slaves, spares, majority } = await this.status();
    const victim = this.running.find(({ name }) => name === master);
    if (victim === undefined) return report('There is no master to kill');
    await victim.command.kill();
    report(`Killed ${victim.name} with SIGKILL`);
    if (slaves.length < majority) return;
    const successor = await this.#sandbox.waitFor('a new master', () => this.#findMaster());
    report(`The slaves elected ${successor.name}`);
    if (spares.length > 0) report(`Waiting for the spare ${spares[0]} to get the vote of ${victim.name}`);
    await this.#deleteReplaced();
  }

  async add(): Promise<void> {
    if (this.running.length >= MAX_INSTANCES) {
      return report(`The demo runs at most ${MAX_INSTANCES} instances. Press k to make room.`);
    }
    const { master } = await this.status();
    if (master === undefined) return report('A new instance cannot join, because only a master can admit it');
    const name = `tracker-${++this.#lastNumber}`;
    report(`Starting ${name} with an empty folder`);
    await this.#start(name);
    await this.#deleteReplaced();
  }

  async restart(): Promise<void> {
    await this.#refuseOutsiders();
    const dead = this.#instances.find(({ command }) => !command.isRunning);
    if (dead === undefined) return report('There is no dead instance to restart');
    report(`Restarting ${dead.name} with its data`);
    await this.#start(dead.name);
  }

  /** The viewer may have run a command from the page's warning. The demo can neither count nor kill such an instance. */
  async #refuseOutsiders(): Promise<void> {
    const name = await findOutsider(this.running);
    if (name === undefined) return;
    throw new Error(`${name} runs outside the demo. Stop it in its own terminal, then press r or a here`);
  }

  async #findMaster(): Promise<Instance | undefined> {
    const master = await masterOf(this.running);
    if (master !== undefined) this.#lastMaster = master;
    return master;
  }

  async #start(name: string): Promise<void> {
    const started = await startInstance(this.#sandbox, name);
    const others = this.#instances.filter((instance) => instance.name !== name);
    this.#instances = [...others, started];
  }

  /** An instance that has lost its vote cannot restore a majority, and its folder would only fill the disk. */
  async #deleteReplaced(): Promise<void> {
    const { master, dead } = await this.status();
    if (master === undefined) return;
    const replaced = this.#instances.filter(({ name, command }) => !command.isRunning && !dead.includes(name));
    this.#instances = this.#instances.filter((instance) => !replaced.includes(instance));
    for (const { name } of replaced) {
      rmSync(this.#sandbox.path(name), { recursive: true, force: true });
      report(`The cluster has replaced ${name}`);
    }
  }
}
