import type { OfferView } from '../../../../src/api/peer/peer-schemas.ts';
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
        <OfferBanner key={offer.sha1} offer={offer} />
      ))}
    </>
  );
}

function OfferBanner({ offer: { sha1, name, size, from, host, code, isPrivate } }: { offer: OfferView }) {
  return (
    <Banner
      tone="info"
      title={
        <>
          <bdi class="wrap">{from}</bdi> wants to send you <bdi class="wrap">{name}</bdi>, {formatBytes(size)}
        </>
      }
      actions={
        <>
          <Button size="small" variant="primary" onClick={() => acceptOffer(sha1)}>
            Download
          </Button>
          <Button size="small" onClick={() => declineOffer(sha1)}>
            Decline
          </Button>
        </>
      }
    >
      {code !== undefined && (
        <>
          Accept only if <bdi class="wrap">{from}</bdi> shows the same code: <ShortCode code={code} />
          <br />
        </>
      )}
      {isPrivate ? 'It is sent privately, but' : 'Accept only what you expect:'} any machine in your network can ask.
      This one has the address {host}.
    </Banner>
  );
}
