// The form for the name and the labels. A field follows the peer until the user types in it, and only such fields are
// sent. So a tab that has been open for long never undoes a later change.

import { useLayoutEffect, useState } from 'preact/hooks';
import type { PeerSettingsView } from '../../../../src/api/peer/peer-schemas.ts';
import { type ApiFailure, send } from '../../api/api-client.ts';
import { Banner } from '../../components/banner.tsx';
import { Button } from '../../components/button.tsx';
import { Card } from '../../components/card.tsx';
import { TextField } from '../../components/field.tsx';
import { toast } from '../../components/toasts.tsx';
import { Overruled } from './overruled.tsx';

interface NamesCardProps {
  readonly name: string;
  readonly labels: readonly string[];
  readonly settings: PeerSettingsView;
}

export function NamesCard({ name, labels, settings: { hostName, labelsOverruledBy } }: NamesCardProps) {
  const [typedName, setTypedName] = useState<string>();
  const [typedLabels, setTypedLabels] = useState<string>();
  const [busy, setBusy] = useState(false);
  const [failure, setFailure] = useState<ApiFailure>();
  const savedLabels = labels.join(', ');
  useLayoutEffect(() => setTypedName(undefined), [name]);
  useLayoutEffect(() => setTypedLabels(undefined), [savedLabels]);

  const save = async (event: Event) => {
    event.preventDefault();
    setBusy(true);
    setFailure(undefined);
    try {
      await send('PATCH', '/api/v1/peer/machine', {
        name: typedName?.trim() === '' ? null : typedName?.trim(),
        labels: typedLabels?.split(/[,;]/).flatMap((label) => label.trim() || []),
      });
      toast('Name and labels saved');
    } catch (error) {
      setFailure(error as ApiFailure);
    } finally {
      setBusy(false);
    }
  };

  const nameError = failure?.code === 'BAD_NAME' ? failure.message : undefined;
  const labelError = failure?.code === 'BAD_LABEL' ? failure.message : undefined;
  return (
    <Card title="This machine">
      <form class="setting-rows" onSubmit={save}>
        <TextField
          label="Name"
          placeholder={hostName}
          hint="Other machines see this name. Leave it empty to use the host name."
          value={typedName ?? name}
          onValue={setTypedName}
          error={nameError}
        />
        <TextField
          label="Labels"
          hint={
            labelsOverruledBy ? (
              <Overruled by={labelsOverruledBy} />
            ) : (
              'Give all machines of a room the same label, such as room-7, to send to them together. Separate several with commas.'
            )
          }
          disabled={labelsOverruledBy !== null}
          value={typedLabels ?? savedLabels}
          onValue={setTypedLabels}
          error={labelError}
        />
        {failure && !nameError && !labelError && <Banner tone="danger" title={failure.message} />}
        <div class="setting-buttons">
          <Button type="submit" variant="primary" busy={busy}>
            Save
          </Button>
        </div>
      </form>
    </Card>
  );
}
