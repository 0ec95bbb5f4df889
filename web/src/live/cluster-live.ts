// The live state of the cluster pages, as signals.

import { computed, effect, signal, untracked } from '@preact/signals';
import type { Sample, Snapshot, TimelineEvent } from '../../../src/api/event-schemas.ts';
import type { Cluster } from '../../../src/api/schemas.ts';
import { apiOrigin } from '../api/api-client.ts';
import { token } from '../api/token.ts';
import { type ClusterState, withCluster, withSample, withSnapshot, withTimelineEvent } from './cluster-state.ts';
import { type Connection, openEventStream } from './event-stream.ts';
import { followMaster, masterSamples } from './master-samples.ts';
import { originsOf } from './member-address.ts';
import { whileVisible } from './while-visible.ts';

/** Samples arrive every second, so a stream that is silent for this long is dead. */
const SILENCE_MS = 5_000;

/** Undefined until the first snapshot arrives. While the connection is lost, this is the last known state. */
export const live = signal<ClusterState | undefined>(undefined);
export const connection = signal<Connection>({ state: 'connecting', origin: '', since: Date.now() });

// Separate signals for its parts, so that a component re-renders only when the part it shows changes.
export const isKnown = computed(() => live.value !== undefined);
export const cluster = computed(() => live.value?.cluster);
/** Activity of the connected instance. */
export const ownSamples = computed(() => live.value?.samples ?? []);
/** Activity of the master if it can be reached, because only the master answers clients. */
export const samples = computed(() => masterSamples.value ?? ownSamples.value);
/** The master's last second; undefined if there is no master, or the page cannot reach it. */
export const masterSample = computed(() => {
  const isMaster = cluster.value?.master === cluster.value?.self;
  return (isMaster ? ownSamples : masterSamples).value?.at(-1);
});
export const timeline = computed(() => live.value?.timeline ?? []);
/** Increases with every change to the contents or the admission lists. */
export const commitIndex = computed(() => cluster.value?.commitIndex);

/** Connects to the events of the cluster, and again with each new token. Call it once, at startup. */
export function startLive(): void {
  effect(() => {
    // Signing out ends the view. It returns only if this browser may read without a token.
    if (token.value === '') {
      live.value = undefined;
      connection.value = { state: 'connecting', origin: '', since: Date.now() };
      apiOrigin.value = '';
    }
    const stops = untracked(() => [whileVisible(() => followMaster(cluster)), followCluster()]);
    return () => {
      for (const stop of stops) stop();
    };
  });
}

function followCluster(): () => void {
  return whileVisible(() =>
    openEventStream<{ snapshot: Snapshot; cluster: Cluster; sample: Sample; timeline: TimelineEvent }>({
      path: '/api/v1/events',
      silenceMs: SILENCE_MS,
      others: () => (live.value === undefined ? [] : originsOf(live.value.cluster, location.origin)),
      onConnection: (next) => {
        connection.value = next;
        if (next.state === 'live') apiOrigin.value = next.origin;
      },
      on: {
        snapshot: (snapshot) => {
          live.value = withSnapshot(snapshot, Date.now());
        },
        cluster: (next) => update((state) => withCluster(state, next)),
        sample: (sample) => update((state) => withSample(state, sample)),
        timeline: (event) => update((state) => withTimelineEvent(state, event)),
      },
    }),
  );
}

function update(change: (state: ClusterState) => ClusterState): void {
  if (live.value !== undefined) live.value = change(live.value);
}

/** Converts a time from the instance's clock to the clock of this machine. Both are Unix times in milliseconds. */
export function localTime(at: number): number {
  return at - (live.value?.clockAheadMs ?? 0);
}
