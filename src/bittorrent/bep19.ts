// BEP 19: web seeds. The `url-list` of a torrent names web servers that have its files.

import { BencodeDictionary, type BencodeValue, decodeDictionary } from './bencode.ts';
import { percentEncode } from './percent-encoding.ts';

/** Distributions list about 400 mirrors. */
export const MAX_WEB_SEEDS = 5_000;
export const MAX_WEB_SEED_URL_BYTES = 2048;

export interface WebSeedList {
  /** Distinct HTTP and HTTPS URLs, at most MAX_WEB_SEEDS. */
  readonly webSeeds: readonly string[];
  /** The number of further URLs that the limit has left out. */
  readonly omittedWebSeeds: number;
}

/** Reads a `url-list`, which may be a single string. Skips entries that are no web addresses, such as FTP. */
export function readWebSeeds(list: BencodeValue | undefined): WebSeedList {
  const urls = new Set<string>();
  let omittedWebSeeds = 0;
  for (const entry of Array.isArray(list) ? list : [list]) {
    if (!(entry instanceof Uint8Array) || entry.length > MAX_WEB_SEED_URL_BYTES) continue;
    const url = webUrl(new TextDecoder().decode(entry));
    if (url === undefined || urls.has(url)) continue;
    if (urls.size < MAX_WEB_SEEDS) urls.add(url);
    else omittedWebSeeds++;
  }
  return { webSeeds: [...urls], omittedWebSeeds };
}

/** Returns an HTTP or HTTPS URL in its normal form; undefined for any other text, and for a URL that is too long. */
export function webUrl(text: string): string | undefined {
  const url = URL.parse(text);
  const isWeb = url?.protocol === 'http:' || url?.protocol === 'https:';
  return isWeb && url.href.length <= MAX_WEB_SEED_URL_BYTES ? url.href : undefined;
}

/**
 * Returns the path of each file below a web seed, escaped for a URL. These are the torrent's own bytes: the names on our disk may have
 * been repaired or chosen by the user.
 * @param infoBytes an info dictionary that `parseInfo` accepts
 */
export function webPaths(infoBytes: Uint8Array): string[] {
  const paths: string[] = [];
  const take = (entry: BencodeValue) => {
    const forms = entry instanceof BencodeDictionary ? [entry.get('path.utf-8'), entry.get('path')] : [];
    paths.push(escaped(forms.find(Array.isArray) ?? []));
  };
  const items = { path: ['files'], take };
  const info = decodeDictionary(infoBytes, { lenient: true, maxValues: infoBytes.length, items });
  const name = escaped([[info.get('name.utf-8'), info.get('name')].find((each) => each instanceof Uint8Array)]);
  if (!Array.isArray(info.get('files'))) return [name];
  return name === '' ? paths : paths.map((path) => `${name}/${path}`);
}

/**
 * Returns the URL of a file at a web seed. The seed of a single file is that file, unless it ends with a slash.
 * @param path from `webPaths`
 */
export function webSeedUrl(seed: string, path: string, isFolder: boolean): URL {
  const url = new URL(seed);
  if (url.pathname.endsWith('/')) url.pathname += path;
  else if (isFolder) url.pathname += `/${path}`;
  return url;
}

/** A slash within a name separates folders. Names that would lead out of the seed's folder are left out. */
function escaped(names: readonly (BencodeValue | undefined)[]): string {
  return names
    .flatMap((name) => (name instanceof Uint8Array ? percentEncode(name).split('%2F') : []))
    .filter((name) => name !== '' && name !== '.' && name !== '..')
    .join('/');
}
