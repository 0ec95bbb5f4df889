import { hash } from 'node:crypto';
import { type BlobAnswer, type BlobQuestion, encodeBlobMessage } from '../../../../bittorrent/blob-messages.ts';
import { SYSTEM_CLOCK } from '../../../../runtime/clock.ts';
import { Scope } from '../../../../runtime/scope.ts';
import { RateLimiter } from '../../exchange/rate-limiter.ts';
import { BlobServer, type HeldBlob } from '../blob-server.ts';
import { buildTree, knownBlocks } from '../block-tree.ts';
import { fetchBlob } from '../fetch-blob.ts';

export function newServer(bytesPerSecond = Number.POSITIVE_INFINITY): BlobServer {
  return new BlobServer(new RateLimiter(bytesPerSecond, SYSTEM_CLOCK.now()), Scope.root());
}

export function held(bytes: Uint8Array): HeldBlob {
  return { hash: hash('sha256', bytes), isLimited: true, load: async () => bytes };
}

/**
 * Fetches a blob from a server of its own. Returns it with the bytes of all messages in both directions.
 * @param change may replace each answer
 */
export async function transfer(
  blob: Uint8Array,
  base: Uint8Array | undefined,
  change: (answer: BlobAnswer, question: BlobQuestion) => BlobAnswer = (answer) => answer,
): Promise<{ readonly bytes: Buffer; readonly cost: number }> {
  const server = newServer();
  const offered = held(blob);
  let cost = 0;
  const ask = async (question: BlobQuestion) => {
    const answer = change(await server.answer(offered, question, () => true), question);
    for (const message of [question, answer]) cost += encodeBlobMessage({ ...message, id: 1 }).length;
    return answer;
  };
  const known = base && buildTree(base, SYSTEM_CLOCK).then(knownBlocks);
  const fetched = await fetchBlob({
    clock: SYSTEM_CLOCK,
    hash: offered.hash,
    maxBytes: 2 * blob.length,
    known,
    port: undefined,
    ask,
  });
  return { bytes: Buffer.from(fetched as Uint8Array), cost };
}
