import assert from 'node:assert/strict';
import { decodeContacts, encodeContacts } from '../../src/cluster/engine/member-contacts.ts';
import { decodeProblems, encodeProblems } from '../../src/cluster/engine/member-health.ts';
import { decodeKeepalive, encodeKeepalive } from '../../src/cluster/fault-tolerance/keepalive.ts';
import { decodeCommitReport, encodeCommitReport } from '../../src/cluster/raft/commit-reports.ts';
import { decodeLevels, encodeLevels } from '../../src/cluster/raft/feature-levels.ts';
import { decodeGenesisMessage, encodeGenesisMessage } from '../../src/cluster/raft/genesis-codec.ts';
import type { Card } from '../../src/cluster/transport/card.ts';
import * as jms from '../../src/cluster/transport/jms/messages.ts';
import * as handshake from '../../src/cluster/transport/lan/handshake.ts';
import { decodeDatagram, encodeDatagram } from '../../src/cluster/transport/lan/member-datagram.ts';
import { MalformedError } from '../../src/cluster/transport/wire.ts';
import type { Random } from '../../src/runtime/testing/random.ts';
import { decodeReport, encodeReport } from '../../src/tracker/threads/inspection/activity-messages.ts';
import { anyBytes, anyHost, anyUuid, exactBytes } from '../odd-values.ts';
import type { Target } from '../target.ts';

interface Codec {
  sample(random: Random): Uint8Array;
  /** Decodes the bytes and encodes the result again. */
  rewrite(bytes: Uint8Array): Uint8Array;
}

const incarnation = (random: Random) => ({ member: anyUuid(random), boot: random.integer(0, 9), nonce: 7 });
const card = (random: Random): Card => ({
  clusterName: random.pick(['', 'films', 'é'.repeat(31)]),
  cluster: random.pick([null, anyUuid(random)]),
  incarnation: incarnation(random),
  host: anyHost(random),
  port: random.integer(1, 65_535),
});
const origin = (random: Random) => ({ salt: exactBytes(random, 16), counter: random.integer(0, 9) });

