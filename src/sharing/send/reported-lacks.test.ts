import assert from 'node:assert/strict';
import { test } from 'node:test';
import { lacksInWords, lacksOf } from '../../peer/base/lacks.ts';
import { ChannelParser, encodeChannelMessage } from './channel/channel-messages.ts';
import { decodeOfferMessage, encodeOfferMessage } from './offer-messages.ts';
import { lacksField } from './reported-lacks.ts';

const token = new Uint8Array(8);
const REPORT = {
  kind: 'report',
  run: token,
  machine: token,
  instance: token,
  port: 65_535,
  alsoCalled: [],
  name: 'n'.repeat(63),
  calledAs: 'n'.repeat(63),
  state: 'done',
  bytesDone: 2 ** 40,
  bytesPerSecond: 0,
  savedAs: 's'.repeat(255),
};

function reported(lacks) {
  const sent = encodeChannelMessage({ kind: 'report', bytes: encodeOfferMessage({ ...REPORT, lacks }) });
  const [{ bytes }] = new ChannelParser().push(sent);
  return decodeOfferMessage('report', bytes).lacks;
}

test('a report of any number of links and folders fits into a message, with exact counts', () => {
  for (const length of [1, 56, 116, 4_000]) {
    const paths = Array(20).fill('p'.repeat(length));
    const kinds = ['link', 'folder', 'mode', 'link', 'time'];
    const lacks = reported(kinds.map((what) => ({ what, reason: '🦆'.repeat(99), count: 5_000, paths })));
    assert.deepEqual(
      lacks.map(({ what, count }) => `${count} ${what}`),
      ['10000 link', '5000 folder'],
    );
  }
});

test('a link whose path is too long for a report is still counted', () => {
  const lacks = reported([{ what: 'link', reason: 'no links', count: 1, paths: ['p'.repeat(500)] }]);
  assert.equal(lacksInWords(lacks), 'lacks 1 link (no links)');
});

test("a stranger's list is bounded, and stays one line of text", () => {
  const text = Buffer.from('\x1b[2J\n1234 5678');
  const group = [Buffer.from('link'), 3, Buffer.concat(Array(99).fill(text)), ...Array(99).fill(text)];
  const fromReport = lacksField('').read([7, [], [text, 1, text], ...Array(9).fill(group)]);
  const fromTorrent = lacksOf({ info: { withheld: Array(9_999).fill(`${text}`.repeat(9_999)) } });
  assert.ok(JSON.stringify(fromReport).length < 1_000);
  assert.ok(JSON.stringify(fromTorrent).length < 32_000);
  for (const lacks of [fromReport, fromTorrent]) assert.doesNotMatch(lacksInWords(lacks), /\p{Cc}|\d \d/u);
});
