import { basename, resolve } from 'node:path';
import { Option } from '@commander-js/extra-typings';
import { KEY_VARIABLE, readMemberKey } from '../../../cluster/transport/member-key.ts';
import type { LocalPeer, LocalSendOptions } from '../../../peer/control/local-peer.ts';
import type { PeerControl, SentContent } from '../../../peer/control/peer-control.ts';
import { CommandError } from '../../command-error.ts';
import type { OptionsOf } from '../../options/options-of.ts';
import { stopSignal } from '../../stop-signal.ts';
import { printJson, shownPath } from '../../terminal/output.ts';
import { formatBytes } from '../../terminal/table.ts';
import { allOrReport } from '../all-or-report.ts';
import { nothingIsShared } from '../nothing-is-shared.ts';
import { peerRunningCommand } from '../peer-options.ts';
import { peerSettings } from '../peer-settings.ts';
import { keyHints, sendingKey, withoutKeyOption } from '../sending-key.ts';
import { excludeOption, followLinksOption } from '../share/source-options.ts';
import { tellLeftOut } from '../view/left-out-lines.ts';
import type { TransferView } from '../view/transfer-view.ts';
import { withPeer } from '../with-peer.ts';
import { CodeQuestions } from './code-questions.ts';
import { machineTargets } from './machine-targets.ts';
import { SendToMachines } from './send-to-machines.ts';
import { warnOfSilence } from './silent-machines.ts';

function declare() {
  return peerRunningCommand('send')
    .description('Send files and folders to chosen machines, encrypted, and wait until all have them')
    .argument('<path...>', 'Files and folders; a folder is sent as a whole')
    .requiredOption(
      '--to <machine>',
      'A machine that runs `swarmkeeper peer`: its name or address, a --label, or `all`; may be repeated',
      machineTargets,
    )
    .addOption(excludeOption())
    .addOption(followLinksOption())
    .option(
      '--key-file <file>',
      `Key for sending (or set ${KEY_VARIABLE}): machines with the same key accept without asking. Make it with \`swarmkeeper keygen\`, and do not use the key of the tracker`,
    )
    .addOption(withoutKeyOption())
    .addOption(
      new Option('--confirm', 'Without a key: give no machine a byte until you have confirmed its code').conflicts(
        'background',
      ),
    )
    .option(
      '--mirror',
      'When a folder updates an earlier delivery, the machines do not keep the files that it replaces or deletes',
    )
    .option('--background', 'Let your peer send it, start that peer if necessary, and return without waiting')
    .addOption(new Option('--wait', 'The default').conflicts('background').hideHelp())
    .addHelpText(
      'after',
      '\nOnly the recipients learn the names and get the bytes. Without a key, both sides show a code, and the user of the\n' +
        'other machine accepts if the codes are equal. Any machine can claim a name, so use a key or --confirm for secrets.\n' +
        'The exit code is 0 if every machine has every byte.\n' +
        '\nExample:\n  swarmkeeper send answer.txt --to teacher\n  swarmkeeper send exam/ --to room-7 --key-file lab.key',
    );
}

/** Paths that the user's peer is asked for at the same time. */
const HANDED_OVER_TOGETHER = 8;

/** What all paths of one command have in common. */
interface Sending<Peer extends PeerControl = PeerControl> {
  readonly peer: Peer;
  /** The peer's port for other peers. */
  readonly port: number;
  readonly view: TransferView;
  readonly options: OptionsOf<typeof declare>;
  /** Cancels hashing. */
  readonly signal: AbortSignal;
}

export function sendCommand() {
  return declare().action(async (paths, options, command) => {
    // Codes are for machines without a key, so --confirm rules out the saved one.
    const key = options.confirm ? (readMemberKey(options.keyFile, process.env) ?? null) : await sendingKey(options);
    if (options.confirm && key) command.error('error: with a key there is no code to confirm; leave out --confirm');
    const signalled = stopSignal();
    const resolved = [...new Set(paths.map((path) => resolve(path)))];
    const stop = new AbortController();
    const { signal } = stop;
    void signalled.then(() => stop.abort());
    if (options.background) {
      const { withBackgroundPeer } = await import('../running/background-peer.ts');
      await withBackgroundPeer(options, peerSettings(command, key, 'given'), (peer, view, port) =>
        handOver(resolved, { peer, view, port, options, signal }),
      );
      return;
    }
    await withPeer(options, { command: 'send', keeps: 'nothing', downloads: '.', key }, (peer, view) =>
      deliver(resolved, { peer, view, port: peer.port, options, signal }, signalled),
    );
  });
}

/** Resolves when every machine has all paths. @throws as `allOrReport` and `SendToMachines.everywhere` */
async function deliver(
  paths: readonly string[],
  sending: Sending<LocalPeer>,
  signalled: Promise<undefined>,
): Promise<void> {
  const { peer, view, options, signal } = sending;
  const machines = new SendToMachines(peer, options.to, view, options.json === true);
  const questions = options.confirm && new CodeQuestions(view);
  machines.showsCodes = !questions;
  for (const line of keyHints()) view.hint(line);
  let isSending = false;
  const jobs = paths.map((path) => async () => {
    const content = await send(path, sending, questions?.ask);
    isSending = true;
    view.show(peer.content(content.sha1));
    view.watch(content.sha1);
    machines.follow(content);
  });
  try {
    const failure = await allOrReport(jobs, (error) => report(error, sending)).catch((error: Error) => error);
    if (signal.aborted) throw new CommandError('INTERRUPTED', 'interrupted before everything was sent');
    // The other paths are still delivered; the exit code reports the failure.
    const failures = () => [nothingIsShared(peer), ...(questions ? [questions.unanswerable] : [])];
    if (isSending) await Promise.race([machines.everywhere(signalled), ...failures()]);
    if (failure) throw failure;
  } finally {
    questions?.close();
    machines.close();
  }
}

/** Lets the user's peer send the paths, and resolves once it does. @throws {CommandError} INTERRUPTED; as `allOrReport` */
async function handOver(paths: readonly string[], sending: Sending): Promise<void> {
  let last: SentContent | undefined;
  const jobs = paths.map((path) => async () => {
    last = await send(path, sending);
  });
  await allOrReport(jobs, (error) => report(error, sending), HANDED_OVER_TOGETHER).catch((error) => {
    if (!sending.signal.aborted) throw error;
    throw new CommandError('INTERRUPTED', 'not everything is being sent; `swarmkeeper list` shows what is');
  });
  if (last) await warnOfSilence(last, sending.view);
  sending.view.hint('Your peer sends it now. Its pages show how far each machine is, and the codes to compare.');
  sending.view.hint('If it was still sending the same files to other machines, that has stopped.');
}

async function send(
  path: string,
  { peer, port, view, options, signal }: Sending,
  confirm?: LocalSendOptions['confirm'],
): Promise<SentContent> {
  const row = view.hashing(basename(path));
  const { exclude, followLinks, mirror } = options;
  const choices: LocalSendOptions = { exclude, followLinks, mirror, onProgress: row.progress, signal, confirm };
  const content = await peer.send(path, options.to, choices).finally(row.end);
  const { sha1, name, size } = content;
  tellLeftOut(path, content, view);
  const line = `Sending ${shownPath(path)} (${formatBytes(size)}) to ${options.to.join(', ')}`;
  view.say([line], { event: 'sending', sha1, name, size, path, port });
  return content;
}

function report(error: Error & { code?: string }, { view, options, signal }: Sending): void {
  if (signal.aborted) return;
  view.warn(error.message);
  if (options.json) printJson({ event: 'error', code: error.code ?? 'INTERNAL', message: error.message });
}
