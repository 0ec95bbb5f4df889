// Editors leave copies beside a file, often without the user's knowledge. Such a copy is as private as its original.

/** Backups, the unsaved text of Emacs, and the swap files of Vim. */
const COPY = /^(?:(.+)(?:~|\.bak|\.orig)|#(.+)#|\.(.+)\.sw[op])$/is;

/** Returns the names of the files that an editor may have copied to this one. Usually there are none. */
export function originalsOf(name: string): string[] {
  const [, backedUp, unsaved, swapped] = COPY.exec(name) ?? [];
  // Vim adds no second dot to a hidden file.
  if (swapped !== undefined) return [swapped, `.${swapped}`];
  return [backedUp, unsaved].filter((each) => each !== undefined);
}

/** @param path with slashes */
export function isEditorCopy(path: string): boolean {
  return COPY.test(path.slice(path.lastIndexOf('/') + 1));
}
