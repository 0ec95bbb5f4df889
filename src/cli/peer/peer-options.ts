import { isIP } from 'node:net';
import { InvalidArgumentError, Option } from '@commander-js/extra-typings';
import { chosenSources } from '../../net/source-addresses.ts';
import { machineFolder, peerFolder } from '../../sharing/base/data-folder/peer-folder.ts';
import { settingsFileOf } from '../../sharing/base/data-folder/settings-file.ts';
import { DEFAULT_LINK_PORT } from '../../sharing/base/limits.ts';
import type { OpenPeerOptions } from '../../sharing/items/open-peer.ts';
import { TRANSPORT_MODES } from '../../sharing/items/transport-modes.ts';
import {
  kibPerSecond,
  LOG_LEVELS,
  logLevel,
  port,
  type TrackerAddress,
  trackerAddress,
} from '../options/option-values.ts';
import type { OptionsOf } from '../options/options-of.ts';
import { PEER_OF_UP_VARIABLE } from '../processes/peer-of-up.ts';
import { clusterChoice, trackerClientCommand } from '../tracker-client/client-options.ts';

/** Help text of `--link-port`. */
export const LINK_PORT = `TCP port for links, which your firewall must allow; 0 picks a free one (default: ${DEFAULT_LINK_PORT}, or a free one if that is taken)`;
const RATE = 'per second, such as 500K, 10M (MiB) or 80Mbit; a number alone means KiB, and 0 no limit';
export const BYTES_OF_RATE = 1_024;

/** Creates a command that runs a peer, with the options that all of them have. */
export function peerRunningCommand(name: string) {
  // The other commands print their own warnings.
  const usualLevel = name === 'peer' ? 'warn' : 'silent';
  return trackerClientCommand(name)
    .option(
      '--host <address>',
      'The only IP address to listen on and to send from (default: all addresses of this machine)',
      hostAddress,
    )
    .option('--port <n>', 'Port for other peers (TCP and UDP); 0 picks a free one', port, 0)
    .addOption(
      new Option('--transport <name>', 'Connect to other peers over TCP, uTP (which uses UDP), or both')
        .choices(TRANSPORT_MODES)
        .default('both' as const),
    )
    .option('--no-local-discovery', 'Turn off local discovery without a tracker, and hole punching through firewalls')
    .option('--data <folder>', "Folder for the peer's own data (default: ~/.local/share/swarmkeeper-peer)")
    .addOption(
      new Option('--encryption <mode>', 'allow: encrypt if the other peer wants it; require: refuse everything else')
        .choices(['allow', 'require'] as const)
        .default('allow' as const),
    )
    .option('--no-compression', 'Never compress data between peers, not even on slow links')
    .option('--upload-rate <rate>', `Upload limit ${RATE}`, kibPerSecond)
    .option('--download-rate <rate>', `Download limit ${RATE}`, kibPerSecond)
    .option('--log-level <level>', `One of ${LOG_LEVELS.join(', ')}; the log goes to stderr`, logLevel, usualLevel)
    .option('--json', 'Print one JSON object per line instead of text');
}

/** The parsed options of every command that runs a peer. */
export type PeerCommandOptions = OptionsOf<typeof peerRunningCommand>;

/** What a command decides about its peer, rather than the options that all have. */
export type PeerPurpose = Pick<OpenPeerOptions, 'command' | 'keeps' | 'downloads' | 'key' | 'secretPaths' | 'logging'> &
  Pick<OpenPeerOptions['cluster'], 'mayBeOffline'>;

/** Converts the options of a command to those of `openPeer`. */
export function peerOptionsOf(options: PeerCommandOptions, purpose: PeerPurpose): OpenPeerOptions {
  const { tracker } = options;
  return {
    ...purpose,
    data: peerFolder(options.data),
    machineData: machineFolder(options.data),
    client: clientSettingsOf(options),
    cluster: { ...clusterChoice(options), instances: tracker && [tracker], mayBeOffline: purpose.mayBeOffline },
    sendsFromAny: process.env[PEER_OF_UP_VARIABLE] !== undefined,
  };
}

function clientSettingsOf(options: PeerCommandOptions): OpenPeerOptions['client'] {
  const { host, port, transport, localDiscovery, encryption, compression, uploadRate, downloadRate } = options;
  return {
    chosenName: settingsFileOf(options.data).readName() ?? undefined,
    host,
    port,
    transport,
    localDiscovery,
    encryption,
    compression,
    uploadRate: uploadRate ? uploadRate * BYTES_OF_RATE : undefined,
    downloadRate: downloadRate ? downloadRate * BYTES_OF_RATE : undefined,
  };
}

/** A link has one listener, so it takes the first of several source addresses. */
export function linkHost({
  host,
  interface: interfaces,
}: Pick<PeerCommandOptions, 'host' | 'interface'>): string | undefined {
  return chosenSources({ host, interfaces })?.[0] ?? host;
}

export function hostAddress(value: string): string {
  if (isIP(value) === 0) throw new InvalidArgumentError('Give an address of this machine, such as 127.0.0.1.');
  return value;
}

/** Parses `HOST:PORT` of a peer, for a repeatable option. */
export function peerAddresses(value: string, previous: readonly TrackerAddress[] | undefined): TrackerAddress[] {
  return [...(previous ?? []), trackerAddress(value)];
}

/** Checks the URL of a tracker, for a repeatable option. */
export function trackerUrls(value: string, previous: readonly string[] | undefined): string[] {
  if (!/^(?:udp|https?):\/\/\S+$/i.test(value) || !URL.canParse(value)) {
    throw new InvalidArgumentError('Give the URL of a tracker, such as udp://192.0.2.1:6969/announce.');
  }
  return [...(previous ?? []), value];
}
