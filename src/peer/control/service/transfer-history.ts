import { MAX_SAMPLES, SAMPLE_MS } from '../limits.ts';
import type { Peer } from '../peer.ts';

/** Bytes received and sent in SAMPLE_MS. */
type TransferSample = [received: number, sent: number];

export interface TransferView {
  /** End of the last sample, Unix time in milliseconds. */
  readonly at: number;
  /** Oldest first. */
  readonly samples: TransferSample[];
  /** Bytes since the peer started. */
  readonly downloaded: number;
  readonly uploaded: number;
}

/** Records how much the peer received and sent in each of the last seconds. */
export class TransferHistory {
  readonly #peer: Peer;
  readonly #samples: TransferSample[] = [];
  readonly #timer: NodeJS.Timeout;
  #downloaded = 0;
  #uploaded = 0;
  #count = 0;
  #at = Date.now();

  constructor(peer: Peer) {
    this.#peer = peer;
    this.#timer = setInterval(() => this.sample(), SAMPLE_MS);
  }

  /** Number of samples taken so far, including those no longer kept. */
  get count(): number {
    return this.#count;
  }

  /** Returns all samples, or only those after the first `known` ones. */
  view(known = 0): TransferView {
    const fresh = Math.min(this.#samples.length, this.#count - known);
    return {
      at: this.#at,
      samples: this.#samples.slice(this.#samples.length - fresh),
      downloaded: this.#downloaded,
      uploaded: this.#uploaded,
    };
  }

  /** Takes a sample. The history's timer calls this every SAMPLE_MS. */
  sample(): void {
    const { downMeter, upMeter } = this.#peer.manager.traffic;
    const [down, up] = [downMeter.total, upMeter.total];
    this.#samples.push([down - this.#downloaded, up - this.#uploaded]);
    [this.#downloaded, this.#uploaded] = [down, up];
    if (this.#samples.length > MAX_SAMPLES) this.#samples.shift();
    this.#count++;
    this.#at = Date.now();
  }

  close(): void {
    clearInterval(this.#timer);
  }
}
