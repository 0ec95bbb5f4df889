import { isIPv4 } from 'node:net';
import { dirname, join, resolve } from 'node:path';
import { type Command, type CommandUnknownOpts, Option } from '@commander-js/extra-typings';
import type { Launch } from '../../api/launch-schemas.ts';
import { KEY_VARIABLE } from '../../cluster/transport/member-key.ts';
import { authority, isLoopback } from '../../net/address.ts';
import { allArguments, CONFIG_OPTION, configFileOf, withConfigOption } from '../options/configuration.ts';
import { commandWith } from '../options/flags.ts';
import { withHomePaths } from '../options/home-paths.ts';
import { INSTANCE_FLAGS } from '../options/instance-flags.ts';
import { type Invocation, ownInvocation } from '../options/invocation.ts';
import { DEFAULT_API_PORT, formatGroup, instanceCount, memberAddresses, port } from '../options/option-values.ts';
import type { OptionsOf } from '../options/options-of.ts';
import { START_ENVIRONMENT } from '../start-environment.ts';
import { formatCommand } from '../terminal/format-command.ts';
import { printLine } from '../terminal/output.ts';
import { checkEtcd } from './etcd-access.ts';
import { holdsPeer, instanceFolders, instancesIn } from './instance-folders.ts';
import {
  dataFolderOf,
  hostsOf,
  instanceNameOf,
  passedOnArguments,
  requiredKey,
  sharedFlagsOf,
} from './instance-options.ts';
import { freeMemberPort, type Invitation, lanHost, otherHosts, ownKeyFile } from './lan-cluster.ts';
import { optionsToAdd } from './launch/last-up.ts';
import { ownLaunch } from './launch/own-launch.ts';
import { checkAddresses, checkBrokers } from './member-network.ts';
import { restoreToStart } from './restored-folders.ts';
import { type ClusterPlan, type PeerPlan, runCluster } from './run-cluster.ts';

const HIGHEST_PORT = 65_535;
/** The highest value of `tracker --expect`. */
const MOST_FOUNDERS = 7;

function declare() {
  return commandWith('up', INSTANCE_FLAGS)
    .description('Run a tracker for your network, or a whole cluster on this machine, and watch it')
    .option(
      '--lan',
      'Serve your network: choose an address, keep a key in the data folder, and print how to add another machine',
    )
    .addOption(
      new Option(
        '--member <host:port>',
        'Join the cluster that `up --lan` runs on another machine; may be repeated; implies --lan',
      )
        .argParser(memberAddresses)
        .implies({ lan: true }),
    )
    .option(
      '--instances <n>',
      'Number of instances: 1, 3, 5 or 7; each is a separate process (default: 3; with --lan 1, or as many as the data folder has)',
      instanceCount,
    )
    .option('--peer', 'Also run a peer, so that you can share and download files in the browser')
    .addOption(
      new Option('--peer-port <n>', "Port of the peer's pages on 127.0.0.1; 0 picks a free one; implies --peer")
        .argParser(port)
        .default(DEFAULT_API_PORT)
        .implies({ peer: true }),
    )
    .addHelpText(
      'after',
      '\nInstance n uses the client port PORT + n - 1 and the data folder DATA/n; a single instance uses DATA itself.\n' +
        'The peer uses the folders of `swarmkeeper peer`, or DATA/peer if you give --data.\n' +
        'On a machine that has joined a cluster, --lan alone returns to that cluster, with the options of the last start.\n' +
        'After `swarmkeeper restore`, it starts the restored data.\n' +
        'If this machine fails, the whole cluster fails. To survive that, use --lan and add two more machines.\n' +
        '\nExample:\n  swarmkeeper up --lan\n  swarmkeeper up --instances 3 --port 6969',
    );
}

type UpOptions = OptionsOf<typeof declare>;

export function upCommand() {
  return declare().action(async (_, own) => {
    const invocation = await withLastOptions(ownInvocation(own));
    const { command } = invocation;
    const choosesHost = optionsOf(command).host === undefined;
    if (optionsOf(command).lan) prepareLan(optionsOf(command), command);
    const options = optionsOf(command);
    checkAddresses(options, command);
    const key = requiredKey(options, command);
    checkBrokers(options, key !== null, command);
    checkEtcd(options, command);
    await runCluster(await planOf(options, invocation, choosesHost));
  });
}

function optionsOf(command: CommandUnknownOpts): UpOptions {
  return command.opts() as UpOptions;
}

function hasKey({ keyFile }: UpOptions): boolean {
  return keyFile !== undefined || Boolean(process.env[KEY_VARIABLE]);
}

/** Adds the options of the last start, if `up --lan` needs them to return to its cluster. @throws as `optionsToAdd` */
async function withLastOptions(invocation: Invocation): Promise<Invocation> {
  const { command } = invocation;
  const options = optionsOf(command);
  if (!options.lan || options.member) return invocation;
  const isGiven = (name: string) => command.getOptionValueSource(name) === 'cli';
  const folder = dataFolderOf(options);
  const needed = optionsToAdd({
    folder,
    hasData: isGiven('data'),
    hasCluster: isGiven('cluster'),
    hasKey: hasKey(options),
  });
  if (needed.length === 0) return invocation;
  const replaced = command.options.filter((option) => isGiven(option.attributeName())).map(({ long }) => long);
  if (hasKey(options)) replaced.push('--key-file');
  const added = needed.filter(([flag]) => !replaced.includes(flag)).flat();
  const isRestored = !isGiven('data') && restoreToStart(folder) !== undefined;
  const source = isRestored ? 'Starting the restored backup' : 'Using the options of the last start';
  if (!options.json && added.length > 0) printLine(`${source}: ${formatCommand(added)}`);
  const again = withHomePaths(withConfigOption(declare())).copyInheritedSettings(command as Command);
  const typed = [...invocation.typed, ...added];
  const all = await allArguments(again, typed, START_ENVIRONMENT);
  again.parse([...all], { from: 'user' });
  return { command: again, typed, all };
}

