import { computed } from '@preact/signals';
import { cluster, samples } from '../../live/cluster-live.ts';

/** Exact counts make an instance write its tables, which is costly if they are large. */
const FEW_PEERS = 20_000;
const SLOW_REFRESH_MS = 60_000;

/** Changes when a page should load the catalogue again. */
export const catalogueVersion = computed(() => {
  const { catalogue, commitIndex } = cluster.value ?? {};
  const isLarge = (samples.value.at(-1)?.peers ?? 0) > FEW_PEERS;
  return [
    catalogue?.published,
    catalogue?.unseeded,
    isLarge ? Math.floor(Date.now() / SLOW_REFRESH_MS) : commitIndex,
  ].join();
});
