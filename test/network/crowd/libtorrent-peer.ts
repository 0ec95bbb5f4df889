import { join } from 'node:path';
import { DEADLINE_MS } from '../../../src/runtime/testing/wait-for.ts';
import { SYSTEM_PYTHON } from '../../harness/programs.ts';
import type { RunningProcess } from '../../harness/running-process.ts';
import type { Arrival, Room, RoomFile, RoomMachine } from './room.ts';

const SCRIPT = join(import.meta.dirname, 'libtorrent-peer.py');
const PORT = 6881;

interface Address {
  readonly host: string;
  readonly port: number;
}

/** A running libtorrent on a machine of a room. It looks for no peers, so it must be told some. */
export class LibtorrentPeer {
  readonly #machine: RoomMachine;
  readonly #process: RunningProcess;
  readonly #deadlineMs: number;

  /** @param deadlineMs the time limit of each later call */
  static async start(room: Room, machine: RoomMachine, deadlineMs = DEADLINE_MS): Promise<LibtorrentPeer> {
    const process = room.start(machine, [SYSTEM_PYTHON, SCRIPT, machine.host, String(PORT)]);
    await process.printed('libtorrent listens', ({ event }) => event === 'listening');
    return new LibtorrentPeer(machine, process, deadlineMs);
  }

  private constructor(machine: RoomMachine, process: RunningProcess, deadlineMs: number) {
    this.#machine = machine;
    this.#process = process;
    this.#deadlineMs = deadlineMs;
  }

  get pid(): number {
    return this.#process.pid;
  }

  get address(): Address {
    return { host: this.#machine.host, port: PORT };
  }

  /** Hashes a file or folder of its machine and seeds it. @returns the path of the torrent */
  async seed(file: RoomFile): Promise<string> {
    const torrent = `${file.path}.torrent`;
    await this.#call('seed', file, [torrent], 'ready');
    return torrent;
  }

  /** Resolves when it accepts connections for the file. */
  async add(file: RoomFile, torrent: string): Promise<void> {
    await this.#call('add', file, [torrent], 'ready');
  }

  /** Connects to these peers, and waits until it has the file that was added. */
  async download(file: RoomFile, peers: readonly Address[]): Promise<Arrival> {
    await this.#call('connect', file, [peers], 'done');
    return { path: join(this.#machine.home, file.name), atMs: performance.now() };
  }

  async #call(method: string, file: RoomFile, args: readonly unknown[], awaited: string): Promise<void> {
    this.#process.tell(JSON.stringify([method, file.name, ...args]));
    const what = `${file.name} is ${awaited} in libtorrent on ${this.#machine.name}`;
    await this.#process.printed(what, ({ event, name }) => event === awaited && name === file.name, this.#deadlineMs);
  }
}
