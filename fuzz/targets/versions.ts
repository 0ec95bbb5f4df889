import assert from 'node:assert/strict';
import { testVersion } from '../../src/peer/base/versions/testing/test-versions.ts';
import { encodeVersion, parseVersion, uncheckedVersion } from '../../src/peer/base/versions/version.ts';
import { ContentVersion } from '../../src/peer/swarm/versions/content-version.ts';
import { MAX_INTRODUCED, MAX_NAME_BYTES } from '../../src/sharing/machines/members/member-messages.ts';
import {
  encodeSwarmMessage,
  MAX_HOPS,
  MAX_PROBLEM_BYTES,
  MAX_REPORTS_IN_MESSAGE,
  parseSwarmMessage,
} from '../../src/sharing/versions/swarm-messages.ts';
import { anyList, anyText, exactBytes } from '../odd-values.ts';
import type { Target } from '../target.ts';

const GENUINE = [testVersion(1), testVersion(2 ** 32 - 1), testVersion(2, { isPrivate: true })];

/** Signed versions, alone and as `peer.db` stores them, and the messages that carry them through the swarm of a key. */
export const versions: Target = {
  name: 'versions',
  covers: [
    'peer/base/versions/version.ts',
    'sharing/machines/members/member-messages.ts',
    'sharing/versions/swarm-messages.ts',
  ],
  refusals: [],
  tokens: ['i-1e', 'i25e', 'i4294967296e', '1:ml', '1:sd', '1:a16:', 'le', 'de'],
  sample: (random) => {
    const version = () => encodeVersion(random.pick(GENUINE));
    if (random.chance(0.3)) return version();
    const id = () => Buffer.from(exactBytes(random, 8)).toString('hex');
    const route = random.pick([undefined, { publisher: id(), hops: random.integer(0, MAX_HOPS) }]);
    const rival = random.pick([undefined, version()]);
    const signs = { isPublisher: random.chance(0.5), beats: random.chance(0.5), below: anyList(random, 4, id) };
    return encodeSwarmMessage({
      state: {
        port: random.integer(0, 65_535),
        version: version(),
        rival,
        route,
        ...signs,
        isAlone: random.chance(0.5),
      },
      members: anyList(random, 6, () => ({
        host: random.pick(['192.0.2.1', 'fe80::1%eth0']),
        port: random.integer(0, 65_535),
      })),
      reports: anyList(random, 4, () => ({
        machine: id(),
        run: id(),
        serial: random.integer(0, 1_000),
        name: anyText(random).toWellFormed(),
        host: random.pick([undefined, '192.0.2.1', 'fd00::1']),
        number: random.integer(0, 2 ** 31),
        state: random.pick(['current', 'failed', 'left'] as const),
        problem: random.pick([undefined, anyText(random).toWellFormed()]),
        hops: random.integer(0, MAX_HOPS),
      })),
    });
  },
  check(input) {
    const message = parseSwarmMessage(input);
    checkVersion(message?.state?.version ?? input);
    if (!message) return;
    const { reports = [], members = [] } = message;
    assert.ok(members.length <= MAX_INTRODUCED && members.every(({ port }) => port > 0));
    assert.ok(reports.length <= MAX_REPORTS_IN_MESSAGE);
    for (const { name, problem = '', hops } of reports) {
      assert.ok(Buffer.byteLength(name) <= MAX_NAME_BYTES && Buffer.byteLength(problem) <= MAX_PROBLEM_BYTES);
      assert.ok(name.isWellFormed() && problem.isWellFormed() && hops <= MAX_HOPS);
    }
    assert.deepEqual(parseSwarmMessage(encodeSwarmMessage(message)), message);
  },
};

function checkVersion(bytes: Uint8Array): void {
  const [claimed, genuine] = [uncheckedVersion(bytes), parseVersion(bytes)];
  if (claimed) assert.equal(Buffer.compare(encodeVersion(claimed), bytes), 0);
  if (genuine)
    assert.deepEqual(
      genuine,
      GENUINE.find(({ number }) => number === genuine.number),
    );
  const content = new ContentVersion(GENUINE[0].sha1, {});
  content.restore(bytes, true);
  assert.ok(content.current === undefined || content.current.sha1 === GENUINE[0].sha1);
}
