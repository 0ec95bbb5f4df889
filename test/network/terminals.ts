import assert from 'node:assert/strict';
import { chmodSync, chownSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { NOBODY } from '../harness/other-user.ts';
import { childrenOf, isRunning } from '../harness/processes.ts';
import type { ProcessOptions, RunningProcess } from '../harness/running-process.ts';
import { ROOT } from '../tiers.ts';
import { CLIENT, type Lan } from './lan.ts';

/** The user may be unable to reach this checkout, so each command sees it at another place. */
const ENTER = 'mount --bind "$1" "$2" && hostname "$3" && shift 3 && exec "$@"';
/** The machines run no SSH server. Their home folders lie side by side, and are named after their addresses. */
const SCP = '#!/bin/sh\nexec cp "$1" "$HOME/../$(echo "$2" | tr -d :)/"\n';
/** A client may wait this long for a machine without power. */
const COMMAND_MS = 120_000;

/** Terminals of an ordinary user on the machines of a network, where Swarmkeeper is on the PATH. Needs root. */
export class Terminals implements AsyncDisposable {
  readonly #folder: string;
  readonly #lan: Lan;
  /** The machine of each process that was left running. */
  readonly #started = new Map<RunningProcess, string>();

  constructor(folder: string, lan: Lan) {
    this.#folder = folder;
    this.#lan = lan;
    chmodSync(folder, 0o755);
    for (const name of ['bin', 'program']) mkdirSync(join(folder, name));
    symlinkSync(join(folder, 'program/bin/swarmkeeper'), join(folder, 'bin/swarmkeeper'));
    writeFileSync(join(folder, 'bin/scp'), SCP, { mode: 0o755 });
    for (const name of lan.names) this.#newDisk(name);
  }

  /** Starts a command that keeps running. */
  start(name: string, line: string): RunningProcess {
    const process = this.#shell(name, `exec ${line}`, { stdin: 'pipe' });
    this.#started.set(process, name);
    return process;
  }

  /** Runs lines that must all succeed, and returns their output. */
  async run(name: string, lines: string): Promise<string> {
    await using process = this.#shell(name, lines);
    const { code, stdout, stderr } = await process.ended(COMMAND_MS);
    assert.equal(code, 0, `${lines}\n${stdout}${stderr}`);
    return stdout;
  }

  read(name: string, file: string): Buffer {
    return readFileSync(join(this.#homeOf(name), file));
  }

  /** Presses Ctrl-C. */
  async interrupt(process: RunningProcess): Promise<void> {
    process.kill('SIGINT');
    assert.equal((await process.ended()).code, 0);
  }

  /** The machine stops responding, and closes no connection. */
  async cutPower(name: string): Promise<void> {
    const everybody = [...this.#lan.names, CLIENT];
    await this.#lan.set([name], everybody, { block: 'everything' });
    await this.#lan.set(everybody, [name], { block: 'everything' });
    await this.#kill(name);
  }

  /** Puts a new machine with the same name and address in the place of one without power. */
  async replace(name: string): Promise<void> {
    this.#newDisk(name);
    await this.#lan.heal();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const name of this.#lan.names) await this.#kill(name);
  }

  async #kill(name: string): Promise<void> {
    for (const [running, machine] of this.#started) {
      if (machine !== name || !running.running) continue;
      const children = await childrenOf(running.pid);
      running.kill('SIGKILL');
      for (const pid of children) process.kill(pid, 'SIGKILL');
      await running.ended();
      await waitFor('the end of its children', () => !children.some(isRunning));
    }
  }

  #homeOf(name: string): string {
    return join(this.#folder, this.#lan.host(name).address);
  }

  #newDisk(name: string): void {
    const home = this.#homeOf(name);
    rmSync(home, { recursive: true, force: true });
    for (const folder of [home, join(home, 'tmp')]) {
      mkdirSync(folder);
      chownSync(folder, NOBODY, NOBODY);
    }
  }

  #shell(name: string, lines: string, options?: ProcessOptions): RunningProcess {
    const home = this.#homeOf(name);
    const program = join(this.#folder, 'program');
    const variables = [
      `PATH=${join(this.#folder, 'bin')}:/usr/bin:/bin`,
      `HOME=${home}`,
      `TMPDIR=${join(home, 'tmp')}`,
      ...(process.env.SWARMKEEPER_BUILT_CHECKOUT ? [`SWARMKEEPER_BUILT_CHECKOUT=${program}`] : []),
    ];
    return this.#lan.run(
      name,
      'unshare',
      [
        ...['--mount', '--uts', 'sh', '-c', ENTER, 'sh', ROOT, program, name],
        ...['setpriv', `--reuid=${NOBODY}`, `--regid=${NOBODY}`, '--clear-groups', '--pdeathsig', 'keep'],
        ...['env', '-i', '-C', home, ...variables, 'sh', '-ec', lines],
      ],
      options,
    );
  }
}
