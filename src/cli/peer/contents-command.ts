import { Option } from '@commander-js/extra-typings';
import { formatEndpoint, type PeerEndpoint } from '../../bittorrent/magnet.ts';
import { defaultPeerFolder, trackerMemory } from '../../sharing/base/data-folder/peer-folder.ts';
import { CommandError } from '../command-error.ts';
import { positiveCount } from '../options/option-values.ts';
import { printError, printJson, printLine } from '../terminal/output.ts';
import {
  clusterChoice,
  instanceBeside,
  type TrackerClientOptions,
  trackerToAsk,
} from '../tracker-client/client-options.ts';
import { catalogueToRead, readableInstance, readingCommand } from '../tracker-client/read-access.ts';
import { CONTENT_COLUMNS, contentLines, type Listed, MAX_TABLE_ROWS } from './content-lines.ts';

/** The values of `--sort`, and their names in the API. */
const SORTS = {
  date: 'publishedAt',
  name: 'name',
  size: 'size',
  downloads: 'downloads',
  'recent-downloads': 'recentDownloads',
} as const;

export function contentsCommand() {
  return readingCommand('contents')
    .description('List the files and folders that are shared on this network')
    .option('--published', 'List the published torrents instead, with their downloads in all and in the last 30 days')
    .option('--retired', 'List the retired torrents; with --published, both')
    .addOption(
      new Option(
        '--sort <order>',
        'Order of these torrents (default: date, the newest first). Sorting by downloads implies --published',
      ).choices(Object.keys(SORTS) as (keyof typeof SORTS)[]),
    )
    .addOption(
      new Option('--daily-downloads', 'Print the downloads of each torrent on each day (UTC), as CSV').conflicts([
        'retired',
        'sort',
        'limit',
        'json',
      ]),
    )
    .option('--limit <n>', 'Print at most this many (default: all)', positiveCount)
    .option('--no-local-discovery', 'List only what the tracker knows; do not ask the machines of this network')
    .option('--json', 'Print one JSON line per file or folder')
    .addHelpText(
      'after',
      `\nColumns:\n${CONTENT_COLUMNS.map(({ title, description }) => `  ${title.padEnd(11)}${description}`).join('\n')}\n` +
        '\nExample:\n  swarmkeeper contents\n  swarmkeeper contents --tracker 127.0.0.1:6969 --limit 20',
    )
    .action(async ({ limit = Number.POSITIVE_INFINITY, json, localDiscovery, ...options }, command) => {
      const { published, retired, sort, dailyDownloads } = options;
      if (published || retired || dailyDownloads || sort?.endsWith('downloads')) {
        const { printDailyDownloads, printPublished } = await import('./published-list.ts');
        const instance = await catalogueToRead(options);
        if (dailyDownloads) return await printDailyDownloads(instance);
        const state = retired ? (published ? 'all' : 'retired') : 'published';
        const order = sort === 'name' ? 'asc' : 'desc';
        return await printPublished(instance, { state, sort: SORTS[sort ?? 'date'], order }, limit, json === true);
      }
      if (sort) command.error(`error: --sort ${sort} is for published torrents; add --published`);
      const { tracker, nearby, lastTracker } =
        localDiscovery && !options.tracker
          ? await survey(options)
          : { tracker: await trackerToAsk(options), nearby: undefined, lastTracker: undefined };
      let printed = 0;
      const rows: Listed[] = [];
      const printTable = () => {
        for (const line of rows.length > 0 ? contentLines(rows.splice(0)) : []) printLine(line);
      };
      const print = (contents: readonly Listed[]) => {
        for (const { origin: _, ...content } of contents) json ? printJson(content) : rows.push(content);
        if (rows.length >= MAX_TABLE_ROWS) printTable();
        printed += contents.length;
      };
      const readable = tracker && (await readableInstance(tracker, options, await instanceBeside(tracker, options)));
      const pages = readable ? (await import('./content-pages.ts')).contentPages(readable, limit) : [];
      try {
        for await (const contents of pages) print(nearby ? contents.map(nearby.annotated) : contents);
      } catch (error) {
        const { code, message } = error as CommandError;
        if (code !== 'UNAUTHORIZED' || !nearby?.contents.length) throw error;
        printError(`swarmkeeper: only the machines of this network are listed, because ${message}`);
      }
      print(nearby?.rest().slice(0, limit - printed) ?? []);
      printTable();
      if (!tracker && (printed === 0 || lastTracker)) printError(`swarmkeeper: ${withoutTracker(lastTracker)}`);
      // A tracker that has answered before may know of anything.
      if (printed === 0 && !json && (tracker || !lastTracker)) {
        // Without a tracker, a machine may have been too slow to answer.
        const result = tracker ? 'Nothing is shared yet' : 'Found nothing in this network';
        printError(`${result}. Share something with \`swarmkeeper share PATH\` on any machine.`);
      }
    });
}

/** Asks the machines of this network, and finds the tracker if there is one. @throws {CommandError} MDNS_BLOCKED, or as `trackerToAsk` */
async function survey(options: TrackerClientOptions) {
  const { surveyNetwork } = await import('../../sharing/items/survey-network.ts');
  const choice = clusterChoice(options);
  const memory = await trackerMemory(defaultPeerFolder(), options.group);
  const { tracker, warnings, blocked, ...nearby } = await surveyNetwork({ ...choice, memory });
  for (const warning of warnings) printError(`swarmkeeper: ${warning}`);
  const found = { tracker, nearby, lastTracker: memory.trackers.at(0) };
  if (tracker || nearby.contents.length > 0) {
    if (blocked) printError(`swarmkeeper: ${blocked}`);
    return found;
  }
  // An empty list would say that nothing is shared.
  if (blocked) throw new CommandError('MDNS_BLOCKED', blocked);
  // The user expects something at the place that was named, and an empty list would hide that nothing answers there.
  if (choice.isChosen || choice.name !== undefined) return { ...found, tracker: await trackerToAsk(options) };
  const { localInstance } = await import('../tracker-client/local-instance.ts');
  return { ...found, tracker: await localInstance(choice) };
}

/** @param last the tracker that has answered last on this machine, if any ever has */
function withoutTracker(last: PeerEndpoint | undefined): string {
  const before = last ? ` (the last one was at ${formatEndpoint(last)})` : '';
  return `no tracker answers${before}, so only the machines of this network were asked`;
}
