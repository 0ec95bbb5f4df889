import { useEffect, useRef, useState } from 'preact/hooks';
import { Card } from '../../components/card.tsx';
import { formatCount, formatPercent, formatPlural } from '../../formatting/numbers.ts';
import { themeChanges } from '../../theme.ts';
import type { ContentLive } from './content-live.ts';
import { PieceCanvas, readPalette } from './piece-canvas.ts';
import { layOutPieces, type PieceGrid, piecesAt } from './piece-grid.ts';
import { PIECE_ACTIVE, PIECE_HERE, type PieceMap, type PieceSummary } from './piece-map.ts';

/** Maximum height of the canvas, CSS pixels. */
const MAX_HEIGHT = 240;
/** Minimum time between updates of the text, so that it can be read. */
const WORDS_MS = 1_000;

interface PiecesProps {
  readonly name: string;
  readonly live: ContentLive;
  /** Whether to warn of pieces that no connected peer has. */
  readonly isEndangered: boolean;
}

/** Shows which pieces are complete, which are downloading, and how many peers have the others. */
export function PiecesCard({ name, live, isEndangered }: PiecesProps) {
  const map = live.map.value;
  if (!map) {
    return (
      <Card title="Pieces">
        <p class="soft">
          {map === null ? 'The pieces appear here when another peer has supplied the list of files.' : '…'}
        </p>
      </Card>
    );
  }
  return (
    <Card title="Pieces" note={<Words live={live} map={map} isEndangered={isEndangered} />}>
      <MapCanvas name={name} live={live} map={map} isEndangered={isEndangered} />
      <ul class="piece-legend" aria-hidden="true">
        <li>
          <span class="piece-key piece-key-here" /> complete
        </li>
        <li>
          <span class="piece-key piece-key-active" /> downloading
        </li>
        <li>
          <span class="piece-key piece-key-peers" /> missing (stronger colour: more peers have it)
        </li>
        {isEndangered && (
          <li>
            <span class="piece-key piece-key-nobody" /> missing, and no connected peer has it
          </li>
        )}
      </ul>
    </Card>
  );
}

/** Returns the summary, updated at most once per WORDS_MS. */
function useSummary(live: ContentLive, map: PieceMap): PieceSummary {
  const [summary, setSummary] = useState(() => map.summary());
  useEffect(() => {
    let timer: ReturnType<typeof setTimeout> | undefined;
    setSummary(map.summary());
    const stop = live.changes.subscribe(() => {
      timer ??= setTimeout(() => {
        timer = undefined;
        setSummary(map.summary());
      }, WORDS_MS);
    });
    return () => {
      stop();
      clearTimeout(timer);
    };
  }, [live, map]);
  return summary;
}

function Words({ live, map, isEndangered }: { live: ContentLive; map: PieceMap; isEndangered: boolean }) {
  return <>{inWords(useSummary(live, map), isEndangered)}</>;
}

function inWords({ total, here, active, missing, unavailable, rarest }: PieceSummary, isEndangered: boolean): string {
  if (here === total) return `all ${formatCount(total)} complete`;
  const parts = [`${formatCount(here)} of ${formatCount(total)} complete`];
  if (active > 0) parts.push(`${formatCount(active)} downloading`);
  if (unavailable > 0) {
    if (isEndangered) parts.push(`${formatCount(unavailable)} that no connected peer has`);
  } else if (missing > 0 && rarest !== undefined)
    parts.push(`the rarest available from ${formatPlural(rarest, 'peer')}`);
  return parts.join(', ');
}

function MapCanvas({ name, live, map, isEndangered }: PiecesProps & { readonly map: PieceMap }) {
  const canvas = useRef<HTMLCanvasElement>(null);
  const place = useRef<HTMLDivElement>(null);
  const grid = useRef<PieceGrid>(undefined);
  const theme = themeChanges.value;
  const [tip, setTip] = useState('');
  const summary = useSummary(live, map);

  useEffect(() => {
    const element = place.current!;
    let drawn: PieceCanvas | undefined;
    let frame = 0;
    const draw = () => {
      frame = 0;
      drawn?.draw(map.pieces);
    };
    const layOut = () => {
      const density = devicePixelRatio;
      const width = element.clientWidth * density;
      if (width === 0) return;
      grid.current = layOutPieces(map.pieces.length, width, MAX_HEIGHT * density, density);
      drawn = new PieceCanvas(canvas.current!, grid.current, readPalette(element, isEndangered));
      canvas.current!.style.height = `${grid.current.height / density}px`;
      draw();
    };
    const resized = new ResizeObserver(layOut);
    resized.observe(element);
    const stop = live.changes.subscribe(() => {
      if (frame === 0) frame = requestAnimationFrame(draw);
    });
    return () => {
      resized.disconnect();
      stop();
      cancelAnimationFrame(frame);
    };
  }, [live, map, theme, isEndangered]);

  const point = ({ offsetX, offsetY }: MouseEvent) => {
    const density = devicePixelRatio;
    const at = grid.current && piecesAt(grid.current, map.pieces.length, offsetX * density, offsetY * density);
    setTip(at === undefined ? '' : describe(map, at, isEndangered));
  };

  return (
    <div ref={place} class="piece-map">
      <canvas
        ref={canvas}
        role="img"
        aria-label={`Pieces of ${name}: ${inWords(summary, isEndangered)} (${formatPercent(summary.total === 0 ? 1 : summary.here / summary.total)})`}
        onPointerMove={point}
        onPointerLeave={() => setTip('')}
      />
      <p class="piece-tip" aria-hidden="true">
        {tip}
      </p>
    </div>
  );
}

function describe({ pieces }: PieceMap, [first, end]: [number, number], isEndangered: boolean): string {
  if (end - first > 1) {
    const here = pieces.subarray(first, end).reduce((count, value) => count + Number(value === PIECE_HERE), 0);
    return `Pieces ${formatCount(first)} to ${formatCount(end - 1)}: ${formatCount(here)} of ${formatCount(end - first)} complete`;
  }
  const value = pieces[first];
  const what =
    value === PIECE_HERE
      ? 'complete'
      : value === PIECE_ACTIVE
        ? 'downloading'
        : value === 0
          ? `missing${isEndangered ? ', and no connected peer has it' : ''}`
          : `missing, ${formatPlural(value, 'peer has it', 'peers have it')}`;
  return `Piece ${formatCount(first)}: ${what}`;
}
