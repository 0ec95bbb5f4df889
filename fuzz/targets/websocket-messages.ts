import assert from 'node:assert/strict';
import { MAX_MEMBER_MESSAGE_BYTES } from '../../src/cluster/engine/message-flow.ts';
import { KIND_BROWSERS } from '../../src/tracker/base/messages/forward-messages.ts';
import { ClientMessageError, parseClientMessage } from '../../src/tracker/front-ends/websocket/client-messages.ts';
import {
  decodeRecords,
  encodeRecord,
  type InstanceRecord,
} from '../../src/tracker/front-ends/websocket/instance-messages.ts';
import {
  announceOf,
  answerOf,
  FILM,
  idOf,
  TestBrowser,
  TestSwitchboards,
} from '../../src/tracker/front-ends/websocket/testing/test-browsers.ts';
import { anyList, anyText, spoil, type Tree } from '../odd-values.ts';
import type { Target } from '../target.ts';

/** The JSON of WebTorrent clients, and the records in which instances pass it on. */
export const websocketMessages: Target = {
  name: 'websocket-messages',
  covers: ['tracker/front-ends/websocket/client-messages.ts', 'tracker/front-ends/websocket/instance-messages.ts'],
  refusals: [ClientMessageError, RangeError],
  tokens: ['"__proto__":', 'null', '1e999', '\\ud800', '\\n', '"answer":{"sdp":""},', '"event":"stopped",', '[['],
  sample(random) {
    if (random.integer(0, 3) === 0) {
      const records: InstanceRecord[] = [
        { type: 'hello', wantsHello: true },
        { type: 'counts', infoHash: FILM, counts: { seeders: 1, leechers: 2, completed: 3 } },
        { type: 'offers', infoHash: FILM, audience: 'leechers', offers: ['{}', '{"a":"é"}'] },
        { type: 'answer', infoHash: FILM, toPeerId: idOf('other'), answer: '{}' },
      ];
      return messageOf(anyList(random, 4, () => random.pick(records)));
    }
    const message = random.pick([
      announceOf('a', random.integer(0, 12), { event: random.pick(['started', 'completed', 'stopped', 'paused']) }),
      announceOf('a', 0, { left: 0, offers: [{ offer_id: idOf('x'), offer: { sdp: anyText(random) } }] }),
      answerOf('a', { info_hash: FILM, peer_id: idOf('other'), offer_id: idOf('x') }),
      { action: 'scrape', info_hash: random.pick<unknown>([FILM, [FILM, idOf('b')]]) },
    ]);
    return Buffer.from(JSON.stringify(spoil(message as Tree, random, 0.02)));
  },
  check(input) {
    if (input[0] === KIND_BROWSERS) {
      const records = decodeRecords(input);
      assert.deepEqual(decodeRecords(messageOf(records)), records);
      return;
    }
    const message = parseClientMessage(Buffer.from(input).toString());
    if (message.type === 'announce' && message.offers.length > 0) {
      const record = { type: 'offers', infoHash: message.infoHash, audience: 'all', offers: message.offers } as const;
      assert.deepEqual(decodeRecords(messageOf([record])), [record]);
      assert.ok(messageOf([record]).length <= MAX_MEMBER_MESSAGE_BYTES);
    }
    // These browsers parse all that they get.
    const [board] = new TestSwitchboards(1).boards;
    const [sender, other] = [new TestBrowser(board), new TestBrowser(board)];
    sender.send(announceOf('a'));
    other.send(announceOf('other'));
    board.receive(sender, message, () => true);
    for (const relayed of other.relayed) {
      assert.match(Object.keys(relayed).join(), /^action,info_hash,peer_id,offer_id,(offer|answer)$/);
    }
    for (const browser of [sender, other]) board.leave(browser);
    assert.equal(board.peers, 0);
  },
};

function messageOf(records: readonly InstanceRecord[]): Buffer {
  return Buffer.concat([Buffer.of(KIND_BROWSERS), ...records.map(encodeRecord)]);
}
