import { useState } from 'preact/hooks';
import { Button } from '../../components/button.tsx';
import { TextField } from '../../components/field.tsx';
import { share } from '../peer-actions.ts';

/** Shares a file or folder by its path on the peer's machine, without copying it. */
export function PathForm({ watches }: { watches: boolean }) {
  const [path, setPath] = useState('');
  const [error, setError] = useState<string>();
  const [busy, setBusy] = useState(false);
  const submit = async (event: Event) => {
    event.preventDefault();
    if (path.trim() === '') return setError('Enter the path of a file or folder.');
    setBusy(true);
    setError(undefined);
    try {
      await share({ path: path.trim() }, watches);
      setPath('');
    } catch (failure) {
      setError((failure as Error).message);
    } finally {
      setBusy(false);
    }
  };
  return (
    <form class="path-form" onSubmit={submit}>
      <TextField
        label="Path of any other file or folder on this machine"
        placeholder="/home/me/films"
        value={path}
        onValue={setPath}
        error={error}
        hint={`A folder is shared with everything in it.${watches ? '' : ' Do not change files while you share them.'}`}
      />
      <Button type="submit" icon="share" busy={busy}>
        Share
      </Button>
    </form>
  );
}
