// Where the SHA-256 of a file comes from: the user, or this machine's own request. All digests are in lower-case hex.

import type { IncomingHttpHeaders } from 'node:http';
import { UrlError } from './url-error.ts';

/** `SHA256 (NAME) = DIGEST`, as BSD and OpenSSL write it. */
const TAGGED_LINE = /^\\?SHA2?-?256 ?\((?<name>.*)\) ?= ?(?<digest>[0-9a-f]{64})$/i;
/** `DIGEST  NAME`, as `sha256sum` writes it. PowerShell puts the algorithm in front. */
const PLAIN_LINE = /^(?:SHA256\s+|sha256:|\\)?(?<digest>[0-9a-f]{64})(?:\s+\*?(?<name>.*))?$/i;

/**
 * Returns the digest that a server states for the whole file. Hugging Face has it on its redirect. An `ETag` never
 * counts, even if it looks like one.
 */
export function statedDigest(reply: {
  readonly headers: IncomingHttpHeaders;
  readonly redirects: readonly IncomingHttpHeaders[];
}): string | undefined {
  const linked = [...reply.redirects, reply.headers].map((each) =>
    /^"?([0-9a-f]{64})"?$/i.exec(`${each['x-linked-etag']}`),
  );
  // RFC 9530. On a redirect, it would describe the redirect's own body.
  const repr = /(?:^|,)\s*sha-256=:([A-Za-z0-9+/]{43}=):/.exec(`${reply.headers['repr-digest']}`);
  return linked.find(Boolean)?.[1].toLowerCase() ?? (repr ? Buffer.from(repr[1], 'base64').toString('hex') : undefined);
}

/**
 * Finds a file in a list such as `SHA256SUMS`. The line whose path has the longest common end with the URL's counts.
 * @param names of the URL's path
 * @param called the list's name in messages
 * @throws {UrlError} BAD_DIGEST
 */
export function listedDigest(text: string, names: readonly string[], called: string): string {
  const lines = text.split(/[\r\n]+/).flatMap((line) => parseLine(line.trim()) ?? []);
  if (lines.length === 0)
    throw new UrlError('BAD_DIGEST', `${called} has no SHA-256; give a file as sha256sum writes it`);
  if (lines.length === 1 && ['', '-', 'stdin'].includes(lines[0].name)) return lines[0].digest;
  const ranked = lines.map(({ digest, name }) => ({ digest, rank: rankOf(name, names) }));
  const best = ranked.reduce((most, { rank }) => Math.max(most, rank), 0);
  const digests = new Set(ranked.filter(({ rank }) => rank === best).map(({ digest }) => digest));
  const name = JSON.stringify(names.at(-1) ?? '');
  if (best === 0) throw new UrlError('BAD_DIGEST', `${called} has no line for ${name}; give the digest itself`);
  if (digests.size > 1)
    throw new UrlError('BAD_DIGEST', `${called} has several digests for ${name}; give the right one`);
  return [...digests][0];
}

function parseLine(line: string): { digest: string; name: string } | undefined {
  const fields = (TAGGED_LINE.exec(line) ?? PLAIN_LINE.exec(line))?.groups;
  return fields && { digest: fields.digest.toLowerCase(), name: fields.name ?? '' };
}

/** 0 if the path names another file. A path that is all in the URL beats one with other folders. */
function rankOf(path: string, names: readonly string[]): number {
  const listed = path.split(/[/\\]/).filter((name) => name !== '' && name !== '.');
  let common = 0;
  while (common < listed.length && listed.at(-1 - common)?.normalize() === names.at(-1 - common)?.normalize()) common++;
  return common === 0 ? 0 : 2 * common + Number(common === listed.length);
}
