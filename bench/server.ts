/**
 * A server under test: a process pinned to its own core, with measurements from `/proc`.
 *
 * Core 0 belongs to the server, core 1 to the load.
 */
import type { ChildProcess } from 'node:child_process';
import { SERVER_CPU } from './cpus.ts';
import type { Population } from './load.ts';
import { startProgram } from './program.ts';

export interface StartOptions {
  population: Population;
  /** Its data directory, kept between the starts of one measurement so that a restart finds its data. */
  directory: string;
  /** For UDP and HTTP; 0 chooses a free one. */
  port: number;
  /** Further options, only for Swarmkeeper. */
  args?: readonly string[];
}

/** The interface that Swarmkeeper and its rivals offer to the benchmark. */
export interface ServerUnderTest {
  readonly name: string;
  /** It keeps its peers on disk, so restarts are measured. */
  readonly durable: boolean;
  /** It answers every datagram without keeping state, so only steady announces make sense. */
  readonly echo: boolean;
  /** More peers would take too much time or memory. */
  readonly maxPeers: number;
  start(options: StartOptions): Promise<RunningServer>;
}

export interface RunningServer {
  /** For UDP and HTTP. */
  readonly port: number;
  readonly pid: number;
  /** Resolves when its process has ended. */
  readonly ended: Promise<unknown>;
  stop(signal?: NodeJS.Signals): Promise<void>;
}

/**
 * Starts a program on the server's core. `ready` resolves with its port once it answers.
 *
 * @throws ProgramFailedError if it is not ready in time
 */
export async function startPinned(
  command: readonly [string, ...string[]],
  ready: (child: ChildProcess) => Promise<number>,
  cwd?: string,
): Promise<RunningServer> {
  const program = await startProgram(command, ready, { cpus: [SERVER_CPU], ...(cwd !== undefined && { cwd }) });
  return { port: program.ready, pid: program.pid, ended: program.ended, stop: program.stop };
}
