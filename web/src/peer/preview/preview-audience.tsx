// Who can get the files of a preview, and what a new version does on their machines.

import type { PreviewView } from '../../../../src/api/peer/preview-schemas.ts';
import { shownName } from '../../../../src/runtime/text/visible-text.ts';
import { Icon, type IconName } from '../../components/icon.tsx';
import { Name } from '../../components/text.tsx';
import { formatCount } from '../../formatting/numbers.ts';
import { peer } from '../live/peer-live.ts';
import { whoGets } from '../reach.tsx';

const ADDRESS = /^[\d.]+$|:/;

const EXACT = 'Each copy becomes exactly yours. Edited files get another name, and replaced files are not kept.';
const EFFECTS: Partial<Record<PreviewView['targets'][number]['mode'], string>> = {
  'keep-edits': 'Edits on those machines stay. An edited file gets another name only if you changed it too.',
  update: EXACT,
  mirror: EXACT,
  plain:
    'This delivery does not keep edits in place: edited files in a folder get another name, and a single file arrives as a new copy.',
};

/** Exceptions come first, because the rest may need scrolling. */
const MACHINES: readonly { state: PreviewView['machines'][number]['state']; icon: IconName; label: string }[] = [
  { state: 'other-key', icon: 'lock', label: 'Other key, will get nothing' },
  { state: 'unknown', icon: 'warning', label: 'Not found' },
  { state: 'needs-upgrade', icon: 'warning', label: 'Will get it after an upgrade' },
  { state: 'absent', icon: 'clock', label: 'Off, will get it later' },
  { state: 'present', icon: 'system', label: 'On now' },
];

/** Without a key, a private delivery waits for no machine. */
const WITHOUT_KEY = { 'needs-upgrade': 'Needs an upgrade, will get nothing', absent: 'Off, will get nothing' } as const;

export function whoCanGet(preview: PreviewView, isLink: boolean): string {
  if (isLink) return 'Anybody with the link can download this, without Swarmkeeper and without encryption.';
  const count = preview.machines.filter(({ state }) => state !== 'other-key' && state !== 'unknown').length;
  const recipients = `${recipientsOf(preview)}${count > 1 ? ` (${formatCount(count)} machines)` : ''}`;
  if (!preview.isPublic) return `It goes to ${recipients}, and to nobody else. You cannot take it back.`;
  return preview.targets.length > 0 ? `${whoGets()} It is offered to ${recipients}.` : whoGets();
}

/** Says what becomes of the files that a new version lacks. */
export function removedFate({ targets }: PreviewView): string {
  if (targets.length === 0) return 'Removed files stay on the machines that have downloaded them.';
  const isExact = ({ mode }: (typeof targets)[number]) => EFFECTS[mode] === EXACT;
  const moved = 'They move to a folder named “… (replaced DATE)”, where people can still read them.';
  const hidden = 'They move to a hidden folder until the next update, so people can still read them.';
  const how = targets.every(isExact) ? hidden : targets.some(isExact) ? 'People can still read them.' : moved;
  return `Removed files stay on the machines. ${how}`;
}

export function Machines({ preview }: { preview: PreviewView }) {
  const { machines, targets, changes } = preview;
  const byState = Map.groupBy(machines, ({ state }) => state);
  const byEffect = Map.groupBy(changes ? targets : [], ({ mode }) => EFFECTS[mode]);
  const isKeyless = !preview.isPublic && !peer.status.value!.machine?.hasKey;
  const labels: Partial<Record<string, string>> = isKeyless ? WITHOUT_KEY : {};
  return (
    <div>
      <h3>
        To <bdi>{recipientsOf(preview)}</bdi>
      </h3>
      {Array.from(byEffect, ([effect, some]) => (
        <p key={effect} class="preview-note">
          {byEffect.size > 1 && <bdi>{namesOf(some)}: </bdi>}
          {effect}
        </p>
      ))}
      {MACHINES.map(({ state, icon, label: usual }) => {
        const label = labels[state] ?? usual;
        const names = byState.get(state)?.map(({ name }) => shownName(name));
        return (
          names && (
            <div key={state} class="preview-machines">
              <span class="preview-note">
                <Icon name={icon} size={14} /> {label}: {formatCount(names.length)}
              </span>
              <ul aria-label={label}>
                {names.map((name, index) => (
                  <li key={index}>
                    <Name value={name} />
                  </li>
                ))}
              </ul>
            </div>
          )
        );
      })}
    </div>
  );
}

function recipientsOf({ machines, targets }: PreviewView): string {
  // A click on a machine sends to its address, but the user knows it by its name.
  const isOneMachine = machines.length === 1 && machines[0].state !== 'unknown' && ADDRESS.test(namesOf(targets));
  return isOneMachine ? shownName(machines[0].name) : namesOf(targets);
}

function namesOf(targets: PreviewView['targets']): string {
  return targets.flatMap(({ to }) => to).join(', ');
}
