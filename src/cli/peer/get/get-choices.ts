import type { GetOptions as TypedOptions } from './get-options.ts';
import type { UrlOptions } from './url-options.ts';

/** The options of `get`, with those for URLs read and checked. */
export type GetOptions = Omit<TypedOptions, keyof UrlOptions> & UrlOptions;

/** Returns what the peer needs of them. */
export function choicesOf({ output: folder, peer: peers, files, sequential, overwrite, ...rest }: GetOptions) {
  const { update, previous, follow, atomic, publisher, sha256, headers, share } = rest;
  const versions = { update, previous, follow, atomic, publisher };
  return { folder, peers, files, sequential, overwrite, ...versions, sha256, headers, share };
}
