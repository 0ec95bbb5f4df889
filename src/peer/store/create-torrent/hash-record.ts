// A `Hashed` on the disk: its SHA-1, and then the value in V8's serialization format.

import { hash } from 'node:crypto';
import type * as V8 from 'node:v8';
import { type FileColumns, newMemory } from '../../../bittorrent/files/file-columns.ts';
import { FileTable } from '../../../bittorrent/files/file-table.ts';
import type { FoundFiles } from '../../disk/tree/found-files.ts';
import type { Hashed } from './torrent-plan.ts';

/** Another format gets another ending, so a release never reads a record that it does not know. */
export const ENDING = '.v4';
const CHECKSUM_BYTES = 20;

interface HashRecord extends Omit<Hashed, 'files'> {
  readonly columns: Omit<FileColumns, 'memory'> & { readonly memory: Uint8Array };
  readonly files: Omit<FoundFiles, 'table'>;
}

export function encodeRecord({ files: { table, ...files }, ...hashed }: Hashed): Uint8Array {
  const columns = { ...table.columns, memory: new Uint8Array(table.columns.memory) };
  // Leave room for the checksum, which saves a copy of many megabytes.
  const serializer = new (v8().DefaultSerializer)();
  serializer.writeRawBytes(new Uint8Array(CHECKSUM_BYTES));
  serializer.writeHeader();
  serializer.writeValue({ ...hashed, columns, files } satisfies HashRecord);
  const whole = serializer.releaseBuffer();
  whole.set(hash('sha1', whole.subarray(CHECKSUM_BYTES), 'buffer'));
  return whole;
}

/** Returns undefined if the record is damaged. */
export function decodeRecord(whole: Uint8Array): Hashed | undefined {
  const record = checkedValue<HashRecord>(whole);
  if (record === undefined) return undefined;
  const { columns, files, ...hashed } = record;
  const memory = newMemory(columns.memory.length);
  new Uint8Array(memory).set(columns.memory);
  return { ...hashed, files: { ...files, table: new FileTable({ ...columns, memory }) } };
}

/** Returns the value in a record of any format; undefined if its checksum is wrong. */
export function checkedValue<Value>(whole: Uint8Array): Value | undefined {
  const bytes = whole.subarray(CHECKSUM_BYTES);
  const isWhole = hash('sha1', bytes, 'buffer').equals(whole.subarray(0, CHECKSUM_BYTES));
  return isWhole ? v8().deserialize(bytes) : undefined;
}

/** Loading it takes milliseconds, and many peers share nothing. */
function v8(): typeof V8 {
  return process.getBuiltinModule('node:v8');
}
