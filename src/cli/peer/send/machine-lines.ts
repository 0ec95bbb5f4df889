import { shownName, withoutCodes } from '../../../runtime/text/visible-text.ts';
import type { MachineStatus, SharedContent } from '../../../sharing/base/peer-control.ts';
import { remarksOn, stateInWords } from '../../../sharing/send/deliveries/delivery-summary.ts';
import { type Column, formatBytes, shortTableLines } from '../../terminal/table.ts';
import { formatSeconds } from '../view/transfer-lines.ts';
import { replacedFiles } from './offer-lines.ts';

export type SentContent = Pick<SharedContent, 'sha1' | 'name' | 'size'>;

/** A machine's download of one content. */
export interface MachineDownload extends MachineStatus {
  readonly content: SentContent;
}

/**
 * A machine with all contents of a command. Its state and reason are those of the download that most needs attention.
 */
export interface MachineRow extends MachineDownload {
  /** The name, with the address if another machine has the same name. */
  readonly called: string;
  /** The contents, and those that it does not have. */
  readonly count: number;
  readonly missing: number;
  /** Bytes of all contents, as `bytesDone`. */
  readonly size: number;
  /** For each content that has replaced files there, a sentence that says where they are. */
  readonly kept: readonly string[];
}

export const NO_ANSWER_YET = 'no other machine has answered yet';

/** Order in which machines are shown: those that need attention first, complete ones last. */
const RANKS: Readonly<Record<MachineStatus['state'], number>> = {
  paused: 0,
  declined: 0,
  asked: 1,
  silent: 2,
  downloading: 3,
  incomplete: 4,
  done: 5,
};

const COLUMNS: readonly Column<MachineRow>[] = [
  { title: 'MACHINE', align: 'left', cell: ({ called }) => called },
  { title: 'DONE', align: 'right', cell: percent },
  { title: 'SPEED', align: 'right', cell: speedText },
  { title: 'STATE', align: 'left', cell: rowText },
];

/** Returns one row for each machine. */
export function machineRows(downloads: readonly MachineDownload[]): MachineRow[] {
  const rows = [...Map.groupBy(downloads, ({ id }) => id).values()].map((own) => {
    const sum = (of: (each: MachineDownload) => number) => own.reduce((total, each) => total + of(each), 0);
    return {
      ...own.reduce((worst, each) => (rankOf(each) < rankOf(worst) ? each : worst)),
      count: own.length,
      kept: own.flatMap(keptText),
      missing: sum(({ state }) => (state === 'done' ? 0 : 1)),
      size: sum(({ content }) => content.size),
      bytesDone: sum(({ bytesDone, content }) => Math.min(bytesDone, content.size)),
      bytesPerSecond: sum(({ bytesPerSecond }) => bytesPerSecond),
    };
  });
  const byName = Map.groupBy(rows, ({ name }) => name);
  return rows.map((row) => {
    const isUnique = byName.get(row.name)?.length === 1 || row.host === null;
    return { ...row, called: isUnique ? shownName(row.name) : `${shownName(row.name)} (${row.host})` };
  });
}

/** Formats the machines as a table that ends with a count. @param rows maximum number of lines */
export function machineLines(machines: readonly MachineRow[], rows = Number.POSITIVE_INFINITY): string[] {
  if (machines.length === 0) return [NO_ANSWER_YET];
  const urgent = machines.toSorted((a, b) => rankOf(a) - rankOf(b));
  return [...shortTableLines(COLUMNS, machines, rows - 1, urgent), countLine(machines)];
}

/** Returns one sentence for each machine and a count, for files and pipes. */
export function finalLines(machines: readonly MachineRow[]): string[] {
  const lines = machines.map((row) => {
    const { called, content, count, missing, state, reason } = row;
    if (state === 'done') {
      return `${called} has ${count === 1 ? content.name : `all ${count}`}${reason === null ? '' : ` (${withoutCodes(reason)})`}`;
    }
    if (state === 'incomplete') return `${called} has only part of ${content.name}: ${stateInWords(row)}`;
    const others = missing > 1 ? ` and ${missing - 1} more` : '';
    const why = state === 'downloading' && !row.stall ? `it has ${percent(row)}` : stateText(row, row.size);
    return `${called} does not have ${content.name}${others}: ${why}`;
  });
  return [...lines, countLine(machines)];
}

/** Says where the machines keep the delivered files that this delivery has replaced or deleted. */
export function keptLines(machines: readonly MachineRow[]): string[] {
  return machines.flatMap(({ called, kept }) => kept.map((text) => `${called} ${text}`));
}

/** Says what is unexpected about the machines that have a content. */
export function remarkLines(download: MachineDownload): string[] {
  return remarksOn(download).map((text) => `${download.content.name}: ${shownName(download.name)} ${text}`);
}

/** Like `stateInWords`, with the time that a download still needs. */
export function stateText(machine: MachineStatus, size: number): string {
  const { state, stall, bytesDone, bytesPerSecond } = machine;
  if (state !== 'downloading' || stall) return stateInWords(machine);
  return bytesPerSecond < 1 ? 'waiting' : `${formatSeconds((size - bytesDone) / bytesPerSecond)} left`;
}

function rankOf({ state, stall }: MachineStatus): number {
  return stall && state === 'downloading' ? RANKS.asked : RANKS[state];
}

function keptText({ content, replaced }: MachineDownload): string[] {
  return replaced
    ? [`keeps ${replacedFiles(replaced.files)} in ${shownName(replaced.folder)}, beside ${content.name}`]
    : [];
}

function countLine(machines: readonly MachineRow[]): string {
  const done = machines.filter(({ state }) => state === 'done').length;
  const what = machines.some(({ count }) => count > 1) ? 'everything' : 'it';
  return `${done} of ${machines.length} ${machines.length === 1 ? 'machine' : 'machines'} ${done === 1 || machines.length === 1 ? 'has' : 'have'} ${what}`;
}

function rowText(row: MachineRow): string {
  const isAboutOne = row.count > 1 && (rankOf(row) <= RANKS.asked || row.state === 'incomplete');
  return `${isAboutOne ? `${row.content.name}: ` : ''}${stateText(row, row.size)}`;
}

function speedText({ state, bytesPerSecond }: MachineStatus): string {
  return state === 'downloading' ? `${formatBytes(Math.round(bytesPerSecond))}/s` : '';
}

function percent({ bytesDone, size, state }: MachineRow): string {
  if (state === 'done') return '100 %';
  return `${size === 0 ? 0 : Math.min(99, Math.floor((100 * bytesDone) / size))} %`;
}
