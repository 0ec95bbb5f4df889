import { DatabaseSync } from 'node:sqlite';
import { MemoryLog } from '../../../test/harness/memory-log.ts';
import { Queue } from '../../runtime/queue.ts';
import { LogGroups } from '../answering/log-group.ts';
import { PrivateChanges } from '../answering/users/private-changes.ts';
import { BATCH_HEADER_BYTES, BatchWriter, OP_PRIVATE, operationLength } from '../base/log/operations.ts';
import { Report, writeReport } from '../base/log/reports.ts';
import type { PrivateChange } from '../base/user-records.ts';
import type { PrivateApi } from '../db-manager/users/private-api.ts';
import { PrivateReader } from '../db-manager/users/private-reader.ts';
import { PrivateWriter } from '../db-manager/users/private-writer.ts';
import { ClusterClock } from '../state/cluster-clock.ts';
import { TrackerState } from '../state/tracker-state.ts';
import { clientDigest } from '../state/users/peer-ids.ts';
import { SwarmTable, type SwarmTableLimits } from '../swarms/swarm-table.ts';
import { writeLevel3Report } from './write-old-operations.ts';

/** The real parts of a private tracker on one thread, with its tables in memory. They are created when they are first used. */
export class MemoryUsers implements PrivateApi {
  readonly #limits: SwarmTableLimits;
  #made: ReturnType<typeof makeParts> | undefined;

  constructor(limits: SwarmTableLimits = { swarms: 64, peers4: 16, peers6: 16 }) {
    this.#limits = limits;
  }

  get parts(): ReturnType<typeof makeParts> {
    this.#made ??= makeParts(this.#limits);
    return this.#made;
  }

  async change(change: PrivateChange): Promise<void> {
    await this.parts.changes.make(change);
  }

  readonly ask: PrivateApi['ask'] = async (question, ...parameters) => {
    const { reader } = this.parts;
    return Reflect.apply(reader[question], reader, parameters);
  };

  /** Applies reports as one batch. */
  report(...reports: readonly Partial<Report>[]): void {
    this.parts.apply(batchOfReports(reports));
  }
}

/** Unix time in seconds at which the cluster of these reports began. */
export const UNIX_START = 1_800_000_000;
/** The content of a report that names none. */
export const SHA1 = '61'.repeat(20);

/** Unless other fields say so, `client` stands for a peer ID and a port, and `isSeeder` for `left`. */
export function reportOf({ client = 0, ...fields }: Partial<Report>): Report {
  const {
    time = 0,
    isIpv6 = false,
    isSeeder = fields.left === 0,
    peerId = `-XY1000-${String(client).padStart(12, '0')}`,
  } = fields;
  const address = `${isIpv6 ? '\0'.repeat(15) : '\x7f\0\0'}\x01${String.fromCharCode(1, client)}`;
  const usual = { content: 'a'.repeat(20), until: time + 3_600, unixTime: UNIX_START + time, left: isSeeder ? 0 : 1 };
  const identity = { peerId, address, isSeeder, client: peerId === '' ? client : clientDigest(peerId) };
  return Object.assign(new Report(), usual, identity, fields);
}

/** A report with an empty peer ID becomes one of level 3. */
export function batchOfReports(reports: readonly Partial<Report>[]): Uint8Array {
  const writer = new BatchWriter(256 * (reports.length + 1));
  for (const fields of reports) (fields.peerId === '' ? writeLevel3Report : writeReport)(writer, reportOf(fields));
  return writer.take(0);
}

function makeParts(limits: SwarmTableLimits) {
  const db = new DatabaseSync(':memory:');
  const writer = new PrivateWriter(db);
  const state = new TrackerState(new ClusterClock(), new SwarmTable(limits));
  const apply = (batch: Uint8Array) => {
    state.apply(0n, batch);
    for (let at = BATCH_HEADER_BYTES; at < batch.length; at += operationLength(batch, at)) {
      if (batch[at] === OP_PRIVATE) writer.add(batch, at);
    }
    writer.finish();
  };
  const log = new MemoryLog('one');
  log.setMaster('one');
  log.decide = async () => apply(log.proposed[log.proposed.length - 1]);
  return {
    db,
    state,
    log,
    apply,
    changes: new PrivateChanges(log, state, new LogGroups(log, state.clock), new Queue()),
    reader: new PrivateReader(db),
  };
}
