import { answerCalls } from '../../../runtime/answer-calls.ts';
import { EarlierFiles } from './earlier-files.ts';
import { type EarlierCalls, NOT_FOUND } from './earlier-messages.ts';

// The thread that searches and reads earlier versions, so that neither delays writes or uploads.

interface Reader {
  /** By their index in the download's list. */
  readonly versions: Map<number, EarlierFiles>;
  readonly stop: AbortController;
}

const readers = new Map<number, Reader>();

answerCalls<EarlierCalls>({
  async search(download, version, stored, sought) {
    const reader: Reader = readers.get(download) ?? { versions: new Map(), stop: new AbortController() };
    readers.set(download, reader);
    const files = reader.versions.get(version) ?? EarlierFiles.open(stored);
    if (!files) return { offsets: new Float64Array(), namesakes: new Map() };
    const findings = await files.search(sought, stored.manifest, reader.stop.signal);
    const isOfUse = findings.namesakes.size > 0 || findings.offsets.some((offset) => offset !== NOT_FOUND);
    if (isOfUse) reader.versions.set(version, files);
    return findings;
  },
  read(download, parts, into) {
    const versions = readers.get(download)?.versions;
    try {
      return parts.flatMap(({ version, offset, begin, length }, index) =>
        versions?.get(version)?.read(offset, into.subarray(begin, begin + length)) ? [] : index,
      );
    } finally {
      for (const files of versions?.values() ?? []) files.close();
    }
  },
  forget(download) {
    readers.get(download)?.stop.abort();
    readers.delete(download);
  },
});
