// The buttons beside the name of an item.

import type { ReadonlySignal } from '@preact/signals';
import { useState } from 'preact/hooks';
import type { NearbyMachinesView } from '../../../../src/api/peer/machine-schemas.ts';
import type { PeerContentView } from '../../../../src/api/peer/peer-schemas.ts';
import { getJson, send } from '../../api/api-client.ts';
import { Button } from '../../components/button.tsx';
import { toastError } from '../../components/toasts.tsx';
import { navigate } from '../../routing/router.ts';
import { idOf } from '../live/peer-state.ts';
import { IS_LOOPBACK } from '../loopback.ts';
import { type Destination, SendDialog } from '../machines/send-dialog.tsx';
import { pause, resume } from '../peer-actions.ts';
import { isFinished, isGone, isReceived, isUndecided } from './content-words.ts';
import { RemoveDialog } from './remove-dialog.tsx';
import { lacksTorrent } from './url-words.ts';

/** The peer refuses other machines anyway, because the window would open on its own screen. */
const IS_LOCAL = location.protocol === 'http:' && IS_LOOPBACK;

export function ItemActions({ content }: { content: ReadonlySignal<PeerContentView> }) {
  const view = content.value;
  const id = idOf(view);
  const [asking, setAsking] = useState(false);
  const isIdle = isUndecided(view) || isGone(view) || (lacksTorrent(view) && view.state === 'seeding');
  const isPaused = (view.following?.state ?? view.state) === 'paused';
  return (
    <>
      {isReceived(view) && isFinished(view) && !isGone(view) && <SendBackButton content={view} />}
      {IS_LOCAL && view.savedAs !== null && !isUndecided(view) && <ShowFolderButton id={id} />}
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

function ShowFolderButton({ id }: { id: string }) {
  const [busy, setBusy] = useState(false);
  const open = async () => {
    setBusy(true);
    await send('POST', `/api/v1/contents/${id}/show-folder`).catch(toastError);
    setBusy(false);
  };
  return (
    <Button icon="folder" busy={busy} onClick={open}>
      Show folder
    </Button>
  );
}

function SendBackButton({ content: { sentBy, folder } }: { content: PeerContentView }) {
  const [busy, setBusy] = useState(false);
  const [destination, setDestination] = useState<Destination>();
  const open = async () => {
    setBusy(true);
    await findSender(sentBy!).then(setDestination, toastError);
    setBusy(false);
  };
  return (
    <>
      <Button icon="send" busy={busy} onClick={open}>
        Send back
      </Button>
      {destination && (
        <SendDialog
          destination={destination}
          startIn={folder}
          // Home shows whether it has arrived.
          onSent={() => navigate('/')}
          onClose={() => setDestination(undefined)}
        />
      )}
    </>
  );
}

/** A sender chooses its own name. As a target, that name could mean a label or all machines. */
async function findSender(name: string): Promise<Destination> {
  const { machines } = await getJson<NearbyMachinesView>('/api/v1/machines');
  const [sender, other] = machines.filter((machine) => machine.name === name && machine.accepts);
  if (!sender) throw new Error(`${name} cannot receive files now. Its peer must be running.`);
  if (other) throw new Error(`Several machines are called ${name}. Choose the right one on Home.`);
  return { to: sender.host, name, about: `Private: only peers at ${sender.host} can accept it.` };
}
