import type { ContentState, Stall, WebStatus } from '../../../peer/control/peer-control.ts';
import { formatBytes } from '../../terminal/table.ts';
import { textWidth, toWidth } from '../../terminal/text-width.ts';

// Formats the progress of hashing, downloading and sharing as lines for a terminal.

const BAR_CHARACTERS = 20;
const SHORTEST_NAME = 8;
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

/**
 * Returns one line per transfer, and a summary if there are several. If they do not fit, active transfers come first,
 * and a line says how many are not shown.
 * @param rows maximum number of lines
 */
export function transferLines(transfers: readonly Transfer[], columns: number, rows: number): string[] {
  const summary = transfers.length > 1 ? [summaryLine(transfers)] : [];
  const room = Math.max(1, rows - summary.length);
  const isAll = transfers.length <= room;
  const shown = isAll ? transfers : [...transfers].sort((a, b) => rank(a) - rank(b)).slice(0, room - 1);
  const left = isAll ? [] : [`and ${transfers.length - shown.length} more`];
  const texts = shown.map(transferText);
  const nameRoom = Math.max(SHORTEST_NAME, columns - 2 - Math.max(0, ...texts.map(textWidth)));
  const names = shown.map(({ name }) => name);
  const nameWidth = Math.min(nameRoom, Math.max(0, ...names.map(textWidth)));
  const lines = texts.map((text, i) => `${toWidth(names[i], nameWidth)}  ${text}`);
  return [...lines, ...left, ...summary].map((line) => cutTo(line, columns));
}

/** Sort order: active transfers, then waiting ones, then complete ones. */
function rank({ state, downSpeed, upSpeed }: Transfer): number {
  if (state === 'hashing' || state === 'checking') return 0;
  if (state === 'downloading') return downSpeed >= 1 ? 0 : 1;
  if (state === 'paused') return 1;
  if (state === 'metadata') return 2;
  return upSpeed >= 1 ? 1 : 3;
}

function transferText(transfer: Transfer): string {
  const { state, reason, done, total, downSpeed, upSpeed, reuseSpeed = 0, sent, webSeeds = 0 } = transfer;
  const seeds = webSeeds === 0 ? '' : `, ${webSeeds} ${webSeeds === 1 ? 'web seed' : 'web seeds'}`;
  const peers = `${transfer.peers} ${transfer.peers === 1 ? 'peer' : 'peers'}${seeds}`;
  if (state === 'paused') return reason === undefined ? 'paused' : `paused: ${reason}`;
  if (transfer.stall) return `waiting${total > 0 ? ` at ${percent(done / total)}` : ''}: ${transfer.stall.message}`;
  if (state === 'metadata') return 'looking for peers';
  if (state === 'seeding') return `${stateWord(transfer)}  ${rate(upSpeed)}  ${peers}  ${formatBytes(sent)} sent`;
  if (state === 'hashing' && total === 0) return 'listing files';
  if (transfer.web && (total === 0 || state !== 'checking')) return fileText(transfer, transfer.web);
  const begin = `${bar(done, total)}  ${formatBytes(total).padStart(10)}`;
  if (state === 'hashing') return `${begin}  hashing  ${rate(downSpeed)}  ${leftText(total - done, downSpeed)}`;
  if (state === 'checking') return `${begin}  checking  ${rate(downSpeed)}  ${leftText(total - done, downSpeed)}`;
  const up = upSpeed < 1 ? '' : `  sending ${rate(upSpeed).trimStart()}`;
  const reusing = reuseSpeed < 1 ? '' : `  reusing ${rate(reuseSpeed).trimStart()}`;
  return `${begin}  ${rate(downSpeed)}  ${peers}  ${leftText(total - done, downSpeed + reuseSpeed)}${reusing}${up}`;
}

function fileText(
  { done, total, downSpeed, peers }: Transfer,
  { step, fetcher }: NonNullable<Transfer['web']>,
): string {
  const amount = (bytes: number) =>
    total > 0 ? `${bar(bytes, total)}  ${formatBytes(total).padStart(10)}` : formatBytes(bytes);
  if (step === 'asking') return 'asking the server';
  if (step === 'checking') return `${amount(done)}  checking`;
  if (step === 'waiting')
    return fetcher ? `${amount(fetcher.bytes)}  ${fetcher.name} fetches it` : 'looking for other machines';
  // The line must fit 80 columns.
  const from = step === 'fetching' ? 'server' : `${peers} ${peers === 1 ? 'peer' : 'peers'}`;
  const left = total > 0 ? `  ${leftText(total - done, downSpeed)}` : '';
  return `${total > 0 ? bar(done, total) : formatBytes(done)}  ${rate(downSpeed)}  ${from}${left}`;
}

/** `12 in total: 3 downloading, 9 sharing  55.0 MiB/s down  1:10 left  1.0 MiB/s up`. */
function summaryLine(transfers: readonly Transfer[]): string {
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
  return [`${transfers.length} in total: ${what}`, ...speeds].join('  ');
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

function bar(done: number, total: number): string {
  const share = total === 0 ? 1 : done / total;
  const full = Math.floor(share * BAR_CHARACTERS);
  return `[${'#'.repeat(full)}${'.'.repeat(BAR_CHARACTERS - full)}] ${percent(share).padStart(6)}`;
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

/** Cuts a line that the terminal would otherwise wrap. */
function cutTo(line: string, columns: number): string {
  return textWidth(line) <= columns ? line : toWidth(line, Math.max(1, columns));
}
