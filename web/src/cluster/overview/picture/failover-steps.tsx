import type { Look } from '../../../components/badge.tsx';
import { Icon } from '../../../components/icon.tsx';
import { Name, RelativeTime } from '../../../components/text.tsx';
import { localTime } from '../../../live/cluster-live.ts';
import { memberName } from '../member-facts.ts';
import type { FailoverStage, FailoverStep } from './failover.ts';

const LOOKS: Record<FailoverStage, Look> = {
  lost: { label: 'Old master', icon: 'cross', tone: 'danger' },
  election: { label: 'Election', icon: 'vote', tone: 'warning' },
  master: { label: 'New master', icon: 'crown', tone: 'info' },
  joined: { label: 'New slave', icon: 'join', tone: 'neutral' },
  promoted: { label: 'Caught up', icon: 'check', tone: 'ok' },
};

/** Lists the steps of the last failover, at least one. */
export function FailoverSteps({ steps }: { steps: readonly FailoverStep[] }) {
  return (
    <div class="failover">
      <h3>
        Last failover <RelativeTime at={localTime(steps[0].at)} />
      </h3>
      <ol aria-label="Steps of the last failover" aria-live="polite">
        {steps.map(({ stage, member, text }) => (
          <li key={stage} class={`tone-${LOOKS[stage].tone}`}>
            <b>
              <Icon name={LOOKS[stage].icon} size={14} />
              {LOOKS[stage].label}
            </b>
            <p class="inline-name">
              <Name value={memberName(member)} /> {text}
            </p>
          </li>
        ))}
      </ol>
    </div>
  );
}
