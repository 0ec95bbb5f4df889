import { rm, writeFile } from 'node:fs/promises';
import { basename } from 'node:path';
import { Command } from '@commander-js/extra-typings';
import { formatMemberKey, generateMemberKey } from '../../cluster/transport/member-key.ts';
import { newFileProblem } from '../../runtime/files/file-problem.ts';
import { CommandError } from '../command-error.ts';
import { printJson, printLine } from '../terminal/output.ts';

/** File mode: anyone who can read the key can join the cluster. */
const OWNER_ONLY = 0o600;

export function keygenCommand() {
  return new Command('keygen')
    .description('Make a key for a cluster on several machines, or for sending files')
    .option('--out <file>', 'Write the key to a new file that only you can read, instead of printing it')
    .option('--json', 'Print one JSON object')
    .addHelpText('after', '\nExample:\n  swarmkeeper keygen --out lab.key')
    .action(async ({ out, json }) => {
      const key = formatMemberKey(generateMemberKey());
      if (out === undefined) {
        if (json) printJson({ event: 'key', key: key.trim() });
        else printLine(key.trim());
        return;
      }
      await writeFile(out, key, { mode: OWNER_ONLY, flag: 'wx' }).catch(async (error: NodeJS.ErrnoException) => {
        // A file without a key would keep the same command from working later.
        if (error.syscall === 'write') await rm(out, { force: true });
        throw unwritten(out, error);
      });
      if (json) printJson({ event: 'key', file: out });
      else if (out.endsWith('.token'))
        printLine(`The token is in ${out}. Use it with --admin-token-file or --viewer-token-file.`);
      else {
        printLine(`The key is in ${out}. Next: copy it to each machine, and use it for one of these:`);
        printLine(`  a cluster      start every instance with --key-file ${out}`);
        printLine(`  sending files  run \`swarmkeeper key ${out}\` once; all commands then use it`);
        if (!/key/i.test(basename(out)))
          printLine('Put "key" into its name, so that `swarmkeeper share` recognises it and leaves it out.');
      }
    });
}

function unwritten(file: string, error: NodeJS.ErrnoException): CommandError {
  const why =
    error.code === 'EEXIST'
      ? 'the file already exists, and a cluster may depend on it; choose another name, or delete that file'
      : newFileProblem(file, error);
  return new CommandError(error.code ?? 'UNWRITABLE', `cannot write the key to ${file}: ${why}`, { cause: error });
}
