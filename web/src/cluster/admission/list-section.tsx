import { useEffect } from 'preact/hooks';
import type { Admission, AdmissionSummary } from '../../../../src/api/admission-schemas.ts';
import { getJson } from '../../api/api-client.ts';
import { useCursors } from '../../api/use-cursors.ts';
import { useResource } from '../../api/use-resource.ts';
import { Banner } from '../../components/banner.tsx';
import { Button } from '../../components/button.tsx';
import { DataTable, Pager, type TableColumn } from '../../components/data-table.tsx';
import { EmptyState } from '../../components/empty-state.tsx';
import { Name, Sha1 } from '../../components/text.tsx';
import { toastError } from '../../components/toasts.tsx';
import { formatPlural } from '../../formatting/numbers.ts';
import { commitIndex } from '../../live/cluster-live.ts';
import { aboutFiles, adding, type List, removing } from './changes.ts';
import { EntriesForm } from './entries-form.tsx';
import { requireSha1s } from './sha1-list.ts';
import { useChanges } from './use-changes.tsx';

const PAGE_SIZE = 20;

const WORDS = {
  deny: { label: 'Block contents', add: 'Block', remove: 'Unblock' },
  allow: { label: 'Add to the allow-list', add: 'Add', remove: 'Remove' },
} as const;

/** One list of contents, with the form that adds to it. */
export function ListSection(props: { list: List; summary: AdmissionSummary; onChanged: () => void }) {
  const { list, summary, onChanged } = props;
  const cursors = useCursors(list, PAGE_SIZE);
  const { after, before, first, previous } = cursors;
  const path = `/api/v1/admission?list=${list}&limit=${PAGE_SIZE}${after === undefined ? '' : `&after=${after}`}`;
  const { data, error, busy, reload } = useResource(path, (signal) => getJson<Admission>(path, signal), commitIndex);
  const { make, question } = useChanges(() => {
    reload();
    onChanged();
  });
  const isPastEnd = !busy && data?.sha1s.length === 0;
  useEffect(() => {
    if (isPastEnd) previous?.();
  }, [isPastEnd]);

  const words = WORDS[list];
  const rows = data?.sha1s ?? [];
  const nameOf = (sha1: string): string => data?.names[sha1] ?? sha1.slice(0, 10);
  const columns: TableColumn<string>[] = [
    {
      key: 'name',
      title: 'Name',
      grow: true,
      cell: (sha1) => (
        <a class="cell-link" href={`/contents/${sha1}`}>
          <Name value={data?.names[sha1] ?? null} fallback={`${sha1.slice(0, 16)}…`} />
        </a>
      ),
    },
    { key: 'sha1', title: 'Info hash', hideBelow: 'tablet', cell: (sha1) => <Sha1 value={sha1} /> },
    {
      key: 'remove',
      title: words.remove,
      align: 'end',
      cell: (sha1) => (
        <Button
          size="small"
          aria-label={`${words.remove} ${nameOf(sha1)}`}
          onClick={() => make(removing(list, sha1, `“${nameOf(sha1)}”`, summary)).catch(toastError)}
        >
          {words.remove}
        </Button>
      ),
    },
  ];
  const changeOf = (text: string) => {
    const sha1s = requireSha1s(text);
    return adding(list, sha1s, formatPlural(sha1s.length, 'content'), summary);
  };
  return (
    <div class="admission">
      <div class="admission-changes">
        {error !== undefined && <Banner tone="danger" title={error.message} />}
        {aboutFiles(list, summary).map((text) => (
          <Banner key={text} tone="info" title={text} />
        ))}
        <EntriesForm
          label={words.label}
          hint="Info hashes or magnet links, separated by spaces or line breaks"
          button={words.add}
          changeOf={changeOf}
          make={make}
        />
      </div>
      <div class="admission-list">
        <DataTable
          caption={`The ${list}-list`}
          columns={columns}
          rows={rows}
          rowKey={(sha1) => sha1}
          totalRows={summary.sizes[list]}
          rowsBefore={before}
          busy={busy}
          empty={data && <EmptyState icon="contents" title={`The ${list}-list is empty`} />}
        />
        {(first !== undefined || Boolean(data?.next)) && (
          <Pager
            what={`the ${list}-list`}
            from={before + 1}
            to={before + rows.length}
            total={summary.sizes[list]}
            onFirst={first}
            onPrevious={previous}
            onNext={busy ? undefined : cursors.next(data?.next)}
          />
        )}
      </div>
      {question}
    </div>
  );
}
