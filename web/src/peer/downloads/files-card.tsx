// The files of an item, one folder at a time. The user chooses which to download, and opens them. No event reports an edit
// on the disk, so the list is loaded again every few seconds.

import { type ReadonlySignal, useComputed } from '@preact/signals';
import { useEffect, useState } from 'preact/hooks';
import type { ContentFolderView } from '../../../../src/api/peer/file-schemas.ts';
import type { PeerContentView } from '../../../../src/api/peer/peer-schemas.ts';
import { ApiFailure } from '../../api/api-client.ts';
import { Banner } from '../../components/banner.tsx';
import { Card } from '../../components/card.tsx';
import { DataTable, Pager } from '../../components/data-table.tsx';
import { CheckBox } from '../../components/field.tsx';
import { formatCount, formatPlural } from '../../formatting/numbers.ts';
import { Crumbs } from '../crumbs.tsx';
import { peer } from '../live/peer-live.ts';
import { usePolled } from '../live/use-polled.ts';
import { chooseFiles } from '../peer-actions.ts';
import { TallBox } from '../tall-box.tsx';
import { AddedFiles } from './added-files.tsx';
import { isChangedOriginal, isFinished, isReceived, isUndecided } from './content-words.ts';
import { lastName } from './edit-words.ts';
import { FileActions } from './file-actions.tsx';
import { checkedOf, type FileRow, fileColumns } from './file-columns.tsx';
import { KeptFiles } from './kept-files.tsx';

const PAGE_SIZE = 50;

export function FilesCard({ content }: { content: ReadonlySignal<PeerContentView> }) {
  const id = useComputed(() => filesIdOf(content.value)).value;
  const { isShared = false } = content.peek();
  const [folder, setFolder] = useState<string>();
  const [after, setAfter] = useState(0);
  const isRunning = useComputed(() => content.value.state !== 'paused').value;
  const isKnown = useComputed(() => content.value.state !== 'metadata' && content.value.bytesLeft !== null).value;
  // Once everything is there, nothing is left to choose.
  const hasAll = useComputed(
    () => content.value.bytesDone === content.value.size || isChangedOriginal(content.value),
  ).value;
  const hasBegun = useComputed(() => !isUndecided(content.value)).value;
  const isInUse = useComputed(() => content.value.taken !== undefined && isFinished(content.value)).value;
  const inside = folder === undefined ? '' : `&path=${encodeURIComponent(folder)}`;
  const path = `/api/v1/contents/${id}/folder?limit=${PAGE_SIZE}&after=${after}${inside}`;
  const { data, error, busy, reload } = usePolled<ContentFolderView>(isKnown ? path : undefined);
  // A new version may lack the open folder, or have fewer files.
  const isLost = (error instanceof ApiFailure && error.status === 404) || data?.entries.length === 0;
  useEffect(() => {
    if (!isLost) return;
    setFolder(undefined);
    setAfter(0);
  }, [isLost]);
  if (!data)
    return error ? (
      <Banner tone="warning" title="The files cannot be listed">
        {error.message}
      </Banner>
    ) : null;
  const open = (to: string) => {
    setAfter(0);
    setFolder(to);
  };
  const choose = async (path: string, isWanted: boolean) => {
    await chooseFiles(id, [path], isWanted);
    reload();
  };
  const actionsOf = (row: FileRow) => {
    const { kind, size, bytesDone, wanted, changes } = row;
    const canOpen = changes ? changes.missing === 0 : bytesDone === size || (isRunning && wanted > 0);
    return kind === 'file' && canOpen && <FileActions id={id} file={row} />;
  };
  const { entries, total, next } = data;
  const names = data.path.split('/');
  const isFolder = data.path !== '';
  const files = entries.reduce((sum, each) => sum + each.files, 0);
  const wanted = entries.reduce((sum, each) => sum + each.wanted, 0);
  const isWhole = hasAll || (isInUse && wanted === files);
  const isOnePage = after === 0 && next === null;
  return (
    <Card title="Files" note={isOnePage ? noteOf(files, wanted, isWhole) : undefined} flush>
      {data.kept && <KeptFiles id={id} files={data.kept} />}
      {isFolder && (names.length > 1 || !isWhole) && (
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
          columns={fileColumns({ open, choose: isWhole ? undefined : choose, hasBegun, isShared, actionsOf })}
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
      {data.added && <AddedFiles id={id} added={data.added} />}
      {hasBegun && <Location content={content} />}
    </Card>
  );
}

/** Once a received item is handed in, its ID stands for the files as they were sent back. */
function filesIdOf(content: PeerContentView): string {
  const isSentToo = isReceived(content) && peer.contents.value.length > 0 && peer.sent(content.id);
  return isSentToo ? content.sha1 : content.id;
}

function noteOf(files: number, wanted: number, isWhole: boolean): string {
  return isWhole || wanted === files
    ? formatPlural(files, 'file')
    : `${formatCount(wanted)} of ${formatCount(files)} chosen`;
}

function Location({ content }: { content: ReadonlySignal<PeerContentView> }) {
  const { folder, savedAs, name, update } = content.value;
  return (
    <div class="files-location">
      <p>
        {savedAs === name ? (
          'In'
        ) : (
          <>
            Saved as <bdi>{savedAs}</bdi> in
          </>
        )}{' '}
        <bdi>{folder}</bdi>
      </p>
      {update?.replaced && (
        <p>
          The last update moved {formatPlural(update.replaced.files, 'earlier file')} to the folder{' '}
          <bdi>{lastName(update.replaced.folder)}</bdi>
        </p>
      )}
    </div>
  );
}
