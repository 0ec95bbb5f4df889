import type { ContentState, Stall, WebStatus } from '../../../sharing/base/peer-control.ts';
import { formatBytes } from '../../terminal/table.ts';
import { cutTo, textWidth, toWidth, wrapped } from '../../terminal/text-width.ts';

// Formats the progress of hashing, downloading and sharing as lines for a terminal.

const BAR_CHARACTERS = 20;
/** A terminal with fewer columns gets bars of half the length. */
const WIDE_COLUMNS = 100;
/** Details make way until a name has this many columns, or a quarter of the line. */
const WANTED_NAME = 24;
const LONGEST_MACHINE_NAME = 20;
const GAP = '  ';
/** A line that is too long loses these, in this order. The percentage and the time left always stay. */
const DETAILS = ['sending', 'size', 'bar', 'reusing', 'peers', 'speed'] as const;
const MS = 1_000;

/**
 * The current state of one content, or of a file or folder that is being hashed. Amounts in bytes, speeds in bytes per
 * second.
 */
export interface Transfer {
  readonly name: string;
  /** `hashing`: a torrent is being created from it. */
  readonly state: ContentState | 'hashing';
  /** Why it is paused, unless the user paused it. */
  readonly reason: string | undefined;
  readonly stall?: Stall | undefined;
  /** The progress of a long scan, before the hashing. */
  readonly filesFound?: number | undefined;
  /** Bytes hashed so far, or downloaded and verified. */
  readonly done: number;
  readonly total: number;
  readonly downSpeed: number;
  readonly upSpeed: number;
  /** Of bytes that need not be received. Default: 0. */
  readonly reuseSpeed?: number;
  /** Bytes sent since the start. */
  readonly sent: number;
  readonly peers: number;
  /** Web seeds in use. Default: 0. */
  readonly webSeeds?: number;
  readonly isPrivate?: boolean;
  /** For an unfinished file from a URL. Its `total` is 0 if the server states no length. */
  readonly web?: Pick<WebStatus, 'step' | 'fetcher'> | undefined;
}

/** All lines have the same layout, so that their columns align. */
interface Layout {
  readonly barCharacters: number;
  readonly details: ReadonlySet<(typeof DETAILS)[number]>;
}

/**
 * Returns one line per transfer, and a summary if there are several. If they do not fit, active transfers come first,
 * and a line says how many are not shown.
 * @param rows maximum number of lines
 */
export function transferLines(transfers: readonly Transfer[], columns: number, rows: number): string[] {
  const summary = transfers.length > 1 ? summaryLines(transfers, columns) : [];
  const room = Math.max(1, rows - summary.length);
  const isAll = transfers.length <= room;
  const shown = isAll ? transfers : [...transfers].sort((a, b) => rank(a) - rank(b)).slice(0, room - 1);
  const left = isAll ? [] : [`and ${transfers.length - shown.length} more`];
  return [...alignedLines(shown, columns), ...left, ...summary].map((line) => cutTo(line, columns));
}

function alignedLines(transfers: readonly Transfer[], columns: number): string[] {
  const longestName = widest(transfers.map(({ name }) => name));
  const leastNameWidth = Math.min(longestName, WANTED_NAME, Math.ceil(columns / 4));
  const layout = fittingLayout(transfers, columns, leastNameWidth);
  const texts = transfers.map((transfer) => transferText(transfer, layout));
  const nameRoom = Math.max(leastNameWidth, columns - GAP.length - widest(texts));
  const nameWidth = Math.min(longestName, nameRoom);
  return transfers.map(({ name }, i) => `${toWidth(name, nameWidth)}${GAP}${texts[i]}`);
}

/** Returns the layout with the most details that fit beside the names. */
function fittingLayout(transfers: readonly Transfer[], columns: number, nameWidth: number): Layout {
  const barCharacters = columns < WIDE_COLUMNS ? BAR_CHARACTERS / 2 : BAR_CHARACTERS;
  const layout = { barCharacters, details: new Set(DETAILS) };
  // A reason can have any length. Its line is cut, and a warning has the whole text.
  const running = transfers.filter(({ state, stall }) => state !== 'paused' && !stall);
  for (const detail of DETAILS) {
    const width = widest(running.map((transfer) => transferText(transfer, layout)));
    if (nameWidth + GAP.length + width <= columns) break;
    layout.details.delete(detail);
  }
  return layout;
}

/** Sort order: active transfers, then waiting ones, then complete ones. */
function rank({ state, downSpeed, upSpeed }: Transfer): number {
  if (state === 'hashing' || state === 'checking') return 0;
  if (state === 'downloading') return downSpeed >= 1 ? 0 : 1;
  if (state === 'paused') return 1;
  if (state === 'metadata') return 2;
  return upSpeed >= 1 ? 1 : 3;
}

function transferText(transfer: Transfer, layout: Layout): string {
  const { state, reason, done, total, downSpeed, upSpeed, reuseSpeed = 0, sent, webSeeds = 0 } = transfer;
  const { details } = layout;
  const seeds = webSeeds === 0 ? '' : `, ${webSeeds} ${webSeeds === 1 ? 'web seed' : 'web seeds'}`;
  const peers = details.has('peers') && `${peerCount(transfer.peers)}${seeds}`;
  const speed = details.has('speed') && rate(state === 'seeding' ? upSpeed : downSpeed);
  if (state === 'paused') return reason === undefined ? 'paused' : `paused: ${reason}`;
  if (transfer.stall)
    return `waiting${total > 0 && state !== 'seeding' ? ` at ${percent(done / total)}` : ''}: ${transfer.stall.message}`;
  if (state === 'metadata') return 'looking for peers';
  if (state === 'seeding') return joined(stateWord(transfer), speed, peers, `${formatBytes(sent)} sent`);
  if (state === 'hashing' && total === 0) return scanText(transfer);
  if (transfer.web && (total === 0 || state !== 'checking')) return fileText(transfer, transfer.web, layout);
  const progress = progressText(done, total, layout);
  if (state !== 'downloading') return joined(progress, state, speed, leftText(total - done, downSpeed));
  const sending = details.has('sending') && upSpeed >= 1 && `sending ${rate(upSpeed).trimStart()}`;
  const reusing = details.has('reusing') && reuseSpeed >= 1 && `reusing ${rate(reuseSpeed).trimStart()}`;
  return joined(progress, speed, peers, leftText(total - done, downSpeed + reuseSpeed), reusing, sending);
}

