import { formatCount } from '../../../formatting/numbers.ts';
import type { MemberTraffic } from './traffic.ts';

const STEPS = ['prepare', 'ready', 'commit'] as const;

interface ConsensusStepsProps {
  readonly traffic: MemberTraffic | undefined;
  /** How many places this member stands to the right of the master. 0 draws no arrows. */
  readonly distance: number;
}

/** Shows the last change that has passed each step at one member, with an arrow from the master, or to it for `ready`. */
export function ConsensusSteps({ traffic, distance }: ConsensusStepsProps) {
  const side = distance < 0 ? 'left' : 'right';
  return (
    <div class={`picture-steps picture-steps-${side}`} style={{ '--distance': String(Math.abs(distance)) }}>
      {STEPS.map((step) => {
        const { value = 0, hasGrown = false } = traffic?.[`${step}Index`] ?? {};
        return (
          // A new key starts the movement again.
          <div key={`${step} ${value}`} class={`picture-step picture-${step}${hasGrown ? ' picture-moves' : ''}`}>
            {distance !== 0 && value > 0 && <span class="picture-arrow" />}
            <span class="picture-step-label">
              {step} <b>{value > 0 ? formatCount(value) : '–'}</b>
            </span>
          </div>
        );
      })}
    </div>
  );
}
