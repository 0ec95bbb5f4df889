// How long the list of files in a torrent may be.

export interface ListLimits {
  /** Pad files count too. */
  readonly files: number;
  /** Of the whole torrent file. */
  readonly bytes: number;
}

export const LIST_LIMITS: ListLimits = { files: 2_000_000, bytes: 256 * 1024 * 1024 };
/** For a list that the user has not asked for, such as that of a preview. Pad files never push a list beyond it. */
export const SHORT_LIST_LIMITS: ListLimits = { files: 200_000, bytes: 16 * 1024 * 1024 };

export function isWithin(limits: ListLimits, { files, bytes }: ListLimits): boolean {
  return files <= limits.files && bytes <= limits.bytes;
}
