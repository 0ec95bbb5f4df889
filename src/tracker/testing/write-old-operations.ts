// Writes the operations that only a stored log has, see ../base/log/old-operations.ts.

import { KIND_LEVEL_3_CHANGE, KIND_LEVEL_3_REPORT, OP_EXPIRE } from '../base/log/old-operations.ts';
import { ADDRESS_BYTES_6, BATCH_HEADER_BYTES, BatchWriter, FLAG_IPV6 } from '../base/log/operations.ts';
import { encodeChange, KIND, LENGTH, type LoggedChange } from '../base/log/private-operations.ts';
import { type Report, writeReport } from '../base/log/reports.ts';

/** A report of level 3 ends here, before the user's ID. */
const LEVEL_3_REPORT_BYTES = 63;

export function writeExpire(writer: BatchWriter, infoHash: Uint8Array, address: Uint8Array, cutoff: number): void {
  const flags = address.length === ADDRESS_BYTES_6 ? FLAG_IPV6 : 0;
  const operation = Buffer.from([OP_EXPIRE, flags, ...infoHash, ...address, 0, 0, 0, 0]);
  operation.writeUint32LE(cutoff, operation.length - 4);
  writer.encoded(operation, operation.length);
}

export function writeLevel3Report(writer: BatchWriter, report: Report): void {
  const whole = new BatchWriter(512);
  writeReport(whole, report);
  const head = whole.take(0).subarray(BATCH_HEADER_BYTES, BATCH_HEADER_BYTES + LEVEL_3_REPORT_BYTES);
  const operation = Buffer.concat([head, Buffer.from(report.user, 'latin1')]);
  operation[KIND] = KIND_LEVEL_3_REPORT;
  operation.writeUint32LE(operation.length, LENGTH);
  writer.encoded(operation, operation.length);
}

export function writeLevel3Change(writer: BatchWriter, change: LoggedChange): void {
  const operation = encodeChange(change);
  operation[KIND] = KIND_LEVEL_3_CHANGE;
  writer.encoded(operation, operation.length);
}
