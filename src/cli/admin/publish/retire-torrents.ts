import { findPeer } from '../../../api/peer/client/find-peer.ts';
import type { CatalogueClient } from '../../../api/publishing/catalogue-client.ts';
import type { PublishedTorrent } from '../../../api/publishing/catalogue-control.ts';
import { forEachAtOnce } from '../../../runtime/for-each-at-once.ts';
import { withCopies } from '../../../sharing/base/listed-entries.ts';
import type { PeerControl } from '../../../sharing/base/peer-control.ts';
import { dataOfPeer, type WhichPeer } from '../../peer/running/peer-data.ts';
import type { TransferView } from '../../peer/view/transfer-view.ts';
import { formatCommand } from '../../terminal/format-command.ts';
import { REQUESTS_AT_ONCE, requireEverywhere } from './admin-catalogue.ts';
import { StoredSeedingNotes } from './seeding-notes.ts';

export interface Retiring {
  readonly client: CatalogueClient;
  readonly options: WhichPeer;
  readonly view: TransferView;
}

/** Retires torrents, and ends the seeding that `publish` began here. @throws as `askApi`, `findPeer` and `requireEverywhere` */
export async function retireTorrents(torrents: readonly PublishedTorrent[], retiring: Retiring): Promise<void> {
  const { client, view } = retiring;
  await forEachAtOnce(torrents, REQUESTS_AT_ONCE, async ({ sha1, name, retiredAt }) => {
    await client.retire(sha1, { wait: false });
    const wasRetired = retiredAt !== null;
    view.say([`${name}  ${sha1}  ${wasRetired ? 'retired already' : 'retired'}`], {
      event: 'retired',
      sha1,
      name,
      wasRetired,
    });
  });
  await endSeeding(new Set(torrents.map(({ sha1 }) => sha1)), retiring);
  await requireEverywhere(client);
}

async function endSeeding(sha1s: ReadonlySet<string>, { options, view }: Retiring): Promise<void> {
  const data = await dataOfPeer(options);
  const notes = new StoredSeedingNotes(data);
  if (!notes.exist) return;
  const peer = (await findPeer(data))?.peer;
  if (!peer) {
    view.warn('your peer is not running. If it seeds what is retired, start it and repeat this command');
    return;
  }
  try {
    await removeSeeded(peer, sha1s, notes, view);
    const kept = (await peer.list()).filter(({ sha1 }) => sha1s.has(sha1));
    for (const { sha1, name } of kept) {
      const remove = formatCommand(['swarmkeeper', 'remove', sha1, ...(data === undefined ? [] : ['--data', data])]);
      view.warn(`your peer keeps ${name}, which you have also shared or downloaded; \`${remove}\` ends that`);
    }
  } finally {
    await peer.close();
  }
}

async function removeSeeded(
  peer: PeerControl,
  sha1s: ReadonlySet<string>,
  notes: StoredSeedingNotes,
  view: TransferView,
): Promise<void> {
  const items = Map.groupBy(withCopies(await peer.list()), ({ id }) => id);
  for (const [id, contents] of items) {
    // The user may have sent, offered or watched the path since.
    const isOnlySeeded = contents.every(({ sha1, following, delivery }) => sha1s.has(sha1) && !following && !delivery);
    if (!isOnlySeeded || !notes.has(id)) continue;
    const [{ sha1, name }] = contents;
    await peer.remove(id);
    notes.delete(id);
    view.say([`Your peer no longer seeds ${name}. Its files stay.`], { event: 'seeding-ended', id, sha1, name });
  }
}
