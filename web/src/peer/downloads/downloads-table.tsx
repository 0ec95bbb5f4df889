import type { ReadonlySignal } from '@preact/signals';
import { useRef } from 'preact/hooks';
import type { PeerContentView } from '../../../../src/api/peer/peer-schemas.ts';
import { lacksInWords } from '../../../../src/peer/base/lacks.ts';
import { Badge } from '../../components/badge.tsx';
import { IconButton } from '../../components/button.tsx';
import { CheckBox } from '../../components/field.tsx';
import { ProgressBar } from '../../components/progress-bar.tsx';
import { Name, RelativeTime } from '../../components/text.tsx';
import { formatRate } from '../../formatting/bytes.ts';
import { formatPercent, formatPlural } from '../../formatting/numbers.ts';
import { navigate } from '../../routing/router.ts';
import { versionText } from '../follow/following-words.ts';
import { pause, restore, resume } from '../peer-actions.ts';
import { countText } from '../send/deliveries/delivery-words.ts';
import { WhoHasIt } from '../send/machines/who-has-it.tsx';
import {
  amountOf,
  isCorrected,
  isFinished,
  isGone,
  isReceived,
  progressOf,
  stateOf,
  timeLeft,
  troubleOf,
} from './content-words.ts';
import { editsText } from './edit-words.ts';
import { Fetcher } from './fetcher.tsx';
import { useRowsInView } from './rows-in-view.ts';
import { select, selected } from './selection.tsx';
import { lacksTorrent } from './url-words.ts';

/** Pixels, the same as in downloads.css. */
const ROW_HEIGHT = 56;
const COLUMNS = 5;

/** Renders only the visible rows, however long the list is. Each row re-renders when its content changes. */
export function DownloadsTable({ contents }: { contents: readonly ReadonlySignal<PeerContentView>[] }) {
  const body = useRef<HTMLTableSectionElement>(null);
  const ids = contents.map((content) => content.peek().id);
  const count = ids.filter((id) => selected.value.has(id)).length;
  const { first, end } = useRowsInView(body, contents.length, ROW_HEIGHT);
  return (
    <div class="table-scroll">
      <table class="table downloads" aria-rowcount={contents.length + 1}>
        <caption class="visually-hidden">Files and folders on this machine</caption>
        <thead>
          <tr aria-rowindex={1}>
            <th scope="col" class="cell-grow">
              <div class="file-name">
                <CheckBox
                  label="Select all"
                  hideLabel
                  checked={count === contents.length ? true : count === 0 ? false : undefined}
                  onChange={(isSelected) => select(ids, isSelected)}
                />
                Name
              </div>
            </th>
            <th scope="col" class="hide-below-tablet">
              <span class="visually-hidden">Progress</span>
            </th>
            <th scope="col" class="cell-end hide-below-desk">
              <span class="visually-hidden">Speed</span>
            </th>
            <th scope="col" class="hide-below-tablet">
              State
            </th>
            <th scope="col">
              <span class="visually-hidden">Actions</span>
            </th>
          </tr>
        </thead>
        <tbody ref={body}>
          <Space rows={first} />
          {contents.slice(first, end).map((content, i) => (
            <Row key={content.peek().id} content={content} index={first + i + 2} />
          ))}
          <Space rows={contents.length - end} />
        </tbody>
      </table>
    </div>
  );
}

/** Takes the space of the rows that are not rendered. */
function Space({ rows }: { rows: number }) {
  if (rows <= 0) return null;
  return (
    // biome-ignore lint/a11y/noAriaHiddenOnFocusable: nothing in it can be focused
    <tr class="downloads-space" aria-hidden="true">
      <td colSpan={COLUMNS} style={{ height: `${rows * ROW_HEIGHT}px` }} />
    </tr>
  );
}