/** Sets the options that --lan stands for, unless the user gave them. @throws {CommandError} NO_NETWORK, UNWRITABLE */
function prepareLan(options: UpOptions, command: CommandUnknownOpts): void {
  if (options.member && !hasKey(options)) {
    command.error(
      'error: --member needs the key of that cluster; copy it from the other machine, and give --key-file FILE',
    );
  }
  if (options.host === undefined) command.setOptionValueWithSource('host', [lanHost()], 'cli');
  if (!hasKey(options)) command.setOptionValueWithSource('keyFile', ownKeyFile(dataFolderOf(options)), 'cli');
}

async function planOf(options: UpOptions, invocation: Invocation, choosesHost: boolean): Promise<ClusterPlan> {
  const { command } = invocation;
  const { cluster, group, lan, member, json = false } = options;
  // An earlier `up` may have left a cluster of its own in the default folder, and such an instance never joins another.
  const data = member && options.data === undefined ? join(dataFolderOf(options), 'joined') : dataFolderOf(options);
  const count = options.instances ?? (lan ? instancesIn(data) : 3);
  if (options.port > 0 && options.port + count - 1 > HIGHEST_PORT) {
    command.error(
      `error: ${count} instances starting at port ${options.port} need ports above ${HIGHEST_PORT}; choose a lower --port`,
    );
  }
  const common = passedOnArguments(command);
  const [host] = hostsOf(options);
  const firstPort = lan && options.transport === 'lan' ? await freeMemberPort(host) : 0;
  // If the named machine is new too, it takes three machines to found a cluster.
  const expected = member ? Math.min(2 * count + 1, MOST_FOUNDERS) : count;
  const others = (member ?? []).map((each) => authority(each.host, each.port));
  const instances = instanceFolders(data, count).map((dataDir, i) => {
    const name = count === 1 ? instanceNameOf(options) : `${instanceNameOf(options).slice(0, LONGEST_STEM)}-${i + 1}`;
    const own = ['--name', name, '--data', dataDir, '--expect', String(expected)];
    // The instances share the cores.
    if (count > 1 && options.serveThreads === undefined) own.push('--serve-threads', '1');
    // Only one instance per machine can listen on the fixed member port.
    const memberPort = options.host === undefined ? [] : ['--member-port', String(i === 0 ? firstPort : 0)];
    // Without an IPv4 address, the instances cannot find each other by multicast.
    const first = i > 0 && firstPort > 0 ? ['--member', authority(host, firstPort)] : [];
    const args = [...common, ...own, ...memberPort, ...first, ...others.flatMap((each) => ['--join', each])];
    return { name, port: options.port === 0 ? 0 : options.port + i, args };
  });
  const invitation = lan && invitationOf(options, command, choosesHost ? otherHosts(host) : []);
  const peer = options.peer && peerPlanOf(options, invocation);
  const home = dataFolderOf({ cluster });
  const up: Launch['up'] = {
    isLan: lan === true,
    folder: data,
    home: lan && [data, dirname(data)].includes(home) ? home : null,
    keyFile: options.keyFile === undefined ? null : resolve(options.keyFile),
    invitation: invitation?.args ? [...invitation.args] : null,
    // Each instance fills them in.
    instanceOptions: count > 1 ? [] : null,
  };
  const launch = { ...ownLaunch(invocation, { cluster, data }), up };
  return { cluster, group, data, instances, peer, joins: others, invitation, launch, interval: options.interval, json };
}

function invitationOf(
  { keyFile, transport, engine }: UpOptions,
  command: CommandUnknownOpts,
  others: string[],
): Invitation {
  const isDirect = transport === 'lan' && engine === 'raft';
  return {
    keyFile: keyFile && resolve(keyFile),
    args: isDirect ? sharedFlagsOf(command).flat() : undefined,
    otherHosts: others,
  };
}

/** Makes the peer search only on the instances' own interfaces: another cluster on the network may use the same group. */
function peerPlanOf(options: UpOptions, { typed }: Invocation): PeerPlan {
  const interfaces = hostsOf(options).filter(isIPv4);
  // If the cluster serves only this machine, so does the peer.
  const [first] = interfaces;
  const data = dataFolderOf(options);
  const hasOwnData = options.data !== undefined && holdsPeer(data, dataFolderOf({ cluster: options.cluster }));
  const config = configFileOf(typed, START_ENVIRONMENT);
  return {
    apiPort: options.peerPort,
    args: [
      ...['--cluster', options.cluster, '--group', formatGroup(options.group)],
      ...interfaces.flatMap((address) => ['--interface', address]),
      ...(first !== undefined && isLoopback(first) ? ['--host', first] : []),
      ...(hasOwnData ? ['--data', data] : []),
      ...(config === undefined ? [] : [CONFIG_OPTION, resolve(config)]),
    ],
  };
}

/** Longest part of a name before its number, characters. */
const LONGEST_STEM = 60;
