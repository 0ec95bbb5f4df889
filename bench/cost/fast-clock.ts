import { writeFileSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { compileFastClock } from '../compile.ts';

/** The clock of one program. It starts fast. */
export interface FastClock {
  /** A command that runs the program with this clock. */
  readonly prefix: readonly [string, ...string[]];
  /** Lets it continue at its normal speed. */
  slowDown(): Promise<void>;
}

const NEVER_NS = 2n ** 62n;
/** The program must learn of the change before it applies, or its clock would go back. */
const NOTICE_MS = 200;

/** @param file a new file for the setting @param speed a whole number */
export function createFastClock(file: string, speed: number): FastClock {
  const settingOf = (untilNs: bigint): BigInt64Array => new BigInt64Array([BigInt(speed), untilNs]);
  writeFileSync(file, settingOf(NEVER_NS));
  return {
    prefix: ['env', `LD_PRELOAD=${compileFastClock()}`, `FAST_CLOCK=${file}`],
    async slowDown() {
      // Overwrite the file in place, because the program has mapped it.
      writeFileSync(file, settingOf(process.hrtime.bigint() + BigInt(NOTICE_MS * 1e6)), { flag: 'r+' });
      await delay(NOTICE_MS);
    },
  };
}
