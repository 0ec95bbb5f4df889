import { basename, resolve } from 'node:path';
import type { CommandUnknownOpts } from '@commander-js/extra-typings';
import { readMemberKey } from '../../../cluster/transport/member-key.ts';
import type { LocalPeer, LocalSendOptions } from '../../../peer/control/local-peer.ts';
import type { PeerControl, SentContent } from '../../../peer/control/peer-control.ts';
import { CommandError } from '../../command-error.ts';
import { stopSignal } from '../../stop-signal.ts';
import { printJson, shownPath } from '../../terminal/output.ts';
import { formatBytes } from '../../terminal/table.ts';
import { allOrReport } from '../all-or-report.ts';
import { nothingIsShared } from '../nothing-is-shared.ts';
import { peerSettings } from '../peer-settings.ts';
import { keyHints, sendingKey } from '../sending-key.ts';
import { refuseTimeout } from '../timeout-option.ts';
import { tellLeftOut } from '../view/left-out-lines.ts';
import type { TransferView } from '../view/transfer-view.ts';
import { withPeer } from '../with-peer.ts';
import { CodeQuestions } from './code-questions.ts';
import { warningOfReplaced } from './replaced-deliveries.ts';
import type { SendOptions } from './send-options.ts';
import { SendToMachines } from './send-to-machines.ts';
import { tellHandedOver } from './silent-machines.ts';

/** Paths that the user's peer is asked for at the same time. */
const HANDED_OVER_TOGETHER = 8;

/** What all paths of one command have in common. */
interface Sending<Peer extends PeerControl = PeerControl> {
  readonly peer: Peer;
  /** The peer's port for other peers. */
  readonly port: number;
  readonly view: TransferView;
  readonly options: SendOptions;
  /** Cancels hashing. */
  readonly signal: AbortSignal;
}

/** The work of `send`. */
export async function sendPaths(
  paths: readonly string[],
  options: SendOptions,
  command: CommandUnknownOpts,
): Promise<void> {
  if (options.background) refuseTimeout(command, 'leave out --background');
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
    await withBackgroundPeer({ ...options, signal }, peerSettings(command, key, 'given'), (peer, view, port) =>
      warningOfReplaced(peer, view, () => handOver(resolved, { peer, view, port, options, signal })),
    );
    return;
  }
  await withPeer(options, { command: 'send', keeps: 'nothing', downloads: '.', key }, (peer, view) =>
    deliver(resolved, { peer, view, port: peer.port, options, signal }, signalled),
  );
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
    if (isSending) await Promise.race([machines.everywhere(signalled, options.timeout), ...failures()]);
    if (failure) throw failure;
  } finally {
    questions?.close();
    machines.close();
  }
}

/**
 * Lets the user's peer send the paths, and resolves once it does.
 * @throws {CommandError} INTERRUPTED; as `allOrReport`
 */
async function handOver(paths: readonly string[], sending: Sending): Promise<void> {
  let last: SentContent | undefined;
  const jobs = paths.map((path) => async () => {
    last = await send(path, sending);
  });
  await allOrReport(jobs, (error) => report(error, sending), HANDED_OVER_TOGETHER).catch((error) => {
    if (!sending.signal.aborted) throw error;
    throw new CommandError('INTERRUPTED', 'not everything is being sent; `swarmkeeper list` shows what is');
  });
  if (last) await tellHandedOver(last, sending.view);
}

async function send(
  path: string,
  { peer, port, view, options, signal }: Sending,
  confirm?: LocalSendOptions['confirm'],
): Promise<SentContent> {
  const row = view.hashing(basename(path));
  const { exclude, followLinks, mirror, keepEdits } = options;
  const choices: LocalSendOptions = {
    exclude,
    followLinks,
    mirror,
    keepEdits,
    onProgress: row.progress,
    signal,
    confirm,
  };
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
