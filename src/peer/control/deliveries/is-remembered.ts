import { isAbsentId } from '../../base/absent-id.ts';
import type { MachineStatus } from '../peer-control.ts';

/**
 * Returns true for a machine that is listed only because it was seen in an earlier run. Once it answers, it gets
 * another id.
 */
export function isRemembered({ id }: Pick<MachineStatus, 'id'>): boolean {
  return isAbsentId(id);
}
