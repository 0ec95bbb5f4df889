import { randomBytes, randomInt } from 'node:crypto';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { ANNOUNCE_LIFETIME_MS, type ClientReport, sendReport } from './send-report.ts';
import type { Instance } from './site.ts';

/**
 * A client with one run, whose counters only grow. Every release must credit exactly these counters, as long as `key`
 * stays. It leaves no late copies behind, so its totals are final when `announce` returns.
 */
export class SteadyClient {
  /** What it sends next, apart from the growth. */
  report: ClientReport;

  constructor(passkey: string, infoHash: Uint8Array, fields: Partial<ClientReport> = {}) {
    const identity = { peerId: randomBytes(20), key: randomInt(2 ** 31), port: ++ports };
    this.report = {
      passkey,
      infoHash,
      ...identity,
      event: 'started',
      uploaded: 0,
      downloaded: 0,
      left: 2 ** 40,
      ...fields,
    };
  }

  /**
   * Announces by UDP or HTTP at any of the instances, until one acknowledges it. All but the first have new bytes.
   * @throws AssertionError if it is refused
   */
  async announce(instances: readonly Instance[]): Promise<void> {
    const { event, uploaded, downloaded, left } = this.report;
    // Multiples of four stay whole with the factors of the tests.
    const bytes = event === 'started' ? 0 : 4 * randomInt(1, 2 ** 20);
    const loaded = Math.min(left, 2 * bytes);
    const report = { ...this.report, uploaded: uploaded + bytes, downloaded: downloaded + loaded, left: left - loaded };
    await waitFor('an acknowledged announce', () => {
      const { host = '127.0.0.1', clientPort: port } = instances[randomInt(instances.length)];
      return sendReport(
        report,
        { protocol: randomInt(2) ? 'http' : 'udp', host, port, shape: 0 },
        ANNOUNCE_LIFETIME_MS,
      );
    });
    this.report = { ...report, event: undefined };
  }

  changeKey(): void {
    this.report = { ...this.report, key: this.report.key ^ 0x5a5a };
  }
}

let ports = 10_000;
