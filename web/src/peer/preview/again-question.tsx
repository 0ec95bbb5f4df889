// A correction and the next class are the same path for the same machines. Only the user knows which is meant, so
// neither answer is chosen in advance.

import { useId } from 'preact/hooks';
import type { PreviewRequestBody, PreviewView } from '../../../../src/api/peer/preview-schemas.ts';

const ANSWERS = [
  {
    value: 'correction',
    title: 'A correction',
    text: 'The same pupils keep working in their copies, and the count continues.',
  },
  {
    value: 'new-class',
    title: 'A new class',
    text: 'They get clean copies, and the count of hand-ins starts at zero. Earlier pupils’ files stay on the machines.',
  },
] as const;

export type Again = (typeof ANSWERS)[number]['value'];

/** A pupil who hands in again has no class. */
export function mayBeNewClass(request: PreviewRequestBody, { wasSent, received, machines }: PreviewView): boolean {
  if (!('path' in request) || !wasSent || request.answerTo !== undefined) return false;
  return received.count === 0 || machines.length > 1;
}

export function AgainQuestion(props: {
  value: Again | undefined;
  disabled: boolean;
  onChange: (again: Again) => void;
}) {
  const name = useId();
  return (
    <fieldset class="preview-again" disabled={props.disabled}>
      <legend>You have sent this before. Is this a correction, or for a new class?</legend>
      {ANSWERS.map(({ value, title, text }) => (
        <label key={value}>
          <input type="radio" name={name} checked={props.value === value} onChange={() => props.onChange(value)} />
          <span>
            <strong>{title}</strong> <span class="preview-note">{text}</span>
          </span>
        </label>
      ))}
    </fieldset>
  );
}
