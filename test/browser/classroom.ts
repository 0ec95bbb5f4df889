import { randomBytes } from 'node:crypto';
import { mkdir, mkdtemp, rename, rm, writeFile } from 'node:fs/promises';
import { syncBuiltinESMExports } from 'node:module';
import os from 'node:os';
import { dirname, join } from 'node:path';
import { type PeerApi, startPeerApi } from '../../src/api/peer/peer-server.ts';
import type { MemberKey } from '../../src/cluster/transport/member-key.ts';
import { InProcessMachine } from '../../src/peer/store/testing/in-process-machine.ts';
import { Logger, SILENT } from '../../src/runtime/logger.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { pathOf } from '../../src/sharing/base/listed-entries.ts';
import type { LocalPeer } from '../../src/sharing/items/local-peer.ts';
import { openPeer } from '../../src/sharing/items/open-peer.ts';
import type { PeerService } from '../../src/sharing/items/service/peer-service.ts';
import { confirmEveryCode } from '../../src/sharing/items/testing/confirm-codes.ts';
import { testNetwork } from '../harness/test-network.ts';

const HOST = '127.0.0.1';

// Peers tell each other their host names, and all of these have the same host. So only one at a time starts or offers something.
let acting = 'teacher';
os.hostname = () => acting;
// Peers without a MAC address are never taken for the logins of one machine.
const { networkInterfaces } = os;
os.networkInterfaces = () => {
  const all = networkInterfaces();
  for (const each of Object.values(all).flat()) if (each?.address === HOST) each.mac = '02:00:00:00:00:01';
  return all;
};
syncBuiltinESMExports();

export async function actAs<Result>(name: string, act: () => Promise<Result>): Promise<Result> {
  acting = name;
  try {
    return await act();
  } finally {
    acting = 'teacher';
  }
}

export interface Machine {
  readonly name: string;
  readonly labels: string[];
  /** The name of its user's folder. */
  readonly home: string;
  readonly peer: LocalPeer;
  readonly service: PeerService;
  /** Until this is called, its user confirms every code immediately. */
  readonly stopConfirming: () => void;
}

/** A teacher and pupils: real peers in this process, on loopback and without a tracker. Each has a folder of its name. */
export class Classroom implements AsyncDisposable {
  readonly pupils: Machine[] = [];
  teacher!: Machine;
  readonly #folder: string;
  readonly #key: MemberKey | null;
  readonly #cluster = { group: testNetwork().group, interfaces: [HOST] };
  readonly #open: (LocalPeer | PeerApi)[] = [];

  /**
   * @param labels one for each pupil. The pupils are called pc-01, pc-02 and so on
   * @param key lets all machines accept without asking
   */
  static async open(labels: readonly string[], key: MemberKey | null = null): Promise<Classroom> {
    const room = new Classroom(await mkdtemp(join(os.tmpdir(), 'classroom-')), key);
    try {
      room.teacher = await room.#start('teacher', []);
      for (const [i, label] of labels.entries()) {
        const name = `pc-${String(i + 1).padStart(2, '0')}`;
        room.pupils.push(await actAs(name, () => room.#start(name, [label])));
      }
      return room;
    } catch (error) {
      await room[Symbol.asyncDispose]();
      throw error;
    }
  }

  private constructor(folder: string, key: MemberKey | null) {
    this.#folder = folder;
    this.#key = key;
  }

  path(...names: string[]): string {
    return join(this.#folder, ...names);
  }

  /** Writes random bytes in one step, so that a watcher sees one change. Returns the path. */
  async write(name: string, bytes: number): Promise<string> {
    const part = this.path(randomBytes(8).toString('hex'));
    await mkdir(dirname(this.path(name)), { recursive: true });
    await writeFile(part, randomBytes(bytes));
    await rename(part, this.path(name));
    return this.path(name);
  }

  /** Serves the pages of a machine, and returns their URL. */
  async pagesOf({ peer, service }: Machine): Promise<string> {
    const api = await startPeerApi(peer, service, { port: 0, logger: new Logger(SILENT) });
    this.#open.push(api);
    return `http://${HOST}:${api.port}/`;
  }

  /** Starts a machine again after its peer was closed. */
  async restart(machine: Machine): Promise<void> {
    const { name, labels, home } = machine;
    Object.assign(machine, await actAs(name, () => this.#start(name, labels, home)));
  }

  /** Switches all machines off, and then starts these again. */
  async overnight(machines: readonly Machine[]): Promise<void> {
    await Promise.all(this.#open.splice(0).map((each) => each.close()));
    for (const machine of machines) await this.restart(machine);
  }

  /** Lets another user log in at a machine, with a home folder of her own. The peer of the earlier one may still run. */
  async logIn({ name, labels }: Machine, home: string): Promise<Machine> {
    return await actAs(name, () => this.#start(name, labels, home));
  }

  /** Lets a pupil answer her latest received item with new files, and waits until the teacher has their offers. */
  async handIn({ name, peer }: Machine, files: readonly string[], bytes: number): Promise<void> {
    const paths = await Promise.all(files.map((file) => this.write(join(name, file), bytes)));
    await actAs(name, async () => {
      const received = peer.contents.findLast(({ handOut }) => handOut !== undefined);
      const choices = { keepEdits: true, answeredItem: received && pathOf(received) };
      const sent = await Promise.all(paths.map((path) => peer.send(path, ['teacher'], choices)));
      const isOffered = (sha1: string) => this.teacher.service.offers.some((offer) => offer.sha1 === sha1);
      await waitFor(`the offers of ${name}`, () => sent.every(({ sha1 }) => isOffered(sha1)));
    });
  }

  /** Lets each of these machines accept its next offer. */
  async accept(machines: readonly Machine[]): Promise<void> {
    for (const { name, service } of machines) {
      const { sha1, id } = await waitFor(`an offer for ${name}`, () => service.offers[0]);
      await actAs(name, () => service.acceptOffer(sha1, undefined, id));
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#open.map((each) => each.close()));
    await rm(this.#folder, { recursive: true, force: true });
  }

  async #start(name: string, labels: string[], home = name): Promise<Machine> {
    const [data, homeFolder] = [this.path(`${home}-data`), this.path(home)];
    const folders = { data, downloads: join(homeFolder, 'Downloads') };
    const environment = { machine: new InProcessMachine() };
    const peer = await openPeer({
      ...folders,
      keeps: 'everything',
      cluster: this.#cluster,
      client: { host: HOST },
      environment,
      key: this.#key,
    });
    this.#open.push(peer);
    const service = await peer.serve({ uploadFolder: join(data, 'uploads'), homeFolder, machine: { name, labels } });
    return { name, labels, home, peer, service, stopConfirming: confirmEveryCode(peer) };
  }
}
