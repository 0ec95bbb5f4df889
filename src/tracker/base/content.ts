// Import nothing here, so that the pages can bundle this file.

/**
 * The numbers in the list of contents, in the order in which they are shown. The API and its documentation, sorting,
 * `swarmkeeper contents` and the pages all follow from this declaration. `VALUES` in tables/select-contents.ts computes them.
 */
export const CONTENT_NUMBERS = {
  size: { title: 'Size', unit: 'bytes', description: 'Total size in bytes, if known' },
  seeders: { title: 'Seeders', unit: 'count', description: 'Peers with a complete copy' },
  leechers: { title: 'Leechers', unit: 'count', description: 'Peers that are still downloading' },
  completed: { title: 'Completed', unit: 'count', description: 'Finished downloads so far' },
  sharedAt: { title: 'Shared', unit: 'time', description: 'When it was shared, if known' },
} as const;

export type ContentNumber = keyof typeof CONTENT_NUMBERS;
export const contentNumbers = Object.keys(CONTENT_NUMBERS) as ContentNumber[];

/** The type of a value with this unit. */
interface Units {
  bytes: number | null;
  count: number;
  /** Unix time, milliseconds. */
  time: number | null;
}

export type Content = {
  /** The info-hash, 40 hexadecimal digits. */
  readonly sha1: string;
  readonly name: string | null;
} & { readonly [N in ContentNumber]: Units[(typeof CONTENT_NUMBERS)[N]['unit']] };

export type ContentsSort = 'sha1' | 'name' | ContentNumber;
