import type { Manifest } from '../manifest/manifest.ts';

/** What a folder has besides its files: all its folders, each before those inside it, and its links. */
export type Tree = Pick<Manifest, 'folders' | 'links'>;
