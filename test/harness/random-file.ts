import { createCipheriv, randomBytes } from 'node:crypto';
import { closeSync, fsyncSync, openSync, writeSync } from 'node:fs';

const CHUNK_BYTES = 1024 * 1024;

/** Its data is on the disk when this returns, so that it is not written during a measurement. */
export function makeRandomFile(path: string, bytes: number): void {
  const fd = openSync(path, 'w');
  for (const chunk of randomChunks(bytes)) writeSync(fd, chunk);
  fsyncSync(fd);
  closeSync(fd);
}

/** Random bytes, made as fast as a disk can write them. */
function* randomChunks(bytes: number): Generator<Uint8Array> {
  const cipher = createCipheriv('aes-128-ctr', randomBytes(16), randomBytes(16));
  const zeros = new Uint8Array(CHUNK_BYTES);
  for (let left = bytes; left > 0; left -= CHUNK_BYTES)
    yield cipher.update(zeros.subarray(0, Math.min(left, CHUNK_BYTES)));
}
