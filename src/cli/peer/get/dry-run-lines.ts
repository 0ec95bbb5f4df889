import { type CheckedFile, FILE_VERDICTS, type TorrentFacts } from '../../../sharing/items/get/inspected-torrent.ts';
import { formatBytes } from '../../terminal/table.ts';

const LABEL_COLUMNS = 12;
const SIZE_COLUMNS = 9;

export function torrentLines({ sha1, name, size, isPrivate, trackers, webSeeds, links }: TorrentFacts): string[] {
  const unchecked = links.map((path) => `${path}  (not checked)`);
  return [
    ...labelled('Name:', [name]),
    ...labelled('Info hash:', [sha1]),
    ...labelled('Size:', [`${formatBytes(size)} (${size} bytes)`]),
    ...labelled('Private:', [isPrivate ? 'yes' : 'no']),
    ...labelled('Trackers:', trackers.length > 0 ? trackers : ['none']),
    ...labelled('Web seeds:', webSeeds.length > 0 ? webSeeds : ['none']),
    ...labelled('Links:', unchecked),
  ];
}

export function* fileLines(files: readonly CheckedFile[]): Generator<string> {
  yield 'Files:';
  for (const { path, size, state, reason } of files) {
    const why = reason === undefined ? '' : `  (${reason})`;
    yield `  ${state.padEnd(LABEL_COLUMNS - 2)} ${formatBytes(size).padStart(SIZE_COLUMNS)}  ${path}${why}`;
  }
}

/** `2 files whole, 1 missing` */
export function countsInWords(files: readonly CheckedFile[]): string {
  const byState = Map.groupBy(files, ({ state }) => state);
  const counts = FILE_VERDICTS.filter((state) => byState.has(state)).map((state, index) => {
    const { length } = byState.get(state)!;
    const noun = length === 1 ? ' file' : ' files';
    return `${length}${index === 0 ? noun : ''} ${state}`;
  });
  return counts.join(', ');
}

function labelled(label: string, values: readonly string[]): string[] {
  return values.map((value, index) => (index === 0 ? label : '').padEnd(LABEL_COLUMNS) + value);
}
