// All that a tile has no room for, and what the user can do with its machine.

import { useState } from 'preact/hooks';
import type { RoomMachineView } from '../../../../../src/api/peer/classroom/room-schemas.ts';
import type { FollowerView } from '../../../../../src/api/peer/follow/following-schemas.ts';
import type { PeerContentView } from '../../../../../src/api/peer/peer-schemas.ts';
import { shownName, withoutCodes } from '../../../../../src/runtime/text/visible-text.ts';
import { send } from '../../../api/api-client.ts';
import { Button } from '../../../components/button.tsx';
import { Dialog } from '../../../components/dialog.tsx';
import { Name, RelativeTime } from '../../../components/text.tsx';
import { toastError } from '../../../components/toasts.tsx';
import { formatRate } from '../../../formatting/bytes.ts';
import { formatMinute } from '../../../formatting/durations.ts';
import { formatPlural } from '../../../formatting/numbers.ts';
import { peer } from '../../live/peer-live.ts';
import { canAddMachine } from '../../send/deliveries/delivery-words.ts';
import { previewOffer } from '../../send/machines/offer-preview.ts';
import { type Destination, SendDialog } from '../../send/machines/send-dialog.tsx';
import { capitalized, handInWords, type TileLook } from './tile-words.ts';

interface MachineProps {
  readonly machine: RoomMachineView;
  readonly look: TileLook;
}

export function MachineDialog(props: MachineProps & { content: PeerContentView | undefined; onClose: () => void }) {
  const { machine, look, content, onClose } = props;
  const { id, host, labels, version, presence, refusal, upgradeReason, target, recipient } = machine;
  const name = shownName(machine.name);
  const [destination, setDestination] = useState<Destination>();
  if (destination) return <SendDialog destination={destination} onClose={onClose} />;
  const isOff = presence === 'absent';
  const facts = [isOff && 'Off', host, withoutCodes(labels.join(', ')), version && `version ${withoutCodes(version)}`];
  const hasStopped = recipient?.state === 'declined' || recipient?.state === 'paused';
  const forget = () => send('DELETE', `/api/v1/room/${encodeURIComponent(id)}`).then(onClose, toastError);
  const include = (item: PeerContentView, to: string) => {
    onClose();
    previewOffer(`${item.sentBy === undefined ? 'Share with' : 'Send to'} ${name}`, item, [to]);
  };
  const actions = (
    <>
      <Button onClick={onClose}>Close</Button>
      {isOff && <Button onClick={forget}>Forget it</Button>}
      {target && (
        <Button
          variant="primary"
          icon="send"
          onClick={() => setDestination({ to: target, name, about: whoGetsIt(machine) })}
        >
          Send files
        </Button>
      )}
    </>
  );
  return (
    <Dialog open title={name} onClose={onClose} actions={actions}>
      <p class="soft" tabIndex={-1} autofocus>
        {facts.filter(Boolean).join(' · ')}
      </p>
      {refusal && (
        <p>
          It gets nothing from this machine until both have <a href="/settings">the same key</a>.
        </p>
      )}
      {upgradeReason && <p>It gets nothing for now: {withoutCodes(upgradeReason)}.</p>}
      {content && (
        <div class="room-part">
          <h3>
            <Name value={content.name} />
          </h3>
          <Outcome machine={machine} look={look} />
          {target && canAddMachine(content.delivery) && (look.hasIt === undefined || hasStopped) && (
            <Button size="small" onClick={() => include(content, target)}>
              {hasStopped ? 'Offer it again' : 'Include this machine'}
            </Button>
          )}
        </div>
      )}
      <Received machine={machine} />
      <OtherLogins machine={machine} />
      {isOff && (
        <p class="soft">Forget it if it is gone permanently. Deliveries to a group then stop waiting for it.</p>
      )}
    </Dialog>
  );
}

function whoGetsIt({ presence }: RoomMachineView): string {
  const later = peer.status.value!.machine?.hasKey ? 'It gets the files when it starts.' : 'Switch it on first.';
  return `Private: only for this machine.${presence === 'absent' ? ` ${later}` : ''}`;
}

function Outcome({ machine: { recipient, follower }, look }: MachineProps) {
  if (!recipient)
    return follower ? <Following follower={follower} look={look} /> : <p>This machine is not included.</p>;
  const { state, text, remarks, replaced, bytesPerSecond } = recipient;
  return (
    <>
      <p>{capitalized(text.replaceAll('`', '"'))}</p>
      {state === 'downloading' && (
        <p>
          {look.label} · {formatRate(bytesPerSecond)}
        </p>
      )}
      {remarks.map((remark) => (
        <p key={remark}>It {remark}.</p>
      ))}
      {replaced && (
        <p>
          It keeps {formatPlural(replaced.files, 'replaced or deleted file')} in <bdi>{shownName(replaced.folder)}</bdi>
          .
        </p>
      )}
    </>
  );
}

function Following({
  follower: { version, problem, reason, state, lastSeen },
  look,
}: {
  follower: FollowerView;
  look: TileLook;
}) {
  return (
    <p>
      {look.label}: it has {version === null ? 'no complete version' : `version ${version}`}
      {problem !== null && ` (${reason ?? problem.toLowerCase().replaceAll('_', ' ')})`}
      {state === 'away' && (
        <>
          , and was seen <RelativeTime at={lastSeen} />
        </>
      )}
    </p>
  );
}

function OtherLogins({ machine: { otherLogins } }: { machine: RoomMachineView }) {
  if (!otherLogins) return null;
  return (
    <div class="room-part">
      <h3>Earlier logins on this machine</h3>
      {otherLogins.map(({ isPresent, text, handIn }, index) => (
        <p key={index}>
          {isPresent ? 'Its peer still runs.' : 'Logged out.'} {text ? `Delivery: ${text.replaceAll('`', '"')}.` : ''}{' '}
          {handIn && `${handInWords(handIn).text}.`}
        </p>
      ))}
    </div>
  );
}

function Received({ machine: { handIn, received } }: { machine: RoomMachineView }) {
  if (!handIn && received.length === 0) return null;
  return (
    <div class="room-part">
      <h3>{handIn ? handInWords(handIn).text : 'Received from it'}</h3>
      {received.map(({ id, name, added, isCounted }) => (
        <p key={id}>
          <a href={`/downloads/${id}`}>
            <bdi>{name ?? 'unnamed'}</bdi>
          </a>{' '}
          <span class="soft">
            {added !== null && formatMinute(added)}
            {handIn && !isCounted && ' (not an answer to this hand-out)'}
          </span>
        </p>
      ))}
    </div>
  );
}
