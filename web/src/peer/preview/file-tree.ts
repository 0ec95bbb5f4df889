// The tree of a preview and its tick boxes, without any rendering. A click costs one pass over the files below it, and
// needs no request. Nodes change in place, because a tree may have millions of them.

import type { PreviewView, TickBody } from '../../../../src/api/peer/preview-schemas.ts';
import { MARK } from '../../../../src/sharing/base/limits.ts';

/** Files with these marks come first, in this order. So do the folders that contain them. */
export const NOTABLE = ['received', 'secret', 'new', 'changed', 'unticked'] as const;
export type Notable = (typeof NOTABLE)[number];

/** A larger folder starts closed, so that it does not push the next notable file out of view. */
const MAX_OPENED_ROWS = 8;
const NAME_ORDER = new Intl.Collator('en', { numeric: true });

/** A folder with entries, or else a leaf: a file, a link or an empty folder. */
export interface TreeNode {
  readonly name: string;
  /** Inside the item, with slashes. */
  readonly path: string;
  readonly parent: TreeNode | undefined;
  readonly children: TreeNode[] | undefined;
  /** For a folder, these four cover all leaves below it. */
  marks: number;
  size: number;
  leaves: number;
  ticked: number;
  tickedAtStart: number;
  /** Only for a folder: its leaves with each mark. */
  readonly counts: Partial<Record<Notable, number>> | undefined;
  /** What the user last did with this box, unless a click on a folder above has overruled it. */
  click: boolean | undefined;
  /** Undefined until its entries are needed, and sorted. */
  isOpen: boolean | undefined;
}

export interface TreeRow {
  readonly node: TreeNode;
  readonly depth: number;
}

export class FileTree {
  readonly root: TreeNode;
  readonly leaves: TreeNode[] = [];
  readonly #private: ReadonlySet<string>;

  /** @param name of the item. If it is empty, a single entry takes the place of the root */
  constructor(
    name: string,
    folders: NonNullable<PreviewView['tree']>['folders'],
    privatePaths: readonly string[] = [],
  ) {
    this.#private = new Set(privatePaths);
    const top = newNode(name, '', undefined, true);
    const byPath = new Map([['', top]]);
    const folderAt = (path: string): TreeNode => {
      const slash = path.lastIndexOf('/');
      if (!byPath.has(path)) {
        byPath.set(path, newNode(path.slice(slash + 1), path, folderAt(path.slice(0, Math.max(0, slash))), true));
      }
      return byPath.get(path)!;
    };
    for (const { path, names, sizes, marks } of folders) {
      const folder = folderAt(path);
      const prefix = path === '' ? '' : `${path}/`;
      for (const [index, each] of names.entries()) {
        const leaf = newNode(each || name, prefix + each, folder, false);
        countLeaf(leaf, sizes[index], marks[index]);
        this.leaves.push(leaf);
      }
    }
    const [first, second] = top.children!;
    this.root = first && !second && (name === '' || first.path === '') ? first : top;
    if (this.root.children) this.setOpen(this.root, true);
  }

  /** Returns the rows that are not inside a closed folder. */
  rows(): TreeRow[] {
    const rows: TreeRow[] = [];
    const add = (node: TreeNode, depth: number) => {
      rows.push({ node, depth });
      if (node.isOpen) for (const child of node.children!) add(child, depth + 1);
    };
    add(this.root, 0);
    return rows;
  }

  setOpen(folder: TreeNode, isOpen: boolean): void {
    if (folder.isOpen === undefined) {
      const children = folder.children!;
      children.sort(compareNodes);
      for (const child of children) if (opensByItself(child)) this.setOpen(child, true);
    }
    folder.isOpen = isOpen;
  }

  /** Ticks or unticks a node and everything below it. */
  setTicked(node: TreeNode, isTicked: boolean): void {
    const gained = (isTicked ? node.leaves : 0) - node.ticked;
    for (let above = node.parent; above; above = above.parent) above.ticked += gained;
    const set = (each: TreeNode) => {
      each.ticked = isTicked ? each.leaves : 0;
      each.click = undefined;
      each.children?.forEach(set);
    };
    set(node);
    node.click = isTicked;
  }

  /**
   * Returns the user's changes, outer paths first. They also decide about files that appear later. So an unticked folder
   * stays unticked around a ticked file, and a tick covers no more than what had none.
   */
  ticks(): TickBody[] {
    const ticks: TickBody[] = [];
    const visit = (node: TreeNode, above: boolean | undefined, clickAbove: boolean | undefined) => {
      const click = node.click ?? clickAbove;
      const hadTick = above ?? node.tickedAtStart > 0;
      // The tick of a folder above does not name a secret or a received item.
      const isNamed = node.ticked > 0 && click === true && this.#private.has(node.path);
      let isTicked = above;
      if (node.ticked === 0 ? hadTick : node.click === false) isTicked = false;
      else if (isNamed || (node.ticked > 0 && click && !hadTick)) isTicked = true;
      if (isTicked !== above || isNamed) ticks.push({ path: node.path, isTicked: isTicked! });
      if (node.ticked > 0) for (const child of node.children ?? []) visit(child, isTicked, click);
    };
    visit(this.root, undefined, undefined);
    return ticks;
  }
}

export function isFile({ children, marks }: TreeNode): boolean {
  return !children && !(marks & (MARK.link | MARK.folder));
}

function newNode(name: string, path: string, parent: TreeNode | undefined, isFolder: boolean): TreeNode {
  const node: TreeNode = {
    name,
    path,
    parent,
    children: isFolder ? [] : undefined,
    marks: 0,
    size: 0,
    leaves: 0,
    ticked: 0,
    tickedAtStart: 0,
    counts: isFolder ? {} : undefined,
    click: undefined,
    isOpen: undefined,
  };
  parent?.children?.push(node);
  return node;
}

function countLeaf(leaf: TreeNode, size: number, marks: number): void {
  const notable = marks === 0 ? [] : NOTABLE.filter((mark) => hasMark(marks, mark));
  for (let node: TreeNode | undefined = leaf; node; node = node.parent) {
    node.marks |= node === leaf ? marks : notable.reduce((sum, mark) => sum | MARK[mark], 0);
    node.size += size;
    node.leaves++;
    if (!(marks & MARK.unticked)) node.ticked = ++node.tickedAtStart;
    if (node.counts) for (const mark of notable) node.counts[mark] = (node.counts[mark] ?? 0) + 1;
  }
}

/** An excluded file is missing from the earlier version too, but that is no news. */
function hasMark(marks: number, mark: Notable): boolean {
  return (marks & MARK[mark]) !== 0 && !(mark === 'new' && marks & MARK.unticked);
}

/** Returns how many leaves at or below a node have a mark. */
export function countOf({ counts, marks }: TreeNode, mark: Notable): number {
  return counts ? (counts[mark] ?? 0) : Number(hasMark(marks, mark));
}

function rankOf(node: TreeNode): number {
  const index = node.marks === 0 ? -1 : NOTABLE.findIndex((mark) => countOf(node, mark) > 0);
  return index < 0 ? NOTABLE.length : index;
}

function compareNodes(a: TreeNode, b: TreeNode): number {
  return rankOf(a) - rankOf(b) || Number(!a.children) - Number(!b.children) || NAME_ORDER.compare(a.name, b.name);
}

/** If all its leaves have a mark, the row of the folder says enough. */
function opensByItself(node: TreeNode): boolean {
  const hidesNews = NOTABLE.some((mark) => countOf(node, mark) > 0 && countOf(node, mark) < node.leaves);
  return hidesNews && node.children!.length <= MAX_OPENED_ROWS;
}
