import { useState } from 'preact/hooks';
import type { PeerContentView } from '../../../../../src/api/peer/peer-schemas.ts';
import type { NearbyMachinesView } from '../../../../../src/api/peer/send/machine-schemas.ts';
import { getJson } from '../../../api/api-client.ts';
import { Button } from '../../../components/button.tsx';
import { toastError } from '../../../components/toasts.tsx';
import { navigate } from '../../../routing/router.ts';
import { type Destination, SendDialog } from '../../send/machines/send-dialog.tsx';

/** Lets the user choose files for the sender of an item: marked answers, or her own answers to a PDF. */
export function SendBackButton({ content }: { content: PeerContentView }) {
  const { sentBy, folder, answerTo, replyTo } = content;
  const [busy, setBusy] = useState(false);
  const [destination, setDestination] = useState<Destination>();
  const open = async () => {
    if (replyTo)
      return setDestination({ to: replyTo, name: sentBy!, about: 'Private: only the sender can accept it.' });
    setBusy(true);
    await findSender(sentBy!).then(setDestination, toastError);
    setBusy(false);
  };
  return (
    <>
      <Button busy={busy} onClick={open}>
        {answerTo ? 'Send back' : 'Hand in other files'}
      </Button>
      {destination && (
        <SendDialog
          destination={destination}
          startIn={folder}
          answerTo={content.id}
          // Home shows whether it has arrived.
          onSent={() => navigate('/')}
          onClose={() => setDestination(undefined)}
        />
      )}
    </>
  );
}

/** Without `replyTo`, there is only the name that the sender claims. As a target, it could mean a label or all machines. */
async function findSender(name: string): Promise<Destination> {
  const { machines } = await getJson<NearbyMachinesView>('/api/v1/machines');
  const [sender, other] = machines.filter(
    (machine) => machine.name === name && (machine.accepts || machine.needsUpgrade),
  );
  if (!sender) throw new Error(`${name} cannot receive files now. Its peer must be running.`);
  if (other) throw new Error(`Several machines are called ${name}. Choose the right one on Home.`);
  return { to: sender.host, name, about: `Private: only peers at ${sender.host} can accept it.` };
}
