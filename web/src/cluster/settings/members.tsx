import { useState } from 'preact/hooks';
import { removePatiently } from '../../../../src/api/patient-removal.ts';
import type { Member, Settings } from '../../../../src/api/schemas.ts';
import { KEY_FILE } from '../../../../src/api/warnings/launch-commands.ts';
import { send } from '../../api/api-client.ts';
import { Button } from '../../components/button.tsx';
import { Card } from '../../components/card.tsx';
import { DataTable, type TableColumn } from '../../components/data-table.tsx';
import { ConfirmDialog, Dialog } from '../../components/dialog.tsx';
import { Name } from '../../components/text.tsx';
import { toast } from '../../components/toasts.tsx';
import { cluster as clusterSignal } from '../../live/cluster-live.ts';
import { addressOf } from '../../live/member-address.ts';
import { Command } from '../command.tsx';
import { RoleBadge, StateBadge } from '../overview/member-badges.tsx';
import { byName } from '../overview/member-order.ts';

/** The members of the cluster, with buttons to add an instance, remove a dead one, and make another one the master. */
export function MembersCard({ settings, mayWrite }: { settings: Settings; mayWrite: boolean }) {
  const [adding, setAdding] = useState(false);
  const [steppingDown, setSteppingDown] = useState(false);
  const [removing, setRemoving] = useState<Member>();
  // The live command always fits the current members.
  const { members, master: masterId, joinCommand } = clusterSignal.value!;
  const master = members.find(({ id }) => id === masterId);

  const columns: TableColumn<Member>[] = [
    { key: 'name', title: 'Name', cell: ({ name, id }) => <Name value={name} fallback={id.slice(0, 8)} /> },
    {
      key: 'address',
      title: 'Address',
      hideBelow: 'tablet',
      cell: (member) => <code>{addressOf(member) ?? '–'}</code>,
    },
    { key: 'role', title: 'Role', cell: (member) => <RoleBadge member={member} /> },
    {
      key: 'state',
      title: 'State',
      hideBelow: 'tablet',
      cell: (member) => <StateBadge member={member} master={master} />,
    },
    { key: 'vote', title: 'Votes', hideBelow: 'tablet', cell: ({ voter }) => (voter ? 'yes' : 'no') },
    {
      key: 'remove',
      title: 'Remove',
      align: 'end',
      cell: (member) =>
        member.alive ? (
          <span class="faint">stop it first</span>
        ) : (
          <Button size="small" icon="trash" disabled={!mayWrite} onClick={() => setRemoving(member)}>
            Remove
          </Button>
        ),
    },
  ];
  return (
    <Card
      title="Instances"
      flush
      actions={
        <>
          {members.length > 1 && (
            <Button
              size="small"
              icon="swap"
              disabled={!mayWrite || master === undefined}
              onClick={() => setSteppingDown(true)}
            >
              Change master
            </Button>
          )}
          <Button size="small" icon="plus" onClick={() => setAdding(true)}>
            Add an instance
          </Button>
        </>
      }
    >
      <DataTable caption="Instances and actions" columns={columns} rows={byName(members)} rowKey={({ id }) => id} />
      <Dialog
        open={adding}
        title="Add an instance"
        onClose={() => setAdding(false)}
        actions={
          <Button variant="primary" onClick={() => setAdding(false)}>
            Done
          </Button>
        }
      >
        <p>
          Run this command on the machine of the new instance. The instance finds the others automatically and copies
          their data.
          {settings.key && ` ${keyAdvice(joinCommand)}`}
        </p>
        <Command text={joinCommand} />
      </Dialog>
      <ConfirmDialog
        open={steppingDown}
        title="Make another instance the master?"
        confirm="Change master"
        onClose={() => setSteppingDown(false)}
        onConfirm={async () => {
          await send('POST', '/api/v1/cluster/step-down');
          toast('Another instance is now the master');
        }}
      >
        <p>
          <Name value={master?.name ?? ''} /> is the master now. The slave with the most recent data takes over. Clients
          wait for a moment, and no data is lost.
        </p>
      </ConfirmDialog>
      <ConfirmDialog
        open={removing !== undefined}
        title="Remove this instance?"
        confirm="Remove"
        danger
        onClose={() => setRemoving(undefined)}
        onConfirm={async () => {
          await removePatiently(removing!, () => send('DELETE', `/api/v1/cluster/members/${removing!.id}`));
          toast(`Removed ${removing!.name || removing!.id} from the cluster`);
        }}
      >
        <p>
          <Name value={removing?.name ?? ''} fallback={removing?.id ?? ''} /> leaves the cluster and loses its vote. To
          add it again later, start it with the same command as before.
        </p>
      </ConfirmDialog>
    </Card>
  );
}

function keyAdvice(joinCommand: string): string {
  if (!joinCommand.startsWith('swarmkeeper up ')) {
    return "Replace FILE with the path of the cluster key file, and ADDRESS, if present, with the machine's address.";
  }
  return joinCommand.includes(' --key-file ')
    ? `First copy the cluster's key there, as ${KEY_FILE}.`
    : "First set SWARMKEEPER_KEY there to the cluster's key.";
}
