// The offers that wait for the user. Each says who sends what, then its code, and then what it would replace.

import { computed, signal } from '@preact/signals';
import type { OfferView } from '../../../../../src/api/peer/peer-schemas.ts';
import { shownName } from '../../../../../src/runtime/text/visible-text.ts';
import { Button, IconButton } from '../../../components/button.tsx';
import { Card } from '../../../components/card.tsx';
import { toast } from '../../../components/toasts.tsx';
import { formatBytes } from '../../../formatting/bytes.ts';
import { formatCount, formatPlural } from '../../../formatting/numbers.ts';
import { peer } from '../../live/peer-live.ts';
import { acceptOffer, declineOffer } from '../../peer-actions.ts';
import { ShortCode } from '../machines/short-code.tsx';
import { effectsOf, worksInBulk } from './offer-words.ts';
import { useSeen } from './use-seen.ts';

/** The ids of the offers whose acceptance is under way. */
const accepting = signal<ReadonlySet<OfferView['id']>>(new Set());

let listed: readonly OfferView[] = [];
/** An accepted offer keeps its row until the peer has replied, so that the others do not move meanwhile. */
const shown = computed(() => {
  const waiting = new Map(peer.offers.value.map((offer) => [offer.id, offer]));
  const kept = listed.filter(({ id }) => accepting.value.has(id) || waiting.has(id));
  listed = [...new Map([...kept.map((offer) => [offer.id, offer] as const), ...waiting]).values()];
  return listed;
});

export function OffersCard() {
  const offers = shown.value;
  const seen = useSeen(offers);
  if (offers.length === 0) return null;
  const plain = offers.filter(worksInBulk);
  const meant = plain.filter((offer) => seen.includes(offer) && !accepting.value.has(offer.id));
  const all = plain.length > 1 && (
    <Button variant="primary" size="small" disabled={meant.length === 0} onClick={() => accept(meant, true)}>
      Accept all {meant.length > 0 && formatCount(meant.length)}
    </Button>
  );
  const advice = offers.some(({ code }) => code)
    ? 'If in doubt, compare the code with the sender’s.'
    : 'Accept only what you expect.';
  // The list scrolls, so "Accept all" must tell of the rows that are out of sight.
  const corrections = plain.filter(({ isCorrection }) => isCorrection).length;
  const others = offers.length - plain.length;
  const note = (
    <span role="status">
      {formatPlural(offers.length, 'offer')}
      {all && corrections > 0 && <strong>, including {formatPlural(corrections, 'correction')}</strong>}. Any machine
      can claim a name. {advice}
      {all && others > 0 && ` “Accept all” leaves out ${formatCount(others)} that you must accept separately.`}
    </span>
  );
  return (
    <Card title="Waiting for you" note={note} actions={all} flush>
      <ul class="offers">
        {offers.map((offer) => (
          <Offer key={offer.id} offer={offer} isSeen={seen.includes(offer)} isOnly={offers.length === 1} />
        ))}
      </ul>
    </Card>
  );
}

/** One offer that fails does not hold up the others. */
async function accept(offers: readonly OfferView[], inBulk: boolean): Promise<void> {
  accepting.value = new Set([...accepting.value, ...offers.map(({ id }) => id)]);
  const results = await Promise.allSettled(
    offers.map((offer) =>
      acceptOffer(offer, inBulk).finally(() => {
        accepting.value = new Set([...accepting.value].filter((id) => id !== offer.id));
      }),
    ),
  );
  const failures = results.flatMap((result, i) =>
    result.status === 'rejected'
      ? [`${shownName(offers[i].name)} from ${shownName(offers[i].from)} (${result.reason.message})`]
      : [],
  );
  const count = offers.length - failures.length;
  if (count > 0)
    toast(`Accepted ${formatPlural(count, 'offer')}. Your download folder is ${peer.status.value!.downloads}`);
  if (failures.length > 0) toast(`Not accepted: ${failures.join(', ')}`, 'danger');
}

interface OfferProps {
  readonly offer: OfferView;
  readonly isSeen: boolean;
  readonly isOnly: boolean;
}

/** Strangers choose both names. `shownName` keeps them from imitating a code, which also has a place of its own. */
function Offer({ offer, isSeen, isOnly }: OfferProps) {
  const { size, files, host, code, isPrivate } = offer;
  const isAccepted = accepting.value.has(offer.id);
  const from = shownName(offer.from);
  const name = shownName(offer.name);
  const effects = effectsOf(offer);
  return (
    <li class="offer">
      <p class="offer-text">
        <bdi title={`${from} at ${host}`}>{from}</bdi> {isPrivate ? 'sends' : 'shares'} <bdi>{name}</bdi>,{' '}
        <span class="nowrap">
          {files !== undefined && `${formatPlural(files, 'file')}, `}
          {formatBytes(size)}
        </span>
      </p>
      <span class="offer-code">
        {code === undefined ? (
          `Public, from ${host}`
        ) : (
          <>
            Code <ShortCode code={code} />
          </>
        )}
      </span>
      <Button
        size="small"
        variant={isOnly ? 'primary' : 'secondary'}
        // In a list that scrolls, the warning below may be out of sight.
        icon={effects.length > 0 && !isOnly ? 'warning' : undefined}
        disabled={!isSeen}
        busy={isAccepted}
        aria-label={`Accept ${name} from ${from}`}
        onClick={() => accept([offer], false)}
      >
        Accept
      </Button>
      <IconButton
        icon="cross"
        disabled={isAccepted}
        label={`Decline ${name} from ${from}`}
        onClick={() => declineOffer(offer)}
      />
      {effects.map(({ title, text }) => (
        <p key={title} class="offer-detail">
          <strong>{title}</strong> {text}
        </p>
      ))}
    </li>
  );
}
