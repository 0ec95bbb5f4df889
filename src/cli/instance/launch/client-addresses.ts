import { X509Certificate } from 'node:crypto';
import type { ClientAddresses } from '../../../api/launch-schemas.ts';
import type { CertificateFiles } from '../../../api/tls/certificate-files.ts';
import { familyOf, isWildcard } from '../../../net/address.ts';
import { lanAddresses } from '../../../net/lan-addresses.ts';
import type { SingleInstanceOptions } from '../instance-options.ts';

type Options = Pick<SingleInstanceOptions, 'listen' | 'publicAddress' | 'allowHost'>;

/** Returns where clients reach this instance, beside the address and the port that all members know. */
export function clientAddresses(
  { listen = [], publicAddress = [], allowHost = [] }: Options,
  certificate: CertificateFiles | undefined,
): ClientAddresses {
  return {
    listen: listen.flatMap((each) => {
      const host = isWildcard(each.host) ? usualAddress(each.host) : each.host;
      return host === undefined ? [] : [{ ...each, host }];
    }),
    publicAddresses: [...publicAddress],
    httpsHosts: certificate ? httpsHosts(certificate, allowHost) : [],
  };
}

function usualAddress(wildcard: string): string | undefined {
  return lanAddresses().find((host) => familyOf(host) === familyOf(wildcard));
}

/** A certificate may have the names of other servers, or only a pattern. The names of `--allow-host` are those of the tracker. */
function httpsHosts(files: CertificateFiles, allowed: readonly string[]): string[] {
  const certificate = new X509Certificate(files.certificate.cert);
  const named = allowed.filter((host) => certificate.checkHost(host) !== undefined);
  return named.length > 0 ? named : files.hosts;
}
