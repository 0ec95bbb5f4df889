import { ownMedia } from '../../net/card-medium.ts';
import type { ClusterLookup } from '../../peer/discovery/cluster/cluster-sockets.ts';
import { servesNetwork } from '../../peer/discovery/directory.ts';
import { listNearby } from '../../peer/discovery/local/lists.ts';
import { Roster } from '../../peer/discovery/local/roster.ts';
import { besideCluster } from '../../peer/discovery/merged-list.ts';
import { Network } from '../../peer/discovery/network/network.ts';
import { PeerInfoRequester } from '../../peer/discovery/peer-info-requester.ts';
import { BRIEF_GROUP_ALONE_MS, BRIEF_MS } from './locate-tracker.ts';

/**
 * Lists the contents of the peers in this network, and looks for the cluster meanwhile, without opening a peer. The
 * result combines them with the cluster's list as `besideCluster` does.
 * @throws {TrackerError} BAD_INTERFACE if no interface can be used
 */
export async function surveyNetwork(lookup: ClusterLookup) {
  const network = new Network(lookup);
  const requester = new PeerInfoRequester(network, { groupAloneMs: BRIEF_GROUP_ALONE_MS, ...lookup });
  const roster = new Roster(network.mdns, false);
  try {
    await requester.open();
    const brief = requester.answersNow(BRIEF_MS).catch(() => false);
    const { signal } = new AbortController();
    // On a wired machine, an access point can delay the question but not the answer, so `LISTEN_MS` is usually enough.
    const media = new Set(ownMedia(network.scope.clock).values());
    const isWired = media.has('wired') && !media.has('wireless');
    const { found, incomplete } = await listNearby(network, roster, signal, () => isWired || servesNetwork(requester));
    const contents = found.all.sort((a, b) => (a.sha1 < b.sha1 ? -1 : 1));
    await (lookup.memory?.trackers.length ? brief : requester.answersNow());
    const warnings = incomplete.map(
      (machine) =>
        `the list of ${machine} is incomplete: it stopped answering, or a firewall drops even replies over UDP`,
    );
    const { tracker, notice } = requester;
    if (notice !== undefined) warnings.push(notice);
    return { tracker, warnings, blocked: network.blocked?.message, contents, ...besideCluster(contents) };
  } finally {
    roster.close();
    await requester.close();
    network.close();
  }
}
