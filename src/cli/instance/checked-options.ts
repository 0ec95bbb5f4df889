import type { CommandUnknownOpts } from '@commander-js/extra-typings';
import type { CertificateFiles } from '../../api/tls/certificate-files.ts';
import type { EtcdAccess } from '../../cluster/etcd/etcd.ts';
import type { MemberKeys } from '../../cluster/transport/member-key.ts';
import type { MemberNetwork } from '../../cluster/transport/open-transport.ts';
import { adminToken, viewerToken } from '../options/access-tokens.ts';
import { certificateOf } from '../options/tls-options.ts';
import { checkAnnounceUrls } from './announce-urls.ts';
import { checkEtcd, etcdAccessOf } from './etcd-access.ts';
import { requiredKey, type SingleInstanceOptions, secondKeyOf } from './instance-options.ts';
import { checkAddresses, checkBrokers, memberNetworkOf } from './member-network.ts';

/** What the files that the options name contain. */
export interface CheckedFiles extends MemberKeys {
  readonly adminToken: string | undefined;
  readonly viewerToken: string | undefined;
  /** For HTTPS, if it is served. */
  readonly certificate: CertificateFiles | undefined;
  /** With the login and the certificates for brokers. */
  readonly network: MemberNetwork;
  /** With the login and the certificates for etcd, if the log is there. */
  readonly etcd: EtcdAccess | undefined;
}

/**
 * Checks the options of an instance, and the files that they name, as far as that is possible without starting it.
 * @throws {CommanderError} for options that contradict each other
 * @throws {CommandError | MemberKeyError | CertificateError | TransportError} if a file cannot be used
 */
export async function checkOptions(options: SingleInstanceOptions, command: CommandUnknownOpts): Promise<CheckedFiles> {
  checkAddresses(options, command);
  const key = requiredKey(options, command);
  checkBrokers(options, key !== null, command);
  checkEtcd(options, command);
  checkAnnounceUrls(options, command);
  return {
    key,
    secondKey: secondKeyOf(options, key, command),
    adminToken: await adminToken(options.adminTokenFile),
    viewerToken: await viewerToken(options.viewerTokenFile),
    certificate: await certificateOf(options, command),
    network: memberNetworkOf(options),
    etcd: etcdAccessOf(options),
  };
}
