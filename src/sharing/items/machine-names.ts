import { ALL_MACHINES } from '../machines/machine-messages.ts';
import { answersTo, isSameAddress, sentAs } from '../machines/targets.ts';

/** Returns whether a text is the name or the address of a machine, in a form that `--to` takes. */
export function isCalled({ name, host }: { readonly name: string; readonly host: string }, text: string): boolean {
  const target = sentAs(text);
  return (
    isSameAddress(host, text) || (target.toLowerCase() !== ALL_MACHINES && answersTo({ name, labels: [] }, target))
  );
}
