import { z } from 'zod';
import { isClusterName } from '../../../cluster/cluster-name.ts';
import { CodedError } from '../../../runtime/coded-error.ts';

/** The version of the format that this program writes. It reads all up to this one. */
export const BACKUP_VERSION = 1;
/** Longest first line, bytes. */
export const MAX_HEADER_BYTES = 4_096;

/**
 * The first line of a backup, as JSON, so that `head -n 1 FILE` shows what the file is. The tables follow: a SQLite
 * file, packed (runtime/files/packed-file.ts). It has its own version, see tables/schema.ts.
 */
const HeaderSchema = z.object({
  format: z.literal('swarmkeeper-backup'),
  version: z.int().min(1).max(BACKUP_VERSION),
  /** The name of the cluster. */
  cluster: z.string().refine(isClusterName),
  /** A backup may lack it, for example if the instance belonged to no cluster yet. */
  clusterId: z.uuid().optional(),
  createdAt: z.iso.datetime(),
  /** The release that made the backup. */
  program: z.string(),
  /** The last log entry that the tables include. */
  appliedIndex: z.int().nonnegative(),
  /** False if no majority has confirmed it, so that changes may be missing that other instances have. */
  complete: z.boolean(),
  /** True if the cluster shut out the default viewers. The restored one then does so too. */
  closed: z.boolean().optional(),
});
export type BackupHeader = z.infer<typeof HeaderSchema>;

/** A file is not a backup that this program can restore. */
export class BackupError extends CodedError<'NOT_A_BACKUP' | 'NEWER_VERSION' | 'DAMAGED_BACKUP' | 'NOT_EMPTY'> {
  override readonly name = 'BackupError';
}

export function formatBackupHeader(header: BackupHeader): Uint8Array {
  return Buffer.from(`${JSON.stringify(header)}\n`);
}

/**
 * Parses the header at the beginning of a file.
 * @param start at least MAX_HEADER_BYTES, or the whole file
 * @returns the header, and its length in bytes with the line feed
 * @throws {BackupError} NOT_A_BACKUP, NEWER_VERSION
 */
export function parseBackupHeader(start: Uint8Array): { readonly header: BackupHeader; readonly bytes: number } {
  const end = start.subarray(0, MAX_HEADER_BYTES).indexOf(0x0a);
  let json: { format?: unknown; version?: unknown; program?: unknown } | null = null;
  try {
    if (end > 0) json = JSON.parse(Buffer.from(start.subarray(0, end)).toString());
  } catch {
    // Any other file.
  }
  if (json?.format === 'swarmkeeper-backup' && typeof json.version === 'number' && json.version > BACKUP_VERSION) {
    throw new BackupError(
      'NEWER_VERSION',
      `the backup has format ${json.version} and this program reads format ${BACKUP_VERSION}: upgrade the program`,
    );
  }
  const header = HeaderSchema.safeParse(json);
  if (!header.success)
    throw new BackupError('NOT_A_BACKUP', 'the file is not a backup of Swarmkeeper, or its beginning is damaged');
  return { header: header.data, bytes: end + 1 };
}
