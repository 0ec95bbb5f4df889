import { useMemo, useState } from 'preact/hooks';
import type { RoomMachineView } from '../../../../../src/api/peer/classroom/room-schemas.ts';
import { Icon } from '../../../components/icon.tsx';
import { groupsOf, groupText } from '../../send/machines/machine-words.ts';
import { type Destination, SendDialog } from '../../send/machines/send-dialog.tsx';
import { useDropTarget } from '../../share/uploads.ts';

/** One button for all machines, and one for each label. Files that are dropped on one go to that group. */
export function GroupButtons({ machines }: { machines: readonly RoomMachineView[] }) {
  const [chosen, choose] = useState<Destination>();
  const destinations = useMemo(() => {
    const known = machines.filter(({ presence }) => presence !== 'unknown');
    const members = known.map(({ name, labels, refusal }) => ({ name, labels, accepts: !refusal }));
    const groups = groupsOf(members).filter(({ count }) => count > 0);
    return groups.map((group) => ({ to: group.target, name: group.target, about: groupText(group, members) }));
  }, [machines]);
  return (
    <>
      {destinations.map((destination) => (
        <GroupButton key={destination.to} target={destination.to} onClick={() => choose(destination)} />
      ))}
      {chosen && <SendDialog destination={chosen} onClose={() => choose(undefined)} />}
    </>
  );
}

function GroupButton({ target, onClick }: { target: string; onClick: () => void }) {
  const { isOver, handlers } = useDropTarget({ to: target });
  return (
    <button
      type="button"
      class="button button-secondary button-small room-group"
      data-over={isOver}
      onClick={onClick}
      {...handlers}
    >
      <Icon name="send" />
      <span class="name">Send to {target}</span>
    </button>
  );
}
