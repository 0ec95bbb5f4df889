import type { Sample } from '../../../../src/api/event-schemas.ts';
import { command, phrase } from '../../../../src/api/warnings/phrase.ts';
import { formatCompact } from '../../formatting/numbers.ts';
import { ownSamples } from '../../live/cluster-live.ts';
import { masterSamples } from '../../live/master-samples.ts';
import { peakOfKernelDrops, peakOfRefusedHttps } from './overload.ts';
import { Warning } from './warning.tsx';

/** Warns if requests are lost before this instance or the master can serve them. */
export function OverloadBanners() {
  return (
    <>
      <KernelDropBanner instance="This instance" samples={ownSamples.value} />
      <KernelDropBanner instance="The master" samples={masterSamples.value ?? []} />
      <RefusedHttpsBanner instance="This instance" samples={ownSamples.value} />
      <RefusedHttpsBanner instance="The master" samples={masterSamples.value ?? []} />
    </>
  );
}

function KernelDropBanner({ instance, samples }: { instance: string; samples: readonly Sample[] }) {
  const peak = peakOfKernelDrops(samples);
  if (peak === undefined) return null;
  return (
    <Warning
      cause={phrase`${instance} gets more UDP requests than it can read`}
      advice={phrase`in the last minute, its kernel dropped up to ${formatCompact(peak)} per second. Allow a large receive buffer with ${command('sysctl -w net.core.rmem_max=8388608')}, and restart the instance. If its serve threads are busy, raise ${command('--serve-threads')} or ${command('--interval')}`}
    />
  );
}

function RefusedHttpsBanner({ instance, samples }: { instance: string; samples: readonly Sample[] }) {
  const peak = peakOfRefusedHttps(samples);
  if (peak === undefined) return null;
  return (
    <Warning
      cause={phrase`${instance} gets more HTTPS connections than it can serve`}
      advice={phrase`in the last minute, it refused up to ${formatCompact(Math.ceil(peak))} per second. If one address floods it, block that address. Otherwise use an ECDSA certificate instead of RSA, add cores, or raise ${command('--interval')}`}
    />
  );
}
