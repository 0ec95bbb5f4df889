/** The machines on which one group of jobs runs. Each has its own host name and home folder. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { TestBrowser } from '../../test/browser/browser.ts';
import { scratchFolder } from '../runner/folders.ts';
import { ADDRESSES, type MachineName, Network } from './network.ts';

const PRELUDE = join(import.meta.dirname, 'prelude.sh');
const DEADLINE_MS = 90_000;
const REASON_CHARACTERS = 500;

export interface Timing {
  readonly wallMs: number;
  /** Of the command and the children that it waited for. A server that it asks is not included. */
  readonly cpuMs?: number;
}

/** A script that runs until it is stopped. */
export interface Server {
  readonly pid: number;
  /** Sends SIGINT. @throws Error unless it ends with 0, or by that signal */
  stop(): Promise<void>;
}

export class Site implements AsyncDisposable {
  /** The environment of all scripts. */
  readonly variables: Record<string, string>;
  /** Holds what ends with the site. */
  readonly resources = new AsyncDisposableStack();
  readonly #folder: string;
  readonly #network: Network;
  #browser: TestBrowser | undefined;

  constructor(parent: string, launcher: string) {
    this.#folder = scratchFolder(parent);
    this.resources.defer(() => rmSync(this.#folder, { recursive: true, force: true, maxRetries: 3 }));
    this.#network = this.resources.use(new Network());
    for (const name of [...Object.keys(ADDRESSES), 'bin', 'node_modules', 'www']) mkdirSync(this.path(name));
    symlinkSync(launcher, this.path('bin/swarmkeeper'));
    symlinkSync(join(realpathSync(launcher), '../..'), this.path('node_modules/swarmkeeper'));
    // Inside a checkout, Node would otherwise import that as `swarmkeeper`.
    writeFileSync(this.path('package.json'), '{}');
    this.variables = {
      PATH: [this.path('bin'), dirname(process.execPath), '/usr/bin:/bin:/usr/sbin:/sbin'].join(':'),
      NODE_COMPILE_CACHE: process.env.NODE_COMPILE_CACHE ?? '',
      LANG: 'C.UTF-8',
      SITE: this.#folder,
      OUT: this.path('output'),
      WWW: this.path('www'),
      LAB: ADDRESSES.lab,
      n: '0',
    };
  }

  path(name: string): string {
    return join(this.#folder, name);
  }

  /** Replaces each `$NAME` with its variable. */
  expand(text: string): string {
    return text.replace(/\$(\w+)/g, (_, name) => this.variables[name]);
  }

  async browser(): Promise<TestBrowser> {
    this.#browser ??= this.resources.use(await TestBrowser.start());
    return this.#browser;
  }

  /** Returns the output of a script. @throws Error if it fails */
  async run(script: string, on: MachineName = 'desk'): Promise<string> {
    const { child, output } = this.#spawn(script, on);
    const [code] = await Promise.race([once(child, 'close'), deadline()]);
    if (code !== 0) throw failure(script, output());
    return output().trim();
  }

  /** The shell takes the times, so they do not include its own start. The output goes to `$OUT`. */
  async time(script: string, on?: MachineName): Promise<Timing> {
    const timed = [
      "TIMEFORMAT='%3U %3S'",
      'began=$EPOCHREALTIME',
      `time { ${script}; } > "$OUT" 2>&1`,
      'echo "$began $EPOCHREALTIME"',
    ];
    const times = await this.run(`exec 2>&1; ${timed.join('; ')}`, on).catch(() => {
      throw failure(script, readFileSync(this.variables.OUT, 'utf8'));
    });
    const [user, system, began, ended] = times.split(/\s+/).map(Number);
    return { wallMs: (ended - began) * 1000, cpuMs: (user + system) * 1000 };
  }

  /** Starts a command, and waits until it has printed the text `ready`. */
  async start(command: string, ready: string, on: MachineName = 'desk'): Promise<Server> {
    const { child, output } = this.#spawn(`exec ${command}`, on);
    const ended = once(child, 'close');
    const printed = Promise.withResolvers<true>();
    const look = () => output().includes(this.expand(ready)) && printed.resolve(true);
    const streams = [child.stdout!, child.stderr!];
    for (const stream of streams) stream.on('data', look);
    const outcome = await Promise.race([printed.promise, ended, deadline()]);
    for (const stream of streams) stream.off('data', look);
    if (outcome !== true) throw failure(command, output());
    const stop = async () => {
      child.kill('SIGINT');
      const [code, signal] = await Promise.race([ended, deadline()]);
      if (code !== 0 && signal !== 'SIGINT') throw failure(`stopping ${command}`, output());
    };
    return { pid: child.pid!, stop };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.resources.disposeAsync();
  }

  #spawn(script: string, on: MachineName): { child: ChildProcess; output(): string } {
    const home = this.path(on);
    const args = ['--uts', 'bash', '--norc', '-c', `source "$0"; hostname ${on}; ${script}`, PRELUDE];
    const env = { ...this.variables, HOME: home };
    const child = this.#network
      .machine(on)
      .within(() => spawn('unshare', args, { cwd: home, env, stdio: ['ignore', 'pipe', 'pipe'] }));
    let output = '';
    for (const stream of [child.stdout, child.stderr]) {
      stream.setEncoding('utf8').on('data', (text) => {
        output += text;
      });
    }
    return { child, output: () => output };
  }
}

function deadline(): Promise<['too late']> {
  return delay(DEADLINE_MS, ['too late'], { ref: false });
}

function failure(script: string, output: string): Error {
  return new Error(`\`${script}\` failed or hung: ${output.trim().slice(-REASON_CHARACTERS)}`);
}
