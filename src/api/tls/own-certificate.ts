import { X509Certificate } from 'node:crypto';
import { join } from 'node:path';
import { replaceFileSync } from '../../runtime/files/replace-file.ts';
import { CertificateFiles } from './certificate-files.ts';

const DAY_MS = 24 * 60 * 60 * 1_000;
/** Apple's systems refuse certificates that are valid for more than 825 days. */
const VALID_MS = 800 * DAY_MS;
const RENEW_MS = 30 * DAY_MS;

/**
 * Returns the self-signed certificate in this folder, or creates one if there is none or it expires soon. It stays the same even if the
 * names of the machine change, because people recognise it by its fingerprint.
 * @param hosts names and addresses of this machine
 */
export async function ownCertificate(folder: string, hosts: readonly string[]): Promise<CertificateFiles> {
  const paths = { certFile: join(folder, 'certificate.pem'), keyFile: join(folder, 'certificate-key.pem') };
  const now = Date.now();
  // The files may be missing, or empty after a power failure.
  const present = await CertificateFiles.open(paths).catch(() => undefined);
  if (present !== undefined && validTo(present) - now > RENEW_MS) return present;
  // Clocks differ, so the certificate is valid from yesterday.
  const validity = { validFrom: new Date(now - DAY_MS), validTo: new Date(now + VALID_MS) };
  // Most starts find a certificate, and need not load its libraries.
  const { createSelfSigned } = await import('./self-signed.ts');
  const { cert, key } = createSelfSigned({ hosts, ...validity });
  replaceFileSync(paths.keyFile, key);
  replaceFileSync(paths.certFile, cert);
  return await CertificateFiles.open(paths);
}

/** Returns the end of its validity as Unix time in milliseconds. */
function validTo({ certificate }: CertificateFiles): number {
  return new X509Certificate(certificate.cert).validToDate.getTime();
}
