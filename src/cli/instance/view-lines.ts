import { warningsOf } from '../../api/warnings/cluster-warnings.ts';
import type { Column } from '../terminal/table.ts';
import { clusterLines } from '../tracker-client/cluster-lines.ts';
import { warningLines } from '../tracker-client/warning-lines.ts';
import type { ClusterView, MemberRow } from './cluster-watch.ts';

/** An instance that has ended, and the command line that restarts it. */
export interface DeadInstance {
  readonly name: string;
  readonly command: string;
}

/** Returns the lines that show the cluster. Rates are averages since the previous view. */
export function viewLines(
  before: ClusterView | undefined,
  now: ClusterView | undefined,
  dead: readonly DeadInstance[],
): string[] {
  const deadLines = dead.map(({ name, command }) => `${name} is not running. To restart it: ${command}`);
  if (now === undefined) return ['', 'No instance answers.', ...deadLines];
  const announces = before === undefined ? 0 : Math.max(0, now.announces - before.announces);
  const elapsedMs = before === undefined ? 0 : now.atMs - before.atMs;
  const perSecond = elapsedMs > 0 ? Math.round((announces * 1_000) / elapsedMs) : 0;
  // Each of `dead` has a shorter line of its own.
  const warnings = warningsOf(now).filter((warning) => !dead.some(({ name }) => name === warning.dead?.name));
  return [
    '',
    ...clusterLines(now, [PID_COLUMN]),
    '',
    `contents ${now.contents}  peers ${now.peers} (${now.seeders} complete)  announces ${now.announces} (${perSecond} per second)`,
    ...warnings.flatMap(warningLines),
    ...deadLines,
  ];
}

const PID_COLUMN: Column<MemberRow> = {
  title: 'PID',
  align: 'right',
  cell: ({ pid }) => (pid === undefined ? '-' : String(pid)),
};
