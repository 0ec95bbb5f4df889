import assert from 'node:assert/strict';
import dns, { type Answer, type RecordType } from 'dns-packet';
import { recordsOf, ServiceResponder, servicesIn } from '../../src/net/discovery/service-discovery.ts';
import { ServiceResolver } from '../../src/net/discovery/service-resolver.ts';
import { anyList, anyText, exactBytes } from '../odd-values.ts';
import type { Target } from '../target.ts';

const TYPE = '_x._udp';
const SERVICE = { type: TYPE, name: 'é', port: 1, text: ['a=1'] };
const NAMES = [`a.${TYPE}.local`, `é.${TYPE}.local`, `${TYPE}.local`, 'swarmkeeper-192-0-2-1.local'];
/** The numbers of all types for which the library has a decoder of its own. */
const DECODED = [1, 2, 5, 6, 10, 12, 13, 15, 16, 17, 28, 33, 35, 39, 41, 43, 44, 46, 47, 48, 50, 52, 257];
const LONGEST_REPLY = 512;

/** Messages of multicast DNS. */
export const serviceRecords: Target = {
  name: 'service-records',
  covers: ['net/discovery/service-discovery.ts', 'net/discovery/service-resolver.ts'],
  refusals: [],
  sample: (random) => {
    const record = () => {
      const name = random.pick(NAMES);
      const answer = random.pick<Answer>([
        { name, type: 'SRV', data: { port: random.integer(0, 65_535), target: random.pick(NAMES) } },
        { name, type: 'TXT', data: anyList(random, 3, () => anyText(random).slice(0, 60)) },
        { name, type: 'PTR', ttl: random.integer(0, 200), data: random.pick(NAMES) },
      ]);
      const data = Buffer.from(exactBytes(random, random.integer(0, 40)));
      // The encoder writes the data of an unknown type as it is, and the decoder reads it by the type's number.
      return random.chance(0.7)
        ? answer
        : ({ name, type: `UNKNOWN_${random.pick(DECODED)}`, data } as unknown as Answer);
    };
    const types = ['PTR', 'SRV', 'TXT', 'A', 'AAAA', 'ANY'] as RecordType[];
    return dns.encode({
      id: random.integer(0, 65_535),
      type: random.pick(['query', 'response'] as const),
      questions: anyList(random, 4, () => ({ name: random.pick(NAMES), type: random.pick(types) })),
      answers: anyList(random, 4, record),
      additionals: anyList(random, 2, record),
    });
  },
  check(input) {
    const resolved = new ServiceResolver(TYPE, () => {}).receive(input, '192.0.2.1');
    for (const { port, name, text } of [...servicesIn(recordsOf(input), TYPE), ...resolved]) {
      assert.ok(port > 0 && port <= 65_535);
      assert.ok([name, ...text].every((each) => typeof each === 'string'));
    }
    for (const isUnicast of [true, false]) {
      const reply = new ServiceResponder(SERVICE, '192.0.2.1').answer(input, isUnicast, 0);
      if (!reply) continue;
      assert.ok(reply.length <= LONGEST_REPLY);
      assert.equal(dns.decode(Buffer.from(reply)).questions?.length !== 0, isUnicast);
    }
  },
};
