// A form for some settings. A field follows the peer until the user types in it, and only such fields are sent. So a
// tab that has been open for long shows what is in force, and never undoes a later change.

import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';
import type { PeerStatus, SettingName, SettingsChangeView } from '../../../../src/api/peer/peer-schemas.ts';
import { type ApiFailure, send } from '../../api/api-client.ts';
import { Banner } from '../../components/banner.tsx';
import { Button } from '../../components/button.tsx';
import { TextField } from '../../components/field.tsx';
import { toast } from '../../components/toasts.tsx';
import { peer } from '../live/peer-live.ts';

export interface SettingField {
  readonly name: SettingName;
  readonly label: string;
  /** The peer's present value. */
  readonly text: string;
  /** Returns undefined if the text is wrong. */
  readonly read: (typed: string) => SettingsChangeView[SettingName];
  /** Says what to enter instead of wrong text. */
  readonly advice?: string;
  /** The code with which the peer refuses a value of this field. */
  readonly refusal?: string;
  readonly placeholder: string;
  readonly hint?: ComponentChildren;
  readonly disabled?: boolean;
}

interface SettingsFormProps {
  readonly fields: readonly SettingField[];
  /** The message after saving. */
  readonly saved: string;
}

export function SettingsForm({ fields, saved }: SettingsFormProps) {
  const [typed, setTyped] = useState<Partial<Record<SettingName, string | undefined>>>({});
  const [busy, setBusy] = useState(false);
  const [failure, setFailure] = useState<ApiFailure>();

  const save = async (event: Event) => {
    event.preventDefault();
    const change = fields.flatMap(({ name, read }) => (typed[name] === undefined ? [] : [[name, read(typed[name])]]));
    if (change.some(([, value]) => value === undefined)) return;
    setBusy(true);
    setFailure(undefined);
    try {
      const before = peer.status.peek();
      const status = await send<PeerStatus>('PATCH', '/api/v1/peer/settings', Object.fromEntries(change));
      // An event that came meanwhile may be newer than the reply.
      if (peer.status.peek() === before) peer.status.value = status;
      // Keep what the user has typed since.
      setTyped((now) => (now === typed ? {} : now));
      toast(saved);
    } catch (error) {
      setFailure(error as ApiFailure);
    } finally {
      setBusy(false);
    }
  };

  const isOfField = fields.some(({ refusal }) => refusal === failure?.code);
  return (
    <form class="setting-rows" onSubmit={save}>
      {fields.map((field) => (
        <Row
          key={field.name}
          field={field}
          typed={typed[field.name]}
          onTyped={(text) => setTyped((now) => (now[field.name] === text ? now : { ...now, [field.name]: text }))}
          failure={failure}
        />
      ))}
      {failure && !isOfField && <Banner tone="danger" title={failure.message} />}
      <div class="setting-buttons">
        <Button type="submit" variant="primary" busy={busy}>
          Save
        </Button>
      </div>
    </form>
  );
}

interface RowProps {
  readonly field: SettingField;
  readonly typed: string | undefined;
  readonly onTyped: (text: string | undefined) => void;
  readonly failure: ApiFailure | undefined;
}

function Row({ field, typed, onTyped, failure }: RowProps) {
  const { name, label, text, read, advice, refusal, placeholder, hint, disabled = false } = field;
  useLayoutEffect(() => onTyped(undefined), [text]);
  const isWrong = typed !== undefined && read(typed) === undefined;
  const refused = failure && failure.code === refusal ? failure.message : undefined;
  const isConfigured = peer.status.value!.settings!.configured.includes(name);
  const hints = (
    <>
      {hint} {isConfigured && <strong>The peer’s configuration sets this again at each start.</strong>}
    </>
  );
  return (
    <TextField
      label={label}
      placeholder={placeholder}
      hint={hint || isConfigured ? hints : undefined}
      disabled={disabled}
      value={typed ?? text}
      onValue={onTyped}
      error={isWrong ? advice : refused}
    />
  );
}
