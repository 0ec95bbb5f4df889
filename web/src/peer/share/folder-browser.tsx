import { useState } from 'preact/hooks';
import type { FolderView } from '../../../../src/api/peer/peer-schemas.ts';
import { getJson } from '../../api/api-client.ts';
import { useResource } from '../../api/use-resource.ts';
import { Banner } from '../../components/banner.tsx';
import { Button } from '../../components/button.tsx';
import { DataTable, type TableColumn } from '../../components/data-table.tsx';
import { EmptyState } from '../../components/empty-state.tsx';
import { Icon } from '../../components/icon.tsx';
import { Name } from '../../components/text.tsx';
import { toastError } from '../../components/toasts.tsx';
import { formatBytes } from '../../formatting/bytes.ts';
import { formatCount } from '../../formatting/numbers.ts';
import { Crumbs } from '../crumbs.tsx';
import { TallBox } from '../tall-box.tsx';

type Entry = FolderView['entries'][number];

export interface ChoiceProps {
  readonly verb: 'Share' | 'Send';
  /** @throws {ApiFailure} */
  readonly onChoose: (path: string) => Promise<void>;
}

/** Browses the folder from which the operator allows these pages to share. */
export function FolderBrowser({ verb, onChoose }: ChoiceProps) {
  const [folder, setFolder] = useState('');
  const path = `/api/v1/folder?path=${encodeURIComponent(folder)}`;
  const { data, error, busy, reload } = useResource(path, (signal) => getJson<FolderView>(path, signal));
  const names = folder === '' ? [] : folder.split('/');
  // Until the next folder is loaded, the entries are those of the previous one.
  const shown = data?.path ?? '';
  const within = (name: string) => (shown === '' ? name : `${shown}/${name}`);
  return (
    <div>
      <nav class="folder-path" aria-label="Folder">
        <Crumbs top="All" names={names} onOpen={(depth) => setFolder(names.slice(0, depth).join('/'))} />
        <Button size="small" variant="quiet" icon="refresh" onClick={reload}>
          Refresh
        </Button>
      </nav>
      {error !== undefined && <Banner tone="danger" title={error.message} />}
      <TallBox label="Files and folders">
        <DataTable
          caption="Files and folders"
          columns={columnsOf((name) => setFolder(within(name)), { verb, onChoose: (name) => onChoose(within(name)) })}
          rows={data?.entries ?? []}
          rowKey={({ name }) => name}
          busy={busy}
          empty={data && <EmptyState icon="folder" title="This folder is empty" />}
        />
      </TallBox>
      {data && !data.isComplete && (
        <p class="folder-more soft">
          This folder has more entries. Only the first {formatCount(data.entries.length)} are shown.
        </p>
      )}
    </div>
  );
}

function columnsOf(open: (name: string) => void, choice: ChoiceProps): TableColumn<Entry>[] {
  return [
    {
      key: 'name',
      title: 'Name',
      grow: true,
      cell: ({ name, kind }) =>
        kind === 'folder' ? (
          <button type="button" class="entry entry-folder" onClick={() => open(name)}>
            <Icon name="folder" />
            <Name value={name} />
          </button>
        ) : (
          <span class="entry">
            <Icon name="file" />
            <Name value={name} />
          </span>
        ),
    },
    { key: 'size', title: 'Size', align: 'end', cell: ({ size }) => (size === null ? '' : formatBytes(size)) },
    {
      key: 'action',
      title: choice.verb,
      align: 'end',
      cell: ({ name }) => <ChooseButton name={name} {...choice} />,
    },
  ];
}

function ChooseButton({ name, verb, onChoose }: ChoiceProps & { name: string }) {
  const [busy, setBusy] = useState(false);
  const begin = async () => {
    setBusy(true);
    await onChoose(name).catch(toastError);
    setBusy(false);
  };
  return (
    <Button
      size="small"
      icon={verb === 'Send' ? 'send' : 'share'}
      busy={busy}
      aria-label={`${verb} ${name}`}
      onClick={begin}
    >
      {verb}
    </Button>
  );
}
