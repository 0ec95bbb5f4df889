import type { Totals } from '../../../../src/api/private-schemas.ts';
import { Badge } from '../../components/badge.tsx';
import type { TableColumn } from '../../components/data-table.tsx';
import { Sha1 } from '../../components/text.tsx';
import { formatBytes } from '../../formatting/bytes.ts';
import { formatDuration } from '../../formatting/durations.ts';
import { formatCount } from '../../formatting/numbers.ts';

export type Amounts = Omit<Totals, 'user' | 'sha1' | 'uploadFactor' | 'downloadFactor'>;

/** Credited upload for each credited byte of download. */
export function formatRatio({ creditedUpload, creditedDownload }: Amounts): string {
  return creditedDownload === 0 ? '–' : (creditedUpload / creditedDownload).toFixed(2);
}

export function ContentLink({ sha1 }: { sha1: string }) {
  return (
    <a class="cell-link" href={`/contents/${sha1}`}>
      <Sha1 value={sha1} />
    </a>
  );
}

/** Shows credited bytes, the reported ones if factors have changed them, and implausible ones if there are any. */
function Bytes({ credited, reported, implausible }: { credited: number; reported: number; implausible: number }) {
  return (
    <>
      {formatBytes(credited)}
      {credited !== reported && <span class="cell-sub">{formatBytes(reported)} reported</span>}
      {implausible > 0 && (
        <span class="cell-sub">
          <Badge tone="warning" icon="warning" title={`${formatBytes(implausible)} that no link could have carried`}>
            implausible
          </Badge>
        </span>
      )}
    </>
  );
}

export const TOTALS_COLUMNS: readonly TableColumn<Amounts>[] = [
  {
    key: 'uploaded',
    title: 'Uploaded',
    align: 'end',
    cell: (row) => <Bytes credited={row.creditedUpload} reported={row.uploaded} implausible={row.implausibleUpload} />,
  },
  {
    key: 'downloaded',
    title: 'Downloaded',
    align: 'end',
    cell: (row) => (
      <Bytes credited={row.creditedDownload} reported={row.downloaded} implausible={row.implausibleDownload} />
    ),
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
