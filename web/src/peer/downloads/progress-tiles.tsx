import type { ReadonlySignal } from '@preact/signals';
import type { PeerContentView } from '../../../../src/api/peer/peer-schemas.ts';
import { StatTile, StatTiles } from '../../components/card.tsx';
import { ProgressBar } from '../../components/progress-bar.tsx';
import { formatBytes, formatRate } from '../../formatting/bytes.ts';
import { formatCount, formatPercent } from '../../formatting/numbers.ts';
import { amountOf, otherPeers, progressOf, timeLeft } from './content-words.ts';
import { lacksTorrent } from './url-words.ts';

/** The progress and the speeds of an unfinished download. */
export function ProgressTiles({ content }: { content: ReadonlySignal<PeerContentView> }) {
  const view = content.value;
  const { downSpeed, upSpeed, downloaded, uploaded, reused, peers, following } = view;
  // Each version counts its bytes from zero.
  const since = following ? 'for this version' : 'since this peer started';
  const progress = progressOf(view);
  const others = otherPeers(view);
  const left = timeLeft(view);
  return (
    <div class="content-numbers">
      <StatTiles label="Progress and speed">
        <StatTile
          label="Progress"
          value={progress === undefined ? '–' : formatPercent(progress)}
          detail={`${amountOf(view)}${left === undefined ? '' : `, ${left} left`}`}
        />
        <StatTile
          label="Download speed"
          value={formatRate(downSpeed)}
          detail={`${formatBytes(downloaded)} ${since}${reused ? `, and ${formatBytes(reused)} reused` : ''}`}
        />
        {!lacksTorrent(view) && (
          <StatTile label="Upload speed" value={formatRate(upSpeed)} detail={`${formatBytes(uploaded)} ${since}`} />
        )}
        <StatTile
          label="Peers connected"
          value={formatCount(peers)}
          detail={
            others && `known: ${formatCount(others.seeders)} complete, ${formatCount(others.leechers)} downloading`
          }
        />
      </StatTiles>
      <div class="content-progress">
        <ProgressBar label="Total progress" value={progress} text="" />
      </div>
    </div>
  );
}
