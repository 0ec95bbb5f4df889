import { readFile, rm } from 'node:fs/promises';
import { replaceFile } from '../../../runtime/files/replace-file.ts';

const VERSION = 1;

export interface SavedLinks {
  readonly port: number;
  /** By sha1. */
  readonly tokens: Readonly<Record<string, string>>;
}

/** Returns undefined if there is no file. @throws if it is unreadable or invalid */
export async function readSavedLinks(file: string): Promise<SavedLinks | undefined> {
  const text = await readFile(file, 'utf8').catch((error: NodeJS.ErrnoException) => {
    if (error.code !== 'ENOENT') throw error;
  });
  if (text === undefined) return undefined;
  const { savedLinksSchema } = await import('./saved-links-schema.ts');
  try {
    return savedLinksSchema(VERSION).parse(JSON.parse(text));
  } catch (cause) {
    throw new Error(`${file} is damaged or from a newer release; create the links again`, { cause });
  }
}

/** Writes a file that only this user can read, or deletes it if there are no links. */
export async function saveLinks(file: string, links: SavedLinks | undefined): Promise<void> {
  if (links) await replaceFile(file, JSON.stringify({ version: VERSION, ...links }));
  else await rm(file, { force: true });
}
