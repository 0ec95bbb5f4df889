import { Counter, Gauge, type Registry } from '@prometheus-io/client';
import type { HttpsHealth } from '../tls/https-health.ts';
import { CERTIFICATE_PROBLEMS } from '../warnings/https-warnings.ts';

/** Registers the metrics of an instance that has a certificate. */
export function registerHttps(registry: Registry, https: HttpsHealth): void {
  new Gauge({
    name: 'swarmkeeper_certificate_expiry_timestamp_seconds',
    help: 'when the certificate in use or one of its intermediates expires, Unix time',
    registers: [registry],
    collect() {
      this.set(https.describe().expiresAt / 1_000);
    },
  });
  new Gauge({
    name: 'swarmkeeper_certificate_problem',
    help: '1 while the certificate has this problem',
    labelNames: ['problem'],
    registers: [registry],
    collect() {
      const { problems } = https.describe();
      for (const problem of CERTIFICATE_PROBLEMS) this.set({ problem }, Number(problems.includes(problem)));
    },
  });
  for (const outcome of ['completed', 'failed'] as const) {
    new Counter({
      name: `swarmkeeper_https_handshakes_${outcome}_total`,
      help: `TLS handshakes that have ${outcome}`,
      registers: [registry],
      collect() {
        this.reset();
        this.inc(https.totals[outcome]);
      },
    });
  }
}
