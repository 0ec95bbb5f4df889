import { readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { replaceFile } from '../../../runtime/files/replace-file.ts';
import { programVersion } from '../../../runtime/program-version.ts';
import type { PeerNote } from './peer-note-schema.ts';

const NOTE_FILE = 'api.json';

export type { PeerNote };

/**
 * Leaves a note that only this user can read.
 * @param folder the peer's own folder, which it has locked
 * @returns a function that deletes the note
 */
export async function leaveNote(folder: string, note: Omit<PeerNote, 'version' | 'pid'>): Promise<() => Promise<void>> {
  const file = join(folder, NOTE_FILE);
  const whole: PeerNote = { version: 1, pid: process.pid, release: programVersion(), ...note };
  await replaceFile(file, JSON.stringify(whole), { isSynced: false });
  return () => rm(file, { force: true });
}

/** Returns undefined if there is no usable note. @throws the system's error if this user may not read it */
export async function readNote(folder: string): Promise<PeerNote | undefined> {
  try {
    const json = JSON.parse(await readFile(join(folder, NOTE_FILE), 'utf8'));
    const { PeerNoteSchema } = await import('./peer-note-schema.ts');
    return PeerNoteSchema.safeParse(json).data;
  } catch (error) {
    if (error instanceof SyntaxError || (error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    throw error;
  }
}
