import type { Attributes } from '../../base/manifest/manifest.ts';

/** What a folder has besides its files: its folders, each before those inside it, and its links. */
export interface Tree {
  readonly folders: readonly TreeFolder[];
  readonly links: readonly TreeLink[];
}

/** See `ManifestFolder`. Only a manifest has modes and times. */
export interface TreeFolder extends Partial<Attributes> {
  readonly path: readonly string[];
}

/** See `ManifestLink`. */
export interface TreeLink {
  readonly path: readonly string[];
  readonly target: string;
  readonly mtimeUs?: number;
}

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
