import type { Scope } from '../../../runtime/scope.ts';
import { MAX_SAMPLES, SAMPLE_MS } from '../../base/limits.ts';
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
  readonly #scope: Scope;
  #downloaded = 0;
  #uploaded = 0;
  #count = 0;
  #at: number;

  constructor(peer: Peer, scope: Scope) {
    this.#peer = peer;
    this.#scope = scope;
    this.#at = scope.clock.unixMs();
    scope.every(SAMPLE_MS, () => this.#sample());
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

  #sample(): void {
    const { downMeter, upMeter } = this.#peer.manager.traffic;
    const down = downMeter.total;
    const up = upMeter.total;
    this.#samples.push([down - this.#downloaded, up - this.#uploaded]);
    this.#downloaded = down;
    this.#uploaded = up;
    if (this.#samples.length > MAX_SAMPLES) this.#samples.shift();
    this.#count++;
    this.#at = this.#scope.clock.unixMs();
  }
}
