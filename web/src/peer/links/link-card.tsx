import type { ReadonlySignal } from '@preact/signals';
import { useState } from 'preact/hooks';
import type { ContentLinkView, LinkView } from '../../../../src/api/peer/links/link-schemas.ts';
import type { PeerContentView } from '../../../../src/api/peer/peer-schemas.ts';
import { send } from '../../api/api-client.ts';
import { Button } from '../../components/button.tsx';
import { Card } from '../../components/card.tsx';
import { CopyButton } from '../../components/text.tsx';
import { toastError } from '../../components/toasts.tsx';
import { usePolled } from '../live/use-polled.ts';
import { showPreview } from '../preview/open-previews.ts';
import { QrCode } from './qr-code.tsx';

const TITLE = 'Link for phones and browsers';

/** Creates, shows and ends the link of a complete content. */
export function LinkCard({ content }: { content: ReadonlySignal<PeerContentView> }) {
  const { sha1, state, size, bytesDone, sentBy, following } = content.value;
  const [busy, setBusy] = useState(false);
  const path = `/api/v1/contents/${content.value.id}/link`;
  // A paused content keeps its link, so the user must still be able to end it.
  const mayHave = sentBy === undefined && (state === 'seeding' || state === 'paused');
  const { data, reload } = usePolled<ContentLinkView>(mayHave ? path : undefined);
  if (!data || !mayHave) return null;
  const create = async () => {
    // Under the ID, the peer may have a later version than the preview has shown.
    await send('PUT', `/api/v1/contents/${sha1}/link`);
    await reload();
  };
  const ask = () =>
    showPreview({ title: 'Create a link', request: { content: sha1 }, action: { isLink: true, run: create } });
  const endLink = async () => {
    setBusy(true);
    await send('DELETE', path).catch(toastError);
    await reload();
    setBusy(false);
  };
  if (data.link) {
    const end = (
      <Button size="small" busy={busy} onClick={endLink}>
        End the link
      </Button>
    );
    return (
      <Card title={TITLE} actions={end}>
        <Link link={data.link} isPaused={state === 'paused'} />
      </Card>
    );
  }
  if (state !== 'seeding' || bytesDone !== size) return null;
  return (
    <Card title={TITLE}>
      <div class="link-text">
        <p class="soft">
          With a link, people can download this without Swarmkeeper.
          {following && ' The link ends with the next version.'}
        </p>
        <Button icon="link" onClick={ask}>
          Create a link
        </Button>
      </div>
    </Card>
  );
}

function Link({ link: { url, otherUrls, port, isLocal }, isPaused }: { link: LinkView; isPaused: boolean }) {
  return (
    <div class="link">
      <QrCode text={url} label="QR code of the link" />
      <div class="link-text">
        {[url, ...otherUrls].map((each) => (
          <span key={each} class="with-copy">
            <a class="wrap" href={each} target="_blank" rel="noreferrer">
              {each}
            </a>
            <CopyButton text={each} label={`Copy the link at ${new URL(each).hostname}`} />
          </span>
        ))}
        <p class="soft">
          {isLocal
            ? 'Only the machine of this peer can open it.'
            : `Anybody with this link can download it, without encryption. A firewall on the machine of this peer must admit TCP port ${port}.`}
        </p>
        {isPaused && <p class="soft">It works again when you resume sharing.</p>}
      </div>
    </div>
  );
}
