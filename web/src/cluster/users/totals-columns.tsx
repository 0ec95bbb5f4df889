import type { Totals } from '../../../../src/api/private-schemas.ts';
import type { TableColumn } from '../../components/data-table.tsx';
import { formatBytes } from '../../formatting/bytes.ts';
import { formatDuration } from '../../formatting/durations.ts';
import { formatCount } from '../../formatting/numbers.ts';

export type Amounts = Omit<Totals, 'user' | 'sha1'>;

/** Credited upload for each credited byte of download. */
export function formatRatio({ creditedUpload, creditedDownload }: Amounts): string {
  return creditedDownload === 0 ? '–' : (creditedUpload / creditedDownload).toFixed(2);
}

/** Shows credited bytes, and the reported ones if factors have changed them. */
function Bytes({ credited, reported }: { credited: number; reported: number }) {
  return (
    <>
      {formatBytes(credited)}
      {credited !== reported && <span class="cell-sub">{formatBytes(reported)} reported</span>}
    </>
  );
}

export const TOTALS_COLUMNS: readonly TableColumn<Amounts>[] = [
  {
    key: 'uploaded',
    title: 'Uploaded',
    align: 'end',
    cell: ({ creditedUpload, uploaded }) => <Bytes credited={creditedUpload} reported={uploaded} />,
  },
  {
    key: 'downloaded',
    title: 'Downloaded',
    align: 'end',
    cell: ({ creditedDownload, downloaded }) => <Bytes credited={creditedDownload} reported={downloaded} />,
  },
  { key: 'ratio', title: 'Ratio', align: 'end', hideBelow: 'tablet', cell: formatRatio },
  {
    key: 'seeded',
    title: 'Seeded',
    align: 'end',
    hideBelow: 'desk',
    cell: ({ seedingSeconds }) => formatDuration(seedingSeconds * 1_000),
  },
  {
    key: 'completed',
    title: 'Completed',
    align: 'end',
    hideBelow: 'desk',
    cell: ({ completions }) => formatCount(completions),
  },
];