function scanText({ filesFound }: Transfer): string {
  if (!filesFound) return 'listing files';
  return `${filesFound.toLocaleString('en')} ${filesFound === 1 ? 'file' : 'files'} found`;
}

function fileText(
  { done, total, downSpeed, peers }: Transfer,
  { step, fetcher }: NonNullable<Transfer['web']>,
  layout: Layout,
): string {
  const amount = (bytes: number): string => (total > 0 ? progressText(bytes, total, layout) : formatBytes(bytes));
  if (step === 'asking') return 'asking the server';
  if (step === 'checking') return joined(amount(done), 'checking');
  if (step === 'waiting') {
    if (!fetcher) return 'looking for other machines';
    return joined(amount(fetcher.bytes), `${cutTo(fetcher.name, LONGEST_MACHINE_NAME)} fetches it`);
  }
  const source = step === 'fetching' ? 'server' : peerCount(peers);
  return joined(
    amount(done),
    layout.details.has('speed') && rate(downSpeed),
    layout.details.has('peers') && source,
    total > 0 && leftText(total - done, downSpeed),
  );
}

/** `12 in total: 3 downloading, 9 sharing  55.0 MiB/s down  1:10 left  1.0 MiB/s up`. */
function summaryLines(transfers: readonly Transfer[], columns: number): string[] {
  const counts = new Map<string, number>();
  let down = 0;
  let reuse = 0;
  let up = 0;
  let left = 0;
  for (const transfer of transfers) {
    const { state, done, total, downSpeed, reuseSpeed = 0, upSpeed } = transfer;
    const word = stateWord(transfer);
    counts.set(word, (counts.get(word) ?? 0) + 1);
    if (state === 'downloading') {
      down += downSpeed;
      reuse += reuseSpeed;
      left += total - done;
    }
    up += upSpeed;
  }
  const what = [...counts].map(([word, count]) => `${count} ${word}`).join(', ');
  const speeds = [
    ...(counts.has(WORDS.downloading) ? [`${rate(down).trimStart()} down`, leftText(left, down + reuse)] : []),
    ...(up >= 1 ? [`${rate(up).trimStart()} up`] : []),
  ];
  const count = `${transfers.length} in total: ${what}`;
  const line = joined(count, ...speeds);
  if (textWidth(line) <= columns) return [line];
  return [count, joined(...speeds)].flatMap((part) => wrapped(part, columns));
}

const WORDS: Readonly<Record<Transfer['state'], string>> = {
  hashing: 'hashing',
  metadata: 'looking for peers',
  checking: 'checking',
  downloading: 'downloading',
  seeding: 'sharing',
  paused: 'paused',
};

/** `sharing` means that everybody can get it. */
export function stateWord({ state, isPrivate }: Pick<Transfer, 'state' | 'isPrivate'>): string {
  return state === 'seeding' && isPrivate ? 'private' : WORDS[state];
}

/** `[##........]  25.0%   100.0 MiB`. */
function progressText(done: number, total: number, { barCharacters, details }: Layout): string {
  const share = total === 0 ? 1 : done / total;
  const full = '#'.repeat(Math.floor(share * barCharacters));
  const bar = details.has('bar') ? `[${full.padEnd(barCharacters, '.')}] ` : '';
  const size = details.has('size') && formatBytes(total).padStart(10);
  return joined(bar + percent(share).padStart(6), size);
}

function peerCount(peers: number): string {
  return `${peers} ${peers === 1 ? 'peer' : 'peers'}`;
}

function percent(share: number): string {
  return `${(Math.floor(share * 1_000) / 10).toFixed(1)}%`;
}

function rate(bytesPerSecond: number): string {
  return `${formatBytes(bytesPerSecond < 1 ? 0 : Math.round(bytesPerSecond))}/s`.padStart(12);
}

function leftText(bytes: number, bytesPerSecond: number): string {
  if (bytes <= 0) return 'finishing';
  return bytesPerSecond < 1 ? 'waiting' : `${formatSeconds(bytes / bytesPerSecond)} left`;
}

/** `75` -> `1:15`, `3675` -> `1:01:15`. */
export function formatSeconds(seconds: number): string {
  const whole = Math.ceil(seconds);
  const two = (value: number) => String(value).padStart(2, '0');
  const hours = Math.floor(whole / 3_600);
  const minutes = Math.floor(whole / 60) % 60;
  return hours > 0 ? `${hours}:${two(minutes)}:${two(whole % 60)}` : `${minutes}:${two(whole % 60)}`;
}

/** Returns the average speed in bytes per second. */
export function averageRate(bytes: number, ms: number): number {
  return ms <= 0 ? 0 : (bytes * MS) / ms;
}

function joined(...parts: readonly (string | false)[]): string {
  return parts.filter((part) => part !== false).join(GAP);
}

function widest(texts: readonly string[]): number {
  return Math.max(0, ...texts.map(textWidth));
}
