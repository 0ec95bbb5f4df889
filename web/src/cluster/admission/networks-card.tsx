import { useState } from 'preact/hooks';
import type { BusiestNetworks } from '../../../../src/api/admission-schemas.ts';
import { getJson } from '../../api/api-client.ts';
import { useResource } from '../../api/use-resource.ts';
import { Banner } from '../../components/banner.tsx';
import { Button } from '../../components/button.tsx';
import { Card } from '../../components/card.tsx';
import { DataTable, Pager, type TableColumn } from '../../components/data-table.tsx';
import { EmptyState } from '../../components/empty-state.tsx';
import { toastError } from '../../components/toasts.tsx';
import { formatCount } from '../../formatting/numbers.ts';
import { blockingNetworks, type Change, unblockingNetwork } from './changes.ts';
import { EntriesForm } from './entries-form.tsx';
import { type MakeChange, useChanges } from './use-changes.tsx';

const PAGE_SIZE = 20;
const BUSIEST = '/api/v1/admission/busiest-networks';

export function NetworksCard({ blocked, onChanged }: { blocked: readonly string[]; onChanged: () => void }) {
  // The instance reads all peers for this list, so it is loaded only on request.
  const [isWanted, setWanted] = useState(false);
  const busiest = useResource(isWanted ? BUSIEST : undefined, (signal) => getJson<BusiestNetworks>(BUSIEST, signal));
  const { make, question } = useChanges(() => {
    onChanged();
    busiest.reload();
  });
  return (
    <Card title="Blocked networks" note="Their announces are refused, whatever the content" flush>
      <div class="admission">
        <div class="admission-changes">
          <EntriesForm
            label="Block networks"
            hint="Addresses, or networks such as 192.0.2.0/24 and 2001:db8::/32"
            button="Block"
            changeOf={changeOf}
            make={make}
          />
        </div>
        <div class="admission-list">
          <BlockedTable blocked={blocked} make={make} />
        </div>
      </div>
      <div class="admission">
        <div class="admission-changes">
          <div>
            <Button icon="refresh" busy={busiest.busy} onClick={isWanted ? busiest.reload : () => setWanted(true)}>
              Show the networks with the most peers
            </Button>
          </div>
          {busiest.error !== undefined && <Banner tone="danger" title={busiest.error.message} />}
        </div>
        {busiest.data && (
          <div class="admission-list">
            <DataTable
              caption="Networks with the most peers"
              columns={busiestColumns(make)}
              rows={busiest.data.networks}
              rowKey={({ network }) => network}
              empty={<EmptyState icon="peers" title="The tracker has no peers" />}
            />
          </div>
        )}
      </div>
      {question}
    </Card>
  );
}

/** The instance checks the networks. */
function changeOf(text: string): Change {
  const networks = text.match(/[^\s,;]+/g);
  if (networks === null) throw new Error('Enter at least one address or network');
  return blockingNetworks(networks);
}

function BlockedTable({ blocked, make }: { blocked: readonly string[]; make: MakeChange }) {
  const [wanted, setPage] = useState(0);
  const last = Math.max(0, Math.ceil(blocked.length / PAGE_SIZE) - 1);
  const page = Math.min(wanted, last);
  const before = page * PAGE_SIZE;
  const rows = blocked.slice(before, before + PAGE_SIZE);
  const goTo = (other: number) => (other < 0 || other > last || other === page ? undefined : () => setPage(other));
  const columns: TableColumn<string>[] = [
    { key: 'network', title: 'Blocked network', grow: true, cell: (network) => <code>{network}</code> },
    {
      key: 'unblock',
      title: 'Unblock',
      align: 'end',
      cell: (network) => <RowButton network={network} change={unblockingNetwork(network)} make={make} />,
    },
  ];
  return (
    <>
      <DataTable
        caption="Blocked networks"
        columns={columns}
        rows={rows}
        rowKey={(network) => network}
        totalRows={blocked.length}
        rowsBefore={before}
        empty={<EmptyState icon="peers" title="No network is blocked" />}
      />
      {last > 0 && (
        <Pager
          what="blocked networks"
          from={before + 1}
          to={before + rows.length}
          total={blocked.length}
          onFirst={goTo(0)}
          onPrevious={goTo(page - 1)}
          onNext={goTo(page + 1)}
        />
      )}
    </>
  );
}

function busiestColumns(make: MakeChange): TableColumn<BusiestNetworks['networks'][number]>[] {
  return [
    { key: 'network', title: 'Network', grow: true, cell: ({ network }) => <code>{network}</code> },
    { key: 'peers', title: 'Peers', align: 'end', cell: ({ peers }) => formatCount(peers) },
    {
      key: 'block',
      title: 'Block',
      align: 'end',
      cell: ({ network }) => <RowButton network={network} change={blockingNetworks([network])} make={make} />,
    },
  ];
}

function RowButton({ network, change, make }: { network: string; change: Change; make: MakeChange }) {
  return (
    <Button size="small" aria-label={`${change.verb} ${network}`} onClick={() => make(change).catch(toastError)}>
      {change.verb}
    </Button>
  );
}
