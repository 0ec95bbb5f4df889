import type { ReadonlySignal } from '@preact/signals';
import { useState } from 'preact/hooks';
import type { FollowingView } from '../../../../src/api/peer/follow/following-schemas.ts';
import type { PeerContentView } from '../../../../src/api/peer/peer-schemas.ts';
import { Banner } from '../../components/banner.tsx';
import { Button } from '../../components/button.tsx';
import { Card, Fact, Facts } from '../../components/card.tsx';
import { CopyButton } from '../../components/text.tsx';
import { follow, restore, stopFollowing } from '../peer-actions.ts';

/** Enough to compare two keys by eye. */
const KEY_DIGITS = 16;
const BUSY = 'busy; its changes wait until it is quiet';

/** Shows the version of a content, and starts or stops following it. */
export function VersionsCard({ content }: { content: ReadonlySignal<PeerContentView> }) {
  const { sha1, following, version, isPrivate } = content.value;
  const [busy, setBusy] = useState(false);
  const run = async (action: () => Promise<void>) => {
    setBusy(true);
    await action();
    setBusy(false);
  };
  if (following) {
    const stop = (
      <Button size="small" busy={busy} onClick={() => run(() => stopFollowing(sha1))}>
        {following.role === 'watch' ? 'Stop watching' : 'Stop following'}
      </Button>
    );
    return (
      <Card title="Versions" actions={stop}>
        <Versions following={following} />
        {following.role === 'watch' && <p class="soft">If you stop watching, the last version stays public.</p>}
        {following.problem?.code === 'EDITED' && (
          <div class="link-text">
            <p class="soft">
              Your edits stay on this machine. If a published file replaces one, yours gets another name.
            </p>
            <Button size="small" onClick={() => restore(sha1)}>
              Restore the originals, and rename my edits
            </Button>
          </div>
        )}
      </Card>
    );
  }
  if (!version || isPrivate) return null;
  const start = !version.isOwn && (
    <Button size="small" icon="refresh" busy={busy} onClick={() => run(() => follow(content.value))}>
      Follow
    </Button>
  );
  return (
    <Card title="Versions" actions={start}>
      <p class="soft">
        This is version {version.number}.{' '}
        {version.isOwn
          ? 'To publish each change, share it again with “Publish each change”.'
          : 'If you follow it, each newer version replaces it. Files that you edit or add are kept.'}
      </p>
    </Card>
  );
}

function Versions({ following: { role, version, newest, key, leftOut } }: { following: FollowingView }) {
  return (
    <Facts>
      <Fact label={role === 'watch' ? 'Published' : 'In this folder'}>
        {version === null ? 'No whole version yet' : `Version ${version}`}
      </Fact>
      {newest !== version && <Fact label="Newest">Version {newest}</Fact>}
      {key !== null && (
        <Fact label="Key of the publisher">
          <span class="with-copy">
            <code>{key.slice(0, KEY_DIGITS)}…</code> <CopyButton text={key} label="Copy the key" />
          </span>
        </Fact>
      )}
      {leftOut.length > 0 && (
        <Fact label="Not published">
          <Paths
            label="Not published"
            paths={leftOut.map(
              ({ path, reason }) => `${path} (${reason === 'busy' ? BUSY : reason.replace('-', ' ')})`,
            )}
          />
        </Fact>
      )}
    </Facts>
  );
}

function Paths({ label, paths }: { label: string; paths: readonly string[] }) {
  return (
    <ul class="path-list" aria-label={label}>
      {paths.map((path) => (
        <li key={path}>
          <bdi class="wrap">{path}</bdi>
        </li>
      ))}
    </ul>
  );
}

/** Says why a watched or followed content gets no new version. */
export function FollowingProblem({ following: { role, state, problem } }: { following: FollowingView }) {
  if (!problem) return null;
  const held = role === 'watch' ? 'Changes are not published' : 'Not up to date';
  const title = state === 'waiting' ? held : 'New versions may be late';
  return (
    <Banner tone="warning" title={title}>
      <span class="wrap">{problem.message}</span>
    </Banner>
  );
}
