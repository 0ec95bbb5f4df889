import { median } from '../median.ts';
import { MIB } from '../memory-use.ts';
import type { Report } from '../runner/report.ts';
import { format } from '../table.ts';
import { aria2 } from './aria2.ts';
import { copy } from './copy.ts';
import { libtorrent, libtorrentUtp } from './libtorrent.ts';
import type { Recheck } from './recheck.ts';
import { swarmkeeper, swarmkeeperRc4, swarmkeeperUtp } from './swarmkeeper.ts';
import { transmission } from './transmission.ts';
import type { Transfer } from './trial.ts';
import { webtorrent } from './webtorrent.ts';

/** The parts to choose from. METHOD.md explains them. */
export const PARTS = ['own', 'theirs', 'three', 'small', 'recheck'] as const;
export type Part = (typeof PARTS)[number];
export type TransferPart = Exclude<Part, 'recheck'>;

/** The results of one round, by part and by the system that sends. Failed transfers are missing. */
export interface Round {
  readonly transfers: Partial<Record<TransferPart, Record<string, Transfer>>>;
  recheck?: Recheck;
}

const MB = 1e6;
/** The target for memory applies to a download of this size. */
const PROMISED_BYTES = 2 ** 30;

const speed = (round: Round, part: TransferPart, system: string) => round.transfers[part]?.[system]?.mibPerSecond;

function quotient(above: number | undefined, below: number | undefined): number | undefined {
  return above !== undefined && below !== undefined ? above / below : undefined;
}

/** The targets: how many times as fast as each rival our peers must be. */
const FASTER_THAN: readonly [string, number][] = [
  [libtorrent.name, 2],
  [aria2.name, 3],
  [webtorrent.name, 3],
  [transmission.name, 1],
];

function judge(report: Report, rounds: readonly Round[], bytes: number): void {
  const ours = swarmkeeper.name;
  const middle = (value: (round: Round) => number | undefined) => median(rounds.flatMap((round) => value(round) ?? []));
  const ratio = (above: [TransferPart, string], below: [TransferPart, string]) =>
    middle((round) => quotient(speed(round, ...above), speed(round, ...below)));
  for (const part of ['own', 'three'] as const) {
    for (const [rival, bound] of FASTER_THAN) {
      report.atLeast(`${TITLES[part]}: ours / ${rival}`, bound, ratio([part, ours], [part, rival]));
    }
  }
  for (const rival of [...FASTER_THAN.map(([name]) => name), libtorrentUtp.name]) {
    report.atLeast(`from ${rival}: to us / to ${rival}`, 1, ratio(['theirs', rival], ['own', rival]));
  }
  const overUtp = (rival: string) => ratio(['own', swarmkeeperUtp.name], ['own', rival]);
  const withRc4 = middle((round) => speed(round, 'own', swarmkeeperRc4.name));
  const rechecked = middle(({ recheck }) => recheck?.mibPerSecond);
  const usedBytes = middle(({ transfers }) => transfers.own?.[ours]?.leecherBytes);
  report.atLeast('over uTP: ours / ours over TCP', 0.7, overUtp(ours));
  report.atLeast('over uTP: ours / libtorrent over uTP', 30, overUtp(libtorrentUtp.name));
  report.atLeast('one to one with RC4, MiB/s', 150, withRc4);
  report.atLeast('re-check, MiB/s', 1_000, rechecked);
  if (bytes >= PROMISED_BYTES) report.atMost('memory of a download of 1 GiB, MB', 200, usedBytes / MB);
  report.atMost('10,000 small files, times as long as one big', 1.5, ratio(['own', ours], ['small', ours]));
}

const TITLES: Readonly<Record<TransferPart, string>> = {
  own: 'one to one',
  theirs: 'theirs to us',
  three: 'one to three, each',
  small: '10,000 files',
};

/** @param bytes size of the content */
export function reportRounds(report: Report, rounds: readonly Round[], bytes: number): void {
  const head = ['', 'sender', 'MiB/s', 'seconds', 'on disk after', 'leecher MiB', 'seeder MiB'];
  const lines = (Object.keys(TITLES) as TransferPart[]).flatMap((part) => {
    const senders = new Set(rounds.flatMap(({ transfers }) => Object.keys(transfers[part] ?? {})));
    return [...senders].map((sender) => lineOf(part, sender, rounds));
  });
  const rechecks = rounds.flatMap(({ recheck }) => recheck ?? []);
  report.results({ rounds });
  report.lines(`medians of ${rounds.length} interleaved rounds`);
  report.table([head, ...lines], 2);
  report.paragraph(limitLines(rounds));
  if (rechecks.length > 0) report.paragraph([recheckLine(rechecks)]);
  judge(report, rounds, bytes);
}

function lineOf(part: TransferPart, sender: string, rounds: readonly Round[]): string[] {
  const all = rounds.flatMap(({ transfers }) => transfers[part]?.[sender] ?? []);
  const cell = (value: (transfer: Transfer) => number, digits: number) => format(median(all.map(value)), digits);
  return [
    TITLES[part],
    sender,
    cell(({ mibPerSecond }) => mibPerSecond, 0),
    cell(({ seconds }) => seconds, 2),
    cell(({ durableSeconds }) => durableSeconds, 2),
    cell(({ leecherBytes }) => leecherBytes / MIB, 0),
    cell(({ seederBytes }) => seederBytes / MIB, 0),
  ];
}

/** Compares our speed with that of a plain file copy, which is the limit of the machine. */
function limitLines(rounds: readonly Round[]): string[] {
  return (['own', 'three'] as const).flatMap((part) => {
    const values = rounds
      .map((round) => quotient(speed(round, part, swarmkeeper.name), speed(round, part, copy.name)))
      .filter((one) => one !== undefined);
    return values.length === 0 ? [] : [`${TITLES[part]}: ours / a bare copy ${format(median(values), 2)}`];
  });
}

function recheckLine(all: readonly Recheck[]): string {
  const [speed, peak] = [median(all.map((one) => one.mibPerSecond)), median(all.map((one) => one.peakBytes))];
  return `re-check: ${format(speed, 0)} MiB/s, ${format(peak / MIB, 0)} MiB`;
}
