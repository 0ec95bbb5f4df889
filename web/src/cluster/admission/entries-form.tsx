import { useState } from 'preact/hooks';
import { Button } from '../../components/button.tsx';
import { TextArea } from '../../components/field.tsx';
import type { Change } from './changes.ts';
import type { MakeChange } from './use-changes.tsx';

interface EntriesFormProps {
  readonly label: string;
  readonly hint: string;
  readonly button: string;
  /** @throws {Error} with a message for the user */
  readonly changeOf: (text: string) => Change;
  readonly make: MakeChange;
}

/** Takes pasted entries for a list. They stay in the field until they are stored. */
export function EntriesForm({ label, hint, button, changeOf, make }: EntriesFormProps) {
  const [text, setText] = useState('');
  const [failure, setFailure] = useState<string>();
  const [busy, setBusy] = useState(false);
  const type = (value: string): void => {
    setText(value);
    setFailure(undefined);
  };
  const submit = async (event: Event): Promise<void> => {
    event.preventDefault();
    setBusy(true);
    try {
      await make(changeOf(text), () => type(''));
    } catch (error) {
      setFailure((error as Error).message);
    }
    setBusy(false);
  };
  return (
    <form class="entries-form" onSubmit={(event) => void submit(event)}>
      <TextArea label={label} hint={hint} rows={2} value={text} onValue={type} error={failure} />
      <Button type="submit" busy={busy}>
        {button}
      </Button>
    </form>
  );
}