/** All message types between members except those of the consensus. The first byte of an input selects the type. */
const CODECS: readonly Codec[] = [
  {
    sample: (random) =>
      encodeKeepalive({
        name: random.pick(['one', '\u{1f3ac}'.repeat(63)]),
        clientPort: 6_969,
        role: random.pick(['master', 'slave', 'learner']),
        term: 1,
        commitIndex: random.integer(0, 9),
        appliedIndex: 5,
        stateHash: random.pick(['', '0123456789abcdef']),
      }),
    rewrite: (bytes) => encodeKeepalive(decodeKeepalive(bytes)),
  },
  {
    sample: (random) => {
      const members = Array.from({ length: random.integer(1, 7) }, () => anyUuid(random));
      const record = { cluster: anyUuid(random), proposer: members[0], attempt: 3, members };
      return encodeGenesisMessage({ type: 'propose', from: members[0], to: anyUuid(random), record });
    },
    rewrite: (bytes) => encodeGenesisMessage(decodeGenesisMessage(bytes)),
  },
  {
    sample: (random) => encodeDatagram({ card: card(random), body: random.pick([null, anyBytes(random, 300)]) }),
    rewrite: (bytes) => encodeDatagram(decodeDatagram(bytes)),
  },
  {
    sample: (random) => {
      const fields = { to: incarnation(random), dial: 1, accepted: 2 };
      return handshake.encodeHello({ card: card(random), origin: origin(random), ...fields });
    },
    rewrite: (bytes) => handshake.encodeHello(handshake.decodeHello(bytes)),
  },
  {
    sample: (random) => handshake.encodeWelcome({ card: card(random), origin: origin(random), ordinal: 1 }),
    rewrite: (bytes) => handshake.encodeWelcome(handshake.decodeWelcome(bytes)),
  },
  {
    sample: (random) => handshake.encodeRefusal({ card: card(random), reason: 'full' }),
    rewrite: (bytes) => handshake.encodeRefusal(handshake.decodeRefusal(bytes)),
  },
  {
    sample: (random) => handshake.encodePulse(random.integer(0, 9)),
    rewrite: (bytes) => handshake.encodePulse(handshake.decodePulse(bytes)),
  },
  {
    sample: (random) => encodeProblems(random.pick([[], ['disk-hangs'], ['not-serving', 'disk-slow']])),
    rewrite: (bytes) => encodeProblems(decodeProblems(bytes)),
  },
  {
    sample: (random) => encodeContacts(Array(random.integer(0, 3)).fill('01234567-89ab-4def-8123-456789abcdef')),
    rewrite: (bytes) => encodeContacts(decodeContacts(bytes)),
  },
  {
    sample: (random) =>
      encodeCommitReport({
        rule: 'all',
        leftOut: Array(random.integer(0, 3)).fill('01234567-89ab-4def-8123-456789abcdef'),
        unsteady: Array(random.integer(0, 3)).fill({
          id: '01234567-89ab-4def-8123-456789abcdef',
          cause: 'slow',
          holdMs: 10_000,
        }),
      }),
    rewrite: (bytes) => encodeCommitReport(decodeCommitReport(bytes)),
  },
  {
    sample: (random) => encodeLevels({ supported: random.integer(0, 0xffff), cluster: 1 }),
    rewrite: (bytes) => encodeLevels(decodeLevels(bytes)),
  },
  {
    sample: (random) => {
      const session = { number: random.integer(0, 9), publicKey: exactBytes(random, 32) };
      return jms.encodeAnnouncement({ card: card(random), session, body: random.pick([null, anyBytes(random, 300)]) });
    },
    rewrite: (bytes) => jms.encodeAnnouncement(jms.decodeAnnouncement(bytes)),
  },
  {
    sample: (random) => jms.encodeGreeting({ card: card(random), number: 1, datagrams: 2, heard: random.chance(0.5) }),
    rewrite: (bytes) => jms.encodeGreeting(jms.decodeGreeting(bytes)),
  },
  {
    sample: (random) => {
      const frames = anyBytes(random, 300);
      return jms.encodeChunk({ received: random.integer(0, 9), asks: random.chance(0.5), frames });
    },
    rewrite: (bytes) => jms.encodeChunk(jms.decodeChunk(bytes)),
  },
  {
    sample: () => handshake.encodeGoodbye('stopping'),
    rewrite: (bytes) => handshake.encodeGoodbye(handshake.decodeGoodbye(bytes)),
  },
  {
    sample: (random) =>
      encodeReport({
        multicastRequests: random.integer(0, 9),
        multicastReplies: 0,
        prepareIndex: 3,
        readyIndex: 2,
        commitIndex: 1,
      }),
    rewrite(bytes) {
      const activity = decodeReport(bytes);
      if (activity === undefined) throw new MalformedError('the report is damaged');
      return encodeReport(activity);
    },
  },
];

export const memberMessages: Target = {
  name: 'member-messages',
  covers: [
    'cluster/fault-tolerance/keepalive.ts',
    'cluster/raft/feature-levels.ts',
    'cluster/raft/genesis-codec.ts',
    'cluster/engine/member-contacts.ts',
    'cluster/raft/commit-reports.ts',
    'cluster/engine/member-health.ts',
    'cluster/transport/card.ts',
    'cluster/transport/jms/messages.ts',
    'cluster/transport/lan/handshake.ts',
    'cluster/transport/lan/member-datagram.ts',
    'cluster/transport/wire.ts',
    'tracker/threads/inspection/activity-messages.ts',
  ],
  refusals: [MalformedError],
  sample(random) {
    const codec = random.integer(0, CODECS.length - 1);
    return Buffer.concat([Buffer.of(codec), CODECS[codec].sample(random)]);
  },
  check(input) {
    const { rewrite } = CODECS[(input[0] ?? 0) % CODECS.length];
    const written = Buffer.from(rewrite(input.subarray(1)));
    assert.ok(written.equals(rewrite(written)));
  },
};
