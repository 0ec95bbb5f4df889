import { Banner } from '../components/banner.tsx';
import { peer } from './live/peer-live.ts';

const FINDERS = {
  network: 'Everyone in your network can find what you share by its name.',
  unlisted: 'Other machines cannot find what you share by its name.',
  machine: 'Only this machine can find what you share.',
} as const;

const GETTERS = {
  network: 'Everyone in your network can find and download this.',
  unlisted: 'Everyone who has its magnet link can download this.',
  machine: 'Every user of this machine can download this, and so can your network once the peer serves it.',
} as const;

/** Says who can download something public. */
export function whoGets(): string {
  return GETTERS[peer.status.value!.reach];
}

/** Says who can find what this peer shares. */
export function whoFinds(): string {
  return FINDERS[peer.status.value!.reach];
}

/** Says how to reach other machines, if this peer does not. */
export function ReachBanner() {
  const { reach } = peer.status.value!;
  if (reach === 'network') return null;
  if (reach === 'unlisted') {
    return (
      <Banner tone="warning" title="Other machines cannot find this peer">
        It does not look for peers in the local network, and no tracker of the network responds. Start one with{' '}
        <code>swarmkeeper up --lan</code>.
      </Banner>
    );
  }
  return (
    <Banner tone="info" title="This peer serves only this machine">
      To exchange files with your network, stop it and run <code>swarmkeeper peer</code> or{' '}
      <code class="nowrap">npm start -- --lan</code>.
    </Banner>
  );
}
