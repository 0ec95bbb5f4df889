// The commands that change entries of the running peer: `pause`, `resume` and `remove`.

import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { type CommandUnknownOpts, Option } from '@commander-js/extra-typings';
import { machineFolder } from '../../../sharing/base/data-folder/peer-folder.ts';
import { runningCommands } from '../../../sharing/base/data-folder/running-commands.ts';
import {
  entriesNamed,
  isAway,
  isStartOfSha1,
  type ListedEntry,
  onlyContent,
  pathOf,
  presentVersions,
} from '../../../sharing/base/listed-entries.ts';
import type { ContentStatus, PeerControl, SeedingLimits } from '../../../sharing/base/peer-control.ts';
import { endsTheWait, hasFailed, isGone } from '../../../sharing/items/status/completion.ts';
import { CommandError } from '../../command-error.ts';
import { isTyped } from '../../options/configuration.ts';
import { printError, printJson, printLine, shownPath } from '../../terminal/output.ts';
import { allOrReport, printFailure } from '../all-or-report.ts';
import { limitsOf } from '../seeding-lines.ts';
import { seedRatioOption, seedTimeOption } from '../seeding-options.ts';
import { namesOf } from '../send/delivery-lines.ts';
import { inTheWayLines } from '../view/in-the-way-lines.ts';
import { chosenEntries } from './chosen-entries.ts';
import { changeFeed, type FeedChange, feedNamed } from './chosen-feeds.ts';
import { finishedContents } from './finished-contents.ts';
import type { WhichPeer } from './peer-data.ts';
import { stillPaused } from './still-paused.ts';
import { runningPeerCommand, withRunningPeer } from './with-running-peer.ts';

const CONTENT = 'Name or path of a file or folder, URL of a feed, or an info hash or ID from `swarmkeeper list`';

const OWN_LIMIT = 'Without it, an item that has finished seeding loses the limit that it has reached';

interface ChangeOptions extends WhichPeer {
  readonly json?: boolean | undefined;
  readonly all?: boolean | undefined;
  readonly finished?: boolean | undefined;
  readonly deleteFiles?: boolean | undefined;
}

/** What a change has done: a text for people, and an event with further fields for programs. */
interface Outcome extends Record<string, unknown> {
  readonly event: string;
  readonly text: string;
}

export function pauseCommand() {
  return runningPeerCommand('pause')
    .description('Pause downloads or shares of the running peer until you resume them')
    .argument('[content...]', CONTENT)
    .option('--all', 'Pause everything')
    .addHelpText('after', '\nExample:\n  swarmkeeper pause big.iso')
    .action((texts, options, command) =>
      changeEach(texts, options, command, async (peer, { id }) => {
        await peer.pause(id);
        return { event: 'paused', text: 'paused' };
      }),
    );
}

export function resumeCommand() {
  return runningPeerCommand('resume')
    .description('Resume paused downloads or shares of the running peer, and offer them in this network too')
    .argument('[content...]', CONTENT)
    .option('--all', 'Resume everything, except what has finished seeding')
    .addOption(new Option('--overwrite', 'Replace existing files of yours that have the same names').conflicts('all'))
    .addOption(seedRatioOption(OWN_LIMIT))
    .addOption(seedTimeOption(OWN_LIMIT))
    .addHelpText('after', '\nExample:\n  swarmkeeper resume big.iso\n  swarmkeeper resume big.iso --seed-ratio 3')
    .action((texts, options, command) =>
      changeEach(texts, options, command, async (peer, { id, contents: [, ...others] }) => {
        // A variable or a configuration file means the peer's limits.
        const limits = limitsOf({
          seedRatio: isTyped('--seed-ratio') ? options.seedRatio : undefined,
          seedTime: isTyped('--seed-time') ? options.seedTime : undefined,
        });
        if (limits) await setLimits(peer, id, limits);
        const { state } = await resume(peer, id, options.overwrite);
        // The ID retries only the first content after a problem.
        for (const { sha1 } of others.filter(hasFailed)) await resume(peer, sha1, options.overwrite);
        return { event: 'resumed', text: 'resumed', state };
      }),
    );
}

export function removeCommand() {
  return runningPeerCommand('remove')
    .description('Remove downloads or shares from the running peer; their files stay')
    .argument('[content...]', CONTENT)
    .addOption(
      new Option(
        '--finished',
        'Remove all complete downloads and deliveries; what you share, watch or follow stays, and so does what has yet to reach its seeding limit',
      ).conflicts('deleteFiles'),
    )
    .option('--delete-files', 'Also delete the files that the peer downloaded, unless they were changed since')
    .addHelpText('after', '\nExample:\n  swarmkeeper remove big.iso\n  swarmkeeper remove --finished')
    .action((texts, options, command) =>
      changeEach(texts, options, command, async (peer, { id, contents }) => {
        const { deleteFiles } = options;
        await peer.remove(id, { deleteFiles });
        const [content] = contents;
        // An unfinished file has a temporary name.
        const hasPart = !deleteFiles && content.bytesDone > 0 && content.bytesLeft !== 0;
        const filesRemain = content.savedAs !== null && (hasPart || existsSync(pathOf(content)));
        const kept = deleteFiles
          ? 'files that the peer did not download, that were changed, or that another torrent seeds, stay'
          : 'its files stay';
        const text = filesRemain ? `removed; ${kept}` : 'removed';
        const deliveries = contents.flatMap(({ delivery }) => delivery ?? []);
        const missing = deliveries.flatMap((delivery) => delivery.missing);
        const remark = missing.length === 0 ? '' : `. It had not reached ${namesOf(missing)}`;
        const copies = contents.flatMap((each) => each.copies ?? []).map(({ path }) => shownPath(path));
        const fate = id === content.sha1 ? 'are no longer shared' : 'stay shared';
        const others = copies.length === 0 ? '' : `. The same files ${fate} from ${copies.join(', ')}`;
        return { event: 'removed', text: text + remark + others, filesRemain, ...(missing.length > 0 && { missing }) };
      }),
    );
}

