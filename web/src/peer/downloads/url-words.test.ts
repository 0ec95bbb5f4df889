import assert from 'node:assert/strict';
import { test } from 'node:test';
import { formatPercent } from '../../formatting/numbers.ts';
import { commandForOthers, digestText, fetcherText, type WebView } from './url-words.ts';

const web = (told: Partial<WebView>) =>
  ({ url: 'https://example.org/a.bin', sha256: '9f', digestFrom: 'download', isShared: true, ...told }) as WebView;

test('the progress of the fetcher never exceeds the file, and is in bytes if the size is unknown', () => {
  assert.equal(fetcherText(250, 1_000), `fetches it: ${formatPercent(0.25)}`);
  assert.equal(fetcherText(9_000, 1_000), `fetches it: ${formatPercent(1)}`);
  assert.equal(fetcherText(250, null), 'fetches it: 250 B');
});

test('a computed digest is not presented as a check', () => {
  assert.match(digestText(web({})), /none to compare/);
  assert.match(digestText(web({ digestFrom: 'server' })), /server stated/);
  assert.match(digestText(web({ digestFrom: null })), /downloads alone/);
});

test('other machines get a command only if they lack the digest and the file is shared', () => {
  assert.equal(commandForOthers(web({})), 'swarmkeeper get https://example.org/a.bin --sha256 9f --share');
  assert.equal(commandForOthers(web({ digestFrom: 'user' })), undefined);
  assert.equal(commandForOthers(web({ isShared: false })), undefined);
});

test('a shell takes the URL in the command as one word', () => {
  const url = "https://example.org/it's;$(a)";
  assert.equal(commandForOthers(web({ url })), "swarmkeeper get 'https://example.org/it%27s;$(a)' --sha256 9f --share");
});
