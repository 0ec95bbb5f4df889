import type { ReadonlySignal } from '@preact/signals';
import { useState } from 'preact/hooks';
import type { MachinesView, PeerContentView } from '../../../../src/api/peer/peer-schemas.ts';
import { shownName, withoutCodes } from '../../../../src/runtime/visible-text.ts';
import { getJson } from '../../api/api-client.ts';
import { useResource } from '../../api/use-resource.ts';
import { Badge, type Tone } from '../../components/badge.tsx';
import { Button } from '../../components/button.tsx';
import { Card } from '../../components/card.tsx';
import { DataTable, type TableColumn } from '../../components/data-table.tsx';
import { EmptyState } from '../../components/empty-state.tsx';
import { TextField } from '../../components/field.tsx';
import type { IconName } from '../../components/icon.tsx';
import { ProgressBar } from '../../components/progress-bar.tsx';
import { Name } from '../../components/text.tsx';
import { formatRate } from '../../formatting/bytes.ts';
import { formatPercent, formatPlural } from '../../formatting/numbers.ts';
import { peer } from '../live/peer-live.ts';
import { ShortCode } from '../machines/short-code.tsx';
import { sendToMachines, stopSending } from '../peer-actions.ts';
import { TallBox } from '../tall-box.tsx';

type Machine = MachinesView['machines'][number];

interface Look {
  readonly label: string;
  readonly tone: Tone;
  readonly icon: IconName;
}

const STATES: Readonly<Record<Machine['state'], Look>> = {
  silent: { label: 'Not heard from', tone: 'warning', icon: 'warning' },
  asked: { label: 'Not accepted yet', tone: 'info', icon: 'clock' },
  declined: { label: 'Declined', tone: 'danger', icon: 'cross' },
  downloading: { label: 'Downloading', tone: 'info', icon: 'download' },
  paused: { label: 'Stopped', tone: 'danger', icon: 'error' },
  done: { label: 'Complete', tone: 'ok', icon: 'check' },
};

/** Sends a complete content to other machines, and shows how far each of them is. */
export function MachinesCard({ content }: { content: ReadonlySignal<PeerContentView> }) {
  const { sha1, state, size, bytesDone, isPrivate, sentBy } = content.value;
  const canSend = state === 'seeding' && bytesDone === size && (!isPrivate || sentBy !== undefined);
  const path = `/api/v1/contents/${sha1}/machines`;
  // The transfer history changes every second.
  const { data, reload } = useResource(
    canSend ? path : undefined,
    (signal) => getJson<MachinesView>(path, signal),
    peer.transfer,
  );
  if (!data || !canSend) return null;
  const { to, machines } = data;
  if (to.length === 0) return sentBy === undefined ? <Invitation sha1={sha1} onSent={reload} /> : null;
  const done = machines.filter((machine) => machine.state === 'done').length;
  const stop = async () => {
    await stopSending(sha1);
    await reload();
  };
  return (
    <Card
      title="Machines"
      note={`${done} of ${machines.length} complete`}
      actions={
        <Button size="small" onClick={stop}>
          Stop sending
        </Button>
      }
      flush
    >
      <TallBox label="List of machines">
        <DataTable
          caption="Machines that should have this content"
          columns={columnsOf(size ?? 0)}
          rows={machines}
          rowKey={({ id }) => id}
          empty={
            <EmptyState icon="peers" title="No machine has answered yet">
              Run <code>swarmkeeper peer</code> on the machines that should get it.
            </EmptyState>
          }
        />
      </TallBox>
    </Card>
  );
}

function Invitation({ sha1, onSent }: { sha1: string; onSent: () => void }) {
  const [names, setNames] = useState('');
  const to = names.split(/[\s,]+/).filter((name) => name !== '');
  const send = async (targets: readonly string[]) => {
    await sendToMachines(sha1, targets);
    onSent();
  };
  return (
    <Card title="Send to other machines">
      <form
        class="send-form"
        onSubmit={(event) => {
          event.preventDefault();
          void send(to);
        }}
      >
        <TextField
          label="Machines"
          hint="Names of machines or of groups, separated by spaces. They must run a Swarmkeeper peer. Everybody else can download this content too."
          value={names}
          onValue={setNames}
        />
        <div class="send-buttons">
          <Button type="submit" disabled={to.length === 0}>
            Send to these
          </Button>
          <Button onClick={() => send(['all'])}>Send to all</Button>
        </div>
      </form>
    </Card>
  );
}

/** Says how far a machine is with a content, and which code its user must see before accepting it. */
export function MachineState({ machine: { state, reason, code, replaced } }: { machine: Machine }) {
  const { tone, icon, label } = STATES[state];
  return (
    <>
      <Badge tone={tone} icon={icon}>
        {label}
      </Badge>
      {state === 'asked' && code !== undefined && (
        <span class="compare">
          Its user must see the code <ShortCode code={code} />
        </span>
      )}
      {reason !== null && <span class="cell-sub">{withoutCodes(reason)}</span>}
      {replaced && (
        <span class="compare">
          Keeps {formatPlural(replaced.files, 'replaced or deleted file')} in{' '}
          <bdi class="wrap">{shownName(replaced.folder)}</bdi>
        </span>
      )}
    </>
  );
}

function shareOf(bytes: number, size: number): number {
  return size === 0 ? 1 : bytes / size;
}

function columnsOf(size: number): TableColumn<Machine>[] {
  return [
    {
      key: 'name',
      title: 'Machine',
      grow: true,
      cell: ({ name, host }) => (
        <>
          <Name value={shownName(name)} />
          <span class="cell-sub">{host ?? 'address unknown'}</span>
        </>
      ),
    },
    {
      key: 'progress',
      title: 'Progress',
      hideBelow: 'tablet',
      cell: ({ name, state, bytesDone }) => (
        <ProgressBar
          label={`Progress of ${name}`}
          value={shareOf(bytesDone, size)}
          tone={state === 'done' ? 'ok' : state === 'downloading' ? 'accent' : 'neutral'}
          text={formatPercent(shareOf(bytesDone, size))}
        />
      ),
    },
    {
      key: 'speed',
      title: 'Speed',
      align: 'end',
      hideBelow: 'tablet',
      cell: ({ state, bytesPerSecond }) => (state === 'downloading' ? formatRate(bytesPerSecond) : '–'),
    },
    {
      key: 'state',
      title: 'State',
      cell: (machine) => (
        <>
          <MachineState machine={machine} />
          {machine.state === 'downloading' && (
            <span class="cell-sub only-below-tablet">
              {formatPercent(shareOf(machine.bytesDone, size))} · {formatRate(machine.bytesPerSecond)}
            </span>
          )}
        </>
      ),
    },
  ];
}
