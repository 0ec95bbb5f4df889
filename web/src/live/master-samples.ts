// The activity of the master, for pages that are connected to a slave. Only the master answers clients, so a slave's own numbers
// would be zeros in a busy cluster.

import { computed, effect, type ReadonlySignal, signal } from '@preact/signals';
import type { Sample, Snapshot } from '../../../src/api/event-schemas.ts';
import type { Cluster } from '../../../src/api/schemas.ts';
import { MAX_SAMPLES } from './cluster-state.ts';
import { originsOf } from './member-address.ts';
import { openEvents } from './open-events.ts';

/** Oldest first; undefined while the page is connected to the master itself, or if it cannot reach the master. */
export const masterSamples = signal<readonly Sample[] | undefined>(undefined);

/** Follows the master while the page is connected to another member. @returns a function that ends this */
export function followMaster(cluster: ReadonlySignal<Cluster | undefined>): () => void {
  const origin = computed(() => {
    const { members = [], master, self } = cluster.value ?? {};
    const found = master === self ? undefined : members.find(({ id }) => id === master);
    return found && originsOf({ ...cluster.value!, members: [found] }, location.origin)[0];
  });
  return effect(() => {
    masterSamples.value = undefined;
    if (origin.value === undefined) return;
    // The stream connects again by itself. If the master does not return, the cluster soon has another one.
    const events = openEvents(`${origin.value}/api/v1/events`);
    events.addEventListener('snapshot', ({ data }) => {
      masterSamples.value = (JSON.parse(data) as Snapshot).samples;
    });
    events.addEventListener('sample', ({ data }) => {
      masterSamples.value = [...(masterSamples.peek() ?? []), JSON.parse(data) as Sample].slice(-MAX_SAMPLES);
    });
    events.addEventListener('error', () => {
      masterSamples.value = undefined;
    });
    return () => events.close();
  });
}
