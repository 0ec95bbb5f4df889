import { findPeer } from '../../api/peer/client/find-peer.ts';
import type { PeerNote } from '../../api/peer/client/peer-note.ts';
import { peerFolder, trackerMemory } from '../../sharing/base/data-folder/peer-folder.ts';
import { type CommandError, EXIT_FAILED } from '../command-error.ts';
import { DEFAULT_GROUP, formatGroup, type TrackerAddress } from '../options/option-values.ts';
import type { OptionsOf } from '../options/options-of.ts';
import { dataOfPeer, type WhichPeer } from '../peer/running/peer-data.ts';
import { describeAndClose, type PeerDescription, peerLines } from '../peer/running/peer-description.ts';
import { printError, printJson, printLine, watchedTerminal } from '../terminal/output.ts';
import type { AdvertisedInstances } from '../tracker-client/advertised-instances.ts';
import { clusterChoice, instanceBeside, trackerToAsk } from '../tracker-client/client-options.ts';
import { readableInstance, readingCommand } from '../tracker-client/read-access.ts';

const COLUMNS = `Columns:
  ROLE     the master answers clients; slaves hold the same data and can replace it;
           a learner does not vote: it is still copying the data, or waits to replace a voter
  VOTES    whether the instance counts in elections of a master; a majority must be alive
  HEARD    when the instance last sent a sign of life
  APPLIED  number of the last change that the instance has applied
  LAG      number of changes that it is behind the master
  CHECKSUM of its data; instances with the same APPLIED must have the same
  LINK     how the instance that was asked is connected to it, and the time of a round trip
A narrow terminal leaves out CHECKSUM, APPLIED and HEARD; --json has them.`;

/** How long the user's peer may take to answer. */
const PEER_MS = 5_000;
const NO_PEER = 'Your peer is not running. `swarmkeeper peer --background` starts it.';

function declare() {
  return readingCommand('status')
    .description('Show your peer, the instances of the cluster, and what is wrong with them')
    .option('--peer-only', 'Show only your peer, and exit with 0 if it runs')
    .option('--why', 'Explain the last change of the master step by step, as the answering instance saw it')
    .option('--data <folder>', 'The data folder of your peer (default: ~/.local/share/swarmkeeper-peer)')
    .option('--json', 'Print one JSON object instead of a table')
    .addHelpText(
      'after',
      `\nWithout --peer-only, the exit code is 0 if a tracker answers.\n\n${COLUMNS}\n\nExample:\n  swarmkeeper status\n  swarmkeeper status --tracker 127.0.0.1:6969`,
    );
}

type StatusOptions = OptionsOf<typeof declare> & { readonly advertised?: AdvertisedInstances };

export function statusCommand() {
  return declare().action(async (options) => {
    if (options.peerOnly) return await showOnlyPeer(options);
    // A user who names a cluster asks only about that.
    if (options.tracker) return await showCluster(options, options.tracker);
    const { askForInstances } = await import('../tracker-client/advertised-instances.ts');
    const search = { ...options, advertised: askForInstances(options.interface) };
    if (options.cluster) return await showCluster(search, await trackerToAsk(options));
    await showBoth(search);
  });
}

/** The exit code tells only whether a tracker answers, even in a terminal, because a script may run there too. */
async function showBoth(options: StatusOptions): Promise<void> {
  let isUnknown = false;
  const own = await ownPeer(options).catch((error: Error) => {
    isUnknown = true;
    printError(`swarmkeeper: ${error.message}`);
    return undefined;
  });
  const isWatched = !options.json && watchedTerminal() !== undefined;
  // Scripts log this output, so it must not contain the token of the pages.
  const described = own?.description;
  const peer = described && !isWatched ? { ...described, url: described.url.split('#')[0] } : described;
  const lines = peer && !options.json ? peerLines(peer) : [];
  // People should not wait for a tracker that they do not have, but scripts expect the cluster in the first lines.
  if (isWatched) for (const line of lines) printLine(line);
  const needsNone = own !== undefined && !(await expectsTracker(options, own));
  const tracker = await trackerToAsk(options, { isBrief: needsNone }).catch((error: CommandError) => {
    if (error.code !== 'NO_TRACKER') throw error;
    if (!isWatched) for (const line of lines) printLine(line);
    if (!peer && !isUnknown && !options.json) printLine(NO_PEER);
    if (peer && options.json) printJson({ event: 'error', code: error.code, message: error.message, peer });
    else if (needsNone) printLine('Tracker:            none; a local network does not need one');
    else throw error;
    process.exitCode = EXIT_FAILED;
  });
  if (!tracker) return;
  if (isWatched && peer) printLine();
  await showCluster(options, tracker, { peer: peer ?? null });
  if (!isWatched && lines.length > 0) for (const line of ['', ...lines]) printLine(line);
}

interface OwnPeer {
  readonly note: PeerNote;
  readonly description: PeerDescription;
  readonly data: string | undefined;
}

async function ownPeer(which: WhichPeer): Promise<OwnPeer | undefined> {
  const data = await dataOfPeer(which);
  const running = await findPeer(data, PEER_MS);
  return running && { note: running.note, description: await describeAndClose(running), data };
}

/** Returns false if the user has named no tracker, and neither the peer nor a command has ever found one in this group. */
async function expectsTracker({ group, why }: StatusOptions, { note: { settings }, data }: OwnPeer): Promise<boolean> {
  if (why || '--tracker' in settings || '--cluster' in settings) return true;
  if ((settings['--group'] ?? formatGroup(DEFAULT_GROUP)) !== formatGroup(group)) return true;
  const memories = await Promise.all([data, undefined].map((each) => trackerMemory(peerFolder(each), group)));
  return memories.some(({ trackers }) => trackers.length > 0);
}

async function showOnlyPeer(options: StatusOptions): Promise<void> {
  const peer = (await ownPeer(options))?.description;
  if (options.json) printJson({ peer: peer ?? null });
  else for (const line of peer ? peerLines(peer) : [NO_PEER]) printLine(line);
  if (!peer) process.exitCode = EXIT_FAILED;
}

async function showCluster(options: StatusOptions, tracker: TrackerAddress, more?: object): Promise<void> {
  const { printCluster } = await import('./cluster-status.ts');
  const { witnessOfHang } = await import('../tracker-client/witness.ts');
  const witness = options.tracker ? undefined : await witnessOfHang(tracker, clusterChoice(options));
  if (witness) await printCluster(options, witness, undefined, more);
  else {
    const local = await instanceBeside(tracker, options);
    await printCluster(options, await readableInstance(tracker, options, local), local, more);
  }
}
