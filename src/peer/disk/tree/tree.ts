import type { Manifest } from '../../base/manifest/manifest.ts';

/** What a folder has besides its files: all its folders, each before those inside it, and its links. */
export type Tree = Pick<Manifest, 'folders' | 'links'>;

/** Something of the source that its copy lacks. */
export interface NotCopied {
  /** Inside the content's folder, with slashes; empty for that folder itself. */
  readonly path: string;
  readonly what: 'link' | 'folder' | 'mode' | 'time';
  readonly reason: string;
  /** Only for a link that is there: the paths that it leads to or through, and that are not chosen. */
  readonly targets?: string[] | undefined;
  /** The number of further paths that it stands for. */
  readonly more?: number;
}
