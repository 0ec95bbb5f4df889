import { writeFileSync } from 'node:fs';
import { rm, writeFile } from 'node:fs/promises';
import { hostname } from 'node:os';
import { PRIVATE_FILE } from './private-files.ts';
import { removeFile } from './remove-file.ts';
import { renamePatiently, renamePatientlySync } from './rename-patiently.ts';

export interface ReplaceOptions {
  /** Whether only this user may read the file. Default: true. */
  readonly isPrivate?: boolean;
  /** Whether to sync the data first, so that a power failure leaves the old or the new file too. Default: true. */
  readonly isSynced?: boolean;
  /** True if other processes may replace the file at the same time. Each then has its own temporary name. */
  readonly hasOtherWriters?: boolean;
}

/**
 * Creates or replaces a file: writes it under a temporary name, then renames it. Readers see either the old file or the
 * whole new one. Calls for one path must not overlap within a process.
 * @param content its bytes, or a function that creates it under the given name
 * @throws the system's error; the old file is then unchanged
 */
export async function replaceFile(
  path: string,
  content: string | Uint8Array | ((part: string) => Promise<void>),
  options: ReplaceOptions = {},
): Promise<void> {
  const { part, creation } = plan(path, options);
  try {
    await rm(part, { force: true });
    await (typeof content === 'function' ? content(part) : writeFile(part, content, creation));
    await renamePatiently(part, path);
  } catch (error) {
    // This fails too if the folder is unusable; the first error says why.
    await rm(part, { force: true }).catch(() => {});
    throw error;
  }
}

/** `replaceFile` for callers that cannot wait. */
export function replaceFileSync(path: string, content: string | Uint8Array, options: ReplaceOptions = {}): void {
  const { part, creation } = plan(path, options);
  removeFile(part);
  try {
    writeFileSync(part, content, creation);
    renamePatientlySync(part, path);
  } catch (error) {
    removeFile(part);
    throw error;
  }
}

/** Returns a temporary name that no other process uses, not even on another machine with the same home folder. */
export function ownPartOf(path: string): string {
  return `${path}.${encodeURIComponent(hostname())}.${process.pid}.part`;
}

function plan(path: string, { isPrivate = true, isSynced = true, hasOtherWriters = false }: ReplaceOptions) {
  return {
    part: hasOtherWriters ? ownPartOf(path) : `${path}.part`,
    // Always a new file: one that a crash left behind may have other rights, or be a link.
    creation: { flag: 'wx', flush: isSynced, ...(isPrivate && { mode: PRIVATE_FILE }) },
  };
}
