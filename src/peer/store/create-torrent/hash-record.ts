// A `Hashed` on the disk: its SHA-1, and then the value in V8's serialization format.

import { hash } from 'node:crypto';
import { type FileColumns, newMemory } from '../../../bittorrent/files/file-columns.ts';
import { FileTable } from '../../../bittorrent/files/file-table.ts';
import { parsedState } from '../../disk/stored-state.ts';
import { arrangedFiles, type FoundFiles, FoundFilesBuilder } from '../../disk/tree/found-files.ts';
import type { Hashed } from './torrent-plan.ts';

/** Another format gets another ending, so a release never reads a record that it does not know. */
export const ENDING = '.v4';
/** Of releases 0.4.0 to 0.6.0. */
export const FORMER_ENDING = '.v3';
const CHECKSUM_BYTES = 20;

interface HashRecord extends Omit<Hashed, 'files'> {
  readonly columns: Omit<FileColumns, 'memory'> & { readonly memory: Uint8Array };
  readonly files: Omit<FoundFiles, 'table'>;
}

interface FormerRecord extends Omit<Hashed, 'files'> {
  /** Each is a JSON list of `FormerRow`. */
  readonly batches: readonly string[];
  /** See `Arrangement`. Release 0.4.0 has no names. */
  readonly order: Int32Array;
  readonly padNames?: readonly string[];
}

type FormerRow = [
  path: string[],
  length: number,
  executable: boolean,
  mode: number,
  mtimeUs: number,
  changed: string,
  inode: string,
  isSettled: boolean,
];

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

/** Reads either format. Returns undefined if the record is damaged. */
export function decodeRecord(whole: Uint8Array): Hashed | undefined {
  const bytes = whole.subarray(CHECKSUM_BYTES);
  if (!hash('sha1', bytes, 'buffer').equals(whole.subarray(0, CHECKSUM_BYTES))) return undefined;
  const record = v8().deserialize(bytes) as HashRecord | FormerRecord;
  if ('batches' in record) return fromFormer(record);
  const { columns, files, ...hashed } = record;
  const memory = newMemory(columns.memory.length);
  new Uint8Array(memory).set(columns.memory);
  return { ...hashed, files: { ...files, table: new FileTable({ ...columns, memory }) } };
}

function fromFormer({ batches, order, padNames = [], ...hashed }: FormerRecord): Hashed {
  const builder = new FoundFilesBuilder();
  for (const batch of batches) {
    for (const [path, length, executable, mode, mtimeUs, changed, inode, isSettled] of JSON.parse(
      batch,
    ) as FormerRow[]) {
      const state = parsedState({ bytes: length, changed, inode });
      builder.add({ path, length, executable, mode, mtimeUs, state, isSettled });
    }
  }
  // The format has no name of the folder, and no comparison needs one.
  return { ...hashed, files: arrangedFiles(builder.finish(''), { order, padNames }) };
}

/** Loading it takes milliseconds, and many peers share nothing. */
function v8(): typeof import('node:v8') {
  return process.getBuiltinModule('node:v8');
}
