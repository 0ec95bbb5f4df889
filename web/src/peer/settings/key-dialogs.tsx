// The questions before a key is created, loaded or removed. Each names what the user would lose.

import { useRef, useState } from 'preact/hooks';
import { Banner } from '../../components/banner.tsx';
import { Button } from '../../components/button.tsx';
import { ConfirmDialog } from '../../components/dialog.tsx';
import { TextArea } from '../../components/field.tsx';
import { Name } from '../../components/text.tsx';
import { formatPlural } from '../../formatting/numbers.ts';
import { peer } from '../live/peer-live.ts';
import { createKey, setKey } from './key-files.ts';

interface KeyDialogProps {
  /** The fingerprint of the present key. */
  readonly replaces: string | null;
  readonly onClose: () => void;
}

const TRUST = 'Anybody who has the key can send files to this machine without asking.';

export function CreateKeyDialog({ replaces, onClose }: KeyDialogProps) {
  return (
    <ConfirmDialog
      open
      title="Create a key"
      confirm={replaces ? 'Replace the key' : 'Create and save'}
      danger={replaces !== null}
      onConfirm={() => createKey(replaces)}
      onClose={onClose}
    >
      <p>This machine uses the new key immediately, and your browser saves it as a file for the others. {TRUST}</p>
      <Consequences replaces={replaces} />
    </ConfirmDialog>
  );
}

export function LoadKeyDialog({ replaces, onClose }: KeyDialogProps) {
  const [given, setGiven] = useState<File | string>('');
  const chooser = useRef<HTMLInputElement>(null);
  const load = async () => {
    await setKey(new Blob([given]), replaces);
  };
  const choose = (input: HTMLInputElement) => {
    setGiven(input.files?.[0] ?? given);
    // Otherwise the same file could not be chosen again.
    input.value = '';
  };
  return (
    <ConfirmDialog
      open
      title="Load a key"
      confirm={replaces ? 'Replace the key' : 'Use this key'}
      danger={replaces !== null}
      disabled={given === ''}
      onConfirm={load}
      onClose={onClose}
    >
      <div class="setting-buttons">
        <Button icon="file" onClick={() => chooser.current!.click()}>
          Choose the key file
        </Button>
        {given instanceof File && <Name value={given.name} />}
        <input ref={chooser} type="file" hidden onChange={({ currentTarget }) => choose(currentTarget)} />
      </div>
      <TextArea
        label="Or paste the key"
        rows={2}
        hint={`${TRUST} Never use a tracker’s key, which controls the cluster.`}
        value={given instanceof File ? '' : given}
        onValue={setGiven}
      />
      <Consequences replaces={replaces} />
    </ConfirmDialog>
  );
}

export function RemoveKeyDialog({ replaces, onClose }: KeyDialogProps) {
  const remove = async () => {
    await setKey(null, replaces);
  };
  return (
    <ConfirmDialog open title="Remove the key?" confirm="Remove" danger onConfirm={remove} onClose={onClose}>
      <p>You will be asked before any file is accepted. All your files stay.</p>
      <Consequences replaces={replaces} />
    </ConfirmDialog>
  );
}

function Consequences({ replaces }: Pick<KeyDialogProps, 'replaces'>) {
  const items = peer.contents.value.map(({ value }) => value);
  const sending = items.filter(({ delivery }) => delivery?.state === 'open' || delivery?.awaited);
  const receiving = items.filter(({ sentBy, isShared, state }) => sentBy && !isShared && state !== 'seeding');
  const stopped = sending.length + receiving.length + peer.offers.value.length;
  return (
    <>
      {replaces && (
        <Banner tone="warning" title={`This machine forgets the key ${replaces}`}>
          It can no longer send to machines with that key, or receive from them. To undo this, you need the key’s file.
        </Banner>
      )}
      {stopped > 0 && (
        <p>This stops the delivery of {formatPlural(stopped, 'item')} to or from this machine, until sent again.</p>
      )}
      {replaces && items.some(({ following }) => following?.role === 'follow') && (
        <p>Items that you follow still get new versions, until you stop following them.</p>
      )}
    </>
  );
}
