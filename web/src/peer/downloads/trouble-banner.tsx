// One banner names what most needs the user's attention. An edit needs none: the list of files shows it.

import type { ReadonlySignal } from '@preact/signals';
import type { PeerContentView } from '../../../../src/api/peer/peer-schemas.ts';
import { Banner } from '../../components/banner.tsx';
import { Button } from '../../components/button.tsx';
import { problemOf } from '../follow/following-words.ts';
import { FollowingProblem } from '../follow/versions-card.tsx';
import { restore, resume } from '../peer-actions.ts';
import { isChangedOriginal, isFinished, wrongPieces } from './content-words.ts';
import { hasEdits } from './edit-words.ts';
import { InTheWay } from './in-the-way.tsx';
import { NotCopied } from './not-copied.tsx';

export function TroubleBanner({ content }: { content: ReadonlySignal<PeerContentView> }) {
  const { sha1, state, reason, reasonCode, stall, trackerWarning, following } = content.value;
  const isInTheWay = reasonCode === 'FILE_EXISTS' || reasonCode === 'FOLDER_EXISTS';
  // Replacing a shared file would undo the user's own changes.
  if (isInTheWay && !content.value.isShared) return <InTheWay content={content.value} />;
  if (isChangedOriginal(content.value)) {
    return (
      <Banner tone="warning" title="Changed since you sent it">
        The other machines get your changes only when you send it again.
      </Banner>
    );
  }
  if (stall?.code === 'OTHER_NETWORK') {
    const allow = (
      <Button size="small" onClick={() => resume(content.value.id)}>
        Resume
      </Button>
    );
    return (
      <Banner tone="warning" title="Not offered in this network" actions={allow}>
        You added it in another network, and it continues when you are back there. Press Resume to offer it here too.
      </Banner>
    );
  }
  if (stall) {
    return (
      <Banner tone="warning" title="The download is waiting">
        Reason: {stall.message}. This peer keeps trying.{trackerWarning && ` The tracker warns: ${trackerWarning}`}
      </Banner>
    );
  }
  if (following && problemOf(following)) return <FollowingProblem following={following} />;
  if (content.value.hasFinishedSeeding) {
    return (
      <Banner tone="info" title="Finished seeding">
        It has reached its seeding limit, and its files stay. Resume removes that limit. To raise it, open Details.
      </Banner>
    );
  }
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
      <Banner tone="warning" title="The copy is incomplete">
        All bytes are there, but no peer supplied the modes, times, links and empty folders. Download it again while its
        publisher is running.
      </Banner>
    );
  }
  // Downloading again asks for all original files, so an edit would be in its way.
  if (content.value.taken && !hasEdits(content.value) && !following) return <MissingFiles content={content.value} />;
  if (isFinished(content.value) && content.value.lacks) return <NotCopied lacks={content.value.lacks} />;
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
        This takes a moment if a machine that has them is running.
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

function MissingFiles({ content }: { content: PeerContentView }) {
  const { count, files } = content.taken!;
  const again = (
    <Button size="small" onClick={() => restore(content.id)}>
      Download again
    </Button>
  );
  return (
    <Banner tone="info" title="Moved or deleted" actions={again}>
      <span class="wrap">
        <bdi>{files[0].path}</bdi> {count > 1 ? `and ${count - 1} more are` : 'is'} no longer there.
      </span>
    </Banner>
  );
}
