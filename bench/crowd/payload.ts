/** What a job hands out: random bytes, or a real file or folder. */

import { existsSync, statSync } from 'node:fs';
import { regularFiles } from '../../test/harness/regular-files.ts';
import type { Room, RoomFile } from '../../test/network/crowd/room.ts';
import { UsageError } from '../runner/options.ts';

export interface Payload {
  readonly bytes: number;
  /** The path of the original; undefined for random bytes. */
  readonly source?: string;
}

/** @throws UsageError if there is nothing to hand out at this path */
export function checkSource(path: string): void {
  if (!existsSync(path)) throw new UsageError(`--source: ${path} does not exist`);
  const stats = statSync(path);
  if (!stats.isFile() && !stats.isDirectory()) throw new UsageError(`--source: ${path} is not a file or a folder`);
  const hasData = regularFiles(path).some((file) => statSync(file).size > 0);
  if (!hasData) throw new UsageError(`--source: ${path} has no data; name a file or folder that is not empty`);
}

export function realPayload(path: string): Payload {
  return { bytes: regularFiles(path).reduce((sum, file) => sum + statSync(file).size, 0), source: path };
}

/** Puts the payload into the sender's home folder, under a name that the room has not seen. */
export function placePayload(room: Room, { bytes, source }: Payload): RoomFile {
  return source ? room.newCopy(source) : room.newFile(bytes);
}
