import type * as Zlib from 'node:zlib';
import { CompressionError } from '../../../bittorrent/compression-messages.ts';
import { MAX_BLOCK_BYTES } from '../../../bittorrent/peer-wire-parser.ts';

/** A frame that asks for more memory than the longest block has is refused. */
const MOST_WINDOW_LOG = Math.log2(MAX_BLOCK_BYTES);

/** Most peers never compress anything, so they should not load zlib. */
function zlib(): typeof Zlib {
  return process.getBuiltinModule('node:zlib');
}

/** Compresses a block into one frame, on a thread of Node's pool. The bytes must not change meanwhile. */
export function compressBlock(bytes: Uint8Array, level: number): Promise<Uint8Array> {
  const { zstdCompress, constants } = zlib();
  const options = {
    params: { [constants.ZSTD_c_compressionLevel]: level },
    // With a known size, zstd takes no more memory than the block needs.
    pledgedSrcSize: bytes.length,
    // Each further chunk of output would be another trip to the pool.
    chunkSize: Math.max(constants.Z_MIN_CHUNK, bytes.length),
  };
  return new Promise((resolve, reject) => {
    // A copy, because the frame is a view of that whole chunk.
    zstdCompress(bytes, options, (error, frame) => (error ? reject(error) : resolve(new Uint8Array(frame))));
  });
}

/**
 * Returns exactly `length` bytes. Whatever the frame says, it takes only a few times the memory of the longest block.
 * @throws {CompressionError}
 */
export function decompressBlock(frame: Uint8Array, length: number): Uint8Array {
  const { zstdDecompressSync, constants } = zlib();
  const options = {
    params: { [constants.ZSTD_d_windowLogMax]: MOST_WINDOW_LOG },
    maxOutputLength: length,
    // After a full chunk, Node would allocate another one.
    chunkSize: Math.max(constants.Z_MIN_CHUNK, length + 1),
  };
  let bytes: Uint8Array;
  try {
    bytes = zstdDecompressSync(frame, options);
  } catch (error) {
    throw new CompressionError(`does not unpack to ${length} bytes: ${(error as Error).message}`);
  }
  if (bytes.length !== length) throw new CompressionError(`unpacks to ${bytes.length} bytes instead of ${length}`);
  return bytes;
}

export function checksumOf(bytes: Uint8Array): number {
  return zlib().crc32(bytes);
}
