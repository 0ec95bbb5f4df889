import type { Certificate } from '../../../net/tls/certificate.ts';
import type { HandshakeCounts } from '../../../net/tls/handshake-counts.ts';

/** How an instance serves HTTPS. */
export interface HttpsOptions {
  readonly certificate: Certificate;
  /** The most HTTPS threads that may run. */
  readonly threads: number;
  /** Where those threads count their handshakes. */
  readonly handshakes?: HandshakeCounts | undefined;
}
