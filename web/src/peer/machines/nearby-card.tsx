import { useState } from 'preact/hooks';
import type { NearbyMachineView } from '../../../../src/api/peer/machine-schemas.ts';
import { shownName } from '../../../../src/runtime/text/visible-text.ts';
import { Card } from '../../components/card.tsx';
import { Icon } from '../../components/icon.tsx';
import { Name } from '../../components/text.tsx';
import { peer } from '../live/peer-live.ts';
import { useNearbyMachines } from '../live/use-machines.ts';
import { useDropTarget } from '../share/uploads.ts';
import { groupsOf, groupText, nearbyText } from './machine-words.ts';
import { type Destination, SendDialog } from './send-dialog.tsx';

/** Lists the machines nearby. What the user drops on one or on a group, or chooses for it, is sent there privately. */
export function NearbyCard() {
  const { data, error } = useNearbyMachines();
  const [chosen, choose] = useState<Destination>();
  const machines = data?.machines ?? [];
  const byHost = Map.groupBy(machines, ({ host }) => host);
  const groups = groupsOf(machines).filter(({ count }) => count > 0);
  if (machines.length === 0 && !chosen && peer.status.value!.reach === 'machine') return null;
  const none = (
    <>
      None found. Run <code>swarmkeeper peer</code> on another machine to send files to it.
    </>
  );
  return (
    <Card
      title="Machines nearby"
      note={machines.length === 0 ? undefined : nearbyText(machines, peer.status.value!.machine?.hasKey === true)}
      actions={groups.map((group) => (
        <GroupButton key={group.target} target={group.target} about={groupText(group, machines)} onChoose={choose} />
      ))}
    >
      {machines.length > 0 ? (
        <ul class="machines">
          {machines.map((machine) => (
            <Machine
              key={machine.id}
              machine={machine}
              peersThere={byHost.get(machine.host)!.length}
              onChoose={choose}
            />
          ))}
        </ul>
      ) : (
        <p class="soft">{error?.message ?? (data ? none : 'Looking for machines …')}</p>
      )}
      {chosen && <SendDialog destination={chosen} onClose={() => choose(undefined)} />}
    </Card>
  );
}

interface Chooses {
  readonly onChoose: (destination: Destination) => void;
}

function GroupButton({ target, about, onChoose }: { target: string; about: string } & Chooses) {
  const { isOver, handlers } = useDropTarget(target);
  return (
    <button
      type="button"
      class={`button button-secondary button-small group-button${isOver ? ' drop-zone-over' : ''}`}
      onClick={() => onChoose({ to: target, name: target, about })}
      {...handlers}
    >
      <Icon name="send" />
      <span class="group-name">Send to {target}</span>
    </button>
  );
}

/** @param peersThere the number of peers at its address, for example of several users */
function Machine({ machine, peersThere, onChoose }: { machine: NearbyMachineView; peersThere: number } & Chooses) {
  const { host, labels, version, key, accepts } = machine;
  const name = shownName(machine.name);
  const { isOver, handlers } = useDropTarget(host);
  if (!accepts) {
    return (
      <li class="machine faint" title={`${host} takes no files from this peer, because they do not have the same key`}>
        <Icon name="lock" />
        <Name value={name} />
        <span class="machine-note">{key === 'none' ? 'has no key' : 'other key'}</span>
      </li>
    );
  }
  const about =
    peersThere === 1
      ? `Private: only for the machine at ${host}, which runs version ${version}.`
      : `Private, but ${peersThere} peers run at ${host}, and each of them can accept it.`;
  return (
    <li>
      <button
        type="button"
        class={`machine${isOver ? ' drop-zone-over' : ''}`}
        onClick={() => onChoose({ to: host, name, about })}
        {...handlers}
      >
        <Icon name="system" />
        <span class="visually-hidden">Send to </span>
        <Name value={name} />
        <bdi class="machine-note">{labels.join(', ')}</bdi>
      </button>
    </li>
  );
}
