import { KEY_VARIABLE } from '../../../cluster/transport/member-key.ts';
import { didYouMean } from '../../../runtime/text/did-you-mean.ts';
import { shownName, withoutCodes } from '../../../runtime/text/visible-text.ts';
import { peerFolder } from '../../../sharing/base/data-folder/peer-folder.ts';
import type { NearbyMachine } from '../../../sharing/base/peer-control.ts';
import { CommandError } from '../../command-error.ts';
import { printError, printJson, printLine } from '../../terminal/output.ts';
import { type Column, tableLines } from '../../terminal/table.ts';
import { clusterChoice, trackerClientCommand } from '../../tracker-client/client-options.ts';
import { hostAddress } from '../peer-options.ts';
import { sendingKey, withoutKeyOption } from '../sending-key.ts';
import { machineTargets } from './machine-targets.ts';

export function machinesCommand() {
  return trackerClientCommand('machines')
    .description('List the other machines that run `swarmkeeper peer`, so that you can send to them')
    .option('--host <address>', 'IP address of this machine from which to ask (default: all)', hostAddress)
    .option('--key-file <file>', `Key for sending (or set ${KEY_VARIABLE}), to see which machines have the same`)
    .addOption(withoutKeyOption())
    .option(
      '--forget <machine>',
      'Stop waiting for a machine when you send to `all` or a label. Takes a name, a label or `all`; may be repeated',
      machineTargets,
    )
    .option('--data <folder>', "Folder for the peer's own data (default: ~/.local/share/swarmkeeper-peer)")
    .option('--json', 'Print one JSON line per machine')
    .addHelpText('after', '\nExample:\n  swarmkeeper machines --key-file lab.key')
    .action(async (options) => {
      const { forget, json = false, tracker, host } = options;
      const data = peerFolder(options.data);
      if (forget) return await forgetAll(data, forget, json);
      const key = await sendingKey(options);
      const cluster = { ...clusterChoice(options), instances: tracker && [tracker] };
      const { openPeer } = await import('../../../sharing/items/open-peer.ts');
      const peer = await openPeer({ data, keeps: 'nothing', downloads: '.', cluster, client: { host }, key });
      let blocked: string | undefined;
      peer.onNotice((notice) => {
        if (notice.type === 'mdns-blocked') blocked = notice.message;
      });
      const machines = await peer.machines().finally(() => peer.close());
      // An empty list would say that no machine runs.
      if (blocked && machines.length === 0) throw new CommandError('MDNS_BLOCKED', blocked);
      if (blocked) printError(`swarmkeeper: ${blocked}`);
      if (json) for (const machine of machines) printJson(machine);
      else if (machines.length > 0) for (const line of tableLines(COLUMNS, machines)) printLine(line);
      else printError('No other machine answers. Run `swarmkeeper peer` on those that you want to send to.');
      for (const { name, upgradeReason } of json ? [] : machines) {
        if (upgradeReason) printError(`${shownName(name)}: ${withoutCodes(upgradeReason)}`);
      }
    });
}

const COLUMNS: readonly Column<NearbyMachine>[] = [
  { title: 'NAME', align: 'left', cell: ({ name }) => name },
  { title: 'ADDRESS', align: 'left', cell: ({ host }) => host },
  { title: 'LABELS', align: 'left', cell: ({ labels }) => labels.join(',') || '-' },
  { title: 'VERSION', align: 'left', cell: ({ version }) => version, isSpare: true },
  { title: 'ACCEPTS', align: 'left', cell: acceptance },
];

function acceptance({ key, accepts, needsUpgrade }: NearbyMachine): string {
  if (needsUpgrade) return 'only after an upgrade';
  if (key === 'none') return accepts ? 'if its user agrees' : 'only without a key';
  return accepts ? 'with your key' : 'only with its key';
}

/** @throws {CommandError} NOT_FOUND */
async function forgetAll(data: string, targets: readonly string[], json: boolean): Promise<void> {
  const { forgetMachines, rememberedNames } = await import('../../../sharing/send/deliveries/remembered-machines.ts');
  const unknown: string[] = [];
  for (const target of targets) {
    const names = forgetMachines(data, target);
    if (names.length === 0 && target !== 'all') unknown.push(target);
    for (const name of names) {
      if (json) printJson({ event: 'forgotten', name });
      else printLine(`Forgot ${name}.`);
    }
  }
  if (unknown.length > 0) {
    const advice = didYouMean(unknown[0], rememberedNames(data)) ?? 'check the name and --data';
    throw new CommandError('NOT_FOUND', `no machine is remembered as ${unknown.join(' or ')}; ${advice}`);
  }
}
