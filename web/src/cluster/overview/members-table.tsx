import type { Member } from '../../../../src/api/schemas.ts';
import { DataTable, type TableColumn } from '../../components/data-table.tsx';
import { Name } from '../../components/text.tsx';
import { formatLatency } from '../../formatting/durations.ts';
import { formatCount } from '../../formatting/numbers.ts';
import { cluster } from '../../live/cluster-live.ts';
import { addressOf } from '../../live/member-address.ts';
import { InstanceLink } from '../instance-link.tsx';
import { RoleBadge, StateBadge } from './member-badges.tsx';
import { hasKnownIndex, keepaliveAge } from './member-facts.ts';
import { byName } from './member-order.ts';

export function MembersTable() {
  const { members, master: masterId, self } = cluster.value!;
  const master = members.find(({ id }) => id === masterId);
  const columns: TableColumn<Member>[] = [
    {
      key: 'name',
      title: 'Name',
      cell: (member) => (
        <>
          <span class="member-name">
            <Name value={member.name} fallback={member.id.slice(0, 8)} />
            {member.id === self && <span class="faint"> (this one)</span>}
          </span>
          <MemberLink member={member} />
        </>
      ),
    },
    { key: 'role', title: 'Role', cell: (member) => <RoleBadge member={member} /> },
    { key: 'state', title: 'State', cell: (member) => <StateBadge member={member} master={master} /> },
    {
      key: 'keepalive',
      title: 'Keepalive',
      align: 'end',
      hideBelow: 'tablet',
      cell: (member) => (member.id === self ? <span class="faint">–</span> : keepaliveAge(member)),
    },
    { key: 'link', title: 'Connection', hideBelow: 'tablet', cell: (member) => <Connection member={member} /> },
    {
      key: 'lag',
      title: 'Lag',
      align: 'end',
      hideBelow: 'tablet',
      cell: (member) => <LogCount member={member} count={member.lag} />,
    },
    {
      key: 'applied',
      title: 'Applied index',
      align: 'end',
      hideBelow: 'desk',
      cell: (member) => <LogCount member={member} count={member.appliedIndex} />,
    },
    {
      key: 'hash',
      title: 'State hash',
      hideBelow: 'tablet',
      cell: ({ stateHash }) =>
        stateHash === '' ? <span class="faint">unknown</span> : <code class="soft">{stateHash}</code>,
    },
  ];
  return (
    <DataTable caption="Instances of the cluster" columns={columns} rows={byName(members)} rowKey={({ id }) => id} />
  );
}

/** Shows how the instance that serves this page is connected to the member, and the time of a round trip. */
function Connection({ member: { connection, roundTripMs } }: { member: Member }) {
  if (connection === null) return <span class="faint">–</span>;
  return (
    <>
      {connection}
      {roundTripMs !== null && <span class="cell-sub">{formatLatency(roundTripMs)} round trip</span>}
    </>
  );
}

function MemberLink({ member }: { member: Member }) {
  const address = addressOf(member);
  if (address === undefined) return <span class="cell-sub">address unknown</span>;
  return (
    <InstanceLink class="cell-sub" href={`${location.protocol}//${address}/?pages`}>
      {address}
    </InstanceLink>
  );
}

function LogCount({ member, count }: { member: Member; count: number }) {
  return hasKnownIndex(member) ? formatCount(count) : <span class="faint">unknown</span>;
}
