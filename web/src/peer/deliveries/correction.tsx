import { useState } from 'preact/hooks';
import type { DeliveryView } from '../../../../src/api/peer/delivery-schemas.ts';
import type { PeerContentView } from '../../../../src/api/peer/peer-schemas.ts';
import { Button } from '../../components/button.tsx';
import { Card } from '../../components/card.tsx';
import { EmptyState } from '../../components/empty-state.tsx';
import { Page } from '../../components/page.tsx';
import { navigate } from '../../routing/router.ts';
import { peer } from '../live/peer-live.ts';
import { OwnFiles } from '../share/own-files.tsx';

const TITLE = 'Send a correction';

export function CorrectionButton({ content }: { content: PeerContentView }) {
  if (!canCorrect(content)) return null;
  return (
    <Button size="small" icon="send" onClick={() => navigate(`/downloads/${content.sha1}/correction`)}>
      {TITLE}
    </Button>
  );
}

/**
 * Sends a path again to the same targets. The user must choose it, because the peer does not say what was excluded.
 * The correction replaces the content, perhaps before the peer's reply arrives. So this page keeps the content as it
 * was when the page opened.
 */
export function CorrectionPage({ sha1 }: { sha1: string }) {
  const [content] = useState(() => peer.content(sha1)?.peek());
  if (!content || !canCorrect(content)) return <NothingToCorrect />;
  const { folder, savedAs, delivery } = content;
  return (
    <Page title={TITLE} back={{ href: `/downloads/${sha1}`, label: 'Back' }}>
      <Card>
        <div class="correction">
          <p class="wrap">
            Save your changes, then choose <bdi>“{savedAs}”</bdi> in <bdi>{folder}</bdi> again. It goes to{' '}
            <bdi>{delivery.to.join(', ')}</bdi>.
          </p>
          <p class="soft">Edits on those machines stay, and get another name only if you changed that file.</p>
          <p class="soft">
            If you sent it with <code>--exclude</code>, <code>--confirm</code> or another option, repeat that command
            instead. This page does not apply those options.
          </p>
          <div class="send-own">
            <OwnFiles audience={{ to: delivery.to }} onBegun={() => navigate('/', { replace: true })} />
          </div>
        </div>
      </Card>
    </Page>
  );
}

function NothingToCorrect() {
  return (
    <Page title={TITLE} back={{ href: '/', label: 'Home' }}>
      <Card>
        <EmptyState icon="search" title="There is nothing to correct at this address">
          The content may have been corrected or removed.
        </EmptyState>
      </Card>
    </Page>
  );
}

/** Says why an upload has no `CorrectionButton`. */
export function UploadNote({ content }: { content: PeerContentView }) {
  if (content.sentBy === undefined || !isUploaded(content)) return null;
  return <p class="soft">This is an uploaded copy. Another upload arrives beside it, and does not correct it.</p>;
}

function canCorrect(content: PeerContentView): content is PeerContentView & { delivery: DeliveryView } {
  const { isShared, sentBy, delivery } = content;
  return delivery !== undefined && isShared === true && sentBy !== undefined && !isUploaded(content);
}

function isUploaded({ folder, isShared }: PeerContentView): boolean {
  return isShared === true && folder === peer.status.value!.uploads;
}
