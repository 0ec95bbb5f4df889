import type { RoomMachineView } from '../../../../../src/api/peer/classroom/room-schemas.ts';
import { shownName } from '../../../../../src/runtime/text/visible-text.ts';
import { Icon } from '../../../components/icon.tsx';
import { ShortCode } from '../../send/machines/short-code.tsx';
import { useDropTarget } from '../../share/uploads.ts';
import { handInWords, type TileLook } from './tile-words.ts';

interface TileProps {
  readonly machine: RoomMachineView;
  readonly look: TileLook;
  /** The grid is one stop for the Tab key. */
  readonly isTabStop: boolean;
  readonly onFocus: (id: string) => void;
  readonly onOpen: (id: string) => void;
}

/** One machine in two lines. Its size never changes, so that no tile moves. Files that are dropped on it go there. */
export function MachineTile({ machine, look, isTabStop, onFocus, onOpen }: TileProps) {
  const { id, target, presence, handIn } = machine;
  const { label, icon, tone, code, progress } = look;
  const name = shownName(machine.name);
  const shortName = withoutDomain(name);
  const words = handIn && handInWords(handIn);
  const mark = words?.mark && <span class={`room-mark room-mark-${words.kind}`}>{words.mark}</span>;
  const isLabelShort = tone === 'ok';
  const { isOver, handlers } = useDropTarget({ to: target });
  return (
    <li>
      <button
        type="button"
        class={`room-tile tone-${tone}`}
        title={`${name}: ${label}`}
        data-presence={presence}
        data-over={isOver}
        tabIndex={isTabStop ? 0 : -1}
        onFocus={() => onFocus(id)}
        onClick={() => onOpen(id)}
        // Without a target, a drop would share the files with everybody.
        {...(target !== undefined && handlers)}
      >
        <span class="room-tile-line">
          <span class="room-tile-name" data-numbered={/\d$/.test(shortName)}>
            <bdi>{shortName}</bdi>
          </span>
          {!isLabelShort && mark}
        </span>
        <span class="room-tile-line room-tile-state">
          <Icon name={icon} size={12} />
          <bdi class="name">{label}</bdi>
          {code && <ShortCode code={code} />}
          {isLabelShort && mark}
        </span>
        {progress !== undefined && <span class="room-tile-progress" style={{ transform: `scaleX(${progress})` }} />}
      </button>
    </li>
  );
}

function withoutDomain(name: string): string {
  return name.replace(/(?<=^[\w-]+)(\.[a-z-]+)+$/i, '');
}
