import type { ReadonlySignal } from '@preact/signals';
import { useEffect, useState } from 'preact/hooks';
import type { PeerContentView } from '../../../../src/api/peer/peer-schemas.ts';
import { Badge } from '../../components/badge.tsx';
import { Banner } from '../../components/banner.tsx';
import { Button } from '../../components/button.tsx';
import { Card, Fact, Facts, StatTile, StatTiles } from '../../components/card.tsx';
import { EmptyState } from '../../components/empty-state.tsx';
import { Page } from '../../components/page.tsx';
import { ProgressBar } from '../../components/progress-bar.tsx';
import { CopyButton, Name, Sha1 } from '../../components/text.tsx';
import { formatBytes, formatRate } from '../../formatting/bytes.ts';
import { formatCount, formatPercent, formatPlural } from '../../formatting/numbers.ts';
import { navigate, path } from '../../routing/router.ts';
import { FollowersCard } from '../following/followers-card.tsx';
import { versionText } from '../following/following-words.ts';
import { FollowingProblem, VersionsCard } from '../following/versions-card.tsx';
import { LinkCard } from '../links/link-card.tsx';
import { peer } from '../live/peer-live.ts';
import { idOf } from '../live/peer-state.ts';
import { RecipientsCard } from '../machines/recipients-card.tsx';
import { pause, recheck, resume } from '../peer-actions.ts';
import { type ContentLive, useContentLive } from './content-live.ts';
import {
  amountOf,
  isEndangered,
  isFinished,
  isUndecided,
  magnetLink,
  otherPeers,
  progressOf,
  stateOf,
  timeLeft,
  trackerProblem,
  wrongPieces,
} from './content-words.ts';
import { Fetcher } from './fetcher.tsx';
import { FilesCard } from './files-card.tsx';
import { InTheWay } from './in-the-way.tsx';
import { NotCopied } from './not-copied.tsx';
import { PeersCard } from './peers-card.tsx';
import { PiecesCard } from './pieces-card.tsx';
import { RemoveDialog } from './remove-dialog.tsx';
import { StartCard } from './start-card.tsx';
import { UrlCard } from './url-card.tsx';
import { lacksTorrent } from './url-words.ts';
import { WebSeedsCard } from './web-seeds-card.tsx';

const BACK = { href: '/', label: 'Home' };

/**
 * One content: the machines that should have it, its files and peers, and its progress and pieces until it is finished.
 */
export function ContentPage({ sha1 }: { sha1: string }) {
  // Reading `contents` re-renders this page when the content is added or removed.
  const isHere = peer.contents.value.length > 0;
  const content = isHere ? peer.content(sha1) : undefined;
  if (!content) {
    return (
      <Page title="Download" back={BACK}>
        <Card>
          <EmptyState
            icon="search"
            title="This peer does not have this content"
            action={<a href="/contents">Browse contents</a>}
          >
            It may have been removed.
          </EmptyState>
        </Card>
      </Page>
    );
  }
  return <Content key={idOf(content.peek())} content={content} />;
}

function Content({ content }: { content: ReadonlySignal<PeerContentView> }) {
  const { sha1, name } = content.value;
  const id = idOf(content.value);
  // An address with a sha1 would stop working with the next version.
  useEffect(() => {
    if (path.peek().startsWith('/downloads/')) navigate(`/downloads/${id}`, { replace: true });
  }, [id]);
  return (
    <Page
      title={name ?? sha1}
      heading={<Name value={name} fallback={`${sha1.slice(0, 16)}…`} />}
      note={<State content={content} />}
      back={BACK}
      actions={<Actions content={content} />}
    >
      <Trouble content={content} />
      <FollowersCard content={content} />
      <RecipientsCard content={content} />
      {lacksTorrent(content.value) ? <CardsWithoutTorrent content={content} /> : <Cards key={sha1} content={content} />}
    </Page>
  );
}

/** These cards request nothing about the content, because the peer would refuse it. */
function CardsWithoutTorrent({ content }: { content: ReadonlySignal<PeerContentView> }) {
  const { state, reason, size, bytesDone } = content.value;
  const hasBegun = state !== 'paused' || size !== null || bytesDone > 0;
  return (
    <>
      {!hasBegun && reason === null && <StartCard content={content} />}
      {hasBegun && state !== 'seeding' && <Numbers content={content} />}
      <UrlCard content={content} />
    </>
  );
}

