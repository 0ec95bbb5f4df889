import { readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { z } from 'zod';
import { replaceFile } from '../../../runtime/replace-file.ts';

const NOTE_FILE = 'api.json';

/** How the other programs of a user reach the peer that runs with a data folder. A peer that was killed leaves its note behind. */
const PeerNoteSchema = z.object({
  version: z.literal(1),
  /** Of the API, on 127.0.0.1. */
  port: z.int().min(1).max(65_535),
  /** For other peers. */
  peerPort: z.int(),
  pid: z.int().positive(),
  /** `PeerApi.run`. Clients never send it, so a server that says the same is this peer, and not whatever has its port now. */
  run: z.string(),
  token: z.string().optional(),
  /** The options that it was started with, by their flags. */
  settings: z.record(z.string(), z.string()),
  /** What it tells other machines. Missing in release 0.3.0. */
  machine: z.object({ name: z.string(), labels: z.array(z.string()) }).optional(),
});
export type PeerNote = z.infer<typeof PeerNoteSchema>;

/**
 * Leaves a note that only this user can read.
 * @param folder the peer's own folder, which it has locked
 * @returns a function that deletes the note
 */
export async function leaveNote(folder: string, note: Omit<PeerNote, 'version' | 'pid'>): Promise<() => Promise<void>> {
  const file = join(folder, NOTE_FILE);
  await replaceFile(file, JSON.stringify({ version: 1, pid: process.pid, ...note } satisfies PeerNote), {
    isSynced: false,
  });
  return () => rm(file, { force: true });
}

/** Returns undefined if there is no usable note. @throws the system's error if this user may not read it */
export async function readNote(folder: string): Promise<PeerNote | undefined> {
  try {
    return PeerNoteSchema.safeParse(JSON.parse(await readFile(join(folder, NOTE_FILE), 'utf8'))).data;
  } catch (error) {
    if (error instanceof SyntaxError || (error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    throw error;
  }
}
