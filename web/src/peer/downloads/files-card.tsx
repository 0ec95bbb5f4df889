import { type ReadonlySignal, useComputed } from '@preact/signals';
import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import type { ContentFolderView } from '../../../../src/api/peer/file-schemas.ts';
import type { PeerContentView } from '../../../../src/api/peer/peer-schemas.ts';
import { getJson } from '../../api/api-client.ts';
import { useResource } from '../../api/use-resource.ts';
import { Card } from '../../components/card.tsx';
import { DataTable, Pager, type TableColumn } from '../../components/data-table.tsx';
import { CheckBox } from '../../components/field.tsx';
import { Icon } from '../../components/icon.tsx';
import { ProgressBar } from '../../components/progress-bar.tsx';
import { Name } from '../../components/text.tsx';
import { formatBytes } from '../../formatting/bytes.ts';
import { formatCount, formatPlural } from '../../formatting/numbers.ts';
import { Crumbs } from '../crumbs.tsx';
import { chooseFiles } from '../peer-actions.ts';
import { TallBox } from '../tall-box.tsx';
import { isUndecided } from './content-words.ts';
import { FileActions } from './file-actions.tsx';
import { Player } from './player.tsx';

type Entry = ContentFolderView['entries'][number];

const PAGE_SIZE = 50;
/** Number of times to reload the table during a download. */
const STEPS = 500;

/** The files and folders of a content, with the progress of each. The user can choose which ones to download. */
export function FilesCard({ content }: { content: ReadonlySignal<PeerContentView> }) {
  const { sha1 } = content.peek();
  const [folder, setFolder] = useState<string>();
  const [after, setAfter] = useState(0);
  const [played, setPlayed] = useState<Entry>();
  const isArriving = useComputed(() => content.value.state === 'downloading').value;
  const isKnown = useComputed(() => content.value.state !== 'metadata' && content.value.bytesLeft !== null).value;
  // Once everything is there, nothing is left to choose.
  const isWhole = useComputed(() => content.value.bytesDone === content.value.size).value;
  const hasBegun = useComputed(() => !isUndecided(content.value)).value;
  const hasChanged = useComputed(() => content.value.taken !== undefined && content.value.bytesLeft === 0).value;
  // Reload in steps rather than for every change, because the table can be long.
  const version = useComputed(() => {
    const { bytesDone, size } = content.value;
    return size ? Math.floor((bytesDone / size) * STEPS) : 0;
  }).value;
  const inside = folder === undefined ? '' : `&path=${encodeURIComponent(folder)}`;
  const path = `/api/v1/contents/${sha1}/folder?limit=${PAGE_SIZE}&after=${after}${inside}`;
  const { data, busy, reload } = useResource(
    isKnown ? path : undefined,
    (signal) => getJson<ContentFolderView>(path, signal),
    version,
  );
  if (!data) return null;
  const open = (to: string) => {
    setAfter(0);
    setFolder(to);
  };
  const choose = async (path: string, isWanted: boolean) => {
    await chooseFiles(sha1, [path], isWanted);
    reload();
  };
  const file = (entry: Entry) =>
    entry.kind === 'file' && (
      <FileActions sha1={sha1} file={entry} isArriving={isArriving && entry.wanted > 0} onPlay={setPlayed} />
    );
  const { entries, total, next } = data;
  const names = data.path.split('/');
  const isFolder = data.path !== '';
  const files = entries.reduce((sum, each) => sum + each.files, 0);
  const wanted = entries.reduce((sum, each) => sum + each.wanted, 0);
  const isOnePage = after === 0 && next === null;
  return (
    <Card title="Files" note={isOnePage ? noteOf(files, wanted, isWhole) : undefined} flush>
      {isFolder && (
        <nav class="folder-path" aria-label="Folder">
          {!isWhole && isOnePage && (
            <CheckBox
              label={`Download everything in ${names.at(-1)}`}
              hideLabel
              checked={checkedOf(files, wanted)}
              onChange={(isWanted) => choose(data.path, isWanted)}
            />
          )}
          <Crumbs top={names[0]} names={names.slice(1)} onOpen={(depth) => open(names.slice(0, depth + 1).join('/'))} />
        </nav>
      )}
      <TallBox label="List of files">
        <DataTable
          caption="Files"
          columns={columnsOf({ open, choose: isWhole ? undefined : choose, hasBegun, hasChanged, file })}
          rows={entries}
          rowKey={({ path }) => path}
          totalRows={total}
          rowsBefore={after}
          busy={busy}
        />
      </TallBox>
      {!isOnePage && (
        <Pager
          what="files"
          from={after + 1}
          to={after + entries.length}
          total={total}
          onFirst={after > 0 ? () => setAfter(0) : undefined}
          onPrevious={after > 0 ? () => setAfter(Math.max(0, after - PAGE_SIZE)) : undefined}
          onNext={next === null || busy ? undefined : () => setAfter(next)}
        />
      )}
      {played && <Player sha1={sha1} file={played} onClose={() => setPlayed(undefined)} />}
    </Card>
  );
}

