// The part of a preview that describes its files. `PreviewSchema` describes the fields.

import type { TreeDifferences } from '../../../../peer/base/manifest/compare-manifests.ts';
import { MARK } from '../../../base/limits.ts';
import type { Leaf } from './file-tree.ts';

/** Paths that one list of a preview names. */
const MAX_LISTED = 200;

export interface FirstPaths {
  readonly count: number;
  readonly paths: string[];
}

export interface PreviewFiles {
  readonly size: number;
  readonly files: FirstPaths;
  readonly secrets: FirstPaths;
  readonly received: FirstPaths;
  readonly changes: Record<keyof TreeDifferences, FirstPaths> | null;
}

export interface FileFacts {
  /** Stands for the empty path of a single file. */
  readonly name: string;
  readonly differences?: TreeDifferences | undefined;
}

/** Sums up the ticked leaves. */
export function describeFiles(leaves: readonly Leaf[], { name, differences }: FileFacts): PreviewFiles {
  const listed = (paths: readonly string[]): FirstPaths => ({
    count: paths.length,
    paths: paths.slice(0, MAX_LISTED).map((each) => each || name),
  });
  const files = leaves.filter(({ marks }) => !(marks & (MARK.unticked | MARK.link | MARK.folder)));
  const marked = (mark: number) => files.filter(({ marks }) => marks & mark).map(({ path }) => path);
  return {
    size: files.reduce((sum, { size }) => sum + size, 0),
    files: listed(files.map(({ path }) => path)),
    secrets: listed(marked(MARK.secret)),
    received: listed(marked(MARK.received)),
    changes: differences
      ? { added: listed(differences.added), changed: listed(differences.changed), removed: listed(differences.removed) }
      : null,
  };
}
