import { X509Certificate } from 'node:crypto';
import { trustedAuthorities } from '../../net/client-tls.ts';

/** What a client finds when it checks a certificate. */
export interface ChainFacts {
  /** The server's certificate, the intermediates that it needs, and the root if that is known. */
  readonly path: readonly CheckedCertificate[];
  readonly lacksIntermediate: boolean;
}

/** Times are Unix time in milliseconds. */
export interface CheckedCertificate {
  readonly role: 'server' | 'intermediate' | 'root';
  /** The Common Name, or else the whole subject. */
  readonly name: string;
  readonly validFrom: number;
  readonly expiresAt: number;
  /** From this time on, the renewal is overdue. */
  readonly renewBy: number;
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
  if (isRoot(own)) return { path: [describe(own, 'server')], lacksIntermediate: false };
  const { intermediates, roots } = pathToRoot(own, others, authorities());
  const path = [describe(own, 'server'), ...intermediates.map((each) => describe(each, 'intermediate'))];
  if (roots.length > 0) return { path: [...path, describeRoot(roots)], lacksIntermediate: false };
  // An intermediate with an unknown issuer may belong to a private authority. Public ones say where their issuer can be fetched.
  const last = intermediates.at(-1);
  return { path, lacksIntermediate: last === undefined || /^CA Issuers/m.test(last.infoAccess ?? '') };
}

/**
 * Stops at the first root, as clients do. So a further certificate for old clients does no harm when it expires.
 * @returns in `roots` every known copy of that root
 */
function pathToRoot(
  own: X509Certificate,
  others: readonly X509Certificate[],
  authorities: readonly string[],
): { intermediates: X509Certificate[]; roots: X509Certificate[] } {
  const known = [...authorities.map((each) => new X509Certificate(each)), ...others];
  const intermediates: X509Certificate[] = [];
  for (;;) {
    const last = intermediates.at(-1) ?? own;
    const roots = known.filter((each) => isSignedBy(last, each) && isRoot(each));
    if (roots.length > 0) return { intermediates, roots };
    const issuer = others.find((each) => !intermediates.includes(each) && isSignedBy(last, each));
    if (issuer === undefined) return { intermediates, roots };
    intermediates.push(issuer);
  }
}

/** A root can be renewed with the same key, and the old copy often stays in a store. Clients use whichever is valid. */
function describeRoot(copies: readonly X509Certificate[]): CheckedCertificate {
  const described = copies.map((each) => describe(each, 'root'));
  const [longest] = described.toSorted((a, b) => b.expiresAt - a.expiresAt);
  return { ...longest, validFrom: Math.min(...described.map(({ validFrom }) => validFrom)) };
}

function describe(certificate: X509Certificate, role: CheckedCertificate['role']): CheckedCertificate {
  // A server's certificate may have no subject.
  const { subject = '' } = certificate;
  return {
    role,
    name: /^CN=(.*)/m.exec(subject)?.[1] ?? subject.replaceAll('\n', ', '),
    validFrom: certificate.validFromDate.getTime(),
    expiresAt: certificate.validToDate.getTime(),
    renewBy: renewalDeadline(certificate),
  };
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
