import { constants, zstdCompressSync } from 'node:zlib';
import { currentProcess } from '../world/process.ts';

export * from '../../../src/peer/swarm/compression/zstd.ts';

/** Node's pool would answer in real time. */
export function compressBlock(bytes: Uint8Array, level: number): Promise<Uint8Array> {
  const process = currentProcess();
  const params = { [constants.ZSTD_c_compressionLevel]: level };
  return new Promise((resolve) => {
    process.after(process.machine.workMs(), () => resolve(new Uint8Array(zstdCompressSync(bytes, { params }))));
  });
}
