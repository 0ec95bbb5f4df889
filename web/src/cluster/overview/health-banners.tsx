import type { Phrase } from '../../../../src/api/warnings/phrase.ts';
import { Banner } from '../../components/banner.tsx';
import { Name } from '../../components/text.tsx';
import { cluster, connection } from '../../live/cluster-live.ts';
import { CommandWords } from '../command.tsx';
import { healthOf } from './cluster-health.ts';

/** Shows on every page what is wrong with the cluster, and what to do. */
export function HealthBanners() {
  // While the connection is lost, the last known health may be wrong.
  if (cluster.value === undefined || connection.value.state !== 'live') return null;
  return (
    <>
      {healthOf(cluster.value).warnings.map(({ kind, cause, advice }, i) => (
        <Banner
          key={`${kind} ${i}`}
          tone={kind === 'no-quorum' || kind === 'diverged' ? 'danger' : 'warning'}
          title={<Sentence parts={cause} />}
        >
          <Sentence parts={advice} />.
        </Banner>
      ))}
    </>
  );
}

function Sentence({ parts }: { parts: Phrase }) {
  return (
    <span class="inline-name">
      {parts.map((part, i) => {
        if (typeof part === 'string') return i === 0 ? capitalized(part) : part;
        return 'name' in part ? <Name key={i} value={part.name} /> : <CommandWords key={i} text={part.command} />;
      })}
    </span>
  );
}

/** The name etcd is never written with a capital. */
function capitalized(text: string): string {
  return text.startsWith('etcd') ? text : text[0].toUpperCase() + text.slice(1);
}
