import type { Sample } from '../../../../../src/api/event-schemas.ts';
import type { SceneMember } from './scene.ts';
import type { Traffic } from './traffic.ts';

interface RequestLinesProps {
  readonly members: readonly SceneMember[];
  readonly traffic: Traffic;
  /** The master's last second. */
  readonly sample: Sample | undefined;
  readonly isRow: boolean;
}

/** Draws a line from the peers to each instance that their requests have reached, and one back from the master. */
export function RequestLines({ members, traffic, sample, isRow }: RequestLinesProps) {
  return (
    <svg class="picture-requests" viewBox="0 0 100 100" preserveAspectRatio="none" aria-hidden="true">
      {members.map(({ member, role }, index) => {
        if (role === 'dead') return null;
        const { request, reply } = pathsOf(index, members.length, isRow);
        const { multicastRequests: heard, multicastReplies: answered } = traffic.get(member.id) ?? {};
        const isMaster = role === 'master';
        // The master also answers requests to its own address.
        const unicastBeat = isMaster && sample?.replies ? sample.at : undefined;
        return (
          <g key={member.id}>
            {(isMaster || Boolean(heard?.value)) && (
              <Line kind="request" path={request} beat={heard?.hasGrown ? heard.value : unicastBeat} />
            )}
            {isMaster && <Line kind="reply" path={reply} beat={answered?.hasGrown ? answered.value : unicastBeat} />}
          </g>
        );
      })}
    </svg>
  );
}

/** @param beat each new value starts one movement; undefined if nothing has travelled */
function Line({ kind, path, beat }: { kind: 'request' | 'reply'; path: string; beat: number | undefined }) {
  return (
    <g class={`picture-${kind}`}>
      <path d={path} />
      {beat !== undefined && <path key={beat} class="picture-flow" d={path} />}
    </g>
  );
}

/** Returns both lines of a member, in a square of 100. */
function pathsOf(index: number, members: number, isRow: boolean): { request: string; reply: string } {
  const place = (100 * (index + 0.5)) / members;
  const gap = 12 / members;
  if (!isRow) return { request: `M30 0V${place - gap}H100`, reply: `M100 ${place - 2 * gap}H65V0` };
  // The reply runs on the outer side, so that the lines of the outermost members do not cross.
  const aside = place < 50 ? -gap : gap;
  return { request: `M50 0V62H${place}V100`, reply: `M${place + aside} 100V32H${50 + aside}V0` };
}
