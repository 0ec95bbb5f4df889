/** The index in MADE that stands for the folder of a content with several files. */
export const TOP_FOLDER = -1;

/** What the table MADE says about a file that this peer may write to. */
export interface MadeRecord {
  /** '' while the file is being created. */
  readonly identity: string;
  /**
   * - `made`: this peer created it.
   * - `found`: a partial download of another program. It is completed, but never deleted.
   * - `resumed`: this peer created a file there, and only the bytes show that this is the one.
   *
   * In the last two, only gaps are filled.
   */
  readonly origin: 'made' | 'found' | 'resumed';
  /** True if the file may have been replaced, on a disk whose identities would not show it. */
  readonly isUnproven: boolean;
}

/** Marks a file that stays the user's, whatever its name and its bytes: an edited part, or an added file. No file has this identity. */
export const GIVEN_BACK: MadeRecord = { identity: 'none', origin: 'found', isUnproven: false };

export function isGivenBack(record: MadeRecord | undefined): boolean {
  return record?.identity === GIVEN_BACK.identity;
}

export function madeAs(identity: string): MadeRecord {
  return { identity, origin: 'made', isUnproven: false };
}

/** The record of a file in which only gaps are filled. @param former the record of its path, if it may be that file */
export function filledAs(identity: string, former: MadeRecord | undefined, isUnproven = false): MadeRecord {
  return { identity, origin: former && former.origin !== 'found' ? 'resumed' : 'found', isUnproven };
}

export function formatRecord({ identity, origin, isUnproven }: MadeRecord): string {
  return `${isUnproven ? 'unproven ' : ''}${origin === 'made' ? '' : `${origin} `}${identity}`;
}

export function parseRecord(text: string): MadeRecord {
  // Almost all records are of this kind, and a large folder has one for each file.
  if (text.startsWith('born ')) return madeAs(text);
  const [, unproven, origin = 'made', identity] = /^(unproven )?(?:(found|resumed) )?(.*)$/s.exec(text)!;
  return { identity, origin: origin as MadeRecord['origin'], isUnproven: unproven !== undefined };
}
