import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { NearbyMachinesView, NearbyMachineView } from '../../../../src/api/peer/machine-schemas.ts';
import { shownName } from '../../../../src/runtime/visible-text.ts';
import { getJson } from '../../api/api-client.ts';
import { useResource } from '../../api/use-resource.ts';
import { Button } from '../../components/button.tsx';
import { Card } from '../../components/card.tsx';
import { Name } from '../../components/text.tsx';
import { toastError } from '../../components/toasts.tsx';
import { peer } from '../live/peer-live.ts';
import { type Dropped, readDropped } from '../share/dropped-files.ts';
import { addUploads, hasFiles, isDragging, showsMachines } from '../share/uploads.ts';
import { Sendings } from './sendings.tsx';

const PATH = '/api/v1/machines';

/** Lists the machines nearby. What the user drops on one, or chooses for it, is sent there privately. */
export function NearbyCard() {
  // The transfer history changes every second.
  const { data, error } = useResource(PATH, (signal) => getJson<NearbyMachinesView>(PATH, signal), peer.transfer);
  const machines = data?.machines ?? [];
  const hasAny = machines.length > 0;
  useLayoutEffect(() => {
    showsMachines.value = hasAny;
    return () => {
      showsMachines.value = false;
    };
  }, [hasAny]);
  if (!hasAny && peer.status.value!.reach === 'machine') return <Sendings />;
  const none = (
    <>
      None found. Run <code>swarmkeeper peer</code> on another machine to send files to it.
    </>
  );
  return (
    <>
      <Card title="Machines nearby" note={hasAny ? 'Only the machine that you choose gets the files.' : undefined}>
        {hasAny ? (
          <ul class="machines">
            {machines.map((machine) => (
              <Machine key={machine.id} machine={machine} />
            ))}
          </ul>
        ) : (
          <p class="soft">{error?.message ?? (data ? none : 'Looking for machines …')}</p>
        )}
      </Card>
      <Sendings />
    </>
  );
}

function Machine({ machine }: { machine: NearbyMachineView }) {
  const { name, host, labels, version, accepts } = machine;
  const input = useRef<HTMLInputElement>(null);
  const [isOver, setOver] = useState(false);
  const sendAll = (items: readonly Dropped[]) => addUploads(items, machine);
  const drop = (event: DragEvent) => {
    if (!hasFiles(event) || !accepts) return;
    event.preventDefault();
    // The page would share it with everybody.
    event.stopPropagation();
    isDragging.value = false;
    setOver(false);
    readDropped(event.dataTransfer!).then(sendAll, toastError);
  };
  return (
    <li
      class={`machine${isOver && accepts ? ' drop-zone-over' : ''}`}
      onDragOver={(event) => setOver(hasFiles(event))}
      onDragLeave={() => setOver(false)}
      onDrop={drop}
    >
      <div class="machine-text">
        <strong>
          <Name value={shownName(name)} />
        </strong>
        <span class="soft wrap">
          {host} · <bdi>version {version}</bdi>
        </span>
        {labels.length > 0 && (
          <span class="soft wrap">
            Labels: <bdi>{labels.join(', ')}</bdi>
          </span>
        )}
        {accepts ? (
          <span class="faint hide-below-tablet">Drop files or folders here</span>
        ) : (
          <span class="faint">Takes no files from this peer: it does not have the same key.</span>
        )}
      </div>
      <Button
        icon="share"
        disabled={!accepts}
        aria-label={`Send files to ${name}`}
        onClick={() => input.current?.click()}
      >
        Send
      </Button>
      <input
        ref={input}
        hidden
        type="file"
        multiple
        onChange={({ currentTarget }) => {
          sendAll([...(currentTarget.files ?? [])]);
          currentTarget.value = '';
        }}
      />
    </li>
  );
}
