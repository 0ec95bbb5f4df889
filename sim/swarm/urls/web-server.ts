import { untilAborted } from '../../../src/runtime/until-aborted.ts';
import type { Web } from '../../../src/sharing/urls/web.ts';
import type { Machine } from '../world/machine.ts';
import { currentProcess } from '../world/process.ts';
import { systemError } from '../world/system-error.ts';
import type { World } from '../world/world.ts';

const CHUNK_BYTES = 32 * 1024;
const ROUND_TRIP_MS = 40;

/** A web server with one file, behind an uplink that all machines share. It sends only what a machine reads. */
export class WebServer {
  /** The bytes of the file that have crossed the uplink. */
  sentBytes = 0;
  /** The requests that came before the time that `Retry-After` had named to their machine. */
  earlyRequests = 0;
  requests = 0;
  statesLength = true;
  /** These machines get status 403. */
  readonly forbidden = new Set<Machine>();
  /** Until then, its replies break off, and it answers 503 with `Retry-After`. */
  downUntilMs = 0;
  /** Replies to these machines stand still permanently. */
  readonly stalled = new Set<Machine>();
  readonly #world: World;
  readonly #file: Buffer;
  readonly #bytesPerSecond: number;
  readonly #putOff = new Set<Machine>();
  #freeAtMs = 0;

  constructor(world: World, file: Buffer, bytesPerSecond: number) {
    this.#world = world;
    this.#file = file;
    this.#bytesPerSecond = bytesPerSecond;
  }

  readonly web: Web = async (_address, { range }, signal) => {
    await pass(ROUND_TRIP_MS, signal);
    this.requests++;
    if (this.forbidden.has(currentProcess().machine)) {
      return { status: 403, headers: {}, redirects: [], body: this.#body(this.#file.length, signal) };
    }
    const downMs = this.downUntilMs - this.#world.now;
    if (downMs > 0) {
      const { machine } = currentProcess();
      if (this.#putOff.has(machine)) this.earlyRequests++;
      this.#putOff.add(machine);
      const headers = { 'retry-after': String(Math.ceil(downMs / 1_000)) };
      return { status: 503, headers, redirects: [], body: this.#body(this.#file.length, signal) };
    }
    if (!this.statesLength) {
      return { status: 200, headers: { 'transfer-encoding': 'chunked' }, redirects: [], body: this.#body(0, signal) };
    }
    const size = this.#file.length;
    const start = range ? Number.parseInt(range.slice('bytes='.length), 10) : 0;
    const headers = {
      'content-length': String(size - start),
      ...(range && { 'content-range': `bytes ${start}-${size - 1}/${size}` }),
    };
    return { status: range ? 206 : 200, headers, redirects: [], body: this.#body(start, signal) };
  };

  async *#body(start: number, signal: AbortSignal): AsyncGenerator<Uint8Array> {
    for (let at = start; at < this.#file.length; at += CHUNK_BYTES) {
      const nowMs = this.#world.now;
      if (nowMs < this.downUntilMs) throw systemError('ECONNRESET', 'read');
      if (this.stalled.has(currentProcess().machine)) await untilAborted(new Promise(() => {}), signal);
      // The reader may free it.
      const chunk = Buffer.from(this.#file.subarray(at, at + CHUNK_BYTES));
      this.sentBytes += chunk.length;
      this.#freeAtMs = Math.max(this.#freeAtMs, nowMs) + (1_000 * chunk.length) / this.#bytesPerSecond;
      await pass(this.#freeAtMs - nowMs, signal);
      yield chunk;
    }
  }
}

function pass(ms: number, signal: AbortSignal): Promise<void> {
  return untilAborted(new Promise<void>((resolve) => currentProcess().after(ms, resolve)), signal);
}
