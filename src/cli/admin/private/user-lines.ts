import type { Client, Totals, User } from '../../../api/private-schemas.ts';
import { knownLeft } from '../../../bittorrent/known-left.ts';
import { authority } from '../../../net/address.ts';
import { type Column, formatBytes, tableLines, unlessEmpty } from '../../terminal/table.ts';

type Amounts = Omit<Totals, 'user' | 'sha1' | keyof Factors>;
type Factors = Pick<Totals, 'uploadFactor' | 'downloadFactor'>;

const AMOUNTS: readonly Column<Amounts>[] = [
  { title: 'UPLOADED', align: 'right', cell: ({ uploaded }) => formatBytes(uploaded) },
  { title: 'DOWNLOADED', align: 'right', cell: ({ downloaded }) => formatBytes(downloaded) },
  { title: 'CREDITED UP', align: 'right', cell: ({ creditedUpload }) => formatBytes(creditedUpload) },
  { title: 'CREDITED DOWN', align: 'right', cell: ({ creditedDownload }) => formatBytes(creditedDownload) },
  { title: 'SEEDED', align: 'right', cell: ({ seedingSeconds }) => `${(seedingSeconds / 3_600).toFixed(1)} h` },
  { title: 'COMPLETED', align: 'right', cell: ({ completions }) => String(completions) },
];

/** The first amounts, which even a narrow list of users has. */
const LISTED_AMOUNTS = 2;

const SHA1: Column<{ sha1: string }> = { title: 'SHA1', align: 'left', cell: ({ sha1 }) => sha1 };
const IMPLAUSIBLE: Column<Amounts> = { title: 'IMPLAUSIBLE', align: 'left', cell: implausibleOf };
const FACTORS: Column<Factors> = { title: 'FACTORS', align: 'left', cell: factorsOf };

const CLIENTS: readonly Column<Client>[] = [
  SHA1,
  { title: 'PRESENT CLIENT', align: 'left', cell: ({ client }) => client },
  {
    title: 'ADDRESSES',
    align: 'left',
    cell: ({ addresses }) => addresses.map(({ host, port }) => authority(host, port)).join(' '),
  },
  // A client that has only a magnet link does not know how much is left.
  {
    title: 'LEFT',
    align: 'right',
    cell: ({ left }) => (knownLeft(left) === undefined ? 'unknown' : formatBytes(left)),
  },
  {
    title: 'LAST ANNOUNCE',
    align: 'left',
    cell: (each) => new Date(each.lastAnnounceAt).toISOString().replace('.000', ''),
  },
  { title: 'PEER ID', align: 'left', cell: ({ peerId }) => peerId },
];

export function userLines(users: readonly User[]): string[] {
  const id: Column<User> = { title: 'USER', align: 'left', cell: (user) => user.id };
  // `users show` has what a list leaves out.
  const amounts = AMOUNTS.map((column, i) => ({ ...column, isSpare: users.length > 1 && i >= LISTED_AMOUNTS }));
  return tableLines<User>(
    [id, ...amounts, ...unlessEmpty([IMPLAUSIBLE], users), { title: 'RULES', align: 'left', cell: rulesOf }],
    users,
  );
}

export function totalsLines(totals: readonly Totals[]): string[] {
  return tableLines<Totals>([SHA1, ...AMOUNTS, ...unlessEmpty<Totals>([IMPLAUSIBLE, FACTORS], totals)], totals);
}

export function clientLines(clients: readonly Client[]): string[] {
  return clients.length === 0 ? ['No client is present.'] : tableLines(CLIENTS, clients);
}

/** Returns an empty text if there are no implausible bytes. */
export function implausibleOf({ implausibleUpload: up, implausibleDownload: down }: Amounts): string {
  return [up && `${formatBytes(up)} up`, down && `${formatBytes(down)} down`].filter(Boolean).join(', ');
}

/** Names whatever differs from an ordinary user. */
export function rulesOf(user: User): string {
  const { expiresAt, peersPerContent, maxDownloads } = user;
  const rules = [
    !user.isEnabled && 'disabled',
    !user.hasPasskey && 'no passkey',
    expiresAt !== null && `${expiresAt <= Date.now() ? 'expired' : 'expires'} ${new Date(expiresAt).toISOString()}`,
    !user.mayLeech && 'may only seed',
    factorsOf(user),
    peersPerContent !== null && `peers per content: ${peersPerContent || 'any number'}`,
    maxDownloads !== null && `max downloads: ${maxDownloads || 'any number'}`,
  ];
  return rules.filter(Boolean).join(', ');
}

function factorsOf({ uploadFactor: up, downloadFactor: down }: Factors): string {
  return [up !== 1 && `upload x${up}`, down !== 1 && `download x${down}`].filter(Boolean).join(', ');
}