function Cards({ content }: { content: ReadonlySignal<PeerContentView> }) {
  const { sha1, name, state, bytesLeft } = content.value;
  const live = useContentLive(sha1);
  // A content that could not be opened, for example because its disk is away, has no progress to show.
  const isUnfinished = !isFinished(content.value) && !(state === 'paused' && bytesLeft === null);
  return (
    <>
      {isUndecided(content.value) ? (
        <div class="content-columns">
          <FilesCard content={content} />
          <StartCard content={content} />
        </div>
      ) : (
        <>
          {isUnfinished && <Numbers content={content} />}
          <div class="content-columns">
            <FilesCard content={content} />
            {(isUnfinished || live.peers.value.length > 0) && <PeersCard name={name ?? sha1} live={live} />}
          </div>
          <UrlCard content={content} />
          <VersionsCard content={content} />
          <WebSeedsCard content={content} />
          <LinkCard content={content} />
          {isUnfinished && <PiecesCard name={name ?? sha1} live={live} isEndangered={isEndangered(content.value)} />}
        </>
      )}
      <Details content={content} live={live} />
    </>
  );
}

function State({ content }: { content: ReadonlySignal<PeerContentView> }) {
  const view = content.value;
  const { label, icon, tone } = stateOf(view);
  return (
    <span class="content-state">
      <Badge tone={tone} icon={icon}>
        {label}
      </Badge>
      {view.web?.step === 'waiting' && (
        <span class="wrap">
          <Fetcher content={view} />
        </span>
      )}
      {isFinished(view) && (
        <span>
          {amountOf(view)}
          {view.following && ` · ${versionText(view.following)}`}
        </span>
      )}
    </span>
  );
}

function Actions({ content }: { content: ReadonlySignal<PeerContentView> }) {
  const { sha1, state, reason, following } = content.value;
  const [asking, setAsking] = useState(false);
  const hasTorrent = !lacksTorrent(content.value);
  const isIdle = isUndecided(content.value) || (!hasTorrent && state === 'seeding');
  return (
    <>
      {isIdle ? null : (following?.state ?? state) === 'paused' ? (
        // If something is wrong, the banner offers the better way.
        <Button variant={reason === null ? 'primary' : 'secondary'} icon="play" onClick={() => resume(sha1)}>
          Resume
        </Button>
      ) : (
        <Button icon="pause" onClick={() => pause(sha1)}>
          Pause
        </Button>
      )}
      {!isIdle && hasTorrent && (
        <Button icon="refresh" disabled={state === 'checking' || state === 'metadata'} onClick={() => recheck(sha1)}>
          Re-check
        </Button>
      )}
      <Button icon="trash" onClick={() => setAsking(true)}>
        Remove
      </Button>
      <RemoveDialog
        open={asking}
        contents={[content.value]}
        // Leave this page first, because it keeps requesting details of the content.
        onRemove={() => navigate('/')}
        onClose={() => setAsking(false)}
      />
    </>
  );
}