function noteOf(files: number, wanted: number, isWhole: boolean): string {
  return isWhole || wanted === files
    ? formatPlural(files, 'file')
    : `${formatCount(wanted)} of ${formatCount(files)} chosen`;
}

/** Returns undefined if only some are wanted. */
function checkedOf(files: number, wanted: number): boolean | undefined {
  return wanted === files ? true : wanted === 0 ? false : undefined;
}

function columnsOf(actions: {
  open: (path: string) => void;
  /** Undefined if there is nothing to choose. */
  choose: ((path: string, isWanted: boolean) => void) | undefined;
  hasBegun: boolean;
  /** True if bytes are missing only because the user has moved or edited files, so that no progress is to come. */
  hasChanged: boolean;
  /** Renders the buttons of a file. */
  file: (entry: Entry) => ComponentChildren;
}): TableColumn<Entry>[] {
  const { open, choose, hasBegun, hasChanged, file } = actions;
  const columns: TableColumn<Entry>[] = [
    {
      key: 'name',
      title: 'Name',
      grow: true,
      cell: ({ path, name, kind, size, files, wanted }) => (
        <div class="file-name">
          {choose && (
            <CheckBox
              label={`Download ${name}`}
              hideLabel
              checked={checkedOf(files, wanted)}
              onChange={(isWanted) => choose(path, isWanted)}
            />
          )}
          <div class="file-text">
            {kind === 'folder' ? (
              <button type="button" class="entry entry-folder" onClick={() => open(path)}>
                <Icon name="folder" />
                <Name value={name} />
              </button>
            ) : (
              <Name value={name} />
            )}
            <span class="cell-sub only-below-tablet">{formatBytes(size)}</span>
          </div>
        </div>
      ),
    },
    { key: 'size', title: 'Size', align: 'end', hideBelow: 'tablet', cell: ({ size }) => formatBytes(size) },
  ];
  // Where nothing is left to choose, everything is there.
  if (hasBegun && choose) {
    columns.push({
      key: 'progress',
      title: 'Progress',
      cell: ({ name, size, bytesDone, wanted }) =>
        wanted === 0 && bytesDone < size ? (
          <span class="faint">not chosen</span>
        ) : hasChanged && bytesDone < size ? (
          <span class="faint">{bytesDone === 0 ? 'changed or gone' : 'partly changed'}</span>
        ) : (
          <div class="files-progress">
            <ProgressBar
              label={name}
              value={size === 0 ? 1 : bytesDone / size}
              tone={bytesDone === size ? 'ok' : 'accent'}
            />
          </div>
        ),
    });
  }
  if (hasBegun) columns.push({ key: 'actions', title: 'Open', align: 'end', cell: file });
  return columns;
}
