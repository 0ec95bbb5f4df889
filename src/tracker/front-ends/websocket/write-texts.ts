import { writeSync } from 'node:fs';
import type { Socket } from 'node:net';
import { descriptorOf } from '../../../net/tcp/socket-handle.ts';

/** RFC 6455, section 5.2: the first byte of a text message in one frame, and the marks of longer lengths. */
const WHOLE_TEXT = 0x81;
const TWO_BYTES = 126;
const EIGHT_BYTES = 127;
const LONGEST_HEAD_BYTES = 10;
/** UTF-8 needs at most this much for a UTF-16 code unit. */
const BYTES_PER_CHARACTER = 3;

const scratch = Buffer.allocUnsafeSlow(64 << 10);

/**
 * Sends text messages on an open WebSocket of a server, in one system call. The library and Node's streams would make several objects
 * for each message, which costs about as much as the kernel's work.
 */
export function writeTexts(socket: Socket, texts: readonly string[]): void {
  let most = 0;
  for (const text of texts) most += LONGEST_HEAD_BYTES + text.length * BYTES_PER_CHARACTER;
  const frames = most <= scratch.length ? scratch : Buffer.allocUnsafe(most);
  let end = 0;
  for (const text of texts) {
    end = writeHead(frames, end, Buffer.byteLength(text));
    end += frames.write(text, end);
  }
  const written = writeDirectly(socket, frames, end);
  if (written < end) socket.write(Buffer.from(frames.subarray(written, end)));
}

/** @returns where the head ends */
function writeHead(frames: Buffer, at: number, bytes: number): number {
  frames[at] = WHOLE_TEXT;
  frames[at + 1] = bytes < TWO_BYTES ? bytes : bytes <= 0xffff ? TWO_BYTES : EIGHT_BYTES;
  if (bytes < TWO_BYTES) return at + 2;
  return bytes <= 0xffff ? frames.writeUInt16BE(bytes, at + 2) : frames.writeBigUInt64BE(BigInt(bytes), at + 2);
}

/** @returns how many bytes the kernel has taken; 0 if they must pass through the stream */
function writeDirectly(socket: Socket, frames: Buffer, bytes: number): number {
  const fd = 'encrypted' in socket || socket.writableLength > 0 ? undefined : descriptorOf(socket);
  if (fd === undefined) return 0;
  try {
    return writeSync(fd, frames, 0, bytes);
  } catch {
    // The stream waits for room, or reports the error.
    return 0;
  }
}
