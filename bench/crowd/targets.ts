import type { Column } from './columns.ts';
import type { Job } from './job.ts';

/** The most that each verb may need. */
export interface Target {
  readonly column: Column;
  readonly share: number;
  readonly send: number;
}

const GIGABIT_TARGETS: readonly (Target & { machines: number; kib: number })[] = [
  { machines: 1, kib: 100, column: 'seconds', share: 1.5, send: 1.5 },
  { machines: 4, kib: 100, column: 'packets', share: 400, send: 400 },
  { machines: 16, kib: 100, column: 'packets', share: 400, send: 400 },
  { machines: 48, kib: 100, column: 'packets', share: 600, send: 600 },
  { machines: 16, kib: 16 * 1024, column: 'x alone', share: 1.5, send: 1.5 },
  { machines: 16, kib: 16 * 1024, column: 'x libtorrent', share: 1.5, send: 1.5 },
  { machines: 16, kib: 256 * 1024, column: 'x libtorrent', share: 0.9, send: 1.2 },
];
const SLOW_FOLDER_TARGET: Target = { column: 'x best', share: 0.5, send: 0.5 };
const AIR_TARGET: Target = { column: 'air x curl', share: 1.1, send: 1.1 };

/** A folder counts as compressible if zstd shrinks it to at most this share. */
const COMPRESSIBLE_SHARE = 0.5;
/** With a smaller file, the bytes on the air mostly show discovery and handshakes. */
const AIR_TARGET_FROM_KIB = 1024;

export function targetsOf(job: Job): readonly Target[] {
  if (isSlowFolder(job)) return [SLOW_FOLDER_TARGET];
  if (job.source !== undefined) return [];
  if (isWifiWithWiredSender(job)) return job.kib >= AIR_TARGET_FROM_KIB ? [AIR_TARGET] : [];
  if (!isWiredAt(job, 1_000)) return [];
  return GIGABIT_TARGETS.filter(({ machines, kib }) => machines === job.machines && kib === job.kib);
}

function isSlowFolder(job: Job): boolean {
  const { source, machines } = job;
  if (!source?.isFolder || source.compressedShare > COMPRESSIBLE_SHARE) return false;
  return machines === 6 && isWiredAt(job, 10);
}

function isWifiWithWiredSender({ layout, network }: Job): boolean {
  return layout.wifi !== undefined && network !== 'wifi-sender';
}

function isWiredAt({ network, mbits, layout }: Job, wantedMbits: number): boolean {
  const { senderMbits = mbits } = layout;
  return network === 'wired' && mbits === wantedMbits && senderMbits === wantedMbits;
}
