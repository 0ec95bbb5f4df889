import type { ContentFile } from '../../../bittorrent/content-layout.ts';

/** The paths of a version's files, as in a `Change`. */
export interface FilePaths {
  /** By file index; '' for what is not stored on the disk. */
  readonly paths: readonly string[];
  /** The index of each path. */
  readonly indexes: ReadonlyMap<string, number>;
}

type Names = ContentFile['path'];

/** By the names of the first file. Versions with the same files share their lists of names (`KnownLists`), and so these too. */
const known = new WeakMap<Names, FilePaths & { readonly names: readonly (Names | undefined)[] }>();

export function filePathsOf(files: readonly ContentFile[]): FilePaths {
  const names = files.map(({ kind, path }) => (kind === 'file' ? path : undefined));
  const first = names.find((each) => each !== undefined);
  const earlier = first && known.get(first);
  if (earlier?.names.length === names.length && names.every((each, at) => each === earlier.names[at])) return earlier;
  const paths = names.map((each) => each?.join('/') ?? '');
  const indexes = new Map<string, number>();
  for (const [index, path] of paths.entries()) if (path !== '') indexes.set(path, index);
  if (first) known.set(first, { paths, indexes, names });
  return { paths, indexes };
}
