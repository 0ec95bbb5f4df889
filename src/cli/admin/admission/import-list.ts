import { createReadStream } from 'node:fs';
import { ImportResultSchema } from '../../../api/admission-schemas.ts';
import { INFO_HASH_BYTES, INFO_HASH_DIGITS } from '../../../bittorrent/info-hash.ts';
import { fileProblem } from '../../../runtime/files/file-problem.ts';
import type { ImportPlan, ImportResult } from '../../../tracker/base/admission.ts';
import { badLinesText, type InfoHashList, readInfoHashList } from '../../../tracker/base/info-hash-list.ts';
import { countOf, type PackedHashes } from '../../../tracker/base/packed-hashes.ts';
import { CommandError } from '../../command-error.ts';
import { expandHome } from '../../options/home-paths.ts';
import { printJson, printLine } from '../../terminal/output.ts';
import { type AdmissionClient, counted, warnOfFollowers } from './admission-client.ts';

/** An import may wait for others, and for slow disks. */
const IMPORT_MS = 300_000;

/** @param path `-` for stdin @throws {CommandError} if the file must not be used */
export async function readImport(path: string, { action }: ImportPlan): Promise<InfoHashList> {
  const stream = path === '-' ? process.stdin : createReadStream(expandHome(path));
  const file = await readInfoHashList(stream).catch((cause: NodeJS.ErrnoException) => {
    throw new CommandError(cause.code ?? 'UNKNOWN', `${path}: ${fileProblem(cause)}`, { cause });
  });
  if (file.infoHashes.length === 0) {
    const problem = `${path} has no info-hashes; write one with 40 hexadecimal digits at the start of each line`;
    throw new CommandError('NO_INFO_HASHES', problem);
  }
  if (action === 'add' || file.badLines === 0) return file;
  const harm = action === 'replace' ? 'With --replace, that could remove contents by mistake, so nothing' : 'Nothing';
  throw new CommandError('BAD_LINES', `${path} has ${badLinesText(file)}. ${harm} was changed`);
}

/** Changes a list in one step, and says what has changed. */
export async function importList(client: AdmissionClient, plan: ImportPlan, file: InfoHashList, json: boolean) {
  const { list, action } = plan;
  const { infoHashes, duplicates, badLines } = file;
  const before = await client.summary();
  const request = { method: 'POST', text: textOf(infoHashes), timeoutMs: IMPORT_MS } as const;
  const result = await client.ask(`/${list}/import?action=${action}`, ImportResultSchema, request);
  const { mode, added, removed, size } = result;
  const unchanged = countOf(infoHashes) - (action === 'remove' ? removed : added);
  warnOfFollowers(before, list);
  if (json) {
    const counts = action === 'remove' ? { removed, unlisted: unchanged } : { added, removed, listed: unchanged };
    printJson({
      event: action === 'remove' ? 'removed' : 'imported',
      list,
      mode,
      size,
      ...counts,
      duplicates,
      badLines,
    });
    return;
  }
  if (action === 'remove') {
    printLine(`Removed ${counted(removed, 'info-hash')} from the ${list}-list. ${unchanged} were not on it.`);
    return;
  }
  printLine(
    `Added ${counted(added, 'info-hash')} to the ${list}-list${action === 'replace' ? ` and removed ${removed}` : ''}. ` +
      `${unchanged} were on it already, and ${duplicates} lines were duplicates.`,
  );
  if (mode !== before.mode) printLine(newModeText(result));
  if (list === 'allow' && mode !== 'allow') {
    printLine(`The list has no effect in the mode ${mode}. To use it, run \`swarmkeeper admission mode allow\`.`);
  }
}

function newModeText({ mode, size }: ImportResult): string {
  return `The mode is now ${mode}, so the whole list is in force: ${counted(size, 'info-hash')}.`;
}

function textOf(hashes: PackedHashes): Buffer {
  const bytes = Buffer.from(hashes.buffer, hashes.byteOffset, hashes.length);
  const text = Buffer.alloc(countOf(hashes) * (INFO_HASH_DIGITS + 1), '\n');
  for (let number = 0; number < countOf(hashes); number++) {
    const sha1 = bytes.toString('hex', number * INFO_HASH_BYTES, (number + 1) * INFO_HASH_BYTES);
    text.write(sha1, number * (INFO_HASH_DIGITS + 1), 'latin1');
  }
  return text;
}
