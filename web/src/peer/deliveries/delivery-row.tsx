import type { ComponentChildren } from 'preact';
import type { DeliveryView } from '../../../../src/api/peer/delivery-schemas.ts';
import type { MachinesView, PeerContentView } from '../../../../src/api/peer/peer-schemas.ts';
import { getJson } from '../../api/api-client.ts';
import { useResource } from '../../api/use-resource.ts';
import { Badge } from '../../components/badge.tsx';
import { IconButton } from '../../components/button.tsx';
import { Name } from '../../components/text.tsx';
import { amountOf } from '../downloads/content-words.ts';
import { endDelivery } from '../peer-actions.ts';
import { countText, deliveryLook, hasEnded, namesOf, needsAttention, notesOf, outlookText } from './delivery-words.ts';
import { MachineNotes } from './machine-notes.tsx';

const ADDRESS = /^[\d.]+$|:/;

interface DeliveryRowProps {
  readonly content: PeerContentView;
  readonly onDismiss?: () => void;
  readonly children?: ComponentChildren;
}

/** One delivery on the first page. It cannot be dismissed while a machine waits for it. */
export function DeliveryRow({ content, onDismiss, children }: DeliveryRowProps) {
  const { sha1, name, isPrivate, delivery } = content;
  if (!delivery) return null;
  const { label, icon, tone } = deliveryLook(delivery, isPrivate);
  const dismiss = async () => {
    // The peer stores the withdrawal, so the row stays away after a restart.
    if (needsAttention(delivery)) await endDelivery(sha1);
    onDismiss?.();
  };
  return (
    <li class="share delivery">
      <div class="share-text">
        <div class="delivery-name">
          <a class="cell-link" href={`/downloads/${sha1}`}>
            <Name value={name} />
          </a>
          <Badge tone={tone} icon={icon}>
            {label}
          </Badge>
        </div>
        <span class="share-detail">
          {amountOf(content)} · to <Targets sha1={sha1} delivery={delivery} /> · <strong>{countText(delivery)}</strong>.{' '}
          {outlookText(delivery)}
        </span>
        <MachineNotes notes={notesOf(delivery)} />
        {children}
      </div>
      {(hasEnded(delivery) || !needsAttention(delivery)) && (
        <IconButton icon="cross" label={`Remove ${name} from this list`} onClick={dismiss} />
      )}
    </li>
  );
}

/** A click on a machine sends to its address, but the user knows it by its name. */
function Targets({ sha1, delivery }: { sha1: string; delivery: DeliveryView }) {
  const { to, total, missing } = delivery;
  const isOneAddress = total === 1 && ADDRESS.test(to[0]);
  const path = isOneAddress && missing.length === 0 ? `/api/v1/contents/${sha1}/machines` : undefined;
  const { data } = useResource(path, (signal) => getJson<MachinesView>(path!, signal));
  const machines = path ? (data?.machines ?? []) : missing;
  return <bdi>{isOneAddress && machines.length === 1 ? namesOf(machines) : to.join(', ')}</bdi>;
}
