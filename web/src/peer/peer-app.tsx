import { useComputed } from '@preact/signals';
import { ApiFailure, getJson } from '../api/api-client.ts';
import { useResource } from '../api/use-resource.ts';
import { AppShell, type NavItem } from '../components/app-shell.tsx';
import { Banner } from '../components/banner.tsx';
import { ConnectionStatus } from '../components/connection-status.tsx';
import { EmptyState } from '../components/empty-state.tsx';
import { Page } from '../components/page.tsx';
import { Toasts } from '../components/toasts.tsx';
import { noticeParts } from '../formatting/notices.ts';
import { formatCompact } from '../formatting/numbers.ts';
import { useSignInAgain } from '../live/sign-in-again.ts';
import { path } from '../routing/router.ts';
import { AnswersPage } from './classroom/hand-ins/answers-page.tsx';
import { ContentsPage } from './contents/contents-page.tsx';
import { LookPage } from './contents/look-page.tsx';
import { ContentPage } from './downloads/content-page.tsx';
import { HomePage } from './home-page.tsx';
import { connection, hasOtherRelease, isKnown, peer } from './live/peer-live.ts';
import { OtherRelease } from './other-release.tsx';
import { OpenPreviews } from './preview/preview-dialog.tsx';
import { ConfirmCodesCard } from './send/offers/code-cards.tsx';
import { SettingsPage } from './settings/settings-page.tsx';
import { SharePage } from './share/share-page.tsx';
import { SignIn, SignOut } from './sign-in.tsx';
import { hasStopped, Stopped } from './stop.tsx';
import { TransferPage } from './transfer/transfer-page.tsx';

export function PeerApp() {
  const nav = useNav();
  if (hasOtherRelease.value) return <OtherRelease />;
  return (
    <>
      <AppShell
        subtitle={<bdi>{peer.status.value?.machine?.name ?? 'peer'}</bdi>}
        nav={isShutOut() || hasStopped.value ? [] : nav}
        status={
          <div class="status-and-sign-out">
            <LiveStatus />
            {isKnown.value && !hasStopped.value && <SignOut />}
          </div>
        }
        banners={<PeerBanners />}
      >
        {hasStopped.value ? <Stopped /> : isKnown.value ? <CurrentPage /> : <Waiting />}
      </AppShell>
      <OpenPreviews />
      <Toasts />
    </>
  );
}

/** True if the peer sends this browser nothing. The page itself then says why, for example that the user has to sign in. */
function isShutOut(): boolean {
  return connection.value.state === 'lost' && !isKnown.value;
}

function useNav(): NavItem[] {
  const contents = peer.items.value.length;
  // Compute the number separately, because it changes less often than the shares.
  const underWay = useComputed(
    () => peer.shares.value.filter(({ state, to }) => !to && state !== 'done' && state !== 'failed').length,
  ).value;
  return [
    {
      href: '/',
      label: 'Home',
      icon: 'home',
      waiting: peer.offers.value.length,
      count: contents === 0 ? undefined : formatCompact(contents),
    },
    { href: '/contents', label: 'Browse', icon: 'search' },
    { href: '/share', label: 'Share', icon: 'share', count: underWay === 0 ? undefined : formatCompact(underWay) },
    { href: '/transfer', label: 'Transfer', icon: 'activity' },
    { href: '/settings', label: 'Settings', icon: 'settings' },
  ];
}

function CurrentPage() {
  const [, first, second, ...rest] = path.value.split('/');
  if (rest.length === 0 && second === undefined) {
    if (first === '') return <HomePage />;
    if (first === 'contents') return <ContentsPage />;
    if (first === 'share') return <SharePage />;
    if (first === 'transfer') return <TransferPage />;
    if (first === 'settings') return <SettingsPage />;
  }
  if (first === 'downloads' && second !== undefined && rest.length === 0) return <ContentPage sha1={second} />;
  if (first === 'contents' && second !== undefined && rest.length === 0) return <LookPage key={second} sha1={second} />;
  if (first === 'answers' && second !== undefined && rest.length === 0) return <AnswersPage key={second} id={second} />;
  return (
    <Page title="Page not found">
      <EmptyState
        icon="search"
        title="There is no page at this address"
        action={<a href="/">Go to the first page</a>}
      />
    </Page>
  );
}

function Waiting() {
  // A refused event stream gives no reason, but a plain request does.
  const question = connection.value.state === 'lost' ? '/api/v1/peer' : undefined;
  const { error } = useResource(question, (signal) => getJson('/api/v1/peer', signal));
  if (error instanceof ApiFailure && error.status === 401) return <SignIn />;
  return (
    <Page title="Home">
      {error !== undefined && (
        <Banner tone="danger" title={error.message}>
          {error instanceof ApiFailure && error.status === 403 && (
            <>
              If an earlier user has left a peer running here, yours has another address.{' '}
              <code>swarmkeeper peer --background</code> prints it.
            </>
          )}
        </Banner>
      )}
      <EmptyState icon="activity" title="Connecting to the peer …" />
    </Page>
  );
}

function LiveStatus() {
  const tracker = peer.status.value?.tracker;
  if (isShutOut() || hasStopped.value) return null;
  if (connection.value.state === 'lost') return <ConnectionStatus tone="danger">Connection lost</ConnectionStatus>;
  if (connection.value.state === 'connecting') return <ConnectionStatus tone="warning">Connecting …</ConnectionStatus>;
  if (!tracker) return <ConnectionStatus tone="ok">Running</ConnectionStatus>;
  return (
    <ConnectionStatus tone="ok" title={`Connected to the tracker at ${tracker}`}>
      Tracker {tracker}
    </ConnectionStatus>
  );
}

function PeerBanners() {
  if (isShutOut() || hasStopped.value) return null;
  if (connection.value.state === 'lost') return <ConnectionLost />;
  const { tracker, clusterNotice, networkNotice } = peer.status.value ?? {};
  return (
    <>
      <ConfirmCodesCard />
      {networkNotice && (
        <Banner tone="warning" title="Other machines may not be found">
          <Notice text={networkNotice} />
        </Banner>
      )}
      {clusterNotice && (
        <Banner tone="warning" title={tracker ? 'Using another cluster' : 'Another cluster is ignored'}>
          {clusterNotice}
        </Banner>
      )}
    </>
  );
}

function Notice({ text }: { text: string }) {
  return <>{noticeParts(text).map((part, i) => (i % 2 === 0 ? part : <code key={part}>{part}</code>))}</>;
}

function ConnectionLost() {
  useSignInAgain('/api/v1/peer');
  return (
    <Banner tone="warning" title="The peer is not responding. Trying to reconnect …">
      This page shows the last known state. If the peer was stopped, start it again: <code>swarmkeeper peer</code>
    </Banner>
  );
}
