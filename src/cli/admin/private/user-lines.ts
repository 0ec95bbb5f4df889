import type { Totals, User } from '../../../api/private-schemas.ts';
import { type Column, formatBytes, tableLines } from '../../terminal/table.ts';

type Amounts = Omit<Totals, 'user' | 'sha1'>;

const AMOUNTS: readonly Column<Amounts>[] = [
  { title: 'UPLOADED', align: 'right', cell: ({ uploaded }) => formatBytes(uploaded) },
  { title: 'DOWNLOADED', align: 'right', cell: ({ downloaded }) => formatBytes(downloaded) },
  { title: 'CREDITED UP', align: 'right', cell: ({ creditedUpload }) => formatBytes(creditedUpload) },
  { title: 'CREDITED DOWN', align: 'right', cell: ({ creditedDownload }) => formatBytes(creditedDownload) },
  { title: 'SEEDED', align: 'right', cell: ({ seedingSeconds }) => `${(seedingSeconds / 3_600).toFixed(1)} h` },
  { title: 'COMPLETED', align: 'right', cell: ({ completions }) => String(completions) },
];

export function userLines(users: readonly User[]): string[] {
  const id: Column<User> = { title: 'USER', align: 'left', cell: (user) => user.id };
  return tableLines<User>([id, ...AMOUNTS, { title: 'RULES', align: 'left', cell: rulesOf }], users);
}

export function totalsLines(totals: readonly Totals[]): string[] {
  return tableLines<Totals>([{ title: 'SHA1', align: 'left', cell: ({ sha1 }) => sha1 }, ...AMOUNTS], totals);
}

/** Names whatever differs from an ordinary user. */
export function rulesOf(user: User): string {
  const { expiresAt, uploadFactor, downloadFactor, peersPerContent } = user;
  const rules = [
    !user.isEnabled && 'disabled',
    !user.hasPasskey && 'no passkey',
    expiresAt !== null && `${expiresAt <= Date.now() ? 'expired' : 'expires'} ${new Date(expiresAt).toISOString()}`,
    !user.mayLeech && 'may only seed',
    uploadFactor !== 1 && `upload x${uploadFactor}`,
    downloadFactor !== 1 && `download x${downloadFactor}`,
    peersPerContent !== null && `peers per content: ${peersPerContent || 'any number'}`,
  ];
  return rules.filter(Boolean).join(', ');
}
