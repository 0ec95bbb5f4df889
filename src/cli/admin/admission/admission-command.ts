import { Argument, type CommandUnknownOpts, Option } from '@commander-js/extra-typings';
import { AdmissionModeSchema } from '../../../api/admission-schemas.ts';
import type { AdmissionMode, ImportPlan } from '../../../tracker/base/admission.ts';
import { badLinesText, parseInfoHashList } from '../../../tracker/base/info-hash-list.ts';
import { CommandError } from '../../command-error.ts';
import { printJson, printLine } from '../../terminal/output.ts';
import { AdminAccess, adminCommand } from '../admin-access.ts';
import { AdmissionClient, counted } from './admission-client.ts';
import { block, sha1Of, targetsOf, unblock } from './block.ts';
import { importList, readImport } from './import-list.ts';
import { show, showBusiestNetworks } from './show.ts';

/** The actions, with what each takes. */
const ACTIONS = {
  show: { values: '', help: 'Print the mode, the blocked networks, and the list in force' },
  block: { values: 'TARGET...', help: 'Refuse contents or networks: info hashes, magnet links, addresses or CIDR' },
  unblock: { values: 'TARGET...', help: 'Serve them again' },
  networks: { values: '', help: 'Print the networks with the most peers' },
  import: { values: 'FILE', help: 'Add a file with one info hash per line to a list; - is stdin' },
  remove: { values: 'FILE|HASH...', help: 'Remove info hashes from a list' },
  mode: { values: 'MODE', help: 'open uses no list, deny the deny-list, and allow both lists' },
} as const;
type Action = keyof typeof ACTIONS;

export function admissionCommand() {
  const actions = Object.entries(ACTIONS).map(
    ([name, { values, help }]) => `  ${`${name} ${values}`.padEnd(21)}${help}`,
  );
  return adminCommand('admission')
    .description('Choose which contents and networks the tracker serves')
    .addArgument(new Argument('<action>', 'see below').choices(Object.keys(ACTIONS) as Action[]))
    .argument('[values...]', 'what the action needs')
    .addOption(
      new Option('--list <list>', 'List to change (default: allow) or to show').choices(['allow', 'deny'] as const),
    )
    .option('--replace', 'With import, also remove everything from the list that is not in the file')
    .option('--json', 'Print one JSON object per line')
    .addHelpText(
      'after',
      `\nActions:\n${actions.join('\n')}\n` +
        '\nExample:\n  swarmkeeper admission import contents.txt --tracker 127.0.0.1:6969',
    )
    .action(async (action, values, { list, replace = false, json = false, ...options }, command) => {
      checkUsage(action, values, command);
      const connect = async () => await AdmissionClient.open(await AdminAccess.open(options));
      if (action === 'show') return show(await connect(), list, json);
      if (action === 'networks') return showBusiestNetworks(await connect(), json);
      if (action === 'mode') {
        const mode = modeOf(values[0], command);
        return setMode(await connect(), mode, json);
      }
      if (action === 'block' || action === 'unblock') {
        const targets = targetsOf(values);
        return (action === 'block' ? block : unblock)(await connect(), targets, json);
      }
      const adding = replace ? 'replace' : 'add';
      const plan: ImportPlan = { list: list ?? 'allow', action: action === 'remove' ? action : adding };
      const sha1s = action === 'remove' ? values.flatMap((value) => sha1Of(value) ?? []) : [];
      const isNamed = sha1s.length === values.length;
      if (!isNamed && values.length > 1) command.error('error: remove takes one file, or only info hashes');
      const file = isNamed ? parseInfoHashList(sha1s.join('\n')) : await readImport(values[0], plan);
      await importList(await connect(), plan, file, json);
      if (file.badLines === 0) return;
      throw new CommandError('BAD_LINES', `${values[0]} has ${badLinesText(file)}; everything else was imported`);
    });
}

function checkUsage(action: Action, values: readonly string[], command: CommandUnknownOpts): void {
  const wanted = ACTIONS[action].values;
  const isRight = wanted.endsWith('...') ? values.length > 0 : values.length === Number(wanted !== '');
  if (!isRight) command.error(`error: write \`admission ${`${action} ${wanted}`.trim()}\``);
  if (command.getOptionValue('replace') && action !== 'import') command.error('error: only import takes --replace');
}

async function setMode(client: AdmissionClient, mode: AdmissionMode, json: boolean): Promise<void> {
  const { contents, peers } = await client.impactOf({ mode });
  await client.change('PUT', '/mode', { mode });
  const refused = contents === 0 ? '' : ` That refuses ${counted(contents, 'content')} with ${counted(peers, 'peer')}.`;
  if (json) printJson({ event: 'mode', mode });
  else printLine(`The mode is ${mode}.${refused}`);
}

function modeOf(value: string, command: CommandUnknownOpts): AdmissionMode {
  const mode = AdmissionModeSchema.safeParse(value);
  return mode.success ? mode.data : command.error(`error: the mode ${mode.error.issues[0].message}`);
}
