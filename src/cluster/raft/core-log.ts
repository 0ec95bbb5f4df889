import type { Core } from '../consensus/core.ts';
import type { LogEntry } from '../storage/log-entry.ts';
import { toStored } from './stored-entry.ts';

/** The log as the core keeps it in memory. */
type CoreLog = Core['log'];

/** Returns entries from `from` on, at least one. The log still owns them. */
export function readEntries(log: CoreLog, from: number, maxBytes: number, maxEntries: number): LogEntry[] {
  const entries: LogEntry[] = [];
  let bytes = 0;
  for (let index = from; index <= log.last && entries.length < maxEntries; index++) {
    const entry = toStored(log.entry(index));
    entries.push(entry);
    bytes += entry.batch.length;
    if (bytes >= maxBytes) break;
  }
  return entries;
}
