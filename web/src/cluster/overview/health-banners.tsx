import { cluster, connection } from '../../live/cluster-live.ts';
import { healthOf } from './cluster-health.ts';
import { Warning } from './warning.tsx';

/** Shows on every page what is wrong with the cluster, and what to do. */
export function HealthBanners() {
  // While the connection is lost, the last known health may be wrong.
  if (cluster.value === undefined || connection.value.state !== 'live') return null;
  return (
    <>
      {healthOf(cluster.value).warnings.map(({ kind, dead, cause, advice }, i) => (
        <Warning
          // An open warning about a dead member stays open when others come and go.
          key={dead?.id ?? `${kind} ${i}`}
          tone={kind === 'no-quorum' || kind === 'diverged' ? 'danger' : 'warning'}
          cause={cause}
          advice={advice}
        />
      ))}
    </>
  );
}
