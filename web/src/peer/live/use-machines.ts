// Loads lists of machines, and loads them again when the peer's events say that a machine has changed.

import { useEffect } from 'preact/hooks';
import type { NearbyMachinesView } from '../../../../src/api/peer/machine-schemas.ts';
import { getJson } from '../../api/api-client.ts';
import { type Resource, useResource } from '../../api/use-resource.ts';
import { peer } from './peer-live.ts';

/** The peer stops searching half a minute after the last request for the list. */
const RENEW_SEARCH_MS = 20_000;

/** @param path of the machines or followers of a content; undefined loads nothing */
export function useMachines<T>(path: string | undefined): Resource<T> {
  return useResource(path, (signal) => getJson<T>(path!, signal), peer.machineChanges);
}

/** Keeps the peer searching for machines while the component is shown. */
export function useNearbyMachines(): Resource<NearbyMachinesView> {
  const nearby = useMachines<NearbyMachinesView>('/api/v1/machines');
  const { data, reload } = nearby;
  useEffect(() => {
    const timer = data && setTimeout(reload, RENEW_SEARCH_MS);
    return () => clearTimeout(timer);
  }, [data, reload]);
  return nearby;
}
