import { FOUNDING_NOTICE } from '../../src/cluster/founding-notice.ts';
import { readableLogLine } from '../../src/runtime/logger.ts';

/** The warnings that a busy machine causes in a correct program: a disk is really slow, or a thread really stood still. */
const STALLS = [
  'is waiting for its disk:',
  'can write to its disk again after',
  'does not answer clients because its serving thread hangs:',
  'answers clients again after',
  'has a slow disk:',
  'has a fast disk again after',
  'does not serve its API and pages because its main thread hangs:',
  'serves its API and pages again after',
];

/** The start of a warning about a member: time, level, scope and the member's name. `up` puts the name of the instance before it. */
const WARNING = /^(?:\S+: )?\d\d:\d\d:\d\d\.\d{3} warn +(?:\S+: )?\S+ /;

/** One of several instances that a test starts together really began more than five seconds after another. */
const LATE_FOUNDER =
  /^(?:\S+: )?\d\d:\d\d:\d\d\.\d{3} warn +(?:\S+: )?waiting for \d more instances? to form the cluster /;

/** Nearly every test creates a cluster. `../cluster/founding.test.ts` checks this notice. */
const NEW_CLUSTER = new RegExp(`^\\S+ warn +(?:\\S+: )?${FOUNDING_NOTICE} `);

/** Returns what a process has written to stderr, without the warnings above. Every other warning stays. */
export function withoutStalls(stderr: string): string {
  return stderr
    .split('\n')
    .filter((line) => !isStall(readableLogLine(line)) && !NEW_CLUSTER.test(readableLogLine(line)))
    .join('\n');
}

function isStall(line: string): boolean {
  const start = WARNING.exec(line)?.[0];
  return LATE_FOUNDER.test(line) || (start !== undefined && STALLS.some((text) => line.startsWith(text, start.length)));
}
