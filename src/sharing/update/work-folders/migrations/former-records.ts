// The journals and the records of previous versions that releases 0.3.0 (format 1) and 0.4.0 (format 2) have written.
// Format 1 knows only one disk, and may name a stand-in; `unfinished-switch.ts` deals with both.

interface AnyRecord {
  readonly format: unknown;
  /** Only in a journal. */
  readonly next?: { readonly marks?: readonly unknown[] };
}

/** Returns a record of these formats in format 3, and any other one as it is. The result is not checked. */
export function migratedRecord(record: AnyRecord): Pick<AnyRecord, 'format'> {
  if (record.format !== 1 && record.format !== 2) return record;
  // They stored the marks of all files, where format 3 has only those that have changed.
  const { marks = [], ...next } = record.next ?? {};
  const changes = { runs: [], looked: [...marks.entries()] };
  return { ...record, format: 3, ...(record.next && { next: { ...changes, ...next } }) };
}
