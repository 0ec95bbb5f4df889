import { existsSync, readFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { join } from 'node:path';
import type { CommandUnknownOpts } from '@commander-js/extra-typings';
import type { StoredPassword } from '../../../api/peer/remote/password.ts';
import type { RemoteOptions } from '../../../api/peer/remote/remote-listener.ts';
import { isLoopback } from '../../../net/address.ts';
import { expandWildcards } from '../../../net/wildcard-hosts.ts';
import { settingsFolder } from '../../../sharing/base/data-folder/peer-folder.ts';
import { CommandError } from '../../command-error.ts';
import { certificateOf } from '../../options/tls-options.ts';

/** The options of `peer` for its use from other machines. */
interface RemotePagesOptions {
  readonly data?: string | undefined;
  readonly apiHost?: readonly string[] | undefined;
  readonly allowHost?: readonly string[] | undefined;
  readonly tlsCert?: string | undefined;
  readonly tlsKey?: string | undefined;
}

/** Returns the file with the hash of a peer's password. @param folder from `settingsFolder` */
export function passwordFile(folder: string): string {
  return join(folder, 'password');
}

/**
 * Checks how other machines may use the pages of a peer.
 * @returns undefined if they may not; else a function to call once the peer has locked its folder, because it may write a certificate there
 * @throws {CommandError} NO_PASSWORD
 * @throws {CertificateError} if the given certificate cannot be used
 * @throws {CommanderError} for wrong usage
 */
export async function remotePagesOf(
  options: RemotePagesOptions,
  command: CommandUnknownOpts,
  folder: string,
): Promise<(() => Promise<RemoteOptions>) | undefined> {
  const { apiHost, allowHost = [] } = options;
  const given = await certificateOf(options, command);
  if (apiHost === undefined) {
    if (given !== undefined) command.error('error: --tls-cert needs --api-host, the address for other machines');
    return undefined;
  }
  if (apiHost.every(isLoopback)) {
    command.error('error: --api-host needs an address that other machines can reach; this machine needs none');
  }
  const password = await readPassword(passwordFile(settingsFolder(options.data)));
  const [label] = hostname().split('.');
  const addresses = expandWildcards(apiHost).filter((host) => !isLoopback(host));
  const names = [...allowHost, hostname(), `${label}.local`, ...addresses];
  return async () => {
    const { ownCertificate } = await import('../../../api/tls/own-certificate.ts');
    const certificate = given ?? (await ownCertificate(folder, [...new Set(names)]));
    return { hosts: apiHost.filter((host) => !isLoopback(host)), certificate, password };
  };
}

async function readPassword(file: string): Promise<StoredPassword> {
  const { StoredPassword } = await import('../../../api/peer/remote/password.ts');
  const password = existsSync(file) ? StoredPassword.from(readFileSync(file, 'utf8')) : undefined;
  if (password !== undefined) return password;
  throw new CommandError(
    'NO_PASSWORD',
    'other machines may use this peer only with a password; set one with `swarmkeeper password` (and the same --data, if any)',
  );
}
