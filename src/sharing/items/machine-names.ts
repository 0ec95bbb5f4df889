import { ALL_MACHINES } from '../send/offer-messages.ts';
import { answersTo, isSameAddress, sentAs } from '../send/targets.ts';

/** Returns whether a text is the name or the address of a machine, in a form that `--to` takes. */
export function isCalled({ name, host }: { readonly name: string; readonly host: string }, text: string): boolean {
  const target = sentAs(text);
  return (
    isSameAddress(host, text) || (target.toLowerCase() !== ALL_MACHINES && answersTo({ name, labels: [] }, target))
  );
}
