import { Card } from '../../components/card.tsx';
import { ProgressBar } from '../../components/progress-bar.tsx';
import { samples } from '../../live/cluster-live.ts';

/** Shows which part of the instance is full. A thread can use one core. */
export function ThreadLoads() {
  const loads = Object.entries(samples.value.at(-1)?.threads ?? {});
  if (loads.length === 0) return null;
  return (
    <Card title="Threads" note="each can use one core">
      <dl class="thread-loads">
        {loads
          .toSorted(([a], [b]) => a.localeCompare(b, 'en', { numeric: true }))
          .map(([name, load]) => (
            <div key={name}>
              <dt>{name}</dt>
              <dd>
                <ProgressBar label={`Load of the thread ${name}`} value={load} text={`${Math.round(100 * load)}%`} />
              </dd>
            </div>
          ))}
      </dl>
    </Card>
  );
}
