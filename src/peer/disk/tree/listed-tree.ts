import type { Steps } from '../../../runtime/steps.ts';
import { MAX_HOPS } from './source-links.ts';

/** A file, folder or link of a `ListedTree`. */
export interface TreeNode {
  /** Inside the content's folder, with slashes. */
  readonly path: string;
  readonly folder: TreeNode | undefined;
  /** Of a link. */
  target?: string | undefined;
  /** Of a folder, by name. */
  entries?: Map<string, TreeNode>;
}

/** Where a link leads. */
export interface LinkWay {
  /** The other links that it passes; fewer than `MAX_HOPS`. */
  readonly links: readonly TreeNode[];
  /** A file or folder. */
  readonly end: TreeNode;
}

/** Follows links through a list of a content's entries, without the disk. Each link is followed once. */
export class ListedTree {
  readonly #top: TreeNode = { path: '', folder: undefined };
  readonly #ways = new Map<TreeNode, LinkWay | undefined>();

  /** Adds an entry and the folders above it. Add all before the first `follow`. @param target of a link */
  add(path: readonly string[], target?: string): void {
    let folder = this.#top;
    for (const name of path) {
      folder.entries ??= new Map();
      const entry = folder.entries.get(name) ?? { path: folder.path ? `${folder.path}/${name}` : name, folder };
      folder.entries.set(name, entry);
      folder = entry;
    }
    folder.target = target;
  }

  /** Returns undefined unless the path has a link that leads to a listed file or folder. */
  *follow(path: readonly string[]): Steps<LinkWay | undefined> {
    let link: TreeNode | undefined = this.#top;
    for (const name of path) link = link?.entries?.get(name);
    return link?.target === undefined ? undefined : yield* this.#follow(link, MAX_HOPS);
  }

  *#follow(link: TreeNode, hopsLeft: number): Steps<LinkWay | undefined> {
    if (this.#ways.has(link) || hopsLeft === 0) return this.#ways.get(link);
    // A circle ends here.
    this.#ways.set(link, undefined);
    yield;
    const links: TreeNode[] = [];
    let end = link.folder;
    for (const name of link.target!.split('/')) {
      if (name === '' || name === '.') continue;
      end = name === '..' ? end?.folder : end?.entries?.get(name);
      if (end?.target === undefined) continue;
      const next = yield* this.#follow(end, hopsLeft - 1);
      if (!next) return undefined;
      links.push(end, ...next.links);
      if (links.length >= MAX_HOPS) return undefined;
      end = next.end;
    }
    const way = end && { links, end };
    this.#ways.set(link, way);
    return way;
  }
}
