/** `swarmkeeper share FILE --to all`, or the same with `send`, towards machines on which `swarmkeeper peer` already runs. */
import { spawnSync } from 'node:child_process';
import { mkdirSync, statSync, writeFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { basename, join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as delay } from 'node:timers/promises';
import { formatMemberKey, generateMemberKey } from '../../src/cluster/transport/member-key.ts';
import { folderOfSender } from '../../src/peer/sending/sender-folder.ts';
import { programSeconds } from '../cpu-use.ts';
import { type Program, startProgram } from '../program.ts';
import { announced } from '../transfer/events.ts';
import { Lan, type Machine } from './lan.ts';

const LAUNCHER = join(import.meta.dirname, '..', '..', 'bin', 'swarmkeeper');
/**
 * A machine that has received this much has received a part of the file. The messages of 30 peers are shorter, and on a fast link
 * so much arrives within a few milliseconds.
 */
const FIRST_BYTES = 128 * 1024;
const POLL_MS = 5;
const SLOW_POLL_MS = 100;
/** The peers are idle when all of them together used less than this share of a core for this long. */
const IDLE_SHARE = 0.2;
const IDLE_MS = 1_000;

export type Verb = 'share' | 'send';

export interface Sent {
  /** Seconds from the start of the command until it has hashed the file. */
  readonly hashedS: number;
  /** For each machine: seconds from the start of the command until the first FIRST_BYTES have arrived. */
  readonly firstS: readonly number[];
  /** For each machine: seconds from the start of the command until it reported that it has the whole file. */
  readonly wholeS: readonly number[];
  /** Bytes that the sending machine sent, with all headers, relative to the file. */
  readonly senderCopies: number;
}

/** A tracker on the switch, and machines with running peers, which accept all files that are sent to them. */
export class WaitingMachines {
  readonly #directory: string;
  readonly #lan: Lan;
  readonly #machines: readonly Machine[];
  readonly #running: Program<unknown>[] = [];

  /** @param directory for the data of all programs, and for the files that arrive */
  static async start(directory: string, lan: Lan, machines: readonly Machine[]): Promise<WaitingMachines> {
    const waiting = new WaitingMachines(directory, lan, machines);
    try {
      await waiting.#start();
      return waiting;
    } catch (error) {
      await waiting.stop();
      throw error;
    }
  }

  private constructor(directory: string, lan: Lan, machines: readonly Machine[]) {
    this.#directory = directory;
    this.#lan = lan;
    this.#machines = machines;
  }

  /**
   * Waits until all peers are idle, then sends a file to all of them. Times are Infinity for machines that need more than `patienceS`.
   * @param sender a machine without a peer
   * @throws if a copy is not equal to the file
   */
  async send(sender: Machine, file: string, patienceS: number, verb: Verb = 'share'): Promise<Sent> {
    await idle();
    const firstS = new Map<string, number>();
    const wholeS = new Map<string, number>();
    let hashedS = 0;
    const receivedBefore = this.#lan.receivedBytes();
    const sentBefore = this.#lan.sentBytes().get(sender)!;
    const startedAtMs = performance.now();
    const sinceStartS = () => (performance.now() - startedAtMs) / 1000;
    const args = [file, '--to', 'all', '--json', ...this.#options('sender')];
    const share = await sender.run(() =>
      startProgram([LAUNCHER, verb, ...args], async (child) => {
        createInterface({ input: child.stdout! }).on('line', (line) => {
          const { event, state, host } = JSON.parse(line);
          if (event === 'seeding' || event === 'sending') hashedS = sinceStartS();
          if (event === 'machine' && state === 'done' && !wholeS.has(host)) wholeS.set(host, sinceStartS());
        });
      }),
    );
    try {
      while (wholeS.size < this.#machines.length && sinceStartS() < patienceS) {
        const received = this.#lan.receivedBytes();
        for (const machine of this.#machines) {
          const isThere = received.get(machine)! - receivedBefore.get(machine)! >= FIRST_BYTES;
          if (isThere && !firstS.has(machine.host)) firstS.set(machine.host, sinceStartS());
        }
        await delay(firstS.size < this.#machines.length ? POLL_MS : SLOW_POLL_MS);
      }
      const senderCopies = (this.#lan.sentBytes().get(sender)! - sentBefore) / statSync(file).size;
      for (const { host } of this.#machines) if (wholeS.has(host)) this.#compare(host, file, verb);
      const timesIn = (times: ReadonlyMap<string, number>) =>
        this.#machines.map(({ host }) => times.get(host) ?? Number.POSITIVE_INFINITY);
      return { hashedS, firstS: timesIn(firstS), wholeS: timesIn(wholeS), senderCopies };
    } finally {
      await share.stop();
    }
  }

  async stop(): Promise<void> {
    await Promise.all(this.#running.map((program) => program.stop('SIGKILL')));
  }

  async #start(): Promise<void> {
    mkdirSync(this.#directory, { recursive: true });
    writeFileSync(this.#keyFile, formatMemberKey(generateMemberKey()), { mode: 0o600 });
    await this.#run('tracker', ['--host', Lan.host, ...this.#options('tracker')]);
    // One after another: if thirty started at the same time, each would take half a minute.
    for (const { host, run } of this.#machines) {
      const folders = ['--downloads', this.#downloads(host), ...this.#options(host)];
      await run(() => this.#run('peer', ['--api-port', '0', ...folders]));
    }
  }

  async #run(command: string, args: readonly string[]): Promise<void> {
    const ready = (child: Parameters<typeof announced>[0]) => announced(child, 'listening');
    this.#running.push(await startProgram([LAUNCHER, command, '--json', ...args], ready));
  }

  get #keyFile(): string {
    return join(this.#directory, 'key');
  }

  #options(name: string): string[] {
    return ['--key-file', this.#keyFile, '--data', join(this.#directory, name)];
  }

  #downloads(host: string): string {
    return join(this.#directory, host, 'downloads');
  }

  #compare(host: string, file: string, verb: Verb): void {
    const copy = join(this.#downloads(host), verb === 'send' ? folderOfSender(hostname()) : '', basename(file));
    const { status, stdout } = spawnSync('cmp', [file, copy]);
    if (status !== 0) throw new Error(`what arrived at ${host} is not what was sent: ${stdout}`);
  }
}

/** Resolves when no program of this benchmark has anything to do. */
async function idle(): Promise<void> {
  for (let before = programSeconds(); ; ) {
    await delay(IDLE_MS);
    const now = programSeconds();
    if (now - before < (IDLE_SHARE * IDLE_MS) / 1000) return;
    before = now;
  }
}
