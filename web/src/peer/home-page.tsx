import { useComputed } from '@preact/signals';
import { Page } from '../components/page.tsx';
import { Name } from '../components/text.tsx';
import { ReceivedCard } from './classroom/hand-ins/received-card.tsx';
import { RoomCard } from './classroom/room/room-card.tsx';
import { DownloadsCard } from './downloads/downloads-card.tsx';
import { FeedsCard } from './feeds/feeds-card.tsx';
import { AwaitedCard } from './follow/awaited-card.tsx';
import { peer } from './live/peer-live.ts';
import { ReachBanner } from './reach.tsx';
import { IncomingCodesCard } from './send/offers/code-cards.tsx';
import { OffersCard } from './send/offers/offers-card.tsx';
import { StopButton } from './stop.tsx';

/** Shows this machine's name, the waiting offers, what a pupil has received, the room, and the user's files. */
export function HomePage() {
  const name = useComputed(() => peer.status.value!.machine?.name ?? 'Home').value;
  return (
    <Page title={name} heading={<Name value={name} />} note={<About />} actions={<StopButton />}>
      {peer.contents.value.length === 0 && <ReachBanner />}
      <OffersCard />
      <IncomingCodesCard />
      <ReceivedCard />
      <RoomCard />
      <AwaitedCard />
      <FeedsCard />
      <DownloadsCard />
    </Page>
  );
}

function About() {
  const { machine } = peer.status.value!;
  if (!machine) return null;
  const { labels, hasKey } = machine;
  return (
    <span class="about-machine wrap">
      This machine{labels.length > 0 && `, in ${labels.join(' and ')}`}.{' '}
      {hasKey ? 'It accepts files from machines with its key.' : 'It asks you before it accepts files.'}{' '}
      <a href="/settings">Name, labels and key</a>
    </span>
  );
}
