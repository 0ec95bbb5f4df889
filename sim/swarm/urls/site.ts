import { hash } from 'node:crypto';
import type { ContentStatus, WebStatus } from '../../../src/sharing/base/peer-control.ts';
import { DOWNLOADS } from '../peer-process.ts';
import { Program } from '../scenario/program.ts';
import { Machine } from '../world/machine.ts';
import { Network } from '../world/network.ts';
import { Violation, type World } from '../world/world.ts';
import { WebServer } from './web-server.ts';

const NAME = 'secret-model.bin';
const URL = `https://secret.example/secret-folder/${NAME}`;
/** Every part of the URL has this word. */
const SECRET = 'secret';
export const FILE_BYTES = 4 * 2 ** 20;
const LAN_BYTES_PER_SECOND = 12.5e6;
const PATIENCE_MS = 300_000;
const LOOK_MS = 20;

export interface SiteOptions {
  readonly machines: number;
  /** Bytes per second. Default: a copy takes seven seconds. */
  readonly uplink?: number;
  readonly transport?: 'tcp' | 'both';
}

/** The machines of one network, which all want the file of one server. */
export class Site {
  readonly world: World;
  readonly network: Network<Machine>;
  readonly server: WebServer;
  readonly programs: readonly Program[];
  readonly #file: Buffer;

  constructor(world: World, { machines, uplink = 600e3, transport = 'tcp' }: SiteOptions) {
    this.world = world;
    this.network = new Network<Machine>(world);
    this.network.overhear = (bytes) => {
      const text = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
      if (text.includes(SECRET)) world.fail(new Violation('leak', `a machine has sent ${text.toString('latin1')}`));
    };
    this.#file = world.random.bytes(FILE_BYTES);
    this.server = new WebServer(world, this.#file, uplink);
    const settings = { transport, web: this.server.web, logging: { level: 'debug', format: 'json' } } as const;
    this.programs = Array.from(
      { length: machines },
      (_, at) => new Program(new Machine(this.network, `m${at + 1}`, LAN_BYTES_PER_SECOND), settings),
    );
  }

  /** Starts the peers, and gives them the command at the same moment. */
  async get(programs = this.programs): Promise<void> {
    const sha256 = hash('sha256', this.#file);
    await Promise.all(programs.map((program) => program.start()));
    await Promise.all(programs.map((program) => program.call((peer) => peer.get(URL, { sha256, share: true }))));
  }

  /** Waits until a machine has done this share of a step. */
  async reaches(step: WebStatus['step'], share: number, among = this.programs): Promise<Program> {
    const isThere = ({ web, bytesDone }: ContentStatus) => web?.step === step && bytesDone >= share * FILE_BYTES;
    const find = () => among.find(({ contents }) => contents.some(isThere));
    await this.#until(() => find() !== undefined);
    return find()!;
  }

  /** Waits until all of them share the file. @throws {Violation} unless each has exactly that file */
  async complete(programs = this.programs): Promise<void> {
    await this.#until(() => programs.every(({ contents: [first] }) => first?.state === 'seeding'));
    for (const { machine } of programs) {
      const names = [...machine.disk.get(DOWNLOADS, 'scandir').entries.keys()];
      const isRight = names.length === 1 && machine.disk.find(`${DOWNLOADS}/${NAME}`)?.bytes.equals(this.#file);
      if (!isRight) throw new Violation('files', `${machine.name} has ${names}, and not just the server's file`);
    }
  }

  except(program: Program): Program[] {
    return this.programs.filter((each) => each !== program);
  }

  async #until(condition: () => boolean): Promise<void> {
    const endMs = this.world.now + PATIENCE_MS;
    while (!condition()) {
      const statuses = this.programs.flatMap(({ contents }) => contents);
      if (this.world.now > endMs || statuses.some(({ reason }) => reason)) {
        const shown = statuses.map(
          ({ state, web, bytesDone, reason }) => reason ?? `${web?.step ?? state} ${bytesDone}`,
        );
        throw new Violation('unfinished', shown.join(', '));
      }
      await this.world.sleep(LOOK_MS);
    }
  }
}
