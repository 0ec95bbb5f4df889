import type { SourceChoices } from '../../peer/disk/tree/source.ts';

/** What a command says about the files of a folder. Layers pass it on whole, and only the scan reads its fields. */
export type FolderChoices = Omit<SourceChoices, 'named'>;

/** Returns only that section of some options, for a request or a stored record. */
export function folderChoicesOf({ exclude, include, ticks, remembered, followLinks }: FolderChoices): FolderChoices {
  return { exclude, include, ticks, remembered, followLinks };
}
