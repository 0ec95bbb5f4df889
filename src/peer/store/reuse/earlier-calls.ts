import type { Scope } from '../../../runtime/scope.ts';
import { inSlices } from '../../../runtime/steps.ts';
import { storedInfo } from '../base/content-info.ts';
import type { StoredVersion } from '../database/earlier-version.ts';
import { EarlierFiles } from './earlier-files.ts';
import { type ChunkFindings, NO_FINDINGS, NOT_FOUND, type Sought } from './earlier-messages.ts';
import type { EarlierPart } from './recipes.ts';
import { storedIndex } from './stored-index.ts';

// What a thread of the pool does to search and read earlier versions. Each download names itself by a number.

interface Reader {
  /** By their index in the download's list. */
  readonly versions: Map<number, EarlierFiles>;
  readonly scope: Scope;
}

export type EarlierCalls = ReturnType<typeof earlierCalls>;

export function earlierCalls(scope: Scope) {
  const readers = new Map<number, Reader>();
  return {
    /**
     * Searches a version, and keeps it for `read` if it has anything.
     * @param version its index in the download's list
     */
    async search(download: number, version: number, stored: StoredVersion, sought: Sought): Promise<ChunkFindings> {
      const reader: Reader = readers.get(download) ?? { versions: new Map(), scope: scope.child() };
      readers.set(download, reader);
      const info = storedInfo(stored);
      const files = reader.versions.get(version) ?? EarlierFiles.open(info, stored, reader.scope);
      if (!files) return NO_FINDINGS;
      const index = await inSlices(
        storedIndex(sought.chunks.lengths.length > 0 ? stored.manifest : undefined, info),
        scope.clock,
      );
      const findings = await files.search(sought, index);
      const isOfUse = findings.namesakes.size > 0 || findings.offsets.some((offset) => offset !== NOT_FOUND);
      if (isOfUse) reader.versions.set(version, files);
      return findings;
    },
    /** Reads parts of a piece into shared memory. @returns the indexes of those that could not be read */
    read(download: number, parts: readonly EarlierPart[], into: Uint8Array): number[] {
      const versions = readers.get(download)?.versions;
      try {
        return parts.flatMap(({ version, offset, begin, length }, index) =>
          versions?.get(version)?.read(offset, into.subarray(begin, begin + length)) ? [] : index,
        );
      } finally {
        for (const files of versions?.values() ?? []) files.close();
      }
    },
    /** Drops the versions of a download, and stops its searches. */
    forget(download: number): void {
      void readers.get(download)?.scope.close();
      readers.delete(download);
    },
  };
}
