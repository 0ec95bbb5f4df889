/** Runs one phase of the load generator (load.c) on its own CPU core and reads its result. */
import { execFile, execFileSync } from 'node:child_process';
import { compileLoad } from './compile.ts';
import { LOAD_CPU, SERVER_CPU } from './cpus.ts';

/** Defines the peers. The same numbers give the same peers in every phase (load/population.h). */
export interface Population {
  readonly peers: number;
  readonly hashes: number;
}

/** The output of `arrivals`, `steady` and `http`. Shares are 0 to 1. */
export interface Throughput {
  /** All answers were correct and complete. */
  ok: boolean;
  perSecond: number;
  acknowledged: number;
  peersPerReply: number;
  /** Wrong answers of every kind. */
  errors: number;
  /** UDP only. */
  retransmitted?: number;
  /** Share of the time in which the load generator was idle. Near 0, the generator was the limit and not the server. */
  loadIdle: number;
  /** UDP only: share of the time in which other programs used the load generator's CPU core. Must stay below a few percent. */
  loadHeldUp?: number;
  /** Share of the time in which the server's core was busy, and in which it was busy with other programs. */
  serverBusy: number;
  othersOnServerCore: number;
  /** With `sliceMs`: acknowledgements in each slice, and the start of the first slice (`process.hrtime`). */
  slices?: number[];
  beganNs?: number;
}

/** The output of `rate`: latencies in microseconds, from the moment when an announce was due until its reply. */
export interface Latency {
  ok: boolean;
  perSecond: number;
  p50Us: number;
  p99Us: number;
  p999Us: number;
  maxUs: number;
  loadHeldUp: number;
  othersOnServerCore: number;
  unanswered: number;
  errors: number;
}

/** The output of `verify`: the peers found by scraping every swarm, compared with those registered. */
export interface Census {
  ok: boolean;
  expected: number;
  found: number;
  missing: number;
  surplus: number;
  wrongSwarms: number;
}

interface PhaseResults {
  arrivals: Throughput;
  steady: Throughput;
  http: Throughput;
  rate: Latency;
  verify: Census;
  ready: { ok: boolean; seconds: number };
}

export interface LoadOptions {
  seconds?: number;
  /** Announces per second, phase `rate`. */
  rate?: number;
  /** The server only echoes. */
  echo?: boolean;
  /** Gives the load priority on its core, if the system allows it (only root may). */
  goesFirst?: boolean;
  /** Sleep while there is nothing to do, instead of spinning. */
  sleep?: boolean;
  /** Phase `steady`: also count in slices of this length. */
  sliceMs?: number;
  /** Seconds of load before the counting begins. */
  warmup?: number;
  /** Phase `http`: announces in flight, the users of a private tracker, and whether their passkeys are wrong. */
  connections?: number;
  users?: number;
  hasWrongKeys?: boolean;
}

export class LoadFailedError extends Error {
  readonly code = 'BENCH_LOAD_FAILED';
}

/** Niceness: about fifteen times the share of an ordinary program. */
const PRECEDENCE = -12;

/** @throws LoadFailedError if the server does not answer at all. Wrong answers are part of the result instead. */
export async function runLoad<P extends keyof PhaseResults>(
  phase: P,
  server: { port: number; pid: number },
  population: Population,
  options: LoadOptions = {},
): Promise<PhaseResults[P]> {
  const args = [
    phase,
    '--port',
    server.port,
    '--server-cpu',
    SERVER_CPU,
    '--server-pid',
    server.pid,
    ...populationFlags(population),
  ];
  if (options.seconds !== undefined) args.push('--seconds', options.seconds);
  if (options.rate !== undefined) args.push('--rate', Math.round(options.rate));
  if (options.echo) args.push('--echo');
  if (options.sleep) args.push('--sleep');
  if (options.sliceMs !== undefined) args.push('--slice-ms', options.sliceMs);
  for (const name of ['warmup', 'connections', 'users'] as const) {
    if (options[name] !== undefined) args.push(`--${name}`, options[name]);
  }
  if (options.hasWrongKeys) args.push('--wrong-keys');
  const goFirst = options.goesFirst ? ['nice', '-n', PRECEDENCE] : [];
  const command = ['-c', LOAD_CPU, ...goFirst, compileLoad(), ...args].map(String);
  return new Promise((resolve, reject) => {
    execFile('taskset', command, (error, stdout, stderr) => {
      if (stdout.startsWith('{')) resolve(JSON.parse(stdout));
      else reject(new LoadFailedError(`phase ${phase}: ${stderr.trim() || error?.message || 'no result'}`));
    });
  });
}

/**
 * Answers for each second in which the server's core was busy. The load generator has one core too, and a request costs it about as
 * much as it costs the server. So the plain rate of a fast server would measure the generator.
 */
export function perBusySecond({ perSecond, serverBusy }: Throughput): number {
  return serverBusy > 0 ? perSecond / serverBusy : perSecond;
}

/** The info-hashes of a population in hex, for trackers that need a list of allowed ones. */
export function populationHashes(population: Population): string[] {
  const lines = execFileSync(compileLoad(), ['hashes', ...populationFlags(population).map(String)], {
    encoding: 'utf8',
    maxBuffer: 1 << 28,
  });
  return lines.trimEnd().split('\n');
}

function populationFlags({ peers, hashes }: Population): (string | number)[] {
  return ['--peers', peers, '--hashes', hashes];
}
