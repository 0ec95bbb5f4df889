import { useState } from 'preact/hooks';
import { Button } from '../../components/button.tsx';
import { TextField } from '../../components/field.tsx';
import type { ChoiceProps } from './folder-browser.tsx';

/** Asks for the path of a file or folder on the peer's machine. */
export function PathForm({ verb, hint, onChoose }: ChoiceProps & { hint: string }) {
  const [path, setPath] = useState('');
  const [error, setError] = useState<string>();
  const [busy, setBusy] = useState(false);
  const submit = async (event: Event) => {
    event.preventDefault();
    if (path.trim() === '') return setError('Enter the path of a file or folder.');
    setBusy(true);
    setError(undefined);
    try {
      await onChoose(path.trim());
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
        hint={hint}
      />
      <Button type="submit" icon={verb === 'Send' ? 'send' : 'share'} busy={busy}>
        {verb}
      </Button>
    </form>
  );
}
