// The buttons beside the name of an item.

import type { ReadonlySignal } from '@preact/signals';
import { useState } from 'preact/hooks';
import type { PeerContentView } from '../../../../src/api/peer/peer-schemas.ts';
import { Button } from '../../components/button.tsx';
import { navigate } from '../../routing/router.ts';
import { HandInButton } from '../classroom/hand-ins/hand-in.tsx';
import { canHandIn } from '../classroom/hand-ins/hand-in-words.ts';
import { SendBackButton } from '../classroom/hand-ins/send-back-button.tsx';
import { pause, resume } from '../peer-actions.ts';
import { isFinished, isGone, isReceived, isUndecided } from './content-words.ts';
import { RemoveDialog } from './remove-dialog.tsx';
import { CAN_SHOW_FOLDER, ShowFolderButton } from './show-folder-button.tsx';
import { lacksTorrent } from './url-words.ts';

export function ItemActions({ content }: { content: ReadonlySignal<PeerContentView> }) {
  const view = content.value;
  const { id } = view;
  const [asking, setAsking] = useState(false);
  const isIdle = isUndecided(view) || isGone(view) || (lacksTorrent(view) && view.state === 'seeding');
  const isPaused = (view.following?.state ?? view.state) === 'paused';
  return (
    <>
      {canHandIn(view) && <HandInButton content={view} />}
      {isReceived(view) && isFinished(view) && !isGone(view) && <SendBackButton content={view} />}
      {CAN_SHOW_FOLDER && view.savedAs !== null && !isUndecided(view) && (
        <ShowFolderButton id={id}>Show folder</ShowFolderButton>
      )}
      {!isIdle && isPaused && (
        // If something is wrong, the banner offers the better way.
        <Button variant={view.reason === null ? 'primary' : 'secondary'} icon="play" onClick={() => resume(id)}>
          Resume
        </Button>
      )}
      {!isIdle && !isPaused && (
        <Button icon="pause" onClick={() => pause(id)}>
          Pause
        </Button>
      )}
      <Button icon="trash" onClick={() => setAsking(true)}>
        Remove
      </Button>
      <RemoveDialog
        open={asking}
        contents={[view]}
        // Leave this page first, because it keeps requesting the item's files.
        onRemove={() => navigate('/')}
        onClose={() => setAsking(false)}
      />
    </>
  );
}
