import { waitFor } from '../../../runtime/testing/wait-for.ts';
import type { Delivery, MachineStatus } from '../../base/peer-control.ts';
import type { RoomMachine } from '../../items/testing/room.ts';

/** Waits until the sender's table shows a machine in this state, and its code is confirmed. */
export function rowOf(delivery: Delivery, name: string, state: MachineStatus['state']): Promise<MachineStatus> {
  return waitFor(`${name} is ${state}`, async () =>
    (await delivery.machines()).find((each) => each.name === name && each.state === state && isOffered(each)),
  );
}

export function isOffered({ state, reason }: MachineStatus): boolean {
  return state !== 'asked' || reason === null;
}

/** Accepts the first offer, once there is one. */
export async function acceptNext({ service }: RoomMachine): Promise<void> {
  const { sha1, id } = await waitFor('an offer', () => service.offers[0]);
  await service.acceptOffer(sha1, undefined, id);
}
