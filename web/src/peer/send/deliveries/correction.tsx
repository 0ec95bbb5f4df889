// A correction sends a delivered path again. The peer knows its targets and options, so the user only confirms a preview.

import type { PeerContentView } from '../../../../../src/api/peer/peer-schemas.ts';
import { Button } from '../../../components/button.tsx';
import { showPreview } from '../../preview/open-previews.ts';
import { isUploaded } from '../../share/uploaded-copies.ts';

const TITLE = 'Send a correction';

export function CorrectionButton({ content }: { content: PeerContentView }) {
  if (!canCorrect(content)) return null;
  return (
    <Button size="small" icon="send" onClick={() => showPreview({ title: TITLE, request: { correct: content.sha1 } })}>
      {TITLE}
    </Button>
  );
}

/** Says why an upload has no `CorrectionButton`. */
export function UploadNote({ content }: { content: PeerContentView }) {
  if (content.sentBy === undefined || !isUploaded(content)) return null;
  return <p class="soft">This is an uploaded copy. Another upload arrives beside it, and does not correct it.</p>;
}

function canCorrect(content: PeerContentView): boolean {
  const { isShared, sentBy, delivery, following } = content;
  if (!delivery || !isShared || isUploaded(content)) return false;
  if (delivery.state === 'withdrawn') return false;
  return sentBy !== undefined || (!following && delivery.mode !== 'plain');
}