/** @throws {CommandError} PAUSED if it has reached a limit even so */
async function setLimits(peer: PeerControl, id: string, limits: SeedingLimits): Promise<void> {
  await peer.setSeedingLimits(id, limits);
  const { name, sha1, hasFinishedSeeding } = await peer.status(id);
  if (!hasFinishedSeeding) return;
  throw new CommandError('PAUSED', `${name ?? sha1} has reached its seeding limits; give higher ones, or 0 for none`);
}

/** @throws {CommandError} PAUSED if a problem keeps it paused */
async function resume(peer: PeerControl, id: string, overwrite: boolean | undefined): Promise<ContentStatus> {
  await peer.resume(id, { overwrite });
  const content = await peer.status(id);
  if (!hasFailed(content) || (content.following && !endsTheWait(content.following))) return content;
  const [first, ...more] = inTheWayLines(content);
  for (const line of first ? [`swarmkeeper: ${first}`, ...more] : []) printError(line);
  throw stillPaused(content);
}

/** Changes nothing unless every text means exactly one entry. */
async function changeEach(
  texts: readonly string[],
  { json = false, all = false, finished = false, deleteFiles, ...which }: ChangeOptions,
  command: CommandUnknownOpts,
  change: (peer: PeerControl, entry: ListedEntry) => Promise<Outcome>,
): Promise<void> {
  if (all || finished ? texts.length > 0 : texts.length === 0) {
    command.error(`error: either name the items, or give ${command.name() === 'remove' ? '--finished' : '--all'}`);
  }
  await withRunningPeer(which, async (peer) => {
    const contents = await peer.list();
    const awaited = command.name() === 'remove' ? await peer.awaitedNames() : [];
    const awaitedAs = (text: string) =>
      awaited.filter(
        ({ id, name, folder }) => text === name || resolve(text) === join(folder, name) || isStartOfSha1(text, id),
      );
    const feeds = await peer.feeds();
    const feedAs = new Map(texts.map((text) => [text, feedNamed(feeds, contents, text)]));
    const chosenFeeds = all ? feeds : feeds.filter((feed) => feedAs.values().some((each) => each === feed));
    if (deleteFiles && chosenFeeds.length > 0) {
      throw new CommandError(
        'BAD_REQUEST',
        '--delete-files does not work for a feed; remove the feed, then its downloads',
      );
    }
    const others = texts.filter((text) => awaitedAs(text).length === 0 && !feedAs.get(text));
    // `resume --all` lifts no seeding limit, and does not ask for the files that the user has moved away or edited.
    const isModified = (each: ContentStatus) =>
      each.taken && !isAway(each) && (isGone(each) || (each.following?.state ?? each.state) !== 'paused');
    const isLeft = (each: ContentStatus) =>
      command.name() === 'resume' && (each.hasFinishedSeeding || isModified(each));
    const chosen = finished
      ? (await finishedContents(peer, contents)).map(onlyContent)
      : all
        ? presentVersions(contents)
            .filter((each) => !isLeft(each) && !each.awaitsChoice)
            .map(onlyContent)
        : chosenEntries(contents, others, awaited);
    if (finished && chosen.length === 0 && !json) printError('Nothing is finished, so nothing was removed.');
    for (const { id, name, folder } of new Set(texts.flatMap(awaitedAs))) {
      await peer.stopAwaiting(id);
      const path = join(folder, name);
      if (json) printJson({ event: 'removed', id, sha1: null, name, path, filesRemain: false });
      else printLine(`${shownPath(path)}  is no longer awaited`);
    }
    // First, so that a feed adds nothing after `pause --all`.
    for (const feed of chosenFeeds) await changeFeed(peer, feed, command.name() as FeedChange, json);
    const jobs = chosen.map((entry) => async () => {
      const { event, text, ...more } = await change(peer, entry);
      const [content] = entry.contents;
      const path = pathOf(content);
      if (json) printJson({ event, id: content.id, sha1: content.sha1, name: content.name, path, ...more });
      else printLine(`${shownPath(path)}  ${text}`);
    });
    await allOrReport(jobs, (error) => printFailure(error, json));
  }).catch((error) => {
    throw withTerminalAdvice(error, texts, which);
  });
}

/** `list` also shows the contents of commands in terminals, so users name them. The error then says where they are. */
function withTerminalAdvice(error: Error & { code?: string }, texts: readonly string[], { data }: WhichPeer): Error {
  if (error.code !== 'NO_PEER' && error.code !== 'NO_SUCH_CONTENT') return error;
  for (const { name, pid, contents } of runningCommands(machineFolder(data))) {
    const text = texts.find((each) => entriesNamed(contents, each).length > 0);
    if (text === undefined) continue;
    const message = `\`swarmkeeper ${name}\` (process ${pid}) has ${text}, and only Ctrl-C in its terminal stops it; to pause, resume and remove it, run that command with --background instead`;
    return new CommandError(error.code, message);
  }
  return error;
}
