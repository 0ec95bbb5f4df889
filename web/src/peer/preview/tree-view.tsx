// The files of a preview. Only the rows in view are rendered.

import { useMemo, useState } from 'preact/hooks';
import { MARK } from '../../../../src/sharing/base/limits.ts';
import { Badge, type Look } from '../../components/badge.tsx';
import { Icon } from '../../components/icon.tsx';
import { Name } from '../../components/text.tsx';
import { formatBytes } from '../../formatting/bytes.ts';
import { formatCount } from '../../formatting/numbers.ts';
import { rowsInView } from '../downloads/rows-in-view.ts';
import { countOf, type FileTree, NOTABLE, type Notable, type TreeNode, type TreeRow } from './file-tree.ts';

/** Pixels. */
const ROW_HEIGHT = 32;
const MAX_HEIGHT = 8.5 * ROW_HEIGHT;
const INDENT = 16;
/** Deeper rows are not indented further, so that their names stay in view on a phone. */
const MAX_DEPTH = 6;
const MAX_BADGES = 2;

const LOOKS: Record<Notable, Look> = {
  received: { label: 'received', icon: 'lock', tone: 'danger' },
  secret: { label: 'secret?', icon: 'warning', tone: 'warning' },
  new: { label: 'new', icon: 'plus', tone: 'info' },
  changed: { label: 'changed', icon: 'swap', tone: 'neutral' },
  unticked: { label: 'excluded', icon: 'minus', tone: 'neutral' },
};

interface TreeViewProps {
  readonly tree: FileTree;
  /** Undefined if the files are fixed. The tree then has no boxes. */
  readonly onTick: ((node: TreeNode, isTicked: boolean) => void) | undefined;
  readonly disabled: boolean;
}

export function TreeView({ tree, onTick, disabled }: TreeViewProps) {
  const [openings, setOpenings] = useState(0);
  const [scrolled, setScrolled] = useState(0);
  const rows = useMemo(() => tree.rows(), [tree, openings]);
  const { first, end } = rowsInView(rows.length, ROW_HEIGHT, -scrolled, MAX_HEIGHT);
  const toggle = (folder: TreeNode) => {
    tree.setOpen(folder, !folder.isOpen);
    setOpenings(openings + 1);
  };
  return (
    <section
      class="file-tree"
      aria-label="Files"
      // biome-ignore lint/a11y/noNoninteractiveTabindex: a scrolling region must be focusable
      tabIndex={0}
      style={{ maxHeight: `${MAX_HEIGHT}px` }}
      onScroll={({ currentTarget }) => setScrolled(currentTarget.scrollTop)}
    >
      <ul style={{ height: `${rows.length * ROW_HEIGHT}px`, paddingTop: `${first * ROW_HEIGHT}px` }}>
        {rows.slice(first, end).map((row, index) => (
          <li
            key={row.node}
            aria-posinset={first + index + 1}
            aria-setsize={rows.length}
            style={{ height: `${ROW_HEIGHT}px`, paddingLeft: `${Math.min(row.depth, MAX_DEPTH) * INDENT}px` }}
          >
            <Row {...row} onTick={onTick} disabled={disabled} onToggle={toggle} />
          </li>
        ))}
      </ul>
    </section>
  );
}

function Row(props: TreeRow & Omit<TreeViewProps, 'tree'> & { onToggle: (folder: TreeNode) => void }) {
  const { node, depth, onTick, disabled, onToggle } = props;
  const { path, children, marks, ticked, leaves, isOpen = false } = node;
  const name = node.name || 'All files';
  const kind = children || marks & MARK.folder ? 'folder' : marks & MARK.link ? 'link' : 'file';
  return (
    <>
      {children && depth > 0 ? (
        <button type="button" aria-label={`Files in ${path}`} aria-expanded={isOpen} onClick={() => onToggle(node)}>
          <Icon name={isOpen ? 'chevron-down' : 'chevron-right'} size={14} />
        </button>
      ) : (
        <span class={depth > 0 ? 'file-tree-gap' : undefined} />
      )}
      {/* biome-ignore lint/a11y/noLabelWithoutControl: only a fixed tree has no box */}
      <label class={`checkbox${ticked === 0 ? ' file-tree-out' : ''}`}>
        {onTick && (
          <input
            type="checkbox"
            aria-label={path || name}
            checked={ticked === leaves}
            indeterminate={ticked > 0 && ticked < leaves}
            disabled={disabled}
            // A click on a half-ticked folder must not bring back its excluded files.
            onClick={() => onTick(node, ticked === 0)}
          />
        )}
        <Icon name={kind} size={14} />
        <Name value={name} />
      </label>
      {(!isOpen || !children) && <Badges node={node} />}
      {(children || kind === 'file') && <span class="file-tree-size">{formatBytes(node.size)}</span>}
    </>
  );
}

function Badges({ node }: { node: TreeNode }) {
  // A received file starts without a tick because it was received.
  const says = (mark: Notable) => mark !== 'unticked' || countOf(node, mark) !== countOf(node, 'received');
  return NOTABLE.filter((mark) => countOf(node, mark) > 0 && says(mark))
    .slice(0, MAX_BADGES)
    .map((mark) => {
      const { label, icon, tone } = LOOKS[mark];
      const count = countOf(node, mark);
      return (
        <Badge key={mark} tone={tone} icon={icon}>
          {count < node.leaves ? `${formatCount(count)} ${label}` : label}
        </Badge>
      );
    });
}
