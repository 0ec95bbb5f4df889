// The one grid of machines, on the first page and on that of an item. The peer gives the order. A large room gets filters.

import { useMemo, useState } from 'preact/hooks';
import type { RoomMachineView } from '../../../../../src/api/peer/classroom/room-schemas.ts';
import type { PeerContentView } from '../../../../../src/api/peer/peer-schemas.ts';
import { Choice, SearchField } from '../../../components/field.tsx';
import { MachineDialog } from './machine-dialog.tsx';
import { MachineTile } from './machine-tile.tsx';
import { handInWords, type TileLook, tileLook } from './tile-words.ts';

/** This many fit on the screen of a laptop. */
const MAX_UNFILTERED = 36;

interface Tile {
  readonly machine: RoomMachineView;
  readonly look: TileLook;
}

const FILTERS: Readonly<Record<string, (tile: Tile) => boolean>> = {
  All: () => true,
  'Not arrived': ({ look }) => look.hasIt === false,
  Problems: ({ look }) => look.tone === 'warning' || look.tone === 'danger',
  'Not handed in': ({ machine }) => machine.handIn !== undefined && handInWords(machine.handIn).kind !== 'done',
  Off: ({ machine }) => machine.presence === 'absent',
};

interface GridProps {
  /** The tiles are rendered again only if this is another array. */
  readonly machines: readonly RoomMachineView[];
  readonly content: PeerContentView | undefined;
  /** Shows the followers of the content, compared with this version. */
  readonly newest?: number | null | undefined;
}

export function MachineGrid({ machines, content, newest }: GridProps) {
  const [openId, open] = useState<string>();
  const size = content && (content.size ?? 0);
  const isLaterClass = content?.delivery?.copyNames !== undefined;
  const to = content?.delivery?.to;
  const tiles = useMemo(() => {
    const subject = size === undefined ? undefined : { size, newest, to, isLaterClass };
    return machines.map((machine) => ({ machine, look: tileLook(machine, subject) }));
  }, [machines, size, newest, to?.join(), isLaterClass]);
  // The content changes ten times per second while it is uploaded.
  const grid = useMemo(() => <FilteredTiles tiles={tiles} onOpen={open} />, [tiles]);
  const opened = openId && tiles.find(({ machine }) => machine.id === openId);
  return (
    <>
      {tiles.length > 0 && grid}
      {opened && <MachineDialog {...opened} content={content} onClose={() => open(undefined)} />}
    </>
  );
}

interface TilesProps {
  readonly tiles: readonly Tile[];
  readonly onOpen: (id: string) => void;
}

function FilteredTiles({ tiles, onOpen }: TilesProps) {
  const [search, setSearch] = useState('');
  const [filter, setFilter] = useState('All');
  if (tiles.length <= MAX_UNFILTERED) return <Tiles tiles={tiles} onOpen={onOpen} />;
  const isFound = (text: string) => text.toLowerCase().includes(search.trim().toLowerCase());
  const found = tiles.filter(({ machine }) => isFound(machine.name) || machine.labels.some(isFound));
  const options = Object.entries(FILTERS)
    .filter(([value, fits]) => value === filter || tiles.some(fits))
    .map(([value, fits]) => ({ value, label: `${value} ${found.filter(fits).length}` }));
  const shown = found.filter(FILTERS[filter]);
  return (
    <>
      <div class="room-filters">
        <SearchField label="Search machines" placeholder="Name or label" value={search} onValue={setSearch} />
        <Choice label="Show machines" hideLabel value={filter} options={options} onChange={setFilter} />
      </div>
      {shown.length > 0 ? <Tiles tiles={shown} onOpen={onOpen} /> : <p class="soft">No machine matches.</p>}
    </>
  );
}

function Tiles({ tiles, onOpen }: TilesProps) {
  const [focusedId, focus] = useState<string>();
  const tabStop = tiles.find(({ machine }) => machine.id === focusedId) ?? tiles[0];
  return (
    <ul
      class="room-grid"
      aria-label="Machines; use the arrow keys"
      onKeyDown={(event) => moveFocus(event.currentTarget, event)}
    >
      {tiles.map((tile) => (
        <MachineTile key={tile.machine.id} {...tile} isTabStop={tile === tabStop} onFocus={focus} onOpen={onOpen} />
      ))}
    </ul>
  );
}

function moveFocus(grid: HTMLElement, event: KeyboardEvent): void {
  const buttons = [...grid.querySelectorAll('button')];
  const at = buttons.indexOf(event.target as HTMLButtonElement);
  const columns = getComputedStyle(grid).gridTemplateColumns.split(' ').length;
  const next = {
    ArrowLeft: at - 1,
    ArrowRight: at + 1,
    ArrowUp: at - columns,
    ArrowDown: at + columns,
    Home: 0,
    End: buttons.length - 1,
  }[event.key];
  if (next === undefined || event.altKey || event.metaKey) return;
  event.preventDefault();
  buttons[next]?.focus();
}
