import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import type { Impact, PreviewedChange } from '../../../../src/api/admission-schemas.ts';
import { send } from '../../api/api-client.ts';
import { ConfirmDialog } from '../../components/dialog.tsx';
import { toast } from '../../components/toasts.tsx';
import { type Change, impactText } from './changes.ts';

/** Makes a change, or asks first. Resolves when it is done, or the question is shown. @throws {ApiFailure} */
export type MakeChange = (change: Change, onDone?: () => void) => Promise<void>;

interface Question {
  readonly change: Change;
  readonly sentences: readonly string[];
  readonly apply: () => Promise<void>;
}

/**
 * Makes changes, and asks before each that shuts out peers or has a warning. Render `question` once.
 * @param onChanged is called after each change
 */
export function useChanges(onChanged: () => void): { make: MakeChange; question: ComponentChildren } {
  const [asked, setAsked] = useState<Question>();
  const make: MakeChange = async (change, onDone) => {
    const apply = async (): Promise<void> => {
      await send(change.method, change.path, change.body);
      toast(change.done);
      onDone?.();
      onChanged();
    };
    const sentences = [...(change.preview ? await impactSentences(change.preview) : []), ...change.warnings];
    if (sentences.length === 0) await apply();
    else setAsked({ change, sentences, apply });
  };
  const question = asked && (
    <ConfirmDialog
      open
      title={asked.change.question}
      confirm={asked.change.verb}
      danger={asked.change.preview !== undefined}
      onConfirm={asked.apply}
      onClose={() => setAsked(undefined)}
    >
      {asked.sentences.map((sentence) => (
        <p key={sentence}>{sentence}</p>
      ))}
    </ConfirmDialog>
  );
  return { make, question };
}

/** Says whom a change would shut out; none if nobody. @throws {ApiFailure} */
export async function impactSentences(change: PreviewedChange): Promise<string[]> {
  const impact = await send<Impact>('POST', '/api/v1/admission/preview', change);
  return impact.peers === 0 ? [] : [impactText(change, impact)];
}
