import { DatabaseSync } from 'node:sqlite';
import { MemoryLog } from '../../../test/harness/memory-log.ts';
import { CatalogueChanges } from '../answering/catalogue/catalogue-changes.ts';
import { NO_SHORTAGES } from '../answering/table-room.ts';
import { CatalogueClient } from '../assembly/catalogue-client.ts';
import type { CatalogueChange, CatalogueState, StoredTorrent } from '../base/catalogue.ts';
import { CatalogueReader } from '../db-manager/catalogue/catalogue-reader.ts';
import { completeTables } from '../db-manager/migrations/complete-tables.ts';
import { DatabaseWriter } from '../db-manager/tables/database-writer.ts';
import { TABLES_FORMAT } from '../db-manager/tables/schema.ts';
import { ClusterClock } from '../state/cluster-clock.ts';
import { TrackerState } from '../state/tracker-state.ts';
import { SwarmTable } from '../swarms/swarm-table.ts';
import { CatalogueWatch } from '../threads/serve/catalogue-watch.ts';

/** The real catalogue of a single instance, without threads and files. Its parts are made at their first use. */
export class MemoryCatalogue extends CatalogueClient {
  constructor() {
    let parts: ReturnType<typeof open> | undefined;
    const opened = () => (parts ??= open((catalogue) => Object.assign(serve, { catalogue })));
    const serve = {
      catalogue: { index: 0n, published: 0, announceUrls: [], unseeded: { count: 0, sha1s: [] } } as CatalogueState,
      publish: async (torrent: StoredTorrent, file: Uint8Array) =>
        (await opened().changes.publish(torrent, file)).outcome,
      ask: ({ change }: { change: CatalogueChange }) => opened().changes.make(change),
      thread: {
        call: async (name: string, sha1s: string[]) =>
          name === 'swarmCounts' ? opened().watch.countsOf(sha1s) : 'this passkey is unknown',
      },
    };
    const listing = {
      readCatalogue: async (question: keyof CatalogueReader, ...parameters: unknown[]) =>
        Reflect.apply(opened().reader[question], opened().reader, parameters),
    };
    const database = { appliedIndex: 0n, catchUp: async () => {} };
    super({ serve, listing, database, status: () => opened().log.status } as never);
  }
}

function open(tell: (catalogue: CatalogueState) => void) {
  const db = new DatabaseSync(':memory:');
  db.exec(TABLES_FORMAT.schema);
  completeTables(db);
  const writer = new DatabaseWriter(db);
  const state = new TrackerState(new ClusterClock(), new SwarmTable({ swarms: 100_000, peers4: 16, peers6: 16 }));
  const watch = new CatalogueWatch(state, tell);
  const log = new MemoryLog('one');
  log.setMaster(log.self);
  log.decide = async () => {
    const batch = log.proposed.at(-1)!;
    state.apply(BigInt(log.proposed.length), batch);
    writer.apply([batch]);
    watch.update();
  };
  const changes = new CatalogueChanges({ log, state, shortages: NO_SHORTAGES });
  return { log, watch, changes, reader: new CatalogueReader(db) };
}