function Row({ content, index }: { content: ReadonlySignal<PeerContentView>; index: number }) {
  const view = content.value;
  const { sha1, name, savedAs, state, downSpeed, upSpeed, peers, added, sentBy, following, web } = view;
  const reason = troubleOf(view);
  const { label, icon, tone } = stateOf(view);
  const progress = progressOf(view);
  const left = timeLeft(view);
  const edits = editsText(view);
  const lacks = lacksInWords(view.lacks);
  const isUnfinished = !isFinished(view);
  const called = name ?? sha1;
  const isPaused = (following?.state ?? state) === 'paused';
  const canPause = isUnfinished || !lacksTorrent(view);
  const hasPeers = !lacksTorrent(view) || web?.step === 'copying';
  return (
    <tr aria-rowindex={index}>
      <th scope="row" class="cell-grow">
        <div class="file-name">
          <CheckBox
            label={`Select ${called}`}
            hideLabel
            checked={selected.value.has(view.id)}
            onChange={(isSelected) => select([view.id], isSelected)}
          />
          <div class="file-text">
            <a class="cell-link" href={`/downloads/${view.id}`}>
              <Name value={name} fallback={`${sha1.slice(0, 16)}…`} />
            </a>
            {reason === null ? (
              <span class="cell-sub">
                {edits && (
                  <>
                    <bdi class="row-edits">{edits}</bdi> ·{' '}
                  </>
                )}
                {isCorrected(view) && 'corrected · '}
                {view.publicIn !== undefined && 'public through a shared folder · '}
                {isReceived(view) && (
                  <>
                    from <bdi>{sentBy}</bdi> ·{' '}
                  </>
                )}
                {lacks && (
                  <>
                    <bdi>{lacks}</bdi> ·{' '}
                  </>
                )}
                {isReceived(view) && savedAs !== null && savedAs !== name && (
                  <>
                    saved as <bdi>{savedAs}</bdi> ·{' '}
                  </>
                )}
                {following && `${versionText(following)} · `}
                {web?.step === 'waiting' && (
                  <>
                    <Fetcher content={view} /> ·{' '}
                  </>
                )}
                {amountOf(view)}
                <WhoHasIt content={view} />
                <span class="hide-below-tablet">
                  {state === 'downloading'
                    ? `${hasPeers ? ` · ${formatPlural(peers, 'peer')}` : ''}${left === undefined ? '' : ` · ${left} left`}`
                    : added !== null && (
                        <>
                          {' '}
                          · added <RelativeTime at={added} />
                        </>
                      )}
                </span>
                <span class="only-below-tablet"> · {shortState(view)}</span>
              </span>
            ) : (
              <span class="cell-sub" title={reason}>
                <span class="only-below-tablet">{label}: </span>
                {view.delivery && !following && `${countText(view.delivery)} · `}
                {reason}
              </span>
            )}
            {isUnfinished && (
              <span class={`thin-progress only-below-tablet thin-${toneOf(view)}`} aria-hidden="true">
                <span style={{ transform: `scaleX(${progress ?? 0})` }} />
              </span>
            )}
          </div>
        </div>
      </th>
      <td class="downloads-progress hide-below-tablet">
        {isUnfinished && (
          <ProgressBar
            label={called}
            value={progress}
            tone={toneOf(view)}
            text={progress === undefined ? '–' : formatPercent(progress)}
          />
        )}
      </td>
      <td class="cell-end hide-below-desk downloads-rate">
        {downSpeed > 0 && <div>↓ {formatRate(downSpeed)}</div>}
        {upSpeed > 0 && <div>↑ {formatRate(upSpeed)}</div>}
      </td>
      <td class="hide-below-tablet">
        <Badge tone={tone} icon={icon}>
          {label}
        </Badge>
      </td>
      <td class="cell-actions">
        {view.awaitsChoice ? (
          <IconButton
            icon="contents"
            label={`Choose the files of ${called}`}
            onClick={() => navigate(`/downloads/${view.id}`)}
          />
        ) : isPaused || view.stall?.code === 'OTHER_NETWORK' ? (
          <IconButton
            icon="play"
            label={`Resume ${called}`}
            onClick={() => (isGone(view) ? restore : resume)(view.id)}
          />
        ) : (
          canPause && <IconButton icon="pause" label={`Pause ${called}`} onClick={() => pause(view.id)} />
        )}
      </td>
    </tr>
  );
}

/** Returns a short form of the state, for phones. */
function shortState(view: PeerContentView): string {
  const { label } = stateOf(view);
  if (view.state === 'downloading' && view.downSpeed > 0) {
    const left = timeLeft(view);
    return `${formatRate(view.downSpeed)}${left === undefined ? '' : ` · ${left}`}`;
  }
  return view.state === 'seeding' && view.upSpeed > 0 ? `${formatRate(view.upSpeed)} up` : label;
}

function toneOf({ state }: PeerContentView): 'accent' | 'neutral' {
  return state === 'downloading' ? 'accent' : 'neutral';
}
