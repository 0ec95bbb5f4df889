import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { testNetwork } from '../../../../test/harness/test-network.ts';

/** Runs members as processes that can be killed. Each proposes entries while it is the master (`proposal-storm.ts`). */
export class ProcessCluster {
  /** Acknowledged entries as "index batch", in the order in which this process read them. */
  readonly acknowledged: string[] = [];
  readonly folder: string;
  readonly #names: readonly string[];
  readonly #group = testNetwork().memberGroup;
  readonly #children = new Map<string, ChildProcess>();
  #waiting: { name: (name: string) => boolean; resolve: (name: string) => void } | undefined;

  constructor(folder: string, names: readonly string[]) {
    this.folder = folder;
    this.#names = names;
  }

  start(name: string): void {
    const program = join(import.meta.dirname, 'proposal-storm.ts');
    const { host, port } = this.#group;
    const options = [join(this.folder, name), name, String(this.#names.length), host, String(port)];
    const child = spawn(process.execPath, [program, ...options], { stdio: ['ignore', 'pipe', 'inherit'] });
    this.#children.set(name, child);
    createInterface({ input: child.stdout! }).on('line', (line) => {
      this.acknowledged.push(line);
      const { pid } = child;
      // Ignore late output of a dead process, which says nothing about its successor.
      if (this.#children.get(name)?.pid === pid && this.#waiting?.name(name)) this.#waiting.resolve(name);
    });
  }

  /** Returns the next process with an acknowledged entry, except the excluded one. */
  nextMaster(except?: string): Promise<string> {
    return new Promise((resolve) => {
      this.#waiting = { name: (name) => name !== except, resolve };
    });
  }

  async kill(name: string): Promise<void> {
    const child = this.#children.get(name);
    if (!child || child.exitCode !== null || child.signalCode !== null) return;
    // All output of the process has been read before 'close'.
    const closed = once(child, 'close');
    child.kill('SIGKILL');
    await closed;
  }

  async killAll(): Promise<void> {
    await Promise.all([...this.#children.keys()].map((name) => this.kill(name)));
  }
}

/** Prints a line synchronously, so that the parent process can read it even if this process is killed right afterwards. */
export function printLine(line: string): void {
  const bytes = Buffer.from(`${line}\n`);
  for (let written = 0; written < bytes.length;) {
    try {
      written += writeSync(STDOUT, bytes, written);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EAGAIN') throw error;
      // The reader is slow and the pipe is full.
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, FULL_PIPE_PAUSE_MS);
    }
  }
}

const STDOUT = 1;
const FULL_PIPE_PAUSE_MS = 1;
