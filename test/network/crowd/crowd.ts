import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { formatMemberKey, generateMemberKey } from '../../../src/cluster/transport/member-key.ts';
import { DEADLINE_MS } from '../../../src/runtime/testing/wait-for.ts';
import type { RunningProcess } from '../../harness/running-process.ts';
import { SWARMKEEPER } from '../../harness/start-swarmkeeper.ts';
import type { Arrival, Room, RoomFile, RoomMachine } from './room.ts';

export const VERBS = ['share', 'send'] as const;
export type Verb = (typeof VERBS)[number];

/** Otherwise a peer survives an error in a connection, and a command would not even log it. */
const CRASH_ON_BUG = 'SWARMKEEPER_CRASH_ON_BUG=1';
/** The end of this much output explains why a command failed. */
const SHOWN_CHARACTERS = 2_000;

export interface CrowdOptions {
  /** The launcher of all machines; that of this checkout by default. */
  readonly program?: string;
  /** The time limit for handing out one file. */
  readonly deadlineMs?: number;
}

export interface OfferOptions {
  /** By default, the command names every machine with a running peer. `all` leaves it to find them. */
  readonly to?: readonly RoomMachine[] | 'all';
  /** The sender's launcher. */
  readonly program?: string;
  /** Keeps `share` running when all have the file. */
  readonly stays?: boolean;
  readonly keepsEdits?: boolean;
  readonly updates?: boolean;
}

/** Running peers in a room, without a tracker. They have the sender's key, so they accept all its files. */
export class Crowd {
  readonly #room: Room;
  readonly #program: string;
  readonly #deadlineMs: number;
  readonly #commonArgs: readonly string[];
  /** The peers that should be running. */
  readonly #peers = new Map<RoomMachine, RunningProcess>();
  /** All peers and commands, also those that have ended. */
  readonly #started: RunningProcess[] = [];

  constructor(room: Room, { program = SWARMKEEPER, deadlineMs = DEADLINE_MS }: CrowdOptions = {}) {
    this.#room = room;
    this.#program = program;
    this.#deadlineMs = deadlineMs;
    const keyFile = join(room.folder, 'key');
    writeFileSync(keyFile, formatMemberKey(generateMemberKey()), { mode: 0o600 });
    this.#commonArgs = ['--key-file', keyFile, '--json'];
  }

  /** Starts a peer on each machine, a few at a time, and waits until all listen. */
  async start(machines = this.#room.receivers, program = this.#program): Promise<void> {
    const waiting = machines.values();
    const startInTurn = async () => {
      for (const machine of waiting) {
        const peer = this.#run(machine, program, ['peer', '--downloads', downloadsOf(machine)]);
        this.#peers.set(machine, peer);
        await peer.printed(`${machine.name} listens`, ({ event }) => event === 'listening');
      }
    };
    await Promise.all(Array.from({ length: availableParallelism() }, startInTurn));
  }

  pidOf(machine: RoomMachine): number {
    return this.#peers.get(machine)!.pid;
  }

  async kill(machine: RoomMachine): Promise<void> {
    await this.#peers.get(machine)![Symbol.asyncDispose]();
    this.#peers.delete(machine);
  }

  /** Starts `share --to` or `send` on the sender's machine. */
  offer(verb: Verb, file: Pick<RoomFile, 'path'>, options: OfferOptions = {}): RunningProcess {
    const { to = [...this.#peers.keys()], program = this.#program, stays, keepsEdits, updates } = options;
    const names = to === 'all' ? [to] : to.map(({ name }) => name);
    const args = [verb, file.path, ...names.flatMap((name) => ['--to', name])];
    if (verb === 'share' && !stays) args.push('--wait');
    if (keepsEdits) args.push('--keep-edits');
    if (updates) args.push('--update');
    // Commands log nothing by default, and those of earlier releases lack the option.
    if (program === SWARMKEEPER) args.push('--log-level', 'warn');
    return this.#run(this.#room.sender, program, args);
  }

  /** Waits until the peers themselves report the file. @throws Error if one ends first */
  arrivals(file: RoomFile, machines: readonly RoomMachine[] = [...this.#peers.keys()]): Promise<Arrival[]> {
    const isArrival = ({ event, name }: Record<string, unknown>) => event === 'arrived' && name === file.name;
    return Promise.all(
      machines.map(async (machine) => {
        const peer = this.#peers.get(machine)!;
        const { path } = await peer.printed(`${machine.name} has ${file.name}`, isArrival, this.#deadlineMs);
        return { path: String(path), atMs: performance.now() };
      }),
    );
  }

  /** Offers a file, and waits for all arrivals and the end of the command. @throws Error if anything fails */
  async handOut(verb: Verb, file: RoomFile, options: Omit<OfferOptions, 'stays'> = {}): Promise<Arrival[]> {
    const command = this.offer(verb, file, options);
    const [arrivals] = await Promise.all([
      this.arrivals(file, options.to === 'all' ? undefined : options.to),
      command.ended(this.#deadlineMs).then(({ code, signal, stdout, stderr }) => {
        assert.equal(code, 0, `${verb} ended with ${signal ?? code}:\n${stdout.slice(-SHOWN_CHARACTERS)}${stderr}`);
      }),
    ]);
    this.assertHealthy();
    return arrivals;
  }

  /** @throws Error if a peer has crashed, or if anybody has logged a warning or an error */
  assertHealthy(): void {
    for (const [{ name }, peer] of this.#peers) assert.ok(peer.running, `${name} has crashed:\n${peer.stderr}`);
    const lines = this.#started.flatMap(({ stderr }) => stderr.split('\n'));
    const logged = lines.filter((line) => line.startsWith('{"level":'));
    assert.ok(logged.length === 0, `the peers have logged problems:\n${logged.join('\n')}`);
  }

  /** Stops all peers as a user would. @throws Error unless they end cleanly */
  async stop(): Promise<void> {
    for (const peer of this.#peers.values()) peer.kill('SIGTERM');
    for (const [{ name }, peer] of this.#peers) {
      const { code, signal, stderr } = await peer.ended();
      assert.equal(code, 0, `${name} ended with ${signal ?? code}:\n${stderr}`);
    }
    this.#peers.clear();
    this.assertHealthy();
  }

  #run(machine: RoomMachine, program: string, args: readonly string[]): RunningProcess {
    const started = this.#room.start(machine, ['env', CRASH_ON_BUG, program, ...args, ...this.#commonArgs]);
    this.#started.push(started);
    return started;
  }
}

export function downloadsOf({ home }: RoomMachine): string {
  return join(home, 'Downloads');
}
