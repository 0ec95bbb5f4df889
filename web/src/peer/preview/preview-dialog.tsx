// Shows what goes to whom, and sends it when the user confirms. The dialog stays until the delivery has begun, because
// the peer refuses files that have changed since the preview. It then shows them again.

import { useEffect, useState } from 'preact/hooks';
import type { ShareView } from '../../../../src/api/peer/peer-schemas.ts';
import type { PreviewView } from '../../../../src/api/peer/preview-schemas.ts';
import { send } from '../../api/api-client.ts';
import { useResource } from '../../api/use-resource.ts';
import { Banner } from '../../components/banner.tsx';
import { Button } from '../../components/button.tsx';
import { Dialog } from '../../components/dialog.tsx';
import { ProgressBar } from '../../components/progress-bar.tsx';
import { peer } from '../live/peer-live.ts';
import { dismissShare } from '../peer-actions.ts';
import { openPreviews, type PreviewQuestion } from './open-previews.ts';
import { isUnchanged, PreviewSummary } from './preview-summary.tsx';

/** For a correction, the peer hashes the changed files first. */
const PREVIEW_MS = 60 * 60_000;

/** Shows the dialogs of `showPreview`. */
export function OpenPreviews() {
  const [first] = openPreviews.value;
  return first ? <PreviewDialog key={first.request} {...first} /> : null;
}

export function PreviewDialog(props: PreviewQuestion & { readonly onBack?: () => void }) {
  const { title, request, uploadName, onBack, onClose } = props;
  const [attempt, setAttempt] = useState(0);
  const [sending, setSending] = useState<{ readonly shareId?: number }>();
  const [failure, setFailure] = useState<{ readonly code?: string; readonly message: string }>();
  const { data, error, busy } = useResource(String(attempt), (signal) =>
    send<PreviewView>('POST', '/api/v1/previews', request, PREVIEW_MS, signal),
  );
  const preview = busy || error ? undefined : data;
  const share = sending && peer.shares.value.find(({ id }) => id === sending.shareId);

  const lookAgain = (why?: typeof failure) => {
    setSending(undefined);
    setFailure(why);
    setAttempt(attempt + 1);
  };
  const confirm = () => {
    if ('upload' in request) return onClose(true);
    setSending({});
    setFailure(undefined);
    const begun = send<ShareView>('POST', '/api/v1/previews/send', { ...request, token: preview!.token });
    begun.then(({ id }) => setSending({ shareId: id }), lookAgain);
  };
  useEffect(() => {
    if (share?.state === 'done') onClose(true);
    if (!share?.error) return;
    void dismissShare(share.id);
    lookAgain(share.error);
  }, [share?.state]);

  const close = () => onClose(false);
  const hasNoNews = preview !== undefined && 'correct' in request && isUnchanged(preview);
  const actions = (
    <>
      {onBack && !sending && <Button onClick={onBack}>Back</Button>}
      <Button onClick={close}>{sending ? 'Hide' : 'Cancel'}</Button>
      {(error || hasNoNews) && !sending && <Button onClick={() => lookAgain()}>Check again</Button>}
      {preview && (
        <Button variant={hasNoNews ? 'secondary' : 'primary'} icon="send" busy={!!sending} onClick={confirm}>
          {hasNoNews ? 'Send again' : 'Send now'}
        </Button>
      )}
    </>
  );
  const problem = error ?? failure;
  return (
    <Dialog open title={title} onClose={close} actions={actions}>
      {problem && (
        <Banner tone="danger" title="Nothing was sent">
          {!error && failure?.code === 'CHANGED'
            ? 'The files have changed meanwhile. Check them again.'
            : problem.message}
        </Banner>
      )}
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: a scrolling region must be focusable */}
      <section class="preview" aria-label="Preview" tabIndex={0} hidden={error !== undefined}>
        {preview ? (
          <PreviewSummary preview={preview} uploadName={uploadName} />
        ) : (
          <p class="soft" role="status">
            Checking the files and the machines …
          </p>
        )}
      </section>
      {sending && <ProgressBar label="Preparing" value={share?.size ? share.bytesHashed / share.size : undefined} />}
    </Dialog>
  );
}
