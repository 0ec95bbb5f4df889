import type { DeliverySummary } from '../../../src/sharing/base/peer-control.ts';
import { DOWNLOADS } from '../peer-process.ts';
import { Program } from '../scenario/program.ts';
import { NAME, readTree, SOURCE_PATH, Source } from '../scenario/source.ts';
import { Machine } from '../world/machine.ts';
import { Network } from '../world/network.ts';
import { Violation, type World } from '../world/world.ts';
import type { WeekOptions } from './week-options.ts';

const LABEL = 'farm';
const SENDER = 'boss';
/** Slow enough for many faults to hit a transfer. */
const BYTES_PER_SECOND = 200e3;

/** A sender, the machines of a label, and the check of all that the sender says about them. */
export class Farm {
  readonly sender: Program;
  readonly nodes: Program[];
  /** How often a machine was newly claimed to have a version. */
  claims = 0;
  readonly #network: Network<Machine>;
  readonly #mode: WeekOptions['mode'];
  readonly #source: Source;
  /** The latest delivery, and the machines that were claimed to have it. */
  #latest: { readonly sha1: string; readonly files: Map<string, Buffer>; readonly served: Set<Program> } | undefined;

  constructor(world: World, { machines, mode }: WeekOptions) {
    this.#network = new Network<Machine>(world);
    this.#mode = mode;
    this.sender = this.install(SENDER, []);
    this.sender.chunks.userModified.add(SOURCE_PATH);
    this.nodes = Array.from({ length: machines }, (_, at) => this.install(`m${at + 1}`));
    this.#source = new Source(this.sender.machine);
  }

  /** Undefined while the sender is off. */
  get delivery(): DeliverySummary | undefined {
    return this.sender.contents.find(({ sha1 }) => sha1 === this.#latest?.sha1)?.delivery;
  }

  install(name: string, labels = [LABEL]): Program {
    const machine = new Machine(this.#network, name, BYTES_PER_SECOND);
    machine.slowestWorkMs = machine.world.random.pick([0.5, 10, 100]);
    return new Program(machine, { logging: { level: 'debug', format: 'json' } }, labels);
  }

  /** Changes the source, and hands it to the sender's peer. */
  async deliver(): Promise<void> {
    const mode = this.#mode;
    this.#latest = undefined;
    this.#source.change(true);
    const files = structuredClone(readTree(this.sender.machine.disk, SOURCE_PATH));
    const sha1 = await this.sender.call(async (peer) => {
      const options = { update: mode === 'mirror', keepEdits: mode === 'keep-edits' };
      const { sha1 } = await (mode === 'update' ? peer.share(SOURCE_PATH) : peer.send(SOURCE_PATH, [LABEL], options));
      if (mode === 'update') await peer.offer(sha1, [LABEL], { update: true });
      return sha1;
    });
    this.#latest = { sha1, files, served: new Set() };
  }

  /** Returns the paths at which a machine differs from the latest delivery. */
  differences({ machine }: Program): string[] {
    const folder = this.#mode === 'update' ? DOWNLOADS : `${DOWNLOADS}/from-${SENDER}`;
    const there = readTree(machine.disk, `${folder}/${NAME}`);
    const { files } = this.#latest!;
    const isSame = (path: string) => files.has(path) && there.get(path)?.equals(files.get(path)!);
    return [...new Set([...files.keys(), ...there.keys()])].filter((path) => !isSame(path));
  }

  /** @throws {Violation} */
  check(): void {
    if (!this.#latest || this.sender.state !== 'running') return;
    const { delivery } = this;
    const says = () => `the sender says ${JSON.stringify(delivery)}`;
    if (delivery?.total !== this.nodes.length) throw new Violation('lost-machine', says());
    for (const node of this.nodes) {
      const { name } = node.machine;
      if (this.#latest.served.has(node) || delivery.missing.some((each) => each.name === name)) continue;
      const paths = this.differences(node);
      if (paths.length > 0)
        throw new Violation('false-claim', `${name} differs at ${JSON.stringify(paths)}, but ${says()}`);
      this.#latest.served.add(node);
      this.claims++;
    }
  }
}
