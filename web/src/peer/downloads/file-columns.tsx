// The columns of an item's list of files. An edit is a plain note beside the name, because it is no problem.

import type { ComponentChildren } from 'preact';
import type { ContentFolderView } from '../../../../src/api/peer/file-schemas.ts';
import type { TableColumn } from '../../components/data-table.tsx';
import { CheckBox } from '../../components/field.tsx';
import { Icon } from '../../components/icon.tsx';
import { ProgressBar } from '../../components/progress-bar.tsx';
import { Name } from '../../components/text.tsx';
import { formatBytes } from '../../formatting/bytes.ts';
import { changesText } from './edit-words.ts';

export type FileRow = ContentFolderView['entries'][number];

/** Returns undefined if only some are wanted. */
export function checkedOf(files: number, wanted: number): boolean | undefined {
  return wanted === files ? true : wanted === 0 ? false : undefined;
}

export function fileColumns(actions: {
  open: (path: string) => void;
  /** Undefined if there is nothing to choose. */
  choose: ((path: string, isWanted: boolean) => void) | undefined;
  hasBegun: boolean;
  /** Whether these are the user's originals. */
  isShared: boolean;
  actionsOf: (row: FileRow) => ComponentChildren;
}): TableColumn<FileRow>[] {
  const { open, choose, hasBegun, isShared, actionsOf } = actions;
  const columns: TableColumn<FileRow>[] = [
    {
      key: 'name',
      title: 'Name',
      grow: true,
      cell: ({ path, name, kind, size, files, wanted, changes }) => (
        <div class="file-name">
          {choose && (
            <CheckBox
              label={`Download ${name}`}
              hideLabel
              checked={checkedOf(files, wanted)}
              onChange={(isWanted) => choose(path, isWanted)}
            />
          )}
          <div class="file-text file-title">
            {kind === 'folder' ? (
              <button type="button" class="entry entry-folder" onClick={() => open(path)}>
                <Icon name="folder" />
                <Name value={name} />
              </button>
            ) : (
              <span class="entry">
                <Icon name="file" />
                <Name value={name} />
              </span>
            )}
            {changes && <span class="file-change">{changesText(changes, kind === 'folder', isShared)}</span>}
            <span class="cell-sub only-below-tablet">{sizeText(size, changes)}</span>
          </div>
        </div>
      ),
    },
    {
      key: 'size',
      title: 'Size',
      align: 'end',
      hideBelow: 'tablet',
      cell: ({ size, changes }) => sizeText(size, changes),
    },
  ];
  // Where nothing is left to choose, everything is there.
  if (hasBegun && choose) {
    columns.push({
      key: 'progress',
      title: 'Progress',
      cell: ({ name, size, bytesDone, wanted, changes }) =>
        changes ? null : wanted === 0 && bytesDone < size ? (
          <span class="faint">not chosen</span>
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
  if (hasBegun) columns.push({ key: 'actions', title: 'Open', align: 'end', cell: actionsOf });
  return columns;
}

function sizeText(size: number, changes: FileRow['changes']): string {
  return changes?.missing && changes.sizeNow === 0 ? '' : formatBytes(changes?.sizeNow ?? size);
}
