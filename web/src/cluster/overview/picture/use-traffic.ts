import { useEffect, useRef, useState } from 'preact/hooks';
import type { ClusterActivity } from '../../../../../src/api/schemas.ts';
import { getJson } from '../../../api/api-client.ts';
import { NO_TRAFFIC, nextTraffic, type Traffic } from './traffic.ts';

/**
 * Asks for the counters of all members at each beat, unless the last question is still open.
 *
 * The instance collects the counters from its members, so the browser need not reach them.
 * @param beat undefined while the page is not connected
 * @param isPaused keeps the last counters
 */
export function useTraffic(beat: number | undefined, isPaused: boolean): Traffic {
  const [traffic, setTraffic] = useState(NO_TRAFFIC);
  const isAsking = useRef(false);
  useEffect(() => {
    if (beat === undefined || isPaused || isAsking.current) return;
    isAsking.current = true;
    void getJson<ClusterActivity>('/api/v1/cluster/activity')
      .then(({ members }) => setTraffic((last) => nextTraffic(last, members)))
      // The picture then says that the counters are unknown.
      .catch(() => setTraffic(NO_TRAFFIC))
      .finally(() => {
        isAsking.current = false;
      });
  }, [beat]);
  return beat === undefined ? NO_TRAFFIC : traffic;
}
