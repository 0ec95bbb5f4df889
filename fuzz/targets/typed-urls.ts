import assert from 'node:assert/strict';
import { DigestList } from '../../src/sharing/urls/digests/digest-list.ts';
import { typedDigest } from '../../src/sharing/urls/typed-digest.ts';
import { fileNameOf, namesIn, parseUrl } from '../../src/sharing/urls/typed-url.ts';
import { UrlError } from '../../src/sharing/urls/url-error.ts';
import { anyText, exactBytes } from '../odd-values.ts';
import type { Target } from '../target.ts';

const DIGEST = /^[0-9a-f]{64}$/;

/** The URL of a file in the first line, and then a digest or a list of digests. */
export const typedUrls: Target = {
  name: 'typed-urls',
  covers: ['sharing/urls/typed-url.ts', 'sharing/urls/typed-digest.ts', 'sharing/urls/digests/list-formats.ts'],
  refusals: [UrlError],
  tokens: ['/', '..', '%2e', '%2f', '%5c', '%00', '%ff', '?', '#', '\n', ' *', 'SHA256 (', ') = ', ':', '\0'],
  sample(random) {
    const digest = Buffer.from(exactBytes(random, 32));
    const hex = digest.toString('hex');
    const name = random.pick(['model.bin', anyText(random).toWellFormed()]);
    const list = random.pick([
      `${hex}  ${name}`,
      `SHA256 (files/${name}) = ${digest.toString('base64')}`,
      `sha256-${digest.toString('base64')}`,
    ]);
    return Buffer.from(
      `https://example.org/files/${encodeURIComponent(name)}${random.pick(['', '?download=true'])}\n${list}`,
    );
  },
  check(input) {
    const [text, ...lines] = Buffer.from(input).toString().split('\n');
    const list = lines.join('\n');
    const typed = typedDigest(list);
    if (typed !== undefined) assert.match(typed, DIGEST);
    const url = parseUrl(text);
    if (!/^https?:$/.test(url.protocol)) return;
    assert.doesNotMatch(fileNameOf(url), /^\.{0,2}$|[/\0]/);
    assert.match(new DigestList(list, 'the list').digestOf(namesIn(url)), DIGEST);
  },
};
