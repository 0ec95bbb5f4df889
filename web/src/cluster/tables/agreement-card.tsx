import { computed } from '@preact/signals';
import type { Agreement } from '../../../../src/api/schemas.ts';
import { getJson } from '../../api/api-client.ts';
import { useResource } from '../../api/use-resource.ts';
import { Badge, type Look } from '../../components/badge.tsx';
import { Card } from '../../components/card.tsx';
import { DataTable, type TableColumn } from '../../components/data-table.tsx';
import { Name } from '../../components/text.tsx';
import { cluster, connection, ownSamples } from '../../live/cluster-live.ts';
import { originsOf } from '../../live/member-address.ts';
import { InstanceLink } from '../instance-link.tsx';
import { memberName } from '../overview/member-facts.ts';
import { type Comparison, comparisonsOf, type Verdict, verdictOf } from './agreement.ts';

const VERDICTS: Record<Verdict, Look> = {
  alone: { label: 'No other instance to compare with', icon: 'info', tone: 'neutral' },
  'all-agree': { label: 'All instances agree', icon: 'check', tone: 'ok' },
  'living-agree': { label: 'The living instances agree', icon: 'check', tone: 'ok' },
  unknown: { label: 'Not known yet', icon: 'clock', tone: 'neutral' },
  different: { label: 'The instances differ', icon: 'error', tone: 'danger' },
};

const COLUMNS: readonly TableColumn<Comparison>[] = [
  { key: 'name', title: 'Instance', cell: (comparison) => <TablesLink of={comparison} /> },
  { key: 'data', title: 'Data in memory, by its hash', cell: ({ text }) => <span class="comparison">{text}</span> },
];

const beat = computed(() => ownSamples.value.at(-1)?.at);

export function AgreementCard() {
  const load = (signal: AbortSignal) => getJson<Agreement>('/api/v1/cluster/agreement', signal);
  const { data, error, busy } = useResource(cluster.value!.self, load, beat);
  const isCurrent = error === undefined && !busy && connection.value.state === 'live';
  const comparisons = comparisonsOf(cluster.value!, isCurrent ? data : undefined);
  const { label, icon, tone } = VERDICTS[verdictOf(comparisons)];
  return (
    <Card
      title="Agreement"
      note={
        <Badge icon={icon} tone={tone}>
          {label}
        </Badge>
      }
      actions={error && <span class="soft">{error.message}</span>}
      flush
    >
      <DataTable
        caption="Comparison with this instance"
        columns={COLUMNS}
        rows={comparisons}
        rowKey={({ member }) => member.id}
      />
    </Card>
  );
}

/** Leads to the same page at another instance, which shows that one's file. */
function TablesLink({ of: { member, state } }: { of: Comparison }) {
  const [origin] = originsOf({ ...cluster.value!, members: [member] }, location.origin);
  const name = <Name value={memberName(member)} />;
  const hasLink = origin !== undefined && state !== 'self' && state !== 'dead';
  return (
    <span class="member-name">{hasLink ? <InstanceLink href={`${origin}/tables`}>{name}</InstanceLink> : name}</span>
  );
}
