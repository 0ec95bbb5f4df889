import type { OfferView } from '../../../api/peer/peer-schemas.ts';
import { isCalled } from '../../../peer/control/machine-names.ts';
import { nearestName } from '../../../runtime/text/nearest-name.ts';
import { shownName } from '../../../runtime/text/visible-text.ts';
import { CommandError } from '../../command-error.ts';
import { isStartOfSha1 } from '../short-sha1.ts';

export interface ChosenOffers {
  readonly offers: readonly OfferView[];
  /** False if the user has named one offer, and not a machine or all. */
  readonly inBulk: boolean;
}

/**
 * Returns the offers that a code, a name, a sha1 or a machine means. A text that looks like a code matches only a code, or else a
 * machine in the middle could take the sender's code as its name, or as that of its offer.
 * @param isAll true if the user wants every match
 * @throws {CommandError} NO_SUCH_OFFER, AMBIGUOUS_NAME
 */
export function chosenOffers(waiting: readonly OfferView[], text: string, isAll = false): ChosenOffers {
  const digits = text.replace(/[\s-]/g, '');
  const isCode = /^\d{8}$/.test(digits);
  const named = waiting.filter(({ code, name, sha1 }) =>
    isCode ? code?.replace(' ', '') === digits : name.normalize() === text.normalize() || isStartOfSha1(text, sha1),
  );
  const sent = isCode ? [] : waiting.filter(({ from, host }) => isCalled({ name: from, host }, text));
  const offers = [...new Set([...named, ...sent])];
  if (offers.length === 0) throw new CommandError('NO_SUCH_OFFER', isCode ? falseCode(text) : noOffer(waiting, text));
  if (isAll) return { offers, inBulk: true };
  if (offers.length === 1 && named.length === 1) return { offers, inBulk: false };
  const hosts = new Set(sent.map(({ host }) => host));
  if (named.length === 0 && hosts.size === 1) return { offers, inBulk: true };
  const shown = JSON.stringify(text);
  throw new CommandError(
    'AMBIGUOUS_NAME',
    named.length === 0
      ? `${hosts.size} machines call themselves ${shown}; give a code, or an address: ${[...hosts].join(', ')}`
      : `${offers.length} offers match ${shown}; add --all, or give a machine or a code from \`swarmkeeper accept\``,
  );
}

/** No code is ever suggested: one that is nearly right is wrong. */
function falseCode(code: string): string {
  return `no offer has the code ${code}. If the sender shows this code now, it is talking to another machine: stop it there, and accept nothing`;
}

function noOffer(waiting: readonly OfferView[], text: string): string {
  const shown = JSON.stringify(text);
  if (waiting.length === 0) return `nobody offers ${shown} now; no offer is waiting`;
  const names = waiting.flatMap(({ name, from }) => [name, from]);
  const nearest = text.toLowerCase() === 'all' ? '--all' : nearestName(text, names);
  const advice =
    nearest === undefined ? '`swarmkeeper accept` lists what waits' : `did you mean ${shownName(nearest)}?`;
  return `no offer or sender is called ${shown}; ${advice}`;
}
