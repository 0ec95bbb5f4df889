import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { freePorts } from './free-ports.ts';
import { withoutStalls } from './log-lines.ts';
import { childrenOf, isRunning } from './processes.ts';
import { type Ended, type ProcessOptions, RunningProcess } from './running-process.ts';
import { type TestNetwork, testNetwork } from './test-network.ts';

export { DEFAULT_ELECTION_TIMEOUT_MS } from '../../src/cluster/consensus/config.ts';
export type { Ended };

export const SWARMKEEPER = join(import.meta.dirname, '../../bin/swarmkeeper');

/** A busy machine does not stall for this long, so there is no election without a fault. */
export const LONG_ELECTION_TIMEOUT_MS = 5_000;

/** The line that an instance prints when it is ready. */
export interface Listening {
  readonly event: 'listening';
  readonly clientPort: number;
  readonly memberPort: number;
  readonly pid: number;
  readonly cluster: string;
  readonly name: string;
  readonly hosts: readonly string[];
  readonly data: string;
}

export interface RunOptions extends Pick<ProcessOptions, 'stdin'> {
  /** The program to run. By default this is bin/swarmkeeper of this checkout. */
  readonly program?: string;
  readonly env?: NodeJS.ProcessEnv;
  /**
   * For `tracker` and `up` of this checkout; LONG_ELECTION_TIMEOUT_MS by default. `--election-timeout` in the arguments takes precedence.
   * With `--config` there is no default, so that the file decides.
   */
  readonly electionTimeoutMs?: number;
}

/** A running `swarmkeeper` command. By default, the user of `send` confirms every code. */
export class SwarmkeeperProcess extends RunningProcess {
  constructor(args: readonly string[], options: RunOptions = {}) {
    super(options.program ?? SWARMKEEPER, args, {
      env: environmentOf(args, options),
      stdin: options.stdin ?? (args[0] === 'send' ? 'yes' : 'ignore'),
    });
  }

  /** The instances of a killed `up` stop a moment after it. This waits for them, because they still use their ports and folders. */
  override async [Symbol.asyncDispose](): Promise<void> {
    // The id of a process that has ended may already belong to another one.
    const instances = this.running ? await childrenOf(this.pid) : [];
    await super[Symbol.asyncDispose]();
    await waitFor('the end of its instances', () => !instances.some(isRunning));
  }
}

/**
 * Sets the election timeout by a variable, because the arguments of a test then take precedence. Does the same for the serve threads, whose
 * number would depend on the machine; set SWARMKEEPER_SERVE_THREADS to test with more.
 */
function environmentOf(args: readonly string[], options: RunOptions): NodeJS.ProcessEnv {
  const { program = SWARMKEEPER, env = process.env } = options;
  if (program !== SWARMKEEPER || !['tracker', 'up'].includes(args[0])) return env;
  const isConfigured = env.SWARMKEEPER_CONFIG !== undefined || args.some((arg) => /^--config(?:=|$)/.test(arg));
  const timeoutMs = options.electionTimeoutMs ?? (isConfigured ? undefined : LONG_ELECTION_TIMEOUT_MS);
  const choosesThreads = isConfigured || args.includes('--opentracker-config');
  return {
    ...(timeoutMs !== undefined && { SWARMKEEPER_ELECTION_TIMEOUT: String(timeoutMs) }),
    ...(!choosesThreads && { SWARMKEEPER_SERVE_THREADS: '1' }),
    ...env,
  };
}

/** Runs a command and waits until it exits. */
export async function runSwarmkeeper(args: readonly string[], options?: RunOptions): Promise<Ended> {
  await using process = new SwarmkeeperProcess(args, options);
  return await process.ended();
}

/** A tracker instance that is ready and runs in its own process. */
export interface SwarmkeeperInstance extends AsyncDisposable {
  readonly process: SwarmkeeperProcess;
  readonly pid: number;
  readonly clientPort: number;
  readonly listening: Listening;
  readonly dataDir: string;
  readonly network: TestNetwork;
  /** Base URL of the API and of HTTP announces, without a trailing slash. */
  readonly url: string;
  /** Sends a signal, by default SIGTERM, and waits until the process has ended. The result's `stderr` is `withoutStalls`. */
  stop(signal?: NodeJS.Signals): Promise<Ended>;
}

/** `up` starts this many instances by default, on consecutive ports. */
const INSTANCES_OF_UP = 3;

export interface StartOptions extends RunOptions {
  /** `tracker` by default. */
  readonly command?: 'tracker' | 'up';
  /** Follow `--json --port ... --data ...` and the network's arguments. A second `--port` overrides the first. */
  readonly args?: readonly string[];
  /** This folder is kept, so that another instance can use it later. By default it is temporary and removed with the instance. */
  readonly dataDir?: string;
  /** A new network for this instance alone by default. */
  readonly network?: TestNetwork;
}

/**
 * Starts an instance on a free port, which it can also use when it restarts, and waits until it listens. `await using` ends it.
 * @throws Error with its output, if it ends before it listens
 */
export async function startSwarmkeeper(options: StartOptions = {}): Promise<SwarmkeeperInstance> {
  const { command = 'tracker', args = [], network = testNetwork() } = options;
  const own = options.dataDir === undefined ? await temporaryFolder() : undefined;
  const dataDir = options.dataDir ?? own!.path;
  const [port] = freePorts(command === 'up' ? INSTANCES_OF_UP : 1);
  const fixed = [command, '--json', '--port', String(port), '--data', dataDir, ...network.args];
  const process = new SwarmkeeperProcess([...fixed, ...args], options);
  const dispose = async () => {
    await process[Symbol.asyncDispose]();
    await own?.[Symbol.asyncDispose]();
  };
  try {
    const line = await process.until('it listens', () => process.jsonLines.find(({ event }) => event === 'listening'));
    const listening = line as unknown as Listening;
    const { clientPort } = listening;
    return {
      process,
      pid: process.pid,
      clientPort,
      listening,
      dataDir,
      network,
      url: `http://127.0.0.1:${clientPort}`,
      async stop(signal = 'SIGTERM') {
        process.kill(signal);
        const ended = await process.ended();
        return { ...ended, stderr: withoutStalls(ended.stderr) };
      },
      [Symbol.asyncDispose]: dispose,
    };
  } catch (error) {
    await dispose();
    throw error;
  }
}

/** Creates an empty folder. Disposing of it removes it: `await using folder = await temporaryFolder()`. */
export async function temporaryFolder(): Promise<AsyncDisposable & { readonly path: string }> {
  const path = await mkdtemp(join(tmpdir(), 'swarmkeeper-test-'));
  return {
    path,
    [Symbol.asyncDispose]: () => rm(path, { recursive: true, force: true }),
  };
}
