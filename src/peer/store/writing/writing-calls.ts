import { loadNative } from '../../../net/platform.ts';
import { withBytes } from '../../../runtime/free-buffer.ts';
import type { Scope } from '../../../runtime/scope.ts';
import { type Answers, moving } from '../../../runtime/threads/thread-messages.ts';
import { bytesOf } from '../../disk/state-table.ts';
import { storedInfo, takeInfo } from '../base/content-info.ts';
import { storedVersion } from '../database/earlier-version.ts';
import { openMigrated } from '../database/migrations/open-migrated.ts';
import { bytesIn, isUnfinished, recordAt } from '../database/version-records.ts';
import {
  notOpen,
  type OpenedContent,
  type WritingCalls,
  type WritingThreadOptions,
} from '../messages/storage-messages.ts';
import { inOrderOfContent } from './content-order.ts';
import type { OpenContents } from './open-contents.ts';
import type { WritableContent } from './writable-content.ts';

/**
 * Opens the database, and returns what the writing thread offers.
 * @param scope closing it releases all files, but only the call `stop` closes the contents cleanly
 */
export async function writingCalls(scope: Scope, options: WritingThreadOptions): Promise<Answers<WritingCalls>> {
  const { dataFolder, isTemporary } = options;
  const native = await loadNative(() => import('../../disk/linux-file-calls.ts'));
  const database = await openMigrated(dataFolder, scope, isTemporary);
  scope.defer(() => database.close());
  const write = (isDurable: boolean, change: () => void) => (isDurable ? change() : database.withoutSyncs(change));
  let contents: OpenContents | undefined;
  // Half of this thread's code, which a peer without contents does not need.
  const load = async (): Promise<OpenContents> => {
    const { OpenContents } = await import('./open-contents.ts');
    contents ??= new OpenContents(scope, database, native);
    return contents;
  };
  const withContents = async <Result>(use: (loaded: OpenContents) => Result | Promise<Result>): Promise<Result> =>
    await use(contents ?? (await load()));
  const opened = (sha1: string): WritableContent => {
    const content = contents?.find(sha1);
    if (!content) throw notOpen(sha1);
    return content;
  };
  // It was started for a content.
  if (isTemporary) await load();
  const answers: Answers<WritingCalls> = {
    contents: () => database.contents(),
    entries: () => database.entries.all(),
    writeEntries: (rows, deletedIds, isDurable) => write(isDurable, () => database.entries.write(rows, deletedIds)),
    patchEntry: (row, isDurable) => write(isDurable, () => database.entries.patch(row)),
    open: (wanted, info) =>
      withContents((loaded) => {
        const open = () => database.rememberingRows(() => loaded.open(wanted, takeInfo(info)));
        return movingStates(withBytes(wanted.metainfo, open));
      }),
    version: (sha1) => database.version(sha1),
    // A download syncs before it is done, and a share gets its version again from the counter.
    saveVersion: (sha1, stored) => database.withoutSyncs(() => database.saveVersion(sha1, stored)),
    seeding: (sha1) => database.seeding(sha1),
    saveSeeding: (records, isDurable) => write(isDurable, () => database.saveSeeding(records)),
    replaceTorrent: (sha1, metainfo) => database.replaceTorrent(sha1, metainfo),
    isShare: (sha1) => database.saved(sha1)?.isShared === true,
    contentsAt: ({ folder, savedAs }) => database.savedAs(folder, savedAs),
    keepAsOriginals: (sha1) => database.saveSharedAs(sha1, 'originals'),
    manifestBytes: (sha1) => moved(database.manifest(sha1)),
    async earlierBlob(query, part) {
      const { earlierBlob } = await import('../database/earlier-blob.ts');
      return moved(earlierBlob(database, query, part));
    },
    saveManifest: (sha1, bytes) => opened(sha1).saveManifest(bytes),
    storedVersion(sha1) {
      const stored = storedVersion(database, sha1);
      return moving(stored, stored?.manifest);
    },
    write: (sha1, pieces) => opened(sha1).write(pieces),
    checked: (sha1, piece, isRight) => opened(sha1).change((store) => store.checked(piece, isRight)),
    claim: (sha1, choices) => opened(sha1).claim(choices),
    choose: (sha1, unwanted) => opened(sha1).choose(unwanted),
    finish: (sha1, checksForChanges) => opened(sha1).finish(checksForChanges),
    inspect: (sha1, indexes) => opened(sha1).inspect(indexes),
    userModified: (sha1) => opened(sha1).parts.store.userModified(),
    fileConditions: (sha1, indexes, isShared) => opened(sha1).parts.store.fileConditions(indexes, isShared),
    readUntouched: (sha1, offset, into) => opened(sha1).parts.store.readUntouched(offset, into),
    survey: (sha1) => opened(sha1).survey(),
    takeChanges: (sha1) => opened(sha1).parts.store.takeChanges(),
    verified: (sha1, states) => opened(sha1).change((store) => store.verified(states)),
    markAllUnverified: (sha1) => opened(sha1).markAllUnverified(),
    forgetFiles: (sha1) => contents?.forgetFiles(sha1),
    saveNotCopied: (sha1, notCopied) => database.saveNotCopied(sha1, notCopied),
    close: (sha1) => withContents((loaded) => loaded.close(sha1)),
    planRemoval: (removal, further) =>
      withContents(async (loaded) => {
        const { planRemoval } = await import('./removal-plan.ts');
        return await planRemoval(database, loaded, removal, further);
      }),
    removalEffects: (removal) =>
      withContents(async (loaded) => {
        const { removalEffects } = await import('./removal-plan.ts');
        return await removalEffects(database, loaded, removal);
      }),
    editsBehindLink: (sha1) => contents?.find(sha1)?.editsBehindLink(),
    hasSharesIn: ({ folder, savedAs }) => database.sharedBelow(folder, savedAs).length > 0,
    remove: (sha1, deletesFiles) => withContents((loaded) => loaded.remove(sha1, deletesFiles)),
    chunkPage: (sha1, limit, after) => database.chunkPage(sha1, limit, after),
    recordAt: (place) => recordAt(database, place),
    isUnfinished: (sha1) => isUnfinished(database, sha1, contents?.find(sha1)?.parts.info),
    liveRecord: (sha1, userModified) =>
      withContents((loaded) => {
        const record = loaded.liveRecord(sha1, userModified);
        return moving(record, ...bytesIn(record));
      }),
    expectInstall: (sha1) => contents?.expectInstall(sha1),
    install: (place, from, record) =>
      withContents((loaded) => {
        loaded.install(place, from, record, storedInfo({ sha1: record.sha1, metainfo: record.metainfo }));
      }),
    installAndOpen: (wanted, passed, place, from, record) =>
      withContents((loaded) => {
        const info = takeInfo(passed);
        const carried = loaded.install(place, from, record, info);
        return movingStates(database.rememberingRows(() => loaded.open(wanted, info, carried)));
      }),
    stop() {
      // A sync for each of thousands of contents would take minutes on some disks.
      const failures = database.withoutSyncs(() => contents?.closeAll() ?? []);
      database.close();
      if (failures.length > 0) throw failures[0];
    },
  };
  return inOrderOfContent(answers, () => contents);
}

function movingStates(opened: OpenedContent): OpenedContent {
  return moving(opened, bytesOf(opened.states));
}

/** @param bytes a new copy from the database */
function moved(bytes: Uint8Array | undefined): Uint8Array | undefined {
  return moving(bytes, bytes);
}
