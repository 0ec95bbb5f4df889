/** A new server with its clients. Only one runs at a time, because its peers would expire while it waits for the others. */
import { setTimeout as delay } from 'node:timers/promises';
import { renewalAgeSeconds, renewalProblems, replyProblems } from '../clients/checks.ts';
import { Clients, hashesOf, type Population, type Tally } from '../clients/clients.ts';
import { processSeconds, restingSeconds, threadSeconds } from '../cpu-use.ts';
import type { CertificateFiles } from '../https/certificate.ts';
import { readMetrics } from '../metrics.ts';
import { whileRunning } from '../program.ts';
import { scratchFolder } from '../runner/folders.ts';
import type { Report } from '../runner/report.ts';
import type { RunningServer } from '../server.ts';
import { writeTables } from '../write-tables.ts';
import { SERVERS, type ServerName } from './servers.ts';

export interface Entrant {
  readonly name: ServerName;
  readonly threads: number;
}

export interface TrialOptions {
  readonly population: Population;
  readonly intervalSeconds: number;
  readonly certificate?: CertificateFiles;
}

export interface Measurement extends Tally {
  /** Of the whole server, with the work that it deferred. */
  readonly cpuSeconds: number;
  /** The same for each thread. */
  readonly threads: ReadonlyMap<string, number>;
}

/** The whitelist of opentracker covers this many passes. */
const MOST_PASSES = 3;
/** A peer that arrives this soon may count as older than the master's takeover. Its next announce would be a change, not a renewal. */
const TAKEOVER_MS = 1_500;

export class Trial implements AsyncDisposable {
  readonly server: RunningServer;
  readonly clients: Clients;
  readonly isOurs: boolean;
  /** From this age on, a re-announce does the same work as after half an hour. */
  readonly minAgeSeconds: number;
  readonly #label: string;
  readonly #report: Report;

  static async start(entrant: Entrant, options: TrialOptions, report: Report): Promise<Trial> {
    const hashes = entrant.name === 'opentracker' ? hashesOf(options.population, MOST_PASSES) : [];
    const directory = scratchFolder();
    const server = await SERVERS[entrant.name].start({ ...options, directory, hashes, threads: entrant.threads });
    if (entrant.name === 'swarmkeeper') await delay(TAKEOVER_MS);
    return new Trial(entrant, server, options, report);
  }

  private constructor(entrant: Entrant, server: RunningServer, options: TrialOptions, report: Report) {
    this.server = server;
    this.clients = new Clients(server.port, options.population);
    this.isOurs = entrant.name === 'swarmkeeper';
    this.minAgeSeconds = this.isOurs ? renewalAgeSeconds(options.intervalSeconds) : 0;
    this.#label = labelOf(entrant);
    this.#report = report;
  }

  /**
   * Runs a phase of the clients, lets the server finish its deferred work, and reports anything wrong.
   * @param perSecond the announces that a paced phase must reach
   */
  async measure(name: string, phase: () => Promise<Tally>, perSecond = 0): Promise<Measurement> {
    const { pid, port } = this.server;
    const metricsBefore = this.isOurs ? await readMetrics(port) : undefined;
    const cpuBefore = processSeconds(pid);
    const threadsBefore = threadSeconds(pid);
    const tally = await whileRunning(this.server, phase());
    if (this.isOurs) await writeTables(this.server);
    const cpuSeconds = (await restingSeconds(pid)) - cpuBefore;
    const threads = threadSeconds(pid);
    for (const [thread, seconds] of threads) threads.set(thread, seconds - (threadsBefore.get(thread) ?? 0));

    const problems = replyProblems(tally, perSecond);
    if (metricsBefore) problems.push(...renewalProblems(tally, metricsBefore, await readMetrics(port)));
    for (const problem of problems) this.wrong(name, problem);
    return { ...tally, cpuSeconds, threads };
  }

  /** Waits until even the last peer is old enough, so that the clients need not slow down for any. */
  async agePeers(): Promise<void> {
    await delay(this.minAgeSeconds * 1000);
  }

  async checkSwarms(): Promise<void> {
    const tally = await whileRunning(this.server, this.clients.census());
    for (const problem of replyProblems(tally)) this.wrong('census', problem);
  }

  wrong(phase: string, problem: string): void {
    this.#report.wrong(`${this.#label}, ${phase}: ${problem}`);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.clients[Symbol.dispose]();
    await this.server.stop('SIGKILL');
  }
}

export function labelOf({ name, threads }: Entrant): string {
  return `${name} x${threads}`;
}
