import { open, stat } from 'node:fs/promises';
import { withPath } from '../../../runtime/files/file-problem.ts';
import { isIntact } from '../../../runtime/files/packed-file.ts';
import { BackupError, type BackupHeader, MAX_HEADER_BYTES, parseBackupHeader } from './backup-header.ts';

/**
 * Reads what a backup says about itself, without checking the rest.
 * @returns the header, and its length in bytes
 * @throws {BackupError} NOT_A_BACKUP, NEWER_VERSION
 */
export async function readBackupHeader(
  path: string,
): Promise<{ readonly header: BackupHeader; readonly bytes: number }> {
  const file = await open(path);
  try {
    const start = Buffer.alloc(MAX_HEADER_BYTES);
    const { bytesRead } = await file.read(start, 0, start.length, 0);
    return parseBackupHeader(start.subarray(0, bytesRead));
  } catch (error) {
    if (error instanceof BackupError) throw new BackupError(error.code, `${path}: ${error.message}`);
    throw withPath(error as Error, path);
  } finally {
    await file.close();
  }
}

/**
 * Checks every byte of a backup.
 * @throws {BackupError} DAMAGED_BACKUP, or as `readBackupHeader`
 */
export async function verifyBackup(path: string): Promise<void> {
  await readBackupHeader(path);
  if (await isIntact(path, (await stat(path)).size)) return;
  throw new BackupError('DAMAGED_BACKUP', `${path} is damaged or incomplete: use another backup`);
}
