import { resolve } from 'node:path';
import type { CommandUnknownOpts } from '@commander-js/extra-typings';
import type { CertificateFiles } from '../../api/tls/certificate-files.ts';
import { expandHome } from './home-paths.ts';
import { allValuesOf, ownInvocation } from './invocation.ts';

interface TlsOptions {
  readonly tlsCert?: string | undefined;
  readonly tlsKey?: string | undefined;
}

/**
 * Returns the certificate for HTTPS, or undefined if none was given.
 * @throws {CertificateError} if it cannot be used
 * @throws {CommanderError} for wrong usage
 */
export async function certificateOf(
  { tlsCert: certFile, tlsKey: keyFile }: TlsOptions,
  command: CommandUnknownOpts,
): Promise<CertificateFiles | undefined> {
  if (certFile === undefined && keyFile === undefined) return undefined;
  if (certFile === undefined || keyFile === undefined) {
    command.error('error: --tls-cert and --tls-key belong together: give both or neither');
  }
  // This loads Node's TLS, which most starts do not need.
  const { CertificateFiles } = await import('../../api/tls/certificate-files.ts');
  const given = allValuesOf('--tls-cert', ownInvocation(command));
  const unusedFiles = given.filter((file) => resolve(expandHome(file)) !== resolve(certFile));
  return await CertificateFiles.open({ certFile, keyFile, unusedFiles });
}
