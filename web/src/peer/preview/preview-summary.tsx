// A preview in words: the item and who can get it, any warnings, its files and their changes, and the machines.

import type { PreviewView } from '../../../../src/api/peer/preview-schemas.ts';
import { Icon } from '../../components/icon.tsx';
import { Name } from '../../components/text.tsx';
import { formatBytes } from '../../formatting/bytes.ts';
import { formatCount, formatPlural } from '../../formatting/numbers.ts';
import { leftOutWhy } from '../share/left-out-words.ts';
import type { FileTree, TreeNode } from './file-tree.ts';
import { Machines, removedFate, whoCanGet } from './preview-audience.tsx';
import { inOneLine, SelectionWarnings, Warnings } from './preview-warnings.tsx';
import type { Selection } from './selection.ts';
import { TreeView } from './tree-view.tsx';

interface SummaryProps {
  readonly preview: PreviewView;
  readonly tree: FileTree;
  readonly selection: Selection;
  readonly isLink: boolean;
  readonly isNewClass: boolean;
  readonly isBusy: boolean;
  /** Undefined if the files are fixed. */
  readonly onTick: ((node: TreeNode, isTicked: boolean) => void) | undefined;
}

export function isUnchanged({ changes }: PreviewView, { added, changed, removed }: Selection): boolean {
  return changes !== null && added + changed + removed.count === 0;
}

export function PreviewSummary({ preview, tree, selection, isLink, isNewClass, isBusy, onTick }: SummaryProps) {
  const { path, isPublic, leftOut, targets } = preview;
  const { root } = tree;
  const { files, size } = selection;
  const isNewVersion = isNewClass || (preview.changes !== null && !isUnchanged(preview, selection));
  return (
    <>
      <div class="preview-item">
        <Icon name={root.children ? 'folder' : 'file'} size={28} />
        <div>
          <h3>
            <Name value={root.name || 'Several files'} />
          </h3>
          <p role="status">
            {files === 0 ? 'No file is ticked' : `${formatPlural(files, 'file')} · ${formatBytes(size)}`}
          </p>
          <p class="preview-note">
            {path === '' ? 'An uploaded copy. It corrects nothing, and cannot be corrected.' : <Name value={path} />}
          </p>
        </div>
      </div>
      <p class={`preview-audience tone-${isPublic ? 'warning' : 'ok'}`}>
        <Icon name={isLink ? 'link' : isPublic ? 'peers' : 'lock'} />
        <span>
          <strong>{isPublic ? 'Public.' : 'Private.'}</strong> {whoCanGet(preview, isLink)}
        </span>
      </p>
      <Warnings preview={preview} root={root} />
      {(root.children || root.tickedAtStart === 0) && <TreeView tree={tree} onTick={onTick} disabled={isBusy} />}
      <SelectionWarnings preview={preview} selection={selection} isNewVersion={isNewVersion} />
      {preview.changes && <Changes preview={preview} selection={selection} />}
      {leftOut.length > 0 && (
        <div>
          <h3>Left out</h3>
          {leftOut.map((group) => (
            <p key={group.reason}>
              <Name value={inOneLine(group)} /> <span class="preview-note">({leftOutWhy(group)})</span>
            </p>
          ))}
        </div>
      )}
      {targets.length > 0 && <Machines preview={preview} />}
    </>
  );
}

function Changes({ preview, selection }: Pick<SummaryProps, 'preview' | 'selection'>) {
  const { added, changed, removed } = selection;
  const isDelivery = preview.targets.length > 0;
  if (isUnchanged(preview, selection)) {
    return <h3>{isDelivery ? 'Nothing has changed since you sent it' : 'The same files as last time'}</h3>;
  }
  const counts = Object.entries({ new: added, changed, removed: removed.count }).filter(([, count]) => count > 0);
  return (
    <div>
      <h3>
        {isDelivery ? 'Corrects what you sent before' : 'Replaces the last version'}:{' '}
        {counts.map(([label, count]) => `${formatCount(count)} ${label}`).join(', ')}
      </h3>
      {removed.count > 0 && (
        <>
          <p>{removedFate(preview)}</p>
          {/* biome-ignore lint/a11y/noNoninteractiveTabindex: a scrolling region must be focusable */}
          <ul class="preview-paths" aria-label="Removed" tabIndex={0}>
            {removed.paths.map((path) => (
              <li key={path}>
                <Icon name="minus" size={14} />
                <Name value={path} />
              </li>
            ))}
            {removed.count > removed.paths.length && (
              <li class="soft">and {formatCount(removed.count - removed.paths.length)} more</li>
            )}
          </ul>
        </>
      )}
    </div>
  );
}
