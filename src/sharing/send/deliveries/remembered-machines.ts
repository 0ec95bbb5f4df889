import { join } from 'node:path';
import { Scope } from '../../../runtime/scope.ts';
import { SeenMachines } from '../../machines/seen-machines.ts';

/** @param userFolder the folder for the data of all peers of the user */
export function seenFileIn(userFolder: string): string {
  return join(userFolder, 'machines.json');
}

/**
 * Forgets the machines that a target includes, so that they are no longer missed.
 * @returns their names
 * @throws the system's error
 */
export function forgetMachines(userFolder: string, target: string): string[] {
  return ofAllCircles(userFolder).forget(target);
}

/** Returns the names and labels that `forgetMachines` takes. */
export function rememberedNames(userFolder: string): string[] {
  return ofAllCircles(userFolder).names;
}

function ofAllCircles(userFolder: string): SeenMachines {
  return new SeenMachines(seenFileIn(userFolder), '', Scope.root());
}
