import { Command, Option } from '@commander-js/extra-typings';
import { defaultPeerFolder, trackerMemory } from '../../sharing/base/data-folder/peer-folder.ts';
import type { CommandName } from '../command-names.ts';
import {
  apiAddress,
  clusterName,
  DEFAULT_GROUP,
  formatGroup,
  interfaceAddresses,
  multicastGroup,
  type TrackerAddress,
  trackerHost,
} from '../options/option-values.ts';
import type { OptionsOf } from '../options/options-of.ts';

/** These commands need only the API. The others speak the tracker protocol by UDP, so they cannot use HTTPS. */
const API_COMMANDS: ReadonlySet<string> = new Set<CommandName>([
  'status',
  'events',
  'contents',
  'publish',
  'retire',
  'announce-urls',
  'backup',
  'admission',
  'site',
  'users',
  'members',
  'step-down',
]);

/** Creates a command that talks to a tracker, with the options for finding one. */
export function trackerClientCommand(name: string) {
  const takesHttps = API_COMMANDS.has(name);
  const orHttps = takesHttps ? '. For HTTPS, give https://HOST:PORT' : '';
  return new Command(name)
    .option(
      '--tracker <host[:port]>',
      `Instance to ask, where multicast does not reach; the port is 6969 unless you give one${orHttps} (default: the one that answers by multicast)`,
      takesHttps ? apiAddress : trackerHost,
    )
    .addOption(
      new Option('--group <address:port>', 'Multicast group in which to look for the cluster')
        .argParser(multicastGroup)
        .default(DEFAULT_GROUP, formatGroup(DEFAULT_GROUP)),
    )
    .addOption(
      new Option('--cluster <name>', 'Use only the cluster of this name (default: the oldest one in the group)')
        .argParser(clusterName)
        .conflicts('tracker'),
    )
    .option(
      '--interface <address>',
      `${takesHttps ? 'Search only on the network interface with' : 'Search and send only from'} this address; may be repeated (default: all)`,
      interfaceAddresses,
    );
}

/** The parsed options of every command that talks to a tracker. */
export type TrackerClientOptions = OptionsOf<typeof trackerClientCommand>;

type SearchOptions = TrackerClientOptions & { readonly config?: string };

/** Returns where to look for the cluster, and what the user chose. */
export function clusterChoice({ group, cluster, interface: interfaces }: TrackerClientOptions) {
  // A --group that the user typed is another object, even if it names the default group.
  return { group, interfaces, name: cluster, isChosen: group !== DEFAULT_GROUP || interfaces !== undefined };
}

/** Returns the instance given by `--tracker`, or else the one that answers, or else one on this machine. @throws as `findTracker` */
export async function trackerToAsk(
  options: SearchOptions,
  { isBrief }: { readonly isBrief?: boolean } = {},
): Promise<TrackerAddress> {
  const { tracker, group } = options;
  if (tracker) return tracker;
  // Loaded here, because most commands that have these options search in their own way.
  const { findTracker } = await import('./find-tracker.ts');
  try {
    const memory = await trackerMemory(defaultPeerFolder(), group);
    return await findTracker({ ...clusterChoice(options), memory, isBrief });
  } catch (error) {
    if ((error as { code?: string }).code !== 'NO_TRACKER') throw error;
    const local = await instanceOfThisMachine(options);
    if (local === undefined) throw error;
    return local;
  }
}

/**
 * Like `trackerToAsk`, but prefers an instance on this machine to a master elsewhere. Every instance passes changes on to its master,
 * and its own user needs no option for that.
 */
export async function trackerToChange(options: SearchOptions): Promise<TrackerAddress> {
  if (options.tracker) return options.tracker;
  const { askForInstances } = await import('./advertised-instances.ts');
  const advertised = askForInstances(options.interface);
  const found = await trackerToAsk(options);
  const chosen = (await instanceBeside(found, options)) ?? found;
  const { mayBeHere } = await import('./local-instance.ts');
  const { warnIfReplaced } = await import('./related-cluster.ts');
  if (mayBeHere(chosen.host)) await warnIfReplaced(chosen, advertised, found);
  return chosen;
}

/** Returns an instance on this machine, if a search has found one on another machine. */
export async function instanceBeside(
  found: TrackerAddress,
  options: SearchOptions,
): Promise<TrackerAddress | undefined> {
  if (options.tracker) return undefined;
  const { mayBeHere } = await import('./local-instance.ts');
  return mayBeHere(found.host) ? undefined : await instanceOfThisMachine(options);
}

async function instanceOfThisMachine(options: SearchOptions): Promise<TrackerAddress | undefined> {
  const { localInstance } = await import('./local-instance.ts');
  return await localInstance({ ...clusterChoice(options), config: options.config });
}
