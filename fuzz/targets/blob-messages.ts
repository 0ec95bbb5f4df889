import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import {
  type BlobMessage,
  encodeBlobMessage,
  PART_BYTES,
  parseBlobMessage,
} from '../../src/bittorrent/blob-messages.ts';
import { ExtensionProtocolError } from '../../src/bittorrent/extension-protocol.ts';
import { BlobServer } from '../../src/peer/swarm/blobs/blob-server.ts';
import { BlobError, buildTree, knownBlocks } from '../../src/peer/swarm/blobs/block-tree.ts';
import { fetchBlob } from '../../src/peer/swarm/blobs/fetch-blob.ts';
import { RateLimiter } from '../../src/peer/swarm/exchange/rate-limiter.ts';
import { SYSTEM_CLOCK } from '../../src/runtime/clock.ts';
import { Scope } from '../../src/runtime/scope.ts';
import type { Random } from '../../src/runtime/testing/random.ts';
import { anyBytes, anyList, anyText, exactBytes } from '../odd-values.ts';
import type { Target } from '../target.ts';

const textOf = (lines: number) => Buffer.from(Array.from({ length: lines }, (_, i) => `file ${i * i}\n`).join(''));
const BLOB = textOf(1_000);
const HELD = { hash: hash('sha256', BLOB), isLimited: true, load: async () => BLOB };
const TREE = await buildTree(BLOB, SYSTEM_CLOCK);
const KNOWN = buildTree(textOf(500), SYSTEM_CLOCK).then(knownBlocks);
const server = new BlobServer(new RateLimiter(Number.POSITIVE_INFINITY, 0), Scope.root());

/** The messages for file lists and manifests. Questions go to a real sender, and answers to a real receiver. */
export const blobMessages: Target = {
  name: 'blob-messages',
  covers: ['bittorrent/blob-messages.ts', 'peer/swarm/blobs/block-tree.ts', 'peer/swarm/blobs/fetch-blob.ts'],
  refusals: [ExtensionProtocolError, BlobError],
  tokens: ['1:ti3e', '1:zi1e', '1:sli1ee', '1:li5e', 'i4294967295e', '4:treei1e', '5:added'],
  sample: (random) => encodeBlobMessage(anyMessage(random)),
  async check(input) {
    const message = parseBlobMessage(input);
    if (!message) return;
    const written = encodeBlobMessage(message);
    assert.deepEqual(Buffer.from(encodeBlobMessage(parseBlobMessage(written)!)), Buffer.from(written));
    if (message.type === 'status') return;
    if (message.type === 'open' || message.type === 'request') {
      const answer = await server.answer(HELD, message, () => true);
      assert.ok(answer.type === 'reject' || answer.data.length <= PART_BYTES);
      return;
    }
    const first = [message];
    const fetched = await fetchBlob({
      clock: SYSTEM_CLOCK,
      hash: HELD.hash,
      maxBytes: 4 * BLOB.length,
      known: KNOWN,
      port: undefined,
      ask: async (question) => first.pop() ?? (await server.answer(HELD, question, () => true)),
    });
    assert.ok(BLOB.equals(fetched as Uint8Array));
  },
};

function anyMessage(random: Random): BlobMessage {
  const id = random.integer(0, 100_000);
  const flag = () => random.pick([true, false]);
  const name = Buffer.from(exactBytes(random, random.pick([20, 32]))).toString('hex');
  const range = () => ({ offset: random.integer(0, BLOB.length), length: random.integer(0, 300) });
  const peer = () => ({ host: random.pick(['192.0.2.7', '2001:db8::1']), port: random.integer(0, 65_535) });
  return random.pick<() => BlobMessage>([
    () => ({
      type: 'status',
      hasInfo: flag(),
      name: anyText(random).toWellFormed(),
      manifest: name,
      seeksManifest: flag(),
      isOrigin: flag(),
      isVisit: flag(),
    }),
    () => ({ type: 'open', id, hash: name, wantsTree: flag(), port: random.integer(0, 70_000) }),
    () => ({ type: 'request', id, hash: name, level: random.integer(0, 2), ranges: anyList(random, 300, range) }),
    () => ({ type: 'data', id, sizes: TREE.map(({ length }) => length), isDeflated: false, data: TREE.at(-1)! }),
    () => ({ type: 'data', id, sizes: [random.integer(1, 200)], isDeflated: flag(), data: anyBytes(random, 200) }),
    () => ({ type: 'reject', id, peers: anyList(random, 5, peer) }),
  ])();
}
