// Loads lists of machines, and loads them again when the peer's events say that a machine has changed.

import type { ReadonlySignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import type { NearbyMachinesView } from '../../../../src/api/peer/send/machine-schemas.ts';
import { getJson } from '../../api/api-client.ts';
import { type Resource, useResource } from '../../api/use-resource.ts';
import { peer } from './peer-live.ts';

/** The peer stops searching half a minute after the last request for the list. */
const RENEW_SEARCH_MS = 20_000;

/** @param path of the machines or followers of a content; undefined loads nothing */
export function useMachines<T>(path: string | undefined): Resource<T> {
  return useResource(path, (signal) => getJson<T>(path!, signal), peer.machineChanges);
}

export function useNearbyMachines(): Resource<NearbyMachinesView> {
  return useMachineSearch('/api/v1/machines', peer.machineChanges);
}

/** Keeps the peer searching for machines while the component is shown. */
export function useMachineSearch<T>(path: string, changes: ReadonlySignal<unknown>): Resource<T> {
  const nearby = useResource(path, (signal) => getJson<T>(path, signal), changes);
  const { data, reload } = nearby;
  useEffect(() => {
    const timer = data && setTimeout(reload, RENEW_SEARCH_MS);
    return () => clearTimeout(timer);
  }, [data, reload]);
  return nearby;
}
