import { useRef } from 'preact/hooks';
import type { MachinesView, ShareView } from '../../../../src/api/peer/peer-schemas.ts';
import { shownName } from '../../../../src/runtime/visible-text.ts';
import { getJson } from '../../api/api-client.ts';
import { useResource } from '../../api/use-resource.ts';
import { IconButton } from '../../components/button.tsx';
import { Card } from '../../components/card.tsx';
import { Name } from '../../components/text.tsx';
import { formatPercent } from '../../formatting/numbers.ts';
import { peer } from '../live/peer-live.ts';
import { MachineState } from '../offers/machines-card.tsx';
import { dismissShare } from '../peer-actions.ts';
import { inWords } from '../share/shares-card.tsx';
import { forgetSending, type Sending, sendings } from '../share/uploads.ts';

/** What the user has sent to machines since the page was opened, newest first. */
export function Sendings() {
  if (sendings.value.length === 0) return null;
  return (
    <Card title="Sent from this page" flush>
      <ul class="shares">
        {sendings.value.toReversed().map((sending) => (
          <Row key={sending.id} sending={sending} />
        ))}
      </ul>
    </Card>
  );
}

function Row({ sending: { id, name, machine, share: begun } }: { sending: Sending }) {
  const share = peer.shares.value.find((each) => each.id === begun?.id) ?? begun;
  const sha1 = share?.sha1 ?? null;
  const path = `/api/v1/contents/${sha1}/machines`;
  const isOver = useRef(false);
  // The transfer history changes every second.
  const { data } = useResource(
    sha1 === null || isOver.current ? undefined : path,
    (signal) => getJson<MachinesView>(path, signal),
    peer.transfer,
  );
  const there = data?.machines.find((each) => each.id === machine.id);
  isOver.current = there?.state === 'done';
  const isPreparing = share !== undefined && share.state !== 'done' && share.state !== 'failed';
  const title = <Name value={name} />;
  const dismiss = () => {
    if (isPreparing) void dismissShare(share.id);
    forgetSending(id);
  };
  return (
    <li class="share sending">
      <div class="share-text">
        {sha1 === null ? (
          title
        ) : (
          <a class="cell-link" href={`/downloads/${sha1}`}>
            {title}
          </a>
        )}
        <span class={share?.error ? 'share-error' : 'cell-sub'}>
          to <bdi>{shownName(machine.name)}</bdi> · {share?.error?.message ?? progress(share, there)}
        </span>
      </div>
      {there && (
        <div class="sending-state">
          <MachineState machine={there} />
        </div>
      )}
      {share && (
        <IconButton
          icon="cross"
          label={isPreparing ? `Cancel sending ${name}` : `Remove ${name} from this list`}
          onClick={dismiss}
        />
      )}
    </li>
  );
}

function progress(share: ShareView | undefined, there: MachinesView['machines'][number] | undefined): string {
  if (share === undefined) return 'Uploading to this peer …';
  if (there?.state === 'downloading' && share.size) return formatPercent(there.bytesDone / share.size);
  return share.state === 'done' && !there ? 'Waiting for an answer …' : inWords(share);
}
