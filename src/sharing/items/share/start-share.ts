// What `share` and `send` start: the next version of a local path, and perhaps its watching or its delivery.

import { resolve } from 'node:path';
import { formatMagnet } from '../../../bittorrent/magnet.ts';
import type { SteadyFiles } from '../../../peer/store/create-torrent/steady-files.ts';
import { codeOf } from '../../../runtime/coded-error.ts';
import { folderChoicesOf } from '../../base/folder-choices.ts';
import type { ShareOptions } from '../../base/peer-control.ts';
import { PeerError } from '../../base/peer-error.ts';
import type { Deliveries } from '../../send/deliveries/deliveries.ts';
import { modeFrom } from '../../send/deliveries/delivery-request.ts';
import type { DeliveryMode } from '../../send/delivery-mode.ts';
import type { Peer } from '../peer.ts';
import type { Hash, TorrentChoices } from '../service/shares.ts';
import { choiceNotesOf } from './exclusions/choice-notes.ts';
import { namedPaths } from './exclusions/named-paths.ts';

type Request = ShareOptions &
  TorrentChoices & {
    readonly signal: AbortSignal;
    /** The folder for the data of all peers of the user. */
    readonly userFolder: string;
  };

/** @throws {PeerError} BAD_REQUEST; as `Paths.share` and `Deliveries.deliver` */
export async function startShare(peer: Peer, deliveries: Deliveries, path: string, options: Request): ReturnType<Hash> {
  const { trackers = [], isPrivate = false, areCopies = false, to } = options;
  const { paths } = peer;
  const { signal } = options;
  const isPublic = !isPrivate && !to;
  if (options.watch && !isPublic) throw new PeerError('BAD_REQUEST', 'a private content cannot be watched');
  if (to?.length === 0) throw new PeerError('BAD_REQUEST', 'name at least one machine to send to');
  if (to && trackers.length > 0) throw new PeerError('BAD_REQUEST', 'what is sent privately can have no trackers');
  if (to) deliveries.requireKeyOrUser(options);
  if (to) deliveries.requireKnownMachines(to);
  const { update, keepEdits } = options;
  const mode = modeFrom({ update, keepEdits });
  if (mode !== 'plain' && !to) {
    throw new PeerError('BAD_REQUEST', 'update and keepEdits need machines; give `to`, or share it and then offer it');
  }
  signal.throwIfAborted();
  const [order, ...others] = options.orders ?? (to ? [{ to, mode }] : []);
  const willOffer = order ? true : options.willOffer;
  const known = willOffer ? deliveries.knownBefore() : undefined;
  // The user may change the key while the files are hashed.
  const { circle } = deliveries;
  const here = peer.discovery.networks.here();
  const { onFound, onProgress, checkSource } = options;
  const listeners = { onFound, ...(onProgress && { onProgress }) };
  const root = resolve(path);
  const notes = choiceNotesOf(peer, options.userFolder);
  const include = options.include && namedPaths(root, options.include);
  const remembered = options.remembered ?? (await notes.remembered(root));
  const chosen = { ...folderChoicesOf(options), include, remembered };
  const common = { ...chosen, named: options.named, checkSource, signal, ...listeners };
  // Otherwise the next change would be published with the old options, and with files that the user has just
  // excluded.
  const isWatched = options.watch || (isPublic && paths.isWatched(path));
  // The sender's name is part of the sha1, so a new name would end the delivery to the other machines.
  const sentBefore = to && options.keepOthers ? paths.entries.atPath(path).contents.filter(({ sent }) => sent) : [];
  const continued = sentBefore.find(({ sha1 }) => deliveries.continuesBeside(sha1, to!));
  const { again, answeredItem } = options;
  const series = to && peer.keys?.handOuts.seriesFor(root, again);
  const steady = isWatched ? undefined : await steadyFilesFor(options);
  const handedOut = to && (await patternsToSkip(path, to, order.mode, deliveries, peer));
  const hashOnce = () =>
    isWatched
      ? paths.watch(path, { ...common, trackers })
      : paths.share(path, {
          ...common,
          trackers: trackers.map((url) => [url]),
          isPrivate,
          areCopies,
          isUpdate: order !== undefined && order.mode !== 'plain',
          willOffer,
          sentBy: to && peer.discovery.network.name,
          formerlySentBy: continued?.sent,
          series,
          steady,
          handedOut,
        });
  const hash = (): ReturnType<typeof hashOnce> =>
    hashOnce().catch((error) => (codeOf(error) === 'CHANGED' && steady?.mayRetry ? hash() : Promise.reject(error)));
  const { content, skipped, leftOut, named } = await (known ? deliveries.searchWhile(known, hash) : hash());
  const { infoHash, sha1, name = '', size = 0, tiers } = content;
  steady?.noteOffered();
  if (willOffer) deliveries.expect(content, here.ids);
  if (options.steady?.mayRetry) peer.manager.storage.placed(sha1).giveUpEarly(() => deliveries.isStillNeeded(sha1));
  if (content.download?.info.isFolder !== false) {
    const noted = { sha1: options.areChoicesUnknown ? undefined : sha1, named: named.map((each) => each.path) };
    await notes.add(root, { ...chosen, ...noted });
  }
  const { keepOthers, lastTry, confirm, confirmations } = options;
  const choices = { others, confirm, confirmations, circle, again, series, answeredItem, keepOthers, lastTry };
  if (order) await deliveries.deliver(content, order.to, order.mode, choices, known);
  return {
    sha1,
    skipped,
    leftOut,
    magnet: formatMagnet({ infoHash, name, size, trackers: tiers.flat(), peers: [] }),
  };
}

async function patternsToSkip(
  path: string,
  to: readonly string[],
  mode: DeliveryMode,
  deliveries: Deliveries,
  { scope }: Peer,
) {
  const { handedOutPatterns } = await import('../../classroom/handed-out-patterns.ts');
  return await handedOutPatterns(resolve(path), { to, keepEdits: mode === 'keep-edits' }, deliveries, scope.clock);
}

async function steadyFilesFor({ steady, leaveOutChanging }: Request): Promise<SteadyFiles | undefined> {
  if (steady || !leaveOutChanging) return steady;
  const { SteadyFiles } = await import('../../../peer/store/create-torrent/steady-files.ts');
  return new SteadyFiles();
}
