import type { OfferView } from '../../../../src/api/peer/peer-schemas.ts';
import { shownName } from '../../../../src/runtime/visible-text.ts';
import { Banner } from '../../components/banner.tsx';
import { Button } from '../../components/button.tsx';
import { formatBytes } from '../../formatting/bytes.ts';
import { peer } from '../live/peer-live.ts';
import { ShortCode } from '../machines/short-code.tsx';
import { acceptOffer, declineOffer } from '../peer-actions.ts';

/** Asks the user about contents that other machines want to send. */
export function OfferBanners() {
  return (
    <>
      {peer.offers.value.map((offer) => (
        <OfferBanner key={offer.id} offer={offer} />
      ))}
    </>
  );
}

/** The code comes first, before anything that a stranger has chosen. */
function OfferBanner({ offer }: { offer: OfferView }) {
  const { name, size, from, host, code, isPrivate, isMirror, isFollowed } = offer;
  return (
    <Banner
      tone="info"
      title={
        <>
          <span class="compare">
            {code === undefined ? (
              'Public offer, no code'
            ) : (
              <>
                Accept only if the sender shows the code <ShortCode code={code} />
              </>
            )}
          </span>
          <bdi class="wrap">{shownName(from)}</bdi> wants to send you <bdi class="wrap">{shownName(name)}</bdi>,{' '}
          {formatBytes(size)}
        </>
      }
      actions={
        <>
          <Button size="small" variant="primary" onClick={() => acceptOffer(offer)}>
            {isFollowed ? 'Follow' : 'Download'}
          </Button>
          <Button size="small" onClick={() => declineOffer(offer)}>
            Decline
          </Button>
        </>
      }
    >
      {isMirror && (
        <>
          <strong>It is a mirror:</strong> files that it replaces or deletes in an earlier delivery are not kept.
          <br />
        </>
      )}
      {isFollowed && (
        <>
          <strong>It will keep changing:</strong> you get each new version from this sender, until you remove it.
          <br />
        </>
      )}
      {isPrivate ? 'It is sent privately, but' : 'Accept only what you expect:'} any machine in your network can ask.
      This one has the address {host}.
    </Banner>
  );
}
