// The work of `send`: hashes each path and offers it privately. Without --background, it then waits for the machines.

import { basename, resolve } from 'node:path';
import type { CommandUnknownOpts } from '@commander-js/extra-typings';
import { readMemberKey } from '../../../cluster/transport/read-member-key.ts';
import type { SentContent } from '../../../sharing/base/peer-control.ts';
import type { LocalSendOptions } from '../../../sharing/items/local-peer.ts';
import { DeliveryTries, type TryOptions } from '../../../sharing/send/deliveries/delivery-tries.ts';
import { HOW_TO_MAKE_A_KEY } from '../../../sharing/send/deliveries/needs-key.ts';
import { Confirmations } from '../../../sharing/send/deliveries/open-questions.ts';
import { CommandError } from '../../command-error.ts';
import { shownPath } from '../../terminal/output.ts';
import { formatBytes } from '../../terminal/table.ts';
import { nothingIsShared } from '../nothing-is-shared.ts';
import { keyHints, sendingKey } from '../sending-key.ts';
import { pauseEarlierOffers } from '../share/earlier-offers.ts';
import { choicesFor } from '../share/included-paths.ts';
import { preflight } from '../share/preflight.ts';
import { forEachPath, type SourcePeer, withSourcePeer } from '../source-peer.ts';
import { refuseTimeout } from '../timeout-option.ts';
import { CodeQuestions } from './code-questions.ts';
import { LeftOutFiles } from './left-out-files.ts';
import { refuseSameNames } from './same-names.ts';
import type { SendOptions } from './send-options.ts';
import { SendToMachines } from './send-to-machines.ts';
import { tellHandedOver } from './silent-machines.ts';

export async function sendPaths(
  paths: readonly string[],
  options: SendOptions,
  command: CommandUnknownOpts,
): Promise<void> {
  if (options.background) refuseTimeout(command, 'leave out --background');
  // Codes are for machines without a key, so --confirm rules out the saved one.
  const key = options.confirm ? (readMemberKey(options.keyFile, process.env) ?? null) : await sendingKey(options);
  if (options.confirm && key) command.error('error: with a key there is no code to confirm; leave out --confirm');
  const resolved = [...new Set(paths.map((path) => resolve(path)))];
  if (options.update) refuseSameNames(resolved, command);
  if (options.background && !key && !options.dryRun) await requirePeerWithKey(options);
  await preflight(resolved, options, command, key);
  if (options.dryRun) return;
  await withSourcePeer(options, command, key, (source) => sendAll(resolved, source, options, key !== null));
}

/** The running peer may have a key that is not saved. @throws {CommandError} NEEDS_KEY */
async function requirePeerWithKey(options: SendOptions): Promise<void> {
  const { dataOfPeer } = await import('../running/peer-data.ts');
  const { describeRunningPeer } = await import('../running/peer-description.ts');
  const running = options.withoutKey ? undefined : await describeRunningPeer(await dataOfPeer(options));
  if (running?.key) return;
  throw new CommandError(
    'NEEDS_KEY',
    `--background needs a key, because nobody is there to confirm the codes. Leave out --background, or make a key: ${HOW_TO_MAKE_A_KEY}`,
  );
}

/** @throws {CommandError} INTERRUPTED, INCOMPLETE; as `allOrReport` and `SendToMachines.everywhere` */
async function sendAll(
  paths: readonly string[],
  source: SourcePeer,
  options: SendOptions,
  hasKey: boolean,
): Promise<void> {
  const { isOwn, peer, view, signal, signalled } = source;
  const machines = isOwn ? new SendToMachines(peer, view, options.json === true) : undefined;
  const questions = isOwn && !hasKey ? new CodeQuestions(view) : undefined;
  const confirmations = questions && new Confirmations(questions.ask);
  if (machines) for (const line of keyHints()) view.hint(line);
  const leftOut = new LeftOutFiles(view);
  let last: SentContent | undefined;
  try {
    const sendEach = (from: SourcePeer) =>
      forEachPath(paths, from, async (path) => {
        const sendOnce = async (tried: TryOptions | undefined) => {
          const content = await send(path, from, options, { ...tried, confirmations }, leftOut);
          if (isOwn) view.show(peer.content(content.sha1));
          return content;
        };
        const tries = isOwn ? new DeliveryTries(peer.deliveries) : undefined;
        last = await sendOnce(tries?.next());
        if (tries) machines!.follow(last, { tries, again: sendOnce });
      });
    const failure = await (machines ? machines.unlessMistyped(source, sendEach) : sendEach(source));
    if (signal.aborted && isOwn) throw new CommandError('INTERRUPTED', 'interrupted before everything was sent');
    if (signal.aborted && failure) {
      throw new CommandError('INTERRUPTED', 'not everything is being sent; `swarmkeeper list` shows what is');
    }
    if (last && isOwn) {
      const arrived = machines!.everywhere(signalled, options.timeout);
      await Promise.race([arrived, nothingIsShared(peer, machines), ...(questions ? [questions.unanswerable] : [])]);
    } else if (last) await tellHandedOver(last, view, source.to);
    if (failure) throw failure;
    leftOut.requireNoneMissing();
  } finally {
    questions?.close();
    machines?.close();
  }
}

async function send(
  path: string,
  { isOwn, peer, port, view, signal, keepOthers, leaveOutChanging, to }: SourcePeer,
  options: SendOptions,
  local: Pick<LocalSendOptions, 'confirmations'> & TryOptions,
  leftOut: LeftOutFiles,
): Promise<SentContent> {
  const row = view.hashing(basename(path));
  const { update, keepEdits } = options;
  const choices: LocalSendOptions = {
    ...choicesFor(path, options),
    update,
    keepEdits,
    keepOthers,
    onFound: row.found,
    onProgress: row.progress,
    signal,
    leaveOutChanging,
    ...local,
  };
  const content = await peer.send(path, to, choices).finally(row.end);
  const { id, sha1, name, size } = content;
  leftOut.tell(path, content);
  if (isOwn) await pauseEarlierOffers({ path, isSent: true, leftOut: content.leftOut }, options, view);
  const line = `Sending ${shownPath(path)} (${formatBytes(size)}) to ${to.join(', ')}`;
  view.say([line], { event: 'sending', id, sha1, name, size, path, port });
  return content;
}
