import { computed } from '@preact/signals';
import type { Settings } from '../../../../src/api/schemas.ts';
import { getJson } from '../../api/api-client.ts';
import { useResource } from '../../api/use-resource.ts';
import { Banner } from '../../components/banner.tsx';
import { EmptyState } from '../../components/empty-state.tsx';
import { Page } from '../../components/page.tsx';
import { cluster, connection } from '../../live/cluster-live.ts';
import { AdmissionCards } from '../admission/admission-cards.tsx';
import { TokenForm } from '../sign-in/token-form.tsx';
import { ClusterFacts, InstanceFacts } from './instance-facts.tsx';
import { MembersCard } from './members.tsx';

const memberCount = computed(() => cluster.value?.members.length);

/** Shows the options that the instance was started with, and the settings that can be changed while it runs. */
export function SettingsPage() {
  const { origin } = connection.value;
  // Load again after a change of instance or number of members: the join command contains the next member's name.
  const key = `settings ${origin}`;
  const { data, error } = useResource(key, (signal) => getJson<Settings>('/api/v1/settings', signal), memberCount);
  const mayWrite = data?.mayWrite === true;
  return (
    <Page title="Settings">
      {error !== undefined && <Banner tone="danger" title={error.message} />}
      {data === undefined ? (
        error === undefined && <EmptyState icon="settings" title="Loading settings …" />
      ) : (
        <>
          {!mayWrite && (
            <TokenForm needs="administrator" title="Sign in to change settings and to see the admission lists" />
          )}
          <MembersCard settings={data} mayWrite={mayWrite} />
          {mayWrite && <AdmissionCards />}
          <div class="columns">
            <InstanceFacts settings={data} />
            <ClusterFacts settings={data} />
          </div>
        </>
      )}
    </Page>
  );
}
