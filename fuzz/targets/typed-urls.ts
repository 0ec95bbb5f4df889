import assert from 'node:assert/strict';
import { listedDigest, statedDigest } from '../../src/peer/urls/digests.ts';
import { fileNameOf, namesIn, parseUrl } from '../../src/peer/urls/typed-url.ts';
import { UrlError } from '../../src/peer/urls/url-error.ts';
import { anyText, exactBytes } from '../odd-values.ts';
import type { Target } from '../target.ts';

const DIGEST = /^[0-9a-f]{64}$/;

/** The URL of a file, the two headers that may state its digest, and a list of digests, one a line. */
export const typedUrls: Target = {
  name: 'typed-urls',
  covers: ['peer/urls/typed-url.ts', 'peer/urls/digests.ts'],
  refusals: [UrlError],
  tokens: ['/', '..', '%2e', '%2f', '%5c', '%00', '%ff', '?', '#', '\n', ' *', 'sha-256=:', 'SHA256 (', ') = '],
  sample(random) {
    const digest = Buffer.from(exactBytes(random, 32));
    const hex = digest.toString('hex');
    const name = random.pick(['model.bin', anyText(random).toWellFormed()]);
    const lines = [
      `https://example.org/files/${encodeURIComponent(name)}`,
      random.pick(['', `"${hex}"`]),
      `sha-256=:${digest.toString('base64')}:`,
      random.pick([`${hex}  ${name}`, `SHA256 (files/${name}) = ${hex}`]),
    ];
    return Buffer.from(lines.join('\n'));
  },
  check(input) {
    const [text, linked, repr, ...list] = Buffer.from(input).toString().split('\n');
    const stated = statedDigest({ headers: { 'x-linked-etag': linked, 'repr-digest': repr }, redirects: [] });
    if (stated !== undefined) assert.match(stated, DIGEST);
    const url = parseUrl(text);
    if (!/^https?:$/.test(url.protocol)) return;
    assert.doesNotMatch(fileNameOf(url), /^\.{0,2}$|[/\0]/);
    assert.match(listedDigest(list.join('\n'), namesIn(url), 'the list'), DIGEST);
  },
};
