// What only the protocol needs is one click away: the info hash, the peers, the pieces and the re-check. The map of pieces
// stays in view while a download is unfinished.

import type { ReadonlySignal } from '@preact/signals';
import { Fragment } from 'preact';
import { useState } from 'preact/hooks';
import type { PeerContentView } from '../../../../src/api/peer/peer-schemas.ts';
import { Button } from '../../components/button.tsx';
import { Card, Fact, Facts } from '../../components/card.tsx';
import { CopyButton, Sha1 } from '../../components/text.tsx';
import { formatBytes } from '../../formatting/bytes.ts';
import { formatPlural } from '../../formatting/numbers.ts';
import { peer } from '../live/peer-live.ts';
import { recheck } from '../peer-actions.ts';
import { ChunksCard } from './chunks-card.tsx';
import { type ContentLive, useContentLive } from './content-live.ts';
import { isEndangered, isFinished, isUndecided, magnetLink, wrongPieces } from './content-words.ts';
import { hasEdits } from './edit-words.ts';
import { PeersCard } from './peers-card.tsx';
import { PiecesCard } from './pieces-card.tsx';
import { SeedingCard } from './seeding-card.tsx';
import { TrackersCard } from './trackers-card.tsx';
import { WebSeedsCard } from './web-seeds-card.tsx';

/** As many as `list` shows. */
const SHOWN_DIGITS = 10;

export function ItemDetails(props: { content: ReadonlySignal<PeerContentView>; isUnfinished: boolean }) {
  const { content, isUnfinished } = props;
  const { sha1, state } = content.value;
  const name = content.value.name ?? sha1;
  const [isOpen, setOpen] = useState(false);
  const live = useContentLive(content.value, isOpen || isUnfinished);
  const pieces = <PiecesCard name={name} live={live} isEndangered={isEndangered(content.value)} />;
  const check = !isUndecided(content.value) && (
    <Button
      size="small"
      icon="refresh"
      disabled={state === 'checking' || state === 'metadata'}
      onClick={() => recheck(sha1)}
    >
      Re-check
    </Button>
  );
  return (
    <>
      {isUnfinished && pieces}
      <details class="item-details" onToggle={({ currentTarget }) => setOpen(currentTarget.open)}>
        <summary>Details</summary>
        {isOpen && (
          <div class="page">
            <Card title="Torrent" actions={check}>
              <TorrentFacts content={content} live={live} />
            </Card>
            <PeersCard name={name} live={live} />
            <Torrents content={content} />
            <WebSeedsCard content={content} />
            {!isUnfinished && pieces}
            <ChunksCard content={content} />
          </div>
        )}
      </details>
    </>
  );
}

/** Each torrent for the item's files has its own totals and trackers. */
function Torrents({ content }: { content: ReadonlySignal<PeerContentView> }) {
  const torrents = peer.torrentsOf(content.value);
  const suffixOf = ({ sha1 }: PeerContentView) => (torrents.length > 1 ? ` of ${sha1.slice(0, SHOWN_DIGITS)}` : '');
  return torrents.map((each) => (
    <Fragment key={each.sha1}>
      <SeedingCard content={each} suffix={suffixOf(each)} />
      <TrackersCard content={each} suffix={suffixOf(each)} />
    </Fragment>
  ));
}

function TorrentFacts({ content, live }: { content: ReadonlySignal<PeerContentView>; live: ContentLive }) {
  const { sha1, isPrivate, sentBy, downloaded, uploaded, reused } = content.value;
  const map = live.map.value;
  const magnet = magnetLink(content.value);
  const damaged = wrongPieces(content.value);
  return (
    <Facts>
      <Fact label="Info hash">
        <span class="with-copy">
          <Sha1 value={sha1} short={false} /> <CopyButton text={sha1} label="Copy the info hash" />
        </span>
      </Fact>
      {sentBy === undefined && (
        <Fact label="Magnet link">
          <span class="with-copy">
            <a href={magnet}>Open in another client</a> <CopyButton text={magnet} label="Copy the magnet link" />
          </span>
        </Fact>
      )}
      {isFinished(content.value) && downloaded + uploaded > 0 && (
        <Fact label="Traffic in this run">
          {formatBytes(downloaded)} downloaded, {reused ? `${formatBytes(reused)} reused, ` : ''}
          {formatBytes(uploaded)} uploaded
        </Fact>
      )}
      {map && (
        <Fact label="Pieces">
          {formatPlural(map.pieces.length, 'piece')} of {formatBytes(map.pieceLength)}
          {hasEdits(content.value) && '. Pieces with your edits are not passed on, so the map shows them as missing.'}
        </Fact>
      )}
      {isPrivate && sentBy === undefined && <Fact label="Private">Announced only to its own trackers (BEP 27)</Fact>}
      {damaged !== undefined && <Fact label="Damaged pieces">{damaged}</Fact>}
    </Facts>
  );
}
