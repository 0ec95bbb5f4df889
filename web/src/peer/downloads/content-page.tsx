// The page of one item. Its files come first, then the machines that get it, and last the details of the protocol.

import type { ReadonlySignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import type { PeerContentView } from '../../../../src/api/peer/peer-schemas.ts';
import { Badge } from '../../components/badge.tsx';
import { Banner } from '../../components/banner.tsx';
import { Card } from '../../components/card.tsx';
import { EmptyState } from '../../components/empty-state.tsx';
import { Page } from '../../components/page.tsx';
import { Name } from '../../components/text.tsx';
import { navigate, path } from '../../routing/router.ts';
import { HandInStatus } from '../classroom/hand-ins/hand-in.tsx';
import { isHandInOf } from '../classroom/hand-ins/hand-in-words.ts';
import { FollowersCard } from '../follow/followers-card.tsx';
import { versionText } from '../follow/following-words.ts';
import { VersionsCard } from '../follow/versions-card.tsx';
import { LinkCard } from '../links/link-card.tsx';
import { peer } from '../live/peer-live.ts';
import { RecipientsCard } from '../send/machines/recipients-card.tsx';
import { amountOf, isCorrected, isFinished, isReceived, isUndecided, stateOf } from './content-words.ts';
import { Fetcher } from './fetcher.tsx';
import { FilesCard } from './files-card.tsx';
import { ItemActions } from './item-actions.tsx';
import { ItemDetails } from './item-details.tsx';
import { ProgressTiles } from './progress-tiles.tsx';
import { StartCard } from './start-card.tsx';
import { TroubleBanner } from './trouble-banner.tsx';
import { UrlCard } from './url-card.tsx';
import { lacksTorrent } from './url-words.ts';

const HOME = { href: '/', label: 'Home' };
const BROWSE = { href: '/contents', label: 'Browse' };

/**
 * @param sha1 or the ID of an entry
 * @param isLook whether the user has come from Browse to look inside
 */
export function ContentPage({ sha1, isLook = false }: { sha1: string; isLook?: boolean }) {
  // Reading `contents` re-renders this page when the content is added or removed.
  const isHere = peer.contents.value.length > 0;
  const content = isHere ? peer.content(sha1) : undefined;
  if (!content) {
    return (
      <Page title="Download" back={HOME}>
        <Card>
          <EmptyState
            icon="search"
            title="This peer does not have this file or folder"
            action={<a href="/">Go to the first page</a>}
          >
            It may have been removed.
          </EmptyState>
        </Card>
      </Page>
    );
  }
  // A sent path gets another signal when it is shared too.
  return <Content key={`${content.peek().id} ${content.peek().sentBy}`} content={content} isLook={isLook} />;
}

function Content({ content, isLook }: { content: ReadonlySignal<PeerContentView>; isLook: boolean }) {
  const { sha1, name, publicIn, copies } = content.value;
  const { id, state } = content.value;
  // Leaving the page removes it, so there is nothing to pause or to remove.
  const isOnlyLook = isLook && (state === 'metadata' || isUndecided(content.value));
  // An address with a sha1 would stop working with the next version.
  useEffect(() => {
    if (path.peek().startsWith('/downloads/')) navigate(`/downloads/${id}`, { replace: true });
  }, [id]);
  return (
    <Page
      title={name ?? sha1}
      heading={<Name value={name} fallback={`${sha1.slice(0, 16)}…`} />}
      note={<State content={content} />}
      back={isOnlyLook ? BROWSE : HOME}
      actions={isOnlyLook ? undefined : <ItemActions content={content} />}
    >
      <TroubleBanner content={content} />
      {isReceived(content.value) && <HandInStatus content={content.value} />}
      {publicIn !== undefined && (
        <Banner tone="info" title="Sent privately, but also public">
          Everybody can get it from the shared folder <bdi class="wrap">{publicIn}</bdi>.
        </Banner>
      )}
      {copies && (
        <Banner tone="info" title="Also shared from another folder">
          If you remove this item, the same files stay public from{' '}
          <bdi class="wrap">{copies.map((copy) => copy.path).join(', ')}</bdi>.
        </Banner>
      )}
      {lacksTorrent(content.value) ? <CardsWithoutTorrent content={content} /> : <Cards content={content} />}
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
      {hasBegun && state !== 'seeding' && <ProgressTiles content={content} />}
      <UrlCard content={content} />
    </>
  );
}

function Cards({ content }: { content: ReadonlySignal<PeerContentView> }) {
  const { state, bytesLeft } = content.value;
  const isStarted = !isUndecided(content.value);
  // An item that could not be opened, for example because its disk is away, has no progress to show.
  const isUnfinished = isStarted && !isFinished(content.value) && !(state === 'paused' && bytesLeft === null);
  const sent = peer.contents.value.length > 0 ? peer.sent(content.value.id) : undefined;
  return (
    <>
      {isUnfinished && <ProgressTiles content={content} />}
      <div class="content-columns">
        {/* A download that begins shows its top folder again. */}
        <FilesCard key={isStarted} content={content} />
        {!isStarted && <StartCard content={content} />}
      </div>
      {isStarted && (
        <>
          <FollowersCard content={content} />
          <RecipientsCard content={content} />
          {sent && sent !== content && !isHandInOf(content.value, sent.value) && <RecipientsCard content={sent} />}
          <UrlCard content={content} />
          <VersionsCard content={content} />
          <LinkCard content={content} />
        </>
      )}
      <ItemDetails content={content} isUnfinished={isUnfinished} />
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
          {isReceived(view) && (
            <>
              from <bdi>{view.sentBy}</bdi> ·{' '}
            </>
          )}
          {amountOf(view)}
          {isCorrected(view) && ' · corrected'}
          {view.answerTo && (
            <>
              {' · '}
              <a href={`/answers/${view.answerTo.at(-1)!.handOut}`}>All answers of this class</a>
            </>
          )}
          {view.following && ` · ${versionText(view.following)}`}
        </span>
      )}
    </span>
  );
}
