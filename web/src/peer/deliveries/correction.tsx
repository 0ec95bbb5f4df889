import { useState } from 'preact/hooks';
import type { PeerContentView } from '../../../../src/api/peer/peer-schemas.ts';
import { Button } from '../../components/button.tsx';
import { Dialog } from '../../components/dialog.tsx';
import { navigate } from '../../routing/router.ts';
import { peer } from '../live/peer-live.ts';
import { OwnFiles } from '../share/own-files.tsx';

/** Sends a path again to the same targets. The user must choose it, because the peer does not say what was excluded. */
export function CorrectionButton({ content }: { content: PeerContentView }) {
  const { folder, savedAs, isShared, sentBy, delivery } = content;
  const [isOpen, setOpen] = useState(false);
  if (!delivery || !isShared || sentBy === undefined || isUploaded(content)) return null;
  const close = () => setOpen(false);
  return (
    <>
      <Button size="small" icon="send" onClick={() => setOpen(true)}>
        Send a correction
      </Button>
      <Dialog open={isOpen} title="Send a correction" onClose={close} actions={<Button onClick={close}>Cancel</Button>}>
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
          {/* The correction replaces this content, and with it this page. */}
          <OwnFiles audience={{ to: delivery.to }} onBegun={() => navigate('/')} />
        </div>
      </Dialog>
    </>
  );
}

/** Says why an upload has no `CorrectionButton`. */
export function UploadNote({ content }: { content: PeerContentView }) {
  if (content.sentBy === undefined || !isUploaded(content)) return null;
  return <p class="soft">This is an uploaded copy. Another upload arrives beside it, and does not correct it.</p>;
}

function isUploaded({ folder, isShared }: PeerContentView): boolean {
  return isShared === true && folder === peer.status.value!.uploads;
}
