import { computed, signal } from '@preact/signals';
import { useEffect, useLayoutEffect, useState } from 'preact/hooks';
import { ApiFailure, getJson } from '../api/api-client.ts';
import { token } from '../api/token.ts';
import { useResource } from '../api/use-resource.ts';
import { AppShell, type NavItem } from '../components/app-shell.tsx';
import { Banner } from '../components/banner.tsx';
import { Button } from '../components/button.tsx';
import { ConnectionStatus } from '../components/connection-status.tsx';
import { EmptyState } from '../components/empty-state.tsx';
import { Page } from '../components/page.tsx';
import { Toasts } from '../components/toasts.tsx';
import { formatCompact } from '../formatting/numbers.ts';
import { cluster, connection, isKnown, samples } from '../live/cluster-live.ts';
import { addressOf } from '../live/member-address.ts';
import { useSignInAgain } from '../live/sign-in-again.ts';
import { navigate, path } from '../routing/router.ts';
import { ContentPage } from './contents/content-page.tsx';
import { ContentsPage } from './contents/contents-page.tsx';
import { HealthBanners } from './overview/health-banners.tsx';
import { OverviewPage } from './overview/overview-page.tsx';
import { PublishedPage } from './published/published-page.tsx';
import { SettingsPage } from './settings/settings-page.tsx';
import { signOut } from './sign-in/sign-in.ts';
import { StrangerPage } from './sign-in/stranger-page.tsx';
import { TablesPage } from './tables/tables-page.tsx';
import { UserPage } from './users/user-page.tsx';
import { UsersPage } from './users/users-page.tsx';

/** How long a page that is not connected waits before it asks again why. */
const ASK_AGAIN_MS = 3_000;
/** A shorter loss of the connection shows only in the status, so that the page does not jump during a failover. */
const BRIEF_LOSS_MS = 1_500;

/** True while the instance lets this browser read nothing. */
const isRefused = signal(false);
const clusterName = computed(() => cluster.value?.cluster ?? 'tracker');
const contentsCount = computed(() => {
  const count = samples.value.at(-1)?.contents;
  return count === undefined ? '' : formatCompact(count);
});
const NAV: readonly NavItem[] = [
  { href: '/', label: 'Overview', icon: 'overview' },
  { href: '/contents', label: 'Contents', icon: 'contents', count: contentsCount },
  { href: '/published', label: 'Published', icon: 'share' },
  { href: '/tables', label: 'Tables', icon: 'table' },
  { href: '/users', label: 'Users', icon: 'peers' },
  { href: '/settings', label: 'Settings', icon: 'settings' },
];

export function ClusterApp() {
  return (
    <>
      <AppShell
        subtitle={<bdi>{clusterName}</bdi>}
        nav={isRefused.value ? [] : NAV}
        status={
          !isRefused.value && (
            <div class="status-and-sign-out">
              <LiveStatus />
              {token.value !== '' && (
                <Button size="small" onClick={signOut} title={`Sign out at ${location.host}`}>
                  Sign out
                </Button>
              )}
            </div>
          )
        }
        banners={
          <>
            <ConnectionBanner />
            {/* The overview has them below its picture, which must not jump when a member dies. */}
            {path.value !== '/' && <HealthBanners />}
          </>
        }
      >
        {/* Nothing that was loaded with one token stays for the next. */}
        {isKnown.value ? <CurrentPage key={token.value} /> : <Waiting key={token.value} />}
      </AppShell>
      <Toasts />
    </>
  );
}

function CurrentPage() {
  const [, first, second, ...rest] = path.value.split('/');
  if (rest.length === 0) {
    if (first === '') return <OverviewPage />;
    if (first === 'settings' && second === undefined) return <SettingsPage />;
    if (first === 'published' && second === undefined) return <PublishedPage />;
    if (first === 'sign-in' && second === undefined) return <SignedIn />;
    if (first === 'tables' && second === undefined) return <TablesPage />;
    if (first === 'users') return second === undefined ? <UsersPage /> : <UserPage key={second} id={second} />;
    if (first === 'contents')
      return second === undefined ? <ContentsPage /> : <ContentPage key={second} sha1={second} />;
  }
  return (
    <Page title="Page not found">
      <EmptyState icon="search" title="There is no page at this address" action={<a href="/">Go to the overview</a>} />
    </Page>
  );
}

function SignedIn() {
  useLayoutEffect(() => navigate('/', { replace: true }), []);
  return null;
}

function Waiting() {
  const lost = connection.value.state !== 'live';
  // A refused event stream gives no reason, but a plain request does.
  const question = connection.value.state === 'lost' ? '/api/v1/cluster' : undefined;
  const { error, reload } = useResource(question, (signal) => getJson('/api/v1/cluster', signal));
  const needsToken = error instanceof ApiFailure && error.status === 401;
  // Without a reply, or if the instance is too busy for one, it is still unknown whether a token is necessary. So ask again.
  useEffect(() => {
    if (error === undefined || needsToken) return;
    const timer = setTimeout(reload, ASK_AGAIN_MS);
    return () => clearTimeout(timer);
  }, [error, needsToken, reload]);
  useLayoutEffect(() => {
    isRefused.value = needsToken;
    return () => {
      isRefused.value = false;
    };
  }, [needsToken]);
  if (needsToken) return <StrangerPage />;
  return (
    <Page title="Overview">
      {error !== undefined && <Banner tone="danger" title={error.message} />}
      <EmptyState icon="activity" title={lost ? 'Connecting to the cluster …' : 'Loading …'} />
    </Page>
  );
}

/** The name of the connected instance, as the cluster reports it. */
const connectedName = computed(() => {
  const self = cluster.value?.members.find(({ id }) => id === cluster.value?.self);
  return self?.name || (self && addressOf(self)) || 'the cluster';
});

function LiveStatus() {
  switch (connection.value.state) {
    case 'connecting':
      return <ConnectionStatus tone="warning">Connecting …</ConnectionStatus>;
    case 'lost':
      return <ConnectionStatus tone="danger">Connection lost, retrying</ConnectionStatus>;
    case 'live':
      return (
        <ConnectionStatus
          tone={connection.value.origin === '' ? 'ok' : 'warning'}
          title={`Connected to ${connectedName.value}`}
        >
          Connected to <bdi>{connectedName}</bdi>
        </ConnectionStatus>
      );
  }
}

function ConnectionLost() {
  useSignInAgain('/api/v1/cluster');
  const [isBrief, setBrief] = useState(true);
  useEffect(() => {
    const timer = setTimeout(() => setBrief(false), BRIEF_LOSS_MS);
    return () => clearTimeout(timer);
  }, []);
  if (isBrief) return null;
  return (
    <Banner tone="warning" title="Connection lost. Trying to reconnect …">
      You see the last known state. The page also tries the other instances of the cluster.
    </Banner>
  );
}

function ConnectionBanner() {
  const { state, origin } = connection.value;
  if (state === 'lost' && isKnown.value) return <ConnectionLost />;
  if (state !== 'live' || origin === '') return null;
  return (
    <Banner
      tone="info"
      title={
        <>
          Connected to <bdi>{connectedName}</bdi>, because {location.host} is not responding
        </>
      }
    >
      This page switches back automatically when {location.host} responds again.
    </Banner>
  );
}
