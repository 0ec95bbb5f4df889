import assert from 'node:assert/strict';
import { encode } from '../../src/bittorrent/bencode.ts';
import {
  ExtensionProtocolError,
  encodeExtendedHandshake,
  MAX_CLIENT_NAME_CHARACTERS,
  parseExtendedHandshake,
} from '../../src/bittorrent/extension-protocol.ts';
import { encodeMetadataMessage, parseMetadataMessage } from '../../src/bittorrent/metadata-exchange.ts';
import { encodePeerExchange, MAX_EXCHANGED_PEERS, parsePeerExchange } from '../../src/bittorrent/peer-exchange.ts';
import { encodeDemand, parseDemand } from '../../src/peer/swarm/session/exchange-messages.ts';
import { anyBytes, anyNumber, anyText, exactBytes, spoil } from '../odd-values.ts';
import type { Target } from '../target.ts';

/** Extended handshakes, metadata, peer exchange and the demand for offers. */
export const extendedMessages: Target = {
  name: 'extended-messages',
  covers: [
    'bittorrent/extension-protocol.ts',
    'bittorrent/metadata-exchange.ts',
    'bittorrent/peer-exchange.ts',
    'bittorrent/compact-peers.ts',
    'peer/swarm/session/exchange-messages.ts',
  ],
  refusals: [ExtensionProtocolError],
  tokens: ['8:msg_typei1e', '5:piecei0e', '10:total_size', '5:added', '7:added.f', '1:md', '11:ut_metadatai1e'],
  sample(random) {
    const handshake = {
      m: { ut_metadata: random.integer(0, 255), ut_pex: anyNumber(random), [random.pick(['x', '__proto__'])]: 7 },
      v: anyText(random),
      p: anyNumber(random),
      reqq: anyNumber(random),
      metadata_size: anyNumber(random),
      yourip: anyBytes(random, 16),
    };
    const exchange = {
      added: exactBytes(random, 6 * random.integer(0, 60)),
      'added.f': anyBytes(random, 60),
      added6: exactBytes(random, 18 * random.integer(0, 5)),
      dropped: exactBytes(random, 6 * random.integer(0, 5)),
    };
    const bytes = random.integer(1, 40_000);
    const data = exactBytes(random, Math.min(16_384, bytes));
    return random.pick([
      () => encode(spoil(handshake, random)),
      () => encodeDemand(random.pick(['nothing', 'assigned', 'everything'])),
      () => encode(spoil(exchange, random)),
      () => encodeMetadataMessage({ type: 'data', piece: 0, totalBytes: bytes, data }),
      () => encodeMetadataMessage({ type: random.pick(['request', 'reject']), piece: random.integer(0, 1_100) }),
    ])();
  },
  check(input) {
    assert.equal(encodeDemand(parseDemand(input))[0], Math.min(2, input[0] ?? 2));
    const hello = parseExtendedHandshake(input);
    assert.ok((hello.client ?? '').length <= MAX_CLIENT_NAME_CHARACTERS);
    // A name that was truncated inside a character ends with a lone surrogate, which cannot be encoded.
    const written = { ...hello, ...(hello.client === undefined ? {} : { client: hello.client.toWellFormed() }) };
    assert.deepEqual(parseExtendedHandshake(encodeExtendedHandshake(written)), written);
    const exchange = parsePeerExchange(input);
    assert.ok(exchange.added.length <= 2 * MAX_EXCHANGED_PEERS);
    const firstPeers = { added: exchange.added.slice(0, 50), dropped: exchange.dropped.slice(0, 50) };
    assert.deepEqual(parsePeerExchange(encodePeerExchange(firstPeers)), firstPeers);
    const metadata = parseMetadataMessage(input);
    if (metadata !== undefined) assert.deepEqual(parseMetadataMessage(encodeMetadataMessage(metadata)), metadata);
  },
};
