import { X509Certificate } from 'node:crypto';
import { trustedAuthorities } from '../../net/client-tls.ts';

/** What a client finds when it checks a certificate and the intermediates that it needs. Times are Unix time in milliseconds. */
export interface ChainFacts {
  readonly validFrom: number;
  readonly expiresAt: number;
  /** From this time on, the renewal is overdue. */
  readonly renewBy: number;
  readonly lacksIntermediate: boolean;
}

/** Renewal programs act when a third or a half of the lifetime is left, whether that is hours or months. */
const OVERDUE_SHARE = 1 / 6;
const LONGEST_NOTICE_MS = 7 * 24 * 60 * 60 * 1_000;

/**
 * @param pem the server's certificate, and then others in any order
 * @param authorities returns the trusted certificates, each as PEM
 */
export function examineChain(pem: string, authorities: () => readonly string[] = trustedAuthorities): ChainFacts {
  const [own, ...others] = pem.match(PEM_CERTIFICATE)!.map((each) => new X509Certificate(each));
  const { path, hasRoot } = isRoot(own) ? { path: [own], hasRoot: true } : pathToRoot(own, others, authorities());
  // An intermediate with an unknown issuer may belong to a private authority. Public ones say where their issuer can be fetched.
  const expectsIssuer = path.length === 1 || /^CA Issuers/m.test(path.at(-1)!.infoAccess ?? '');
  return {
    validFrom: Math.max(...path.map(({ validFromDate }) => validFromDate.getTime())),
    expiresAt: Math.min(...path.map(({ validToDate }) => validToDate.getTime())),
    renewBy: Math.min(...path.map(renewalDeadline)),
    lacksIntermediate: !hasRoot && expectsIssuer,
  };
}

/** Stops at the first root, as clients do. So a further certificate for old clients does no harm when it expires. */
function pathToRoot(
  own: X509Certificate,
  others: readonly X509Certificate[],
  authorities: readonly string[],
): { path: X509Certificate[]; hasRoot: boolean } {
  const known = [...authorities.map((each) => new X509Certificate(each)), ...others];
  const path = [own];
  for (;;) {
    const last = path.at(-1)!;
    if (known.some((each) => isSignedBy(last, each) && isRoot(each))) return { path, hasRoot: true };
    const issuer = others.find((each) => !path.includes(each) && isSignedBy(last, each));
    if (issuer === undefined) return { path, hasRoot: false };
    path.push(issuer);
  }
}

function isSignedBy(certificate: X509Certificate, issuer: X509Certificate): boolean {
  return certificate.checkIssued(issuer) && certificate.verify(issuer.publicKey);
}

function isRoot(certificate: X509Certificate): boolean {
  return certificate.subject === certificate.issuer && certificate.verify(certificate.publicKey);
}

function renewalDeadline({ validFromDate, validToDate }: X509Certificate): number {
  const lifetimeMs = validToDate.getTime() - validFromDate.getTime();
  return validToDate.getTime() - Math.min(LONGEST_NOTICE_MS, Math.round(lifetimeMs * OVERDUE_SHARE));
}

const PEM_CERTIFICATE = /-----BEGIN ((?:TRUSTED |X509 )?CERTIFICATE)-----.*?-----END \1-----/gs;
