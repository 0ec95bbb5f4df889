import { endsStep } from '../../../runtime/steps.ts';
import type { TrackerState } from '../../state/tracker-state.ts';
import { nameDigest } from '../../swarms/swarm-table.ts';
import { readCatalogueHead, readPublished } from '../catalogue/catalogue-tables.ts';
import { loadTablesInPages } from '../tables/table-loader.ts';
import { loadUsers } from './load-users.ts';

/**
 * Fills an empty state from the SQLite tables, or from a snapshot of them.
 * @returns the last log entry included; apply the entries after it next
 * @throws {StorageError} if the tables cannot be read
 */
export function loadState(path: string, state: TrackerState): bigint {
  for (const pages = loadPages(path, state); ;) {
    const page = pages.next();
    if (page.done) return page.value;
  }
}

/**
 * Does the same in steps, so that the thread can do other work in between.
 * @param turn called after each step of about ten milliseconds; loading continues when it resolves
 */
export async function loadStateInTurns(path: string, state: TrackerState, turn: () => Promise<void>): Promise<bigint> {
  for (const pages = loadPages(path, state); ; await turn()) {
    const page = pages.next();
    if (page.done) return page.value;
  }
}

function* loadPages(path: string, state: TrackerState): Generator<void, bigint> {
  const { table, admission } = state;
  const address = new Uint16Array(9);
  const addressBytes = new Uint8Array(address.buffer);
  let appliedIndex = 0n;
  let now = 0;
  // Swarms get their ids in the order in which their peers follow, so most need no lookup.
  let next = 0;
  const swarmOfPeers = (infoHash: Int32Array) => {
    const swarm = table.swarms.isOf(next, infoHash, 0) ? next : table.open(infoHash, 0, now);
    next = swarm + 1;
    return swarm;
  };
  yield* loadTablesInPages(path, {
    meta(meta) {
      appliedIndex = meta.appliedIndex;
      state.catalogueIndex = appliedIndex;
      now = Math.floor(meta.clusterTimeMs / 1000);
      // Tables without any applied batch do not have the cluster's time.
      if (meta.clusterTimeMs > 0) state.clock.advanceTo(meta.clusterTimeMs);
      admission.mode = meta.admissionMode;
      if (meta.secret) state.setSecret(meta.secret);
    },
    takeovers(times) {
      state.takeovers = times;
    },
    users: (db) => loadUsers(db, state.users),
    *catalogue(db) {
      state.catalogue.head = readCatalogueHead(db);
      let count = 0;
      for (const torrent of readPublished(db)) {
        state.catalogue.put(torrent);
        if (endsStep(count++)) yield;
      }
    },
    admission: (list, infoHash) => admission.add(list, infoHash),
    draft: (part) => state.draft.add(part),
    blockedNetwork: (network) => state.blockedNetworks.set(network, true),
    swarm(infoHash, completed, name, size) {
      const swarm = table.open(infoHash, 0, now);
      if (completed > 0) table.setCompleted(swarm, completed);
      if (name) table.setName(swarm, nameDigest(name, 0, name.length, size));
    },
    peers(infoHash, family, count, addresses, lastSeen, seeders) {
      const swarm = swarmOfPeers(infoHash);
      const store = family === 4 ? table.peers4 : table.peers6;
      const bytes = store.stride * 2;
      for (let peer = 0; peer < count; peer++) {
        for (let byte = 0; byte < bytes; byte++) addressBytes[byte] = addresses[peer * bytes + byte];
        table.announce(swarm, store, address, 0, seeders[peer] === 1, false, lastSeen[peer]);
      }
    },
  });
  return appliedIndex;
}
