import { type Contents, ContentsSchema, MAX_PAGE } from '../../api/schemas.ts';
import { defaultPeerFolder, trackerMemory } from '../../peer/control/peer-folder.ts';
import { localMinute } from '../../runtime/local-time.ts';
import { CONTENT_NUMBERS, type Content, contentNumbers } from '../../tracker/content.ts';
import { askApi } from '../admin/api-client.ts';
import { clusterChoice, type TrackerOptions, trackerClientCommand, trackerToAsk } from '../instance/tracker-options.ts';
import { positiveCount, type TrackerAddress } from '../options/option-values.ts';
import { printError, printJson, printLine } from '../terminal/output.ts';
import { type Column, formatBytes, tableLines } from '../terminal/table.ts';

export function contentsCommand() {
  return trackerClientCommand('contents')
    .description('List the files and folders that are shared on this network')
    .option('--limit <n>', 'Print at most this many (default: all)', positiveCount)
    .option('--no-local-discovery', 'List only what the tracker knows; do not ask the machines of this network')
    .option('--json', 'Print one JSON object per line, one for each content')
    .addHelpText(
      'after',
      `\nColumns:\n${[...NUMBERS, SHARED_BY].map(({ title, description }) => `  ${title.padEnd(11)}${description}`).join('\n')}\n` +
        '\nExample:\n  swarmkeeper contents\n  swarmkeeper contents --tracker 127.0.0.1:6969 --limit 20',
    )
    .action(async ({ limit = Number.POSITIVE_INFINITY, json, localDiscovery, ...options }) => {
      const { tracker, nearby } =
        localDiscovery && !options.tracker
          ? await survey(options)
          : { tracker: await trackerToAsk(options), nearby: undefined };
      const columns = columnsFor(nearby?.contents ?? []);
      let printed = 0;
      const print = (contents: readonly Listed[]) => {
        if (json) for (const { origin: _, ...content } of contents) printJson(content);
        // Print the column titles only once, above the first page.
        else for (const line of tableLines(columns, contents).slice(printed === 0 ? 0 : 1)) printLine(line);
        printed += contents.length;
      };
      if (tracker)
        for await (const contents of contentPages(tracker, limit)) {
          if (contents.length > 0 || !nearby?.contents.length)
            print(nearby ? contents.map(nearby.annotated) : contents);
        }
      const rest = nearby?.rest().slice(0, limit - printed) ?? [];
      if (rest.length > 0) print(rest);
      if (printed === 0 && !json) {
        printError('Nothing is shared yet. Share something with `swarmkeeper share PATH` on any machine.');
      }
    });
}

type Listed = Content & { readonly sharedBy?: readonly string[]; readonly origin?: string };

/** Asks the machines of this network, and finds the tracker if there is one. @throws as `trackerToAsk` */
async function survey(options: TrackerOptions) {
  const [{ surveyNetwork }, choice] = [await import('../../peer/control/survey-network.ts'), clusterChoice(options)];
  const memory = await trackerMemory(defaultPeerFolder(), options.group);
  const { tracker, warnings, ...nearby } = await surveyNetwork({ ...choice, memory });
  for (const warning of warnings) printError(`swarmkeeper: ${warning}`);
  if (tracker || nearby.contents.length > 0) return { tracker, nearby };
  // The user expects something at the place that was named, and an empty list would hide that nothing answers there.
  if (choice.isChosen || choice.name !== undefined) return { tracker: await trackerToAsk(options), nearby };
  const { localInstance } = await import('../admin/local-instance.ts');
  return { tracker: await localInstance(choice), nearby };
}

/** Yields at least one page, which may be empty, and at most `limit` contents in total. */
async function* contentPages(tracker: TrackerAddress, limit: number): AsyncGenerator<readonly Content[]> {
  let left = limit;
  let next: string | null = null;
  do {
    const query = new URLSearchParams({ limit: String(Math.min(left, MAX_PAGE)) });
    if (next !== null) query.set('after', next);
    const page: Contents = await askApi(tracker, `/api/v1/contents?${query}`, ContentsSchema);
    yield page.contents;
    left -= page.contents.length;
    next = page.next;
  } while (next !== null && left > 0);
}

/** How to show the values of each unit, and how wide they may get. */
const UNITS = {
  bytes: { width: 10, format: formatBytes },
  count: { width: 0, format: String },
  time: { width: 16, format: (at: number | null) => (at === null ? '-' : localMinute(at)) },
};

const NUMBERS = contentNumbers.map((name) => {
  const { title, unit, description } = CONTENT_NUMBERS[name];
  const { width, format } = UNITS[unit] as { width: number; format: (value: number | null) => string };
  const cell = (content: Content) => format(content[name]);
  return { title: title.toUpperCase(), description, align: 'right' as const, width, cell };
});

const SHARED_BY = {
  title: 'SHARED BY',
  description: 'Machines in this network whose users shared it, as they call themselves',
};
const WIDEST_SHARED_BY = 24;

/** Fixed widths keep the pages aligned. The name can be long, so it comes last. */
function columnsFor(nearby: readonly Listed[]): Column<Listed>[] {
  const cell = ({ sharedBy = [] }: Listed) =>
    sharedBy.length > 1 ? `${sharedBy[0]} +${sharedBy.length - 1}` : (sharedBy[0] ?? '-');
  const width = Math.min(
    WIDEST_SHARED_BY,
    nearby.reduce((most, each) => Math.max(most, cell(each).length), 0),
  );
  return [
    { title: 'SHA1', align: 'left', width: 40, cell: ({ sha1 }) => sha1 },
    ...NUMBERS,
    ...(nearby.length > 0 ? [{ title: SHARED_BY.title, align: 'left' as const, width, cell }] : []),
    { title: 'NAME', align: 'left', cell: ({ name }) => name ?? '-' },
  ];
}
