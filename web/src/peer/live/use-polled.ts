import { getJson } from '../../api/api-client.ts';
import { type Resource, useResource } from '../../api/use-resource.ts';
import { peer } from './peer-live.ts';

/** Loads something that the events lack, and keeps it fresh while the peer is connected. @param path undefined loads nothing */
export function usePolled<T>(path: string | undefined): Resource<T> {
  // The transfer history changes every second.
  return useResource(path, (signal) => getJson<T>(path!, signal), peer.transfer);
}
