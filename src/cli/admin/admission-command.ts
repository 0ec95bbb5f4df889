import { Argument, type CommandUnknownOpts, Option } from '@commander-js/extra-typings';
import { AdmissionModeSchema, AdmissionSchema, MAX_ADMISSION_CHANGE, MAX_PAGE } from '../../api/schemas.ts';
import type { AdmissionList, AdmissionMode } from '../../tracker/base/admission.ts';
import { CommandError } from '../command-error.ts';
import { badLinesText, type InfoHashList, parseInfoHashList } from '../options/info-hash-list.ts';
import { printJson, printLine } from '../terminal/output.ts';
import { type AskOptions, askApi, askChange } from '../tracker-client/api-client.ts';
import { PATIENCE_MS, repeated } from '../tracker-client/repeated.ts';
import { AdminAccess, adminCommand } from './admin-access.ts';
import { readListFile } from './list-file.ts';

/** Changes in flight. Each waits for the disks of a majority. */
const WORKERS = 4;
/** How often the progress is printed. */
const PROGRESS_MS = 1_000;

export function admissionCommand() {
  return adminCommand('admission')
    .description('Choose which contents the tracker serves')
    .addArgument(new Argument('<action>', 'import a list, or set the mode').choices(['import', 'mode'] as const))
    .argument(
      '<value>',
      'for import: a file with one info hash per line, or - for stdin; for mode: open, allow or deny',
    )
    .addOption(
      new Option('--list <list>', 'List to import into').choices(['allow', 'deny'] as const).default('allow' as const),
    )
    .option('--replace', 'Also remove everything from the list that is not in the file')
    .option('--json', 'Print one JSON object per line')
    .addHelpText(
      'after',
      '\nModes: `open` serves every content, `allow` only those on the allow-list, `deny` all except those on the deny-list.\n' +
        '\nExample:\n  swarmkeeper admission import contents.txt --tracker 127.0.0.1:6969',
    )
    .action(async (action, value, { list, replace = false, json = false, ...options }, command) => {
      if (action === 'mode') {
        const mode = modeOf(value, command);
        const access = await AdminAccess.open(options);
        await change(access, '/api/v1/admission/mode', { method: 'PUT', body: { mode } });
        if (json) printJson({ event: 'mode', mode });
        else printLine(`The mode is ${mode}.`);
        return;
      }
      const file = parseInfoHashList(await readListFile(value));
      refuseUnusable(file, value, replace);
      await importList(await AdminAccess.open(options), file, { list, replace, json });
      if (file.badLines === 0) return;
      throw new CommandError('BAD_LINES', `${value} has ${badLinesText(file)}; everything else was imported`);
    });
}

interface ImportOptions {
  readonly list: AdmissionList;
  readonly replace: boolean;
  readonly json: boolean;
}

/** Adds to the list what it lacks, in changes of MAX_ADMISSION_CHANGE info-hashes. After a failure, the same import continues. */
async function importList(
  access: AdminAccess,
  { infoHashes, duplicates, badLines }: InfoHashList,
  { list, replace, json }: ImportOptions,
): Promise<void> {
  const { mode, sha1s: present } = await currentList(access, list);
  const missing = [...infoHashes.difference(present)];
  const surplus = replace ? [...present.difference(infoHashes)] : [];
  const total = missing.length + surplus.length;
  let done = 0;
  let shownAt = performance.now();
  const changes = [...changesOf('POST', missing), ...changesOf('DELETE', surplus)].values();
  const worker = async () => {
    for (const { method, sha1s } of changes) {
      await change(access, `/api/v1/admission/${list}`, { method, body: { sha1s } });
      done += sha1s.length;
      if (performance.now() - shownAt < PROGRESS_MS) continue;
      shownAt = performance.now();
      if (json) printJson({ event: 'progress', done, total });
      else printLine(`${done} of ${total} changes are stored`);
    }
  };
  await Promise.all(Array.from({ length: WORKERS }, worker));
  const listed = infoHashes.size - missing.length;
  if (json) {
    const counts = { added: missing.length, removed: surplus.length, listed, duplicates, badLines };
    printJson({ event: 'imported', list, mode, ...counts });
    return;
  }
  printLine(
    `Added ${missing.length} ${missing.length === 1 ? 'info-hash' : 'info-hashes'} to the ${list}-list${replace ? ` and removed ${surplus.length}` : ''}. ` +
      `${listed} were on it already, and ${duplicates} lines were duplicates.`,
  );
  if (mode !== list) {
    printLine(`The list has no effect in the mode ${mode}. To use it, run \`swarmkeeper admission mode ${list}\`.`);
  }
}

/** Splits a change into parts that the API accepts. */
function changesOf(method: 'POST' | 'DELETE', sha1s: readonly string[]) {
  return Array.from({ length: Math.ceil(sha1s.length / MAX_ADMISSION_CHANGE) }, (_, i) => ({
    method,
    sha1s: sha1s.slice(i * MAX_ADMISSION_CHANGE, (i + 1) * MAX_ADMISSION_CHANGE),
  }));
}

async function currentList(
  access: AdminAccess,
  list: AdmissionList,
): Promise<{ mode: AdmissionMode; sha1s: ReadonlySet<string> }> {
  const sha1s = new Set<string>();
  for (let after = ''; ; ) {
    const path = `/api/v1/admission?list=${list}&limit=${MAX_PAGE}${after}`;
    // An instance says that its tables are behind only after as long as other requests wait for a reply.
    const page = await repeated(() =>
      access.ask((adminToken) => askApi(access.tracker, path, AdmissionSchema, { adminToken, timeoutMs: PATIENCE_MS })),
    );
    for (const sha1 of page.sha1s) sha1s.add(sha1);
    if (page.next === null) return { mode: page.mode, sha1s };
    after = `&after=${page.next}`;
  }
}

function change(access: AdminAccess, path: string, options: Pick<AskOptions, 'method' | 'body'>): Promise<void> {
  return repeated(() => access.ask((adminToken) => askChange(access.tracker, path, { ...options, adminToken })));
}

function refuseUnusable(file: InfoHashList, path: string, replace: boolean): void {
  if (file.infoHashes.size === 0) {
    throw new CommandError(
      'NO_INFO_HASHES',
      `${path} has no info-hashes; write one with 40 hexadecimal digits on each line`,
    );
  }
  if (!replace || file.badLines === 0) return;
  throw new CommandError(
    'BAD_LINES',
    `${path} has ${badLinesText(file)}. With --replace, that could remove contents by mistake, so nothing was changed`,
  );
}

function modeOf(value: string, command: CommandUnknownOpts): AdmissionMode {
  const mode = AdmissionModeSchema.safeParse(value);
  return mode.success ? mode.data : command.error(`error: the mode ${mode.error.issues[0].message}`);
}
