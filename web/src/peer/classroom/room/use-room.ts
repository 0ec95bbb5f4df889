// Loads the room, and loads it again when an event concerns a machine, an offer or a received file.

import { computed } from '@preact/signals';
import { useMemo } from 'preact/hooks';
import type { RoomMachineView, RoomView } from '../../../../../src/api/peer/classroom/room-schemas.ts';
import { isReceived } from '../../downloads/content-words.ts';
import { peer } from '../../live/peer-live.ts';
import { useMachineSearch } from '../../live/use-machines.ts';

const received = computed(() => peer.contents.value.filter((each) => isReceived(each.peek())));
const arrivals = computed(() =>
  received.value.map(({ value }) => value.sha1 + value.state + value.answerTo?.at(-1)?.handOut).join(),
);
export const handInChanges = computed(() => [peer.machineChanges.value, peer.offers.value, arrivals.value]);

/**
 * @param sha1 of the content whose delivery and followers the machines show
 * @param isShown must be the same function in each render
 */
export function useRoom(sha1: string | undefined, isShown?: (machine: RoomMachineView) => boolean) {
  const path = sha1 === undefined ? '/api/v1/room' : `/api/v1/room?content=${sha1}`;
  const { data, error } = useMachineSearch<RoomView>(path, handInChanges);
  const machines = useMemo(() => data?.machines.filter((each) => isShown?.(each) ?? true) ?? [], [data, isShown]);
  return { machines, handIns: data?.handIns ?? [], isLoaded: data !== undefined, error };
}
