import assert from 'node:assert/strict';
import { linkPage } from '../../src/api/peer/links/link-page.ts';
import { formatLinkPath, parseLinkPath, TOKEN } from '../../src/api/peer/links/link-path.ts';
import type { Target } from '../target.ts';

const SOME_TOKEN = 'AbCdEfGhIjKlMnOpQrSt-w';
const PATHS = ['', 'big.iso', 'photos/a b/100% #1?.txt', 'grüße/<b>"x".html', '../../x'];
const markup = (page: string) => page.replaceAll(/[^<>"']/g, '');
const pageOf = (name: string) =>
  linkPage({ name, isFolder: false, fileCount: 1, size: 1, files: () => [{ path: name, size: 1 }] }, SOME_TOKEN, 0);

/** The targets of requests to a link, and the same text as a name on its page. */
export const linkPaths: Target = {
  name: 'link-paths',
  covers: ['api/peer/links/link-path.ts'],
  refusals: [],
  tokens: ['/', '..', '%', '%2F', '%00', '%c0%af', '%ED%A0%80', '?', 'after=', '&save', '%3Cscript%3E', '%0D%0A', '"'],
  sample: (random) =>
    Buffer.from(formatLinkPath(SOME_TOKEN, random.pick(PATHS)) + random.pick(['', '?after=500', '?save'])),
  check(input) {
    const asked = parseLinkPath(Buffer.from(input).toString('latin1'));
    if (asked === undefined) return;
    const { token, path = '', after } = asked;
    assert.match(token, TOKEN);
    assert.ok(Number.isSafeInteger(after) && after >= 0);
    const again = formatLinkPath(token, path);
    assert.match(again, /^[\w%./~-]+$/);
    assert.equal(parseLinkPath(again)?.path, path);
    assert.equal(markup(pageOf(path)), markup(pageOf('plain')));
  },
};
