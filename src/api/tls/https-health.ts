import { type HandshakeCounts, type HandshakeTotals, readHandshakes } from '../../net/tls/handshake-counts.ts';
import type { Https } from '../cluster-schemas.ts';
import { HANDSHAKE_MINUTES } from '../warnings/https-warnings.ts';
import type { CertificateFiles } from './certificate-files.ts';

const MINUTE_MS = 60_000;

/** Tells whether clients can use the HTTPS of this instance: the state of its certificate, and how recent handshakes went. */
export class HttpsHealth {
  readonly #certificate: CertificateFiles;
  readonly #counts: HandshakeCounts;
  /** The totals at the start of each of the last HANDSHAKE_MINUTES, oldest first. */
  readonly #past: HandshakeTotals[] = [{ completed: 0, failed: 0 }];
  readonly #timer: NodeJS.Timeout;

  constructor(certificate: CertificateFiles, counts: HandshakeCounts) {
    this.#certificate = certificate;
    this.#counts = counts;
    this.#timer = setInterval(() => this.#beginMinute(), MINUTE_MS).unref();
  }

  /** Since the instance started. */
  get totals(): HandshakeTotals {
    return readHandshakes(this.#counts);
  }

  describe(): Https {
    const { completed, failed } = this.totals;
    const [before] = this.#past;
    const failedHandshakes = failed - before.failed;
    const handshakes = completed - before.completed + failedHandshakes;
    return { ...this.#certificate.state(), handshakes, failedHandshakes };
  }

  close(): void {
    clearInterval(this.#timer);
  }

  #beginMinute(): void {
    this.#past.push(this.totals);
    if (this.#past.length > HANDSHAKE_MINUTES) this.#past.shift();
  }
}
