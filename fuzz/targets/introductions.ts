import assert from 'node:assert/strict';
import { ExtensionProtocolError } from '../../src/bittorrent/extension-protocol.ts';
import {
  encodeIntroduction,
  INTRODUCTION_TYPES,
  MAX_NAMED_PEERS,
  parseIntroduction,
} from '../../src/bittorrent/introductions.ts';
import { encodeExtended, HANDSHAKE_BYTES } from '../../src/bittorrent/peer-wire.ts';
import { addressKind } from '../../src/net/address-kind.ts';
import { Backlog } from '../../src/peer/swarm/connecting/backlog.ts';
import { IntroductionReceiver } from '../../src/peer/swarm/neighbours/introduction-receiver.ts';
import { exactBytes } from '../odd-values.ts';
import type { Target } from '../target.ts';

const HOSTS = ['192.0.2.7', '10.0.0.1', '127.0.0.1', '224.0.0.1', '2001:db8::1', 'fe80::1%eth0'];

/** Introductions by a stranger on the internet, which must never lead into a private network. */
export const introductions: Target = {
  name: 'introductions',
  covers: ['bittorrent/introductions.ts', 'peer/swarm/neighbours/introduction-receiver.ts'],
  refusals: [ExtensionProtocolError],
  tokens: ['1:ti1e', '1:ti9e', '5:added', '6:added6'],
  sample(random) {
    const peer = () => ({ host: random.pick(HOSTS), port: random.integer(0, 65_535) });
    const peers = Array.from({ length: random.integer(0, 20) }, peer);
    return encodeIntroduction({ type: random.pick(INTRODUCTION_TYPES), peers });
  },
  check(input) {
    const message = parseIntroduction(input);
    if (!message) return;
    assert.ok(message.peers.length <= MAX_NAMED_PEERS);
    for (const { host } of new IntroductionReceiver('198.51.100.1').receive(0, message)) {
      assert.equal(addressKind(host), 'public');
    }
  },
};

/** What a peer sends before the download is ready. The same bytes must be kept however the stream is cut. */
export const earlyBacklog: Target = {
  name: 'early-backlog',
  covers: ['peer/swarm/connecting/backlog.ts'],
  refusals: [],
  tokens: ['\0\0\0\0', '\0\0\0\x02\x14\x01'],
  sample(random) {
    const message = () => encodeExtended(random.integer(0, 2), exactBytes(random, random.integer(0, 20)));
    return Buffer.concat([new Uint8Array(HANDSHAKE_BYTES), ...Array.from({ length: random.integer(0, 9) }, message)]);
  },
  check(input) {
    const whole = new Backlog(new Set([1]));
    const cut = new Backlog(new Set([1]));
    whole.push(input);
    for (let at = 0; at < input.length; at += 3) cut.push(input.subarray(at, at + 3));
    assert.deepEqual(cut.bytes, whole.bytes);
  },
};
