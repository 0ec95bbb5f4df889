import { isWebUrl } from '../../../sharing/items/get/torrent-path.ts';
import { printError } from '../../terminal/output.ts';
import { limitsOf } from '../seeding-lines.ts';
import type { GetOptions as TypedOptions } from './get-options.ts';
import type { UrlOptions } from './url-options.ts';

/** The options of `get`, with those for URLs read and checked. */
export type GetOptions = Omit<TypedOptions, keyof UrlOptions> & UrlOptions;

/** Otherwise typed limits are a mistake, and those of a variable or a configuration file do not apply. */
export function canHaveLimits({
  seed,
  follow,
  previous,
  share,
}: Pick<GetOptions, 'seed' | 'follow' | 'previous' | 'share'>): boolean {
  return seed && !follow && !previous && !share;
}

/** Returns what the peer needs of them. */
export function choicesOf({ output: folder, peer: peers, files, sequential, overwrite, ...rest }: GetOptions) {
  const { update, previous, follow, atomic, publisher, sha256, headers, share, name: saveAs } = rest;
  const versions = { update, previous, follow, atomic, publisher };
  const seedingLimits = canHaveLimits(rest) ? limitsOf(rest) : undefined;
  return { folder, saveAs, peers, files, sequential, overwrite, ...versions, sha256, headers, share, seedingLimits };
}

/**
 * Reads a list of digests only once for several URLs.
 * @returns a function that gives the options for one of them, or throws BAD_DIGEST
 * @throws as `listedDigests`
 */
export async function optionsForEach(
  wanted: readonly string[],
  options: GetOptions,
): Promise<(text: string) => GetOptions> {
  const { sha256: list, headers, timeout: timeoutMs, host, interface: interfaces } = options;
  if (list === undefined || wanted.length === 1) return () => options;
  // Only the background peer knows from which address its requests must leave.
  if (options.background && isWebUrl(list)) return () => options;
  const { listedDigests } = await import('../../../sharing/items/get/listed-digests.ts');
  const onWarning = (message: string) => printError(`swarmkeeper: ${message}`);
  const digestOf = await listedDigests(list, wanted, { headers, timeoutMs, onWarning, host, interfaces });
  return (url) => ({ ...options, sha256: digestOf(url) });
}
