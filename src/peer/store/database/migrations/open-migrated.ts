import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import type { Scope } from '../../../../runtime/scope.ts';
import { PEER_FILE } from '../../../base/peer-file.ts';
import { PeerDatabase } from '../database.ts';
import { requireSafeToMigrate } from './old-tables.ts';

const JOB_FILES = /^(contents\.json|following\.json|updates|followed)$/;

/**
 * Opens the database of a data folder, and brings it to today's format. The caller closes it.
 * @throws {StorageError} as `PeerDatabase.open` and `requireSafeToMigrate`; {JsonJobsError}
 */
export async function openMigrated(dataFolder: string, scope: Scope, isTemporary = false): Promise<PeerDatabase> {
  const path = join(dataFolder, PEER_FILE);
  await requireSafeToMigrate(path, (ms) => scope.sleep(ms));
  const database = PeerDatabase.open(path, scope.clock, isTemporary);
  try {
    // Few starts need these modules.
    if (readdirSync(dataFolder).some((name) => JOB_FILES.test(name))) {
      (await import('./json-jobs.ts')).importJobs(database, dataFolder);
    }
    if (!database.formerJobs.isEmpty) (await import('./former-jobs.ts')).convertFormerJobs(database);
    if (database.entries.having('linkUrls').length > 0) (await import('./link-urls.ts')).moveLinkUrls(database.entries);
    if (database.entries.having('url').length > 0)
      (await import('./unasked-shares.ts')).withdrawUnaskedShares(database);
    return database;
  } catch (error) {
    database.close();
    throw error;
  }
}
