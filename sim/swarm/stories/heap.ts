import { mkdtempDisposableSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { writeHeapSnapshot } from 'node:v8';

/** These lead to the other machines. */
const SIMULATION = /^(?:World|Process|Machine|Network|Program|Timeline|Lab|Site)$/;
/** These lead to everything. */
const ENGINE = /^(?:AsyncContextFrame|global.*|system \/ (?:NativeContext.*|SourceTextModule|ScopeInfo))$/;
/** These fill slowly, up to limits of their own. */
const BOUNDED = /^(?:RecentMap|TransferHistory)$/;
/** Compiled code grows as the engine optimises. */
const NOT_DATA = new Set(['code', 'object shape', 'synthetic']);
/** Classes, outer scopes, and a list that Node prunes only some time after a garbage collection. */
const NOT_OWNED = new Set(['__proto__', 'previous', '<symbol kDependantSignals>']);

/** Marks an object in a snapshot. */
class HeapRoot {
  target: object | undefined;
}

const root = new HeapRoot();

/** It must not wait, because simulated time would pass meanwhile. */
export function heapSnapshot() {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'swarmkeeper-heap-'));
  return JSON.parse(readFileSync(writeHeapSnapshot(join(folder.path, 'heap.json')), 'utf8'));
}

/** Returns the bytes that a peer holds, by kind of object. The variables of modules do not count: all peers share them. */
export function reachableBytes(peer: object): Map<string, number> {
  root.target = peer;
  const heap = new HeapGraph();
  root.target = undefined;
  const isModule = (node: number) => heap.heldBy(node).some((each) => /SourceTextModule/.test(heap.kindOf(each)));
  const isOutside = (node: number) => [SIMULATION, ENGINE, BOUNDED].some((kinds) => kinds.test(heap.kindOf(node)));
  const reached = new Set(heap.objectsOf(HeapRoot.name));
  const bytes = new Map<string, number>();
  for (const node of reached) {
    if (NOT_DATA.has(heap.typeOf(node)) || isOutside(node) || isModule(node)) continue;
    const kind = heap.kindOf(node);
    bytes.set(kind, (bytes.get(kind) ?? 0) + heap.field(node, 'self_size'));
    for (const each of heap.heldBy(node)) reached.add(each);
  }
  return bytes;
}

/** A snapshot of the heap. A node is its position in V8's flat array. */
class HeapGraph {
  readonly #heap = heapSnapshot();
  readonly #meta = this.#heap.snapshot.meta;
  readonly #firstEdges = new Map<number, number>();

  constructor() {
    const { node_fields: nodeFields, edge_fields: edgeFields } = this.#meta;
    for (let node = 0, edge = 0; node < this.#heap.nodes.length; node += nodeFields.length) {
      this.#firstEdges.set(node, edge);
      edge += this.field(node, 'edge_count') * edgeFields.length;
    }
  }

  field(node: number, name: string): number {
    return this.#heap.nodes[node + this.#meta.node_fields.indexOf(name)];
  }

  typeOf(node: number): string {
    return this.#meta.node_types[0][this.field(node, 'type')];
  }

  kindOf(node: number): string {
    return this.typeOf(node).includes('string') ? 'string' : this.#heap.strings[this.field(node, 'name')];
  }

  objectsOf(kind: string): Iterable<number> {
    return this.#firstEdges.keys().filter((node) => this.typeOf(node) === 'object' && this.kindOf(node) === kind);
  }

  /** Returns the nodes that it keeps alive. */
  heldBy(node: number): number[] {
    const { edges, strings } = this.#heap;
    const { edge_fields: fields, edge_types: types } = this.#meta;
    const held: number[] = [];
    for (let i = 0; i < this.field(node, 'edge_count'); i++) {
      const edge = this.#firstEdges.get(node)! + i * fields.length;
      const [typeIndex, name, target] = edges.slice(edge, edge + fields.length);
      const type = types[0][typeIndex];
      const isNamed = type !== 'element' && type !== 'hidden';
      if (type !== 'weak' && !(isNamed && NOT_OWNED.has(strings[name]))) held.push(target);
    }
    return held;
  }
}
