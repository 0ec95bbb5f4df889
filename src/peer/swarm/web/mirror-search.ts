// A long list of web seeds may have only one that works. Sessions would find it slowly: they take turns at the same
// blocks, and one that hangs keeps its slot. So each mirror is first probed with a request for one byte.

import { boundByDescriptors } from '../../../net/descriptor-limit.ts';
import type { Scope } from '../../../runtime/scope.ts';
import type { DownloadStatus } from '../download-status.ts';
import { fileToProbe, probe } from './probe.ts';
import { asFailure, SILENCE_MS, silenceError, type WebError } from './web-error.ts';
import type { WebSeed } from './web-seed.ts';

/** Probes that one download runs at the same time, not counting the slow ones. */
export const MAX_PROBES = 16;
/** A probe that has taken this long is slow. It continues, but no longer holds up the next mirror. */
export const SLOW_PROBE_MS = 2_000;
/** Probes including the slow ones: of one download, and of all downloads of the process. */
export const MAX_OPEN_PROBES = 64;
const MAX_IN_PROCESS = boundByDescriptors(256, 1 / 16);

/** All peers of a process share its descriptors. */
let inProcess = 0;

export interface MirrorSearchOptions {
  /** In the order in which they are probed. */
  readonly urls: readonly string[];
  readonly seedOf: (url: string) => WebSeed;
  readonly urlOf: (seed: WebSeed, file: number) => URL;
  /** The mirror has a file that we need. It is never probed again. */
  readonly found: (seed: WebSeed) => void;
  /** A probe has ended, so there is room for the next. */
  readonly ended: () => void;
}

interface Probe {
  readonly seed: WebSeed;
  readonly file: number;
  readonly scope: Scope;
  readonly startedMs: number;
}

/** Finds the mirrors that work. Each one that is not found yet is untried, being probed, or failed. */
export class MirrorSearch {
  readonly #download: DownloadStatus;
  readonly #options: MirrorSearchOptions;
  readonly #untried: string[];
  readonly #probes = new Set<Probe>();
  /** The one that has waited longest comes first. */
  readonly #failed = new Set<WebSeed>();

  constructor(download: DownloadStatus, options: MirrorSearchOptions) {
    this.#download = download;
    this.#options = options;
    this.#untried = [...options.urls];
  }

  /** True if each mirror has been found or has failed. */
  get hasTriedAll(): boolean {
    return this.#untried.length === 0 && this.#probes.values().every(({ seed }) => seed.failure !== undefined);
  }

  /** Probes as many untried mirrors as there is room for. */
  probeUntried(nowMs: number): void {
    while (this.#untried.length > 0 && this.#hasRoom(nowMs)) {
      this.#start(this.#options.seedOf(this.#untried.shift()!), nowMs);
    }
  }

  /** Gives at most `count` failed mirrors another turn. In a folder, they are asked for another file. */
  probeFailed(nowMs: number, count: number): void {
    const rested = this.#failed.values().filter((seed) => nowMs >= seed.restsUntilMs);
    for (const seed of rested.take(count).toArray()) {
      if (!this.#hasRoom(nowMs)) return;
      this.#failed.delete(seed);
      seed.forgetIfDue(nowMs);
      this.#start(seed, nowMs);
    }
  }

  /** Call this every second. Ends the probes of silent servers. */
  tick(nowMs: number): void {
    for (const running of this.#probes) {
      if (nowMs - running.startedMs < SILENCE_MS) continue;
      this.#end(running);
      this.#fail(running, silenceError('UNREACHABLE'));
    }
  }

  /** Treats the failed mirrors as untried. */
  retryAll(): void {
    for (const { url } of this.#failed) this.#untried.push(url);
    this.#failed.clear();
  }

  /** Ends all probes. Their mirrors come first when the search continues. */
  stop(): void {
    for (const running of this.#probes) {
      this.#end(running);
      this.#untried.unshift(running.seed.url);
    }
  }

  #hasRoom(nowMs: number): boolean {
    if (this.#probes.size >= MAX_OPEN_PROBES || inProcess >= MAX_IN_PROCESS) return false;
    return [...this.#probes].filter(({ startedMs }) => nowMs - startedMs < SLOW_PROBE_MS).length < MAX_PROBES;
  }

  #start(seed: WebSeed, nowMs: number): void {
    const file = fileToProbe(this.#download, seed.pieces());
    if (file === undefined) {
      this.#failed.add(seed);
      return;
    }
    const running = { seed, file, scope: this.#download.scope.child(), startedMs: nowMs };
    this.#probes.add(running);
    inProcess++;
    running.scope.spawn(() => this.#run(running));
  }

  async #run(running: Probe): Promise<void> {
    const { seed, file, scope } = running;
    const size = this.#download.info.files.lengthOf(file);
    const failure = await probe(scope, this.#options.urlOf(seed, file), size).catch(asFailure);
    if (!this.#end(running) || this.#download.scope.isClosed) return;
    if (failure) this.#fail(running, failure);
    else {
      seed.succeeded(file);
      this.#options.found(seed);
    }
    this.#options.ended();
  }

  /** @returns false if it had ended before */
  #end(running: Probe): boolean {
    if (!this.#probes.delete(running)) return false;
    inProcess--;
    void running.scope.close();
    return true;
  }

  #fail({ seed, file }: Probe, error: WebError): void {
    seed.failed(this.#download.now(), file, error);
    this.#failed.add(seed);
  }
}
