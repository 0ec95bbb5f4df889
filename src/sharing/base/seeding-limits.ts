import type { SeedingLimits } from './peer-control.ts';
import { PeerError } from './peer-error.ts';

/** Returns undefined if neither limit is given. @throws {PeerError} BAD_REQUEST */
export function checkedLimits({ ratio, seconds }: SeedingLimits = {}): SeedingLimits | undefined {
  if (ratio === undefined && seconds === undefined) return undefined;
  const isRatio = ratio === undefined || (Number.isFinite(ratio) && ratio >= 0);
  const isTime = seconds === undefined || (Number.isSafeInteger(seconds) && seconds >= 0);
  if (isRatio && isTime) return { ratio, seconds };
  throw new PeerError('BAD_REQUEST', 'seeding limits must not be negative, and the time must be whole seconds');
}
