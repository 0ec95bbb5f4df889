import { isIP } from 'node:net';
import type { CommandUnknownOpts } from '@commander-js/extra-typings';
import { isLocalBroker, parseBroker } from '../../cluster/transport/jms/broker-address.ts';
import { readBrokerLogin } from '../../cluster/transport/jms/broker-login.ts';
import type { MemberAddress } from '../../cluster/transport/lan/introductions.ts';
import type { MemberNetwork } from '../../cluster/transport/open-transport.ts';
import { isLoopback, isWildcard } from '../../net/address.ts';
import { fileProblem } from '../../runtime/files/file-problem.ts';
import { readUserText } from '../../runtime/files/user-text.ts';
import { CommandError } from '../command-error.ts';
import { UNREACHABLE_HOST } from '../options/option-values.ts';
import { hasLan, hostsOf, type InstanceOptions, memberPortOf, type SingleInstanceOptions } from './instance-options.ts';

/**
 * Returns how this instance reaches the others.
 * @throws {TransportError} if the login of the brokers cannot be read
 * @throws {CommandError} if a file of certificates cannot be read
 */
export function memberNetworkOf(options: SingleInstanceOptions): MemberNetwork {
  const [host] = hostsOf(options);
  if (options.transport === 'lan') {
    const { memberGroup: group, advertise } = options;
    return { transport: 'lan', host, port: memberPortOf(options), group, members: namedMembers(options), advertise };
  }
  return {
    transport: 'jms',
    host: options.advertise?.host ?? host,
    brokers: options.broker ?? [],
    login: readBrokerLogin(options.brokerLoginFile, process.env),
    ca: options.brokerCa === undefined ? undefined : readCertificates(options.brokerCa),
  };
}

/** The instances of `--member` may have a cluster that is down right now. Only `--expect` says that a new one is wanted. */
export function mayFound({ member, expect }: SingleInstanceOptions): boolean {
  return member === undefined || expect !== undefined;
}

function namedMembers(options: SingleInstanceOptions): MemberAddress[] | undefined {
  const { member = [], join = [] } = options;
  const members = [
    ...join.map((each) => ({ ...each, option: '--join', isToJoin: true })),
    ...member.map((each) => ({ ...each, isToJoin: !mayFound(options) })),
  ];
  return members.length === 0 ? undefined : members;
}

/** Checks that the other instances can connect to this one. @throws {CommanderError} for wrong usage */
export function checkAddresses(
  options: InstanceOptions & Partial<SingleInstanceOptions>,
  command: CommandUnknownOpts,
): void {
  const { host = [], member = [], join = [], advertise, transport } = options;
  const wildcard = host.find(isWildcard);
  if (wildcard !== undefined && advertise === undefined) {
    const other = hasLan(command) ? 'Or let --lan choose one.' : 'Or add the address of this machine with --advertise.';
    command.error(`error: --host ${wildcard}: ${UNREACHABLE_HOST} ${other}`);
  }
  if (transport !== 'lan') {
    if (member.length > 0 || join.length > 0) {
      const option = member.length > 0 ? '--member' : '--join';
      command.error(`error: ${option} is for instances that connect directly, not through a broker`);
    }
    if (advertise !== undefined && isIP(advertise.host) === 0) {
      command.error('error: with --transport jms, --advertise needs an IP address, which `status` and the pages show');
    }
    return;
  }
  const distant = [...member, ...join].find((each) => each.host !== 'localhost' && !isLoopback(each.host));
  if (distant !== undefined && advertise === undefined && hostsOf(options).every(isLoopback)) {
    command.error(
      `error: ${distant.host} is on another machine and cannot connect to this one: give this machine's address with --host`,
    );
  }
}

/** Checks that the options about brokers fit together. @throws {CommanderError} for wrong usage */
export function checkBrokers({ transport, broker = [] }: InstanceOptions, key: boolean, command: CommandUnknownOpts) {
  if (transport === 'lan') {
    if (broker.length > 0) command.error('error: --broker needs --transport jms');
    return;
  }
  if (broker.length === 0) command.error('error: --transport jms needs --broker URL');
  const open = broker.find((url) => !isLocalBroker(parseBroker(url)));
  if (!key && open !== undefined) {
    command.error(
      `error: other machines can reach ${open}, so the cluster needs a key. ` +
        `Make one with \`swarmkeeper keygen --out FILE\` and start every instance with --key-file FILE.`,
    );
  }
}

function readCertificates(file: string): string {
  try {
    return readUserText(file).text;
  } catch (cause) {
    const code = (cause as NodeJS.ErrnoException).code ?? 'UNKNOWN';
    throw new CommandError(
      code,
      `cannot read the certificates in ${file} (--broker-ca): ${fileProblem(cause as Error)}`,
      { cause },
    );
  }
}
