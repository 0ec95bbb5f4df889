// Finds the nodes of a table by their folder and the bytes of their name. A `Map` of strings would take twenty times the
// memory.

import { KIND_FLAGS, NO_FOLDER, type Nodes, TOP } from './file-columns.ts';

/** A stranger chooses the names, and must not know which of them share a slot. */
const MULTIPLIER = Math.floor(Math.random() * 2 ** 32) | 1;
const EMPTY = -1;
/** In place of the `KIND_FLAGS` of a file. */
const FOLDER = -1;
const STORED = 0;

export class PathIndex {
  /** True if two stored files have one path, or one has that of a folder. */
  readonly hasClash: boolean;
  readonly #nodes: Nodes;
  /** Nodes, with linear probing. At least a third are empty. Of equal nodes, it has the first. */
  readonly #slots: Int32Array;

  constructor(nodes: Nodes) {
    const count = nodes.length + nodes.folderCount;
    const { names } = nodes;
    this.#nodes = nodes;
    this.#slots = new Int32Array(2 ** Math.ceil(Math.log2(1.5 * count + 2))).fill(EMPTY);
    let hasClash = false;
    for (let node = 0; node < count; node++) {
      const folder = nodes.folderOf(node);
      const kind = kindOf(nodes, node);
      const start = nodes.nameStart(node);
      const end = nodes.nameStart(node + 1);
      const slot = this.#slotOf(folder, kind, names, start, end);
      if (this.#slots[slot] === EMPTY) this.#slots[slot] = node;
      else hasClash ||= kind === STORED;
      if (kind === FOLDER) hasClash ||= this.#slots[this.#slotOf(folder, STORED, names, start, end)] !== EMPTY;
    }
    this.hasClash = hasClash;
  }

  /** Returns the index of a stored file. @param inside its names without the first */
  find(inside: readonly string[]): number | undefined {
    const folder = inside.length === 0 ? NO_FOLDER : this.findFolder(inside.slice(0, -1));
    return folder === undefined ? undefined : this.#findName(folder, STORED, inside.at(-1) ?? '');
  }

  /** Returns the number of a folder. @param inside its names without the first */
  findFolder(inside: readonly string[]): number | undefined {
    let folder = TOP;
    for (const name of inside) {
      const node = this.#findName(folder, FOLDER, name);
      if (node === undefined) return undefined;
      folder = node - this.#nodes.length;
    }
    return folder;
  }

  /** Returns the node in a folder that has the name and the kind of a node of another table; -1 if there is none. */
  findLike(folder: number, other: Nodes, node: number): number {
    const kind = kindOf(other, node);
    return this.#slots[this.#slotOf(folder, kind, other.names, other.nameStart(node), other.nameStart(node + 1))];
  }

  #findName(folder: number, kind: number, name: string): number | undefined {
    const bytes = Buffer.from(name);
    const node = this.#slots[this.#slotOf(folder, kind, bytes, 0, bytes.length)];
    return node === EMPTY ? undefined : node;
  }

  /** Returns the slot that has such a node, or the empty one where it belongs. */
  #slotOf(folder: number, kind: number, bytes: Uint8Array, start: number, end: number): number {
    const mask = this.#slots.length - 1;
    let hash = Math.imul(folder + 2, MULTIPLIER);
    for (let at = start; at < end; at++) hash = Math.imul(hash ^ (hash >>> 15) ^ bytes[at], MULTIPLIER);
    hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
    for (let slot = (hash ^ (hash >>> 13)) & mask; ; slot = (slot + 1) & mask) {
      const node = this.#slots[slot];
      if (node === EMPTY || isNode(this.#nodes, node, folder, kind, bytes, start, end)) return slot;
    }
  }
}

/** Returns whether a node lies in this folder, and has the name and the kind of a node of another table. */
export function isLike(nodes: Nodes, node: number, folder: number, other: Nodes, otherNode: number): boolean {
  const start = other.nameStart(otherNode);
  return isNode(nodes, node, folder, kindOf(other, otherNode), other.names, start, other.nameStart(otherNode + 1));
}

function kindOf(nodes: Nodes, node: number): number {
  return node < nodes.length ? nodes.flagsOf(node) & KIND_FLAGS : FOLDER;
}

function isNode(
  nodes: Nodes,
  node: number,
  folder: number,
  kind: number,
  bytes: Uint8Array,
  start: number,
  end: number,
): boolean {
  const own = nodes.nameStart(node);
  if (nodes.folderOf(node) !== folder || nodes.nameStart(node + 1) - own !== end - start) return false;
  const { names } = nodes;
  // Numbered names differ at the end.
  for (let at = end - start - 1; at >= 0; at--) if (names[own + at] !== bytes[start + at]) return false;
  return kindOf(nodes, node) === kind;
}