/** Says why the download does not make progress, or why others may not find the content. */
function Trouble({ content }: { content: ReadonlySignal<PeerContentView> }) {
  const { sha1, state, reason, reasonCode, stall, trackerWarning, following } = content.value;
  const isInTheWay = reasonCode === 'FILE_EXISTS' || reasonCode === 'FOLDER_EXISTS';
  // Replacing a shared file would undo the user's own changes.
  if (isInTheWay && !content.value.isShared) return <InTheWay content={content.value} />;
  if (stall) {
    return (
      <Banner tone="warning" title="The download is waiting">
        Reason: {stall.message}. This peer keeps trying.{trackerWarning && ` The tracker warns: ${trackerWarning}`}
      </Banner>
    );
  }
  if (following?.problem) return <FollowingProblem following={following} />;
  // An edit stops a watched content only until it is published.
  if (reason !== null && !following) {
    return (
      <Banner
        tone="danger"
        title="Stopped because of an error"
        actions={
          <Button size="small" onClick={() => resume(sha1)}>
            Try again
          </Button>
        }
      >
        {reason}
      </Banner>
    );
  }
  if (content.value.isManifestMissing) {
    return (
      <Banner tone="warning" title="The copy is not exact">
        All bytes are there, but no peer supplied the modes, times, links and empty folders. Download it again while its
        publisher is running.
      </Banner>
    );
  }
  if (content.value.taken && !content.value.following) return <Taken content={content.value} />;
  if (state === 'seeding' && content.value.notCopied) return <NotCopied groups={content.value.notCopied} />;
  if (trackerWarning) {
    return (
      <Banner tone="warning" title="The tracker has a warning">
        {trackerWarning}
      </Banner>
    );
  }
  if (state === 'metadata') {
    return (
      <Banner tone="info" title="Getting the list of files from other peers">
        This takes a moment if a machine that has this content is running.
      </Banner>
    );
  }
  const damaged = state === 'downloading' ? wrongPieces(content.value) : undefined;
  if (damaged === undefined) return null;
  return (
    <Banner tone="warning" title="Some data arrived damaged">
      {damaged}
    </Banner>
  );
}

function Numbers({ content }: { content: ReadonlySignal<PeerContentView> }) {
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

function Taken({ content: { sha1, taken, isPrivate } }: { content: PeerContentView }) {
  const { count, files } = taken!;
  const again = (
    <Button size="small" onClick={() => resume(sha1)}>
      Download again
    </Button>
  );
  return (
    <Banner tone="info" title="Moved, deleted or edited" actions={again}>
      <span class="wrap">
        {files[0].path} {count > 1 ? `and ${count - 1} more are` : 'is'} no longer{' '}
        {isPrivate ? 'as delivered' : 'shared'}.
      </span>
    </Banner>
  );
}

function Details({ content, live }: { content: ReadonlySignal<PeerContentView>; live: ContentLive }) {
  const { sha1, name, folder, savedAs, isPrivate, sentBy, downloaded, uploaded, reused, update } = content.value;
  const trackerError = trackerProblem(content.value);
  const map = live.map.value;
  const magnet = magnetLink({ sha1, name });
  const damaged = wrongPieces(content.value);
  return (
    <Card title="Details">
      <Facts>
        <Fact label="Sha1">
          <span class="with-copy">
            <Sha1 value={sha1} short={false} /> <CopyButton text={sha1} label="Copy the sha1" />
          </span>
        </Fact>
        {sentBy === undefined ? (
          <Fact label="Magnet link">
            <span class="with-copy">
              <a href={magnet}>Open in another client</a> <CopyButton text={magnet} label="Copy the magnet link" />
            </span>
          </Fact>
        ) : (
          <Fact label="Private, from">
            <Name value={sentBy} />
          </Fact>
        )}
        <Fact label="Folder">
          <bdi class="wrap">{folder}</bdi>
        </Fact>
        {savedAs !== null && savedAs !== name && (
          <Fact label="Saved as">
            <Name value={savedAs} fallback="" />
          </Fact>
        )}
        {update?.replaced && (
          <Fact label="Earlier files">
            {formatPlural(update.replaced.files, 'replaced or deleted file')} kept in{' '}
            <bdi class="wrap">{update.replaced.folder}</bdi>
          </Fact>
        )}
        {isFinished(content.value) && downloaded + uploaded > 0 && (
          <Fact label="Traffic">
            {formatBytes(downloaded)} downloaded, {reused ? `${formatBytes(reused)} reused, ` : ''}
            {formatBytes(uploaded)} uploaded
          </Fact>
        )}
        {map && (
          <Fact label="Pieces">
            {formatPlural(map.pieces.length, 'piece')} of {formatBytes(map.pieceLength)}
          </Fact>
        )}
        {isPrivate && sentBy === undefined && <Fact label="Private">Announced only to its own trackers (BEP 27)</Fact>}
        {damaged !== undefined && <Fact label="Damaged pieces">{damaged}</Fact>}
        {trackerError !== null && <Fact label="Tracker error">{trackerError}</Fact>}
      </Facts>
    </Card>
  );
}
