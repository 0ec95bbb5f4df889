import assert from 'node:assert/strict';
import { readDnsMessage } from '../../src/net/discovery/dns-message.ts';
import {
  encodeNotice,
  MAX_NOTICE_BYTES,
  NOTICE_ID_BYTES,
  parseNotice,
  SENDER_BYTES,
} from '../../src/net/discovery/mdns-notice.ts';
import {
  encodeNeighbourMessage,
  firstThatFit,
  parseNeighbourMessage,
  shortened,
} from '../../src/peer/discovery/local/neighbour-messages.ts';
import { anyList, anyText, exactBytes } from '../odd-values.ts';
import { assertSameAgain } from '../round-trip.ts';
import type { Target } from '../target.ts';

const DOMAIN = '_x._udp.local';

/** What peers tell each other about names, sha1s and lists: inside multicast DNS, or alone as a page of a list. */
export const neighbourMessages: Target = {
  name: 'neighbour-messages',
  covers: ['net/discovery/mdns-notice.ts', 'peer/discovery/local/neighbour-messages.ts'],
  refusals: [],
  tokens: ['i-1e', 'i65536e', 'i9007199254740993e', '1:cl', '1:h20:', 'le'],
  sample: (random) => {
    const sha1 = () => Buffer.from(exactBytes(random, 20)).toString('hex');
    const senders = () => anyList(random, 3, () => Buffer.from(exactBytes(random, SENDER_BYTES)).toString('hex'));
    const text = () => shortened(anyText(random).toWellFormed(), 60);
    const content = () => {
      const sharedAt = random.chance(0.5) ? null : random.integer(0, 2 ** 31);
      return { sha1: sha1(), name: text(), size: random.integer(0, 2 ** 31), isComplete: random.chance(0.5), sharedAt };
    };
    const data = encodeNeighbourMessage({
      machine: text(),
      name: text(),
      port: random.integer(0, 65_535),
      has: anyList(random, 3, sha1),
      wants: anyList(random, 3, sha1),
      [random.pick(['known', 'called', 'gone'])]: senders(),
      isRepeat: random.chance(0.5),
      ...firstThatFit(anyList(random, 8, content), 300),
    });
    if (random.chance(0.5)) return data;
    const kind = random.pick(['question', 'answer'] as const);
    const address = random.pick([undefined, 'fd00::1']);
    return encodeNotice({ kind, topic: 'name', id: exactBytes(random, NOTICE_ID_BYTES), data, address }, DOMAIN);
  },
  check(input) {
    const packet = readDnsMessage(input);
    const data = (packet && parseNotice(packet, DOMAIN)?.data) ?? input;
    const message = parseNeighbourMessage(data);
    if (!message) return;
    assert.ok(data.length <= MAX_NOTICE_BYTES);
    for (const port of [message.port, message.port6]) assert.ok(port === undefined || (port > 0 && port <= 65_535));
    for (const { sha1, name, size, sharedAt } of message.contents ?? []) {
      assert.match(sha1, /^[0-9a-f]{40}$/);
      assert.ok(name.isWellFormed() && Buffer.byteLength(name) <= 255 && Number.isSafeInteger(size) && size >= 0);
      new Date(sharedAt ?? 0).toISOString();
    }
    const again = encodeNeighbourMessage(message);
    if (again.length <= MAX_NOTICE_BYTES) assertSameAgain(parseNeighbourMessage(again), message);
  },
};
