import type { MachineStatus } from '../../base/peer-control.ts';
import { isAbsentId } from '../../machines/absent-id.ts';

/**
 * Returns true for a machine that is listed only because it was seen in an earlier run. Once it answers, it gets
 * another id.
 */
export function isRemembered({ id }: Pick<MachineStatus, 'id'>): boolean {
  return isAbsentId(id);
}
