import type { OfferView } from '../../../api/peer/peer-schemas.ts';
import { nearestName } from '../../../runtime/text/nearest-name.ts';
import { shownName } from '../../../runtime/text/visible-text.ts';
import { isStartOfSha1 } from '../../../sharing/base/listed-entries.ts';
import { isCalled } from '../../../sharing/machines/targets.ts';
import { CommandError } from '../../command-error.ts';
import { shortSha1 } from '../short-sha1.ts';

export interface ChosenOffers {
  readonly offers: readonly OfferView[];
  /** False if the user has named one offer, and not a machine or all. */
  readonly inBulk: boolean;
}

/**
 * Returns the offers that a code, a name, a sha1, an id or a machine means. A text that looks like a code matches only a code, or else a
 * machine in the middle could take the sender's code as its name, or as that of its offer.
 * @param isAll true if the user wants every match
 * @throws {CommandError} NO_SUCH_OFFER, AMBIGUOUS_NAME
 */
export function chosenOffers(waiting: readonly OfferView[], text: string, isAll = false): ChosenOffers {
  const byId = waiting.filter(({ id }) => id === text);
  if (byId.length > 0) return { offers: byId, inBulk: isAll };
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
  const isPlain = offers.every(worksInBulk);
  const isOneEach = named.length === 0 && isPlain;
  const problem =
    named.length === 0 ? `${hosts.size} machines call themselves ${shown}` : `${offers.length} offers match ${shown}`;
  const advice = isOneEach
    ? `give an address: ${[...hosts].join(', ')}`
    : `${isPlain ? 'add --all, or run' : 'run'} \`swarmkeeper accept\` to see how to name each`;
  throw new CommandError('AMBIGUOUS_NAME', `${problem}; ${advice}`);
}

/** Returns whether `accept --all` and `accept MACHINE` take an offer. */
export function worksInBulk({ isMirror, isUpdate, isFollowed }: OfferView): boolean {
  return !isMirror && !isUpdate && !isFollowed;
}

/** Returns the command that accepts this offer and no other. It contains nothing that a stranger has chosen. */
export function acceptCall(offer: OfferView, waiting: readonly OfferView[]): string {
  const sha1 = shortSha1(offer.sha1);
  const isRival = (other: OfferView) =>
    other.sha1.startsWith(sha1) || other.name === sha1 || isCalled({ name: other.from, host: other.host }, sha1);
  const isUnique = !waiting.some((other) => other !== offer && isRival(other));
  return `swarmkeeper accept ${offer.code ?? (isUnique ? sha1 : (offer.id ?? offer.sha1))}`;
}

/** Returns the lines below the list of offers. Each command in them works for the offers that it is about. */
export function acceptAdvice(waiting: readonly OfferView[]): string[] {
  const isUsual = (offer: OfferView) => offer.code !== undefined && worksInBulk(offer);
  if (waiting.every(isUsual)) return ['Accept with `swarmkeeper accept CODE`, `accept MACHINE` or `accept --all`.'];
  const lines = waiting.map(
    (offer) => `Run \`${acceptCall(offer, waiting)}\` for ${shownName(offer.name)} from ${offer.host}.`,
  );
  return waiting.length > 1 && waiting.every(worksInBulk)
    ? [...lines, '`swarmkeeper accept --all` takes them all.']
    : lines;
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
