// `FileStamp.changed`: the times of a file when this peer last inspected it, after a mark if another program had
// changed it by then.

/** The file of an unfinished download was changed. The mark stays until the store has decided whose the file is. */
export const EDITED = 'edited ';
/** A form of EDITED for a file that has lost verified bytes, or was complete. See `FileEdits.isProtected`. */
export const PROTECTED = `${EDITED}protected `;
/**
 * The user has moved, deleted or edited a file of a finished download. The mark stays until the file is right again, or
 * asked for.
 */
export const USER_MODIFIED = 'taken ';

export function markIn(stamp: string | undefined): typeof EDITED | typeof USER_MODIFIED | undefined {
  return stamp?.startsWith(EDITED) ? EDITED : stamp?.startsWith(USER_MODIFIED) ? USER_MODIFIED : undefined;
}

/**
 * Returns whether the disk still matches the record. No program can write to a file and keep its times.
 * @param changed `FileState.changed`; undefined if there is no file
 * @returns `marked` if it matches, but another program had changed the file before it was recorded
 */
export function compareStamp(stamp: string | undefined, changed: string | undefined): 'same' | 'marked' | 'changed' {
  if (stamp === changed) return 'same';
  const mark = stamp?.startsWith(PROTECTED) ? PROTECTED : markIn(stamp);
  return mark && stamp === mark + (changed ?? '') ? 'marked' : 'changed';
}
