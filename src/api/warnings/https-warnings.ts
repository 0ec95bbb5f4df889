import type { Https } from '../cluster-schemas.ts';
import { command, named, type Phrase, phrase } from './phrase.ts';
import type { ClusterWarning, KnownCluster } from './warning-types.ts';

export const CERTIFICATE_PROBLEMS = [
  'expired',
  'expiring',
  'not-yet-valid',
  'missing-intermediate',
  'reload-failed',
] as const;
export type CertificateProblem = (typeof CERTIFICATE_PROBLEMS)[number];
export type CertificateState = Pick<Https, 'validFrom' | 'expiresAt' | 'expiringIssuer' | 'problems'>;

interface Explanation {
  readonly cause: string;
  readonly advice: Phrase;
}

/** The time that `Https.handshakes` covers. */
export const HANDSHAKE_MINUTES = 10;
/** Scanners and clients that lose their network cause some failures at every server. The alert rule has the same bounds. */
const WORRYING_FAILURES = { count: 20, share: 1 / 4 };

/** Returns what is wrong with HTTPS at the instance that described the cluster. */
export function* aboutHttps({ https, members, self }: KnownCluster): Iterable<ClusterWarning> {
  if (https === undefined) return;
  const own = members.find(({ id }) => id === self);
  const instance = own === undefined ? phrase`this instance` : named(own);
  for (const problem of https.problems) {
    const { cause, advice } = explainProblem(problem, https);
    yield { kind: 'certificate', cause: phrase`the certificate of ${instance} ${cause}`, advice };
  }
  const { handshakes, failedHandshakes } = https;
  if (failedHandshakes >= Math.max(WORRYING_FAILURES.count, handshakes * WORRYING_FAILURES.share)) {
    yield {
      kind: 'handshakes',
      cause: phrase`${failuresText(https)} at ${instance}`,
      advice: phrase`clients may be refusing its certificate. To see why, run ${command('curl -v')} with its HTTPS announce URL on another machine`,
    };
  }
}

/** Returns a cause that continues "the certificate", and what to do. */
export function explainProblem(problem: string, state: CertificateState): Explanation {
  switch (problem) {
    case 'expired': {
      const { cause, advice } = explainExpiry('expired', state);
      return { cause: `${cause}, so clients refuse it`, advice };
    }
    case 'expiring':
      return explainExpiry('expires', state);
    case 'not-yet-valid':
      return {
        cause: `is not valid before ${utcMinute(state.validFrom)}`,
        advice: phrase`check the clock of the machine`,
      };
    case 'missing-intermediate':
      return {
        cause: 'lacks an intermediate certificate, or comes from an unknown authority',
        advice: phrase`give ${command('--tls-cert')} the whole chain, such as fullchain.pem instead of cert.pem. If the authority is your own, append its certificate to the file`,
      };
    case 'reload-failed':
      return {
        cause: 'cannot be reloaded, so the old one is still in use',
        advice: phrase`repair its files; the log says what is wrong with them`,
      };
    default:
      return { cause: `has the problem ${problem}, which this release does not know`, advice: phrase`see the log` };
  }
}

function explainExpiry(verb: string, { expiresAt, expiringIssuer: issuer }: CertificateState): Explanation {
  if (issuer === undefined) return { cause: `${verb} on ${utcMinute(expiresAt)}`, advice: RENEW };
  const role = issuer.isRoot ? 'root' : 'intermediate';
  return {
    cause: `depends on the ${role} certificate "${issuer.name}", which ${verb} on ${utcMinute(issuer.expiresAt)}`,
    advice: issuer.isRoot ? RENEW_ROOT : RENEW_INTERMEDIATE,
  };
}

export function failuresText({ handshakes, failedHandshakes }: Https): string {
  return `${failedHandshakes} of ${handshakes} TLS handshakes failed in the last ${HANDSHAKE_MINUTES} minutes`;
}

/** Returns text such as `2026-12-01 08:30 UTC`. Some certificates last only hours, so the day is not enough. */
export function utcMinute(unixMs: number): string {
  return `${new Date(unixMs).toISOString().slice(0, 16).replace('T', ' ')} UTC`;
}

const RENEW = phrase`renew it, and check that the new chain reaches the file of ${command('--tls-cert')}. No restart is needed`;
const RENEW_INTERMEDIATE = phrase`get a new chain from its authority, and put it into the file of ${command('--tls-cert')}. No restart is needed`;
const RENEW_ROOT = phrase`renew that root, install it on all clients, and append it to the file of ${command('--tls-cert')}. If the authority is not your own, ask it for a new chain`;
