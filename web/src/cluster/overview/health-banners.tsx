import type { ComponentChildren } from 'preact';
import type { Member } from '../../../../src/api/schemas.ts';
import { Banner } from '../../components/banner.tsx';
import { Name } from '../../components/text.tsx';
import { formatCount } from '../../formatting/numbers.ts';
import type { ClusterHealth, Finding } from './cluster-health.ts';

/** Shows above every page what is wrong with the cluster, what it means and what to do. */
export function HealthBanners({ health }: { health: ClusterHealth }) {
  return (
    <>
      {health.findings.map((finding) => (
        <FindingBanner key={finding.kind} finding={finding} health={health} />
      ))}
    </>
  );
}

function FindingBanner({ finding, health }: { finding: Finding; health: ClusterHealth }) {
  const { voters, votersAlive, quorum, maySpare } = health;
  switch (finding.kind) {
    case 'founding':
      return (
        <Banner
          tone="warning"
          title={`Waiting for ${finding.awaited} more ${finding.awaited === 1 ? 'instance' : 'instances'} to form the cluster`}
        >
          Clients get no replies yet. Start the other instances with the same cluster name and key.
        </Banner>
      );
    case 'joining':
      return (
        <Banner tone="warning" title="This instance has not joined a cluster yet">
          Clients get no replies yet. Check that the cluster runs, and that it has the same name and key.
        </Banner>
      );
    case 'no-quorum':
      return (
        <Banner tone="danger" title="Too few voting instances are alive">
          Only {votersAlive} of {voters} voting instances are alive, and electing a master takes {quorum}. Clients get
          no replies, but no data is lost. Start the dead instances again.
        </Banner>
      );
    case 'election':
      return (
        <Banner tone="warning" title="There is no master at the moment: the instances are electing one">
          This takes about a second. Until then, clients get no replies.
        </Banner>
      );
    case 'diverged':
      return (
        <Banner
          tone="danger"
          title={
            <>
              {listOf(finding.members)} {verb(finding.members, 'has', 'have')} different data than the master
            </>
          }
        >
          Stop such an instance, move its data folder away and start it again. It then copies the data from the master.
        </Banner>
      );
    case 'dead': {
      const voting = finding.members.some(({ voter }) => voter);
      return (
        <Banner
          tone="warning"
          title={
            <>
              {listOf(finding.members)} {verb(finding.members, 'is', 'are')} dead
            </>
          }
        >
          {voting && maySpare === 0 && votersAlive >= quorum
            ? 'The cluster still works, but not if another voting instance dies. Start dead instances again, or start another one with an empty data folder.'
            : 'Start dead instances again, or start another one with an empty data folder.'}
        </Banner>
      );
    }
    case 'disk-hangs':
      return (
        <Banner
          tone="warning"
          title={
            <>
              {listOf(finding.members)} {verb(finding.members, 'is', 'are')} waiting for the disk
            </>
          }
        >
          The other instances continue. Check the disk, or move the instance to another machine.
        </Banner>
      );
    case 'not-serving':
      return (
        <Banner
          tone="warning"
          title={
            <>
              {listOf(finding.members)} {verb(finding.members, 'does', 'do')} not answer clients
            </>
          }
        >
          The serving thread hangs, so another instance is the master. If it does not recover, restart the instance.
        </Banner>
      );
    case 'older-data':
      return (
        <Banner tone="warning" title={<>{listOf(finding.members)} started with outdated data</>}>
          It copied the missing changes from the others. If you did not restore a backup, its disk loses data and must
          be replaced.
        </Banner>
      );
    case 'old-program':
      return (
        <Banner tone="warning" title={<>{listOf(finding.members)} cannot join the cluster</>}>
          Its program is too old for the cluster. Upgrade the program.
        </Banner>
      );
    case 'etcd-full':
      return (
        <Banner tone="warning" title="etcd is full, so no change is stored">
          Compact and defragment etcd, or raise its quota. Then run <code>etcdctl alarm disarm</code>.
        </Banner>
      );
    case 'etcd-filling':
      return (
        <Banner tone="warning" title="etcd has used most of its quota">
          Start its nodes with <code>--auto-compaction-retention</code>, or raise their quota.
        </Banner>
      );
    case 'too-old':
      return (
        <Banner tone="warning" title={`An instance at ${finding.addresses.join(' and ')} cannot join the cluster`}>
          Its program is too old for the cluster. Upgrade the program.
        </Banner>
      );
    case 'lagging':
      return (
        <Banner
          tone="warning"
          title={
            <>
              {listOf(finding.members)} {verb(finding.members, 'is', 'are')} behind the master
            </>
          }
        >
          Up to {formatCount(Math.max(...finding.members.map(({ lag }) => lag)))} changes are missing. It catches up
          automatically unless its disk or network is too slow.
        </Banner>
      );
    case 'earlier-cluster':
      return (
        <Banner
          tone="warning"
          title={
            <>
              Another cluster with this name runs at <bdi>{finding.address}</bdi>
            </>
          }
        >
          It is older, so only that one answers by multicast. Start the instances of this cluster with empty data
          folders to join it, or give them another --cluster name and --group.
        </Banner>
      );
  }
}

function verb(members: readonly Member[], one: string, several: string): string {
  return members.length === 1 ? one : several;
}

function listOf(members: readonly Member[]): ComponentChildren {
  return members.map(({ id, name }, i) => (
    <span key={id} class="inline-name">
      {i > 0 && ', '}
      <Name value={name} fallback={id.slice(0, 8)} />
    </span>
  ));
}
