// What an item has seeded in all runs, and when it stops.

import { useState } from 'preact/hooks';
import type { PeerContentView } from '../../../../src/api/peer/peer-schemas.ts';
import { shownRatio } from '../../../../src/sharing/base/ratio.ts';
import { send } from '../../api/api-client.ts';
import { Button } from '../../components/button.tsx';
import { Card, Fact, Facts } from '../../components/card.tsx';
import { ConfirmDialog } from '../../components/dialog.tsx';
import { TextField } from '../../components/field.tsx';
import { toast, toastError } from '../../components/toasts.tsx';
import { formatBytes } from '../../formatting/bytes.ts';
import { formatDuration } from '../../formatting/durations.ts';
import { peer } from '../live/peer-live.ts';
import { remove } from '../peer-actions.ts';
import { HOUR_SECONDS, limitText, readHours, readNumber } from '../settings/limits.ts';
import { stateOf } from './content-words.ts';

interface SeedingCardProps {
  readonly content: PeerContentView;
  /** Ends its title, and tells it from the other torrents for the same files. Empty if there are none. */
  readonly suffix: string;
}

export function SeedingCard({ content, suffix }: SeedingCardProps) {
  const { sha1, totals, following, web, sentBy } = content;
  const [isAsking, setAsking] = useState(false);
  if (!totals) return null;
  const tracker = content.trackers?.find(({ isCluster }) => !isCluster)?.url;
  const removeOne = async () => {
    await remove(sha1);
    toast('Torrent removed; the files stay');
  };
  const note = suffix ? 'one of several torrents for these files' : 'in all runs';
  const actions = suffix !== '' && (
    <Button size="small" icon="trash" onClick={() => setAsking(true)}>
      Remove this torrent
    </Button>
  );
  return (
    <Card title={`Seeding${suffix}`} note={note} actions={actions}>
      <Facts>
        {suffix && <Fact label="State">{stateOf(content).label}</Fact>}
        <Fact label="Uploaded">
          {formatBytes(totals.uploaded)}, ratio {shownRatio(content)}
        </Fact>
        <Fact label="Downloaded">{formatBytes(totals.downloaded)}</Fact>
        <Fact label="Time spent seeding">{formatDuration(peer.seedingMs(content))}</Fact>
      </Facts>
      {!following && !web && sentBy === undefined && <LimitsForm content={content} />}
      {isAsking && (
        <ConfirmDialog
          open
          title="Remove this torrent?"
          confirm="Remove"
          onConfirm={removeOne}
          onClose={() => setAsking(false)}
        >
          <p class="wrap">
            This peer stops seeding it{tracker && ` at ${tracker}`}, and forgets its totals. The files stay.
          </p>
        </ConfirmDialog>
      )}
    </Card>
  );
}

/** A field follows the peer until the user types in it, and only such fields are sent. */
function LimitsForm({ content }: { content: PeerContentView }) {
  const { sha1, seedingLimits } = content;
  const [typedRatio, setTypedRatio] = useState<string>();
  const [typedHours, setTypedHours] = useState<string>();
  const ratio = typedRatio === undefined ? undefined : readNumber(typedRatio);
  const seconds = typedHours === undefined ? undefined : readHours(typedHours);
  const isRatioWrong = typedRatio !== undefined && ratio === undefined;
  const isTimeWrong = typedHours !== undefined && seconds === undefined;
  const save = async (event: Event) => {
    event.preventDefault();
    if (isRatioWrong || isTimeWrong) return;
    try {
      await send('PUT', `/api/v1/contents/${sha1}/seeding-limits`, { ratio, seconds });
      setTypedRatio(undefined);
      setTypedHours(undefined);
      toast('Limits saved');
    } catch (error) {
      toastError(error);
    }
  };
  return (
    <form class="seeding-limits" onSubmit={save}>
      <TextField
        label="Stop seeding at ratio"
        placeholder="no limit"
        value={typedRatio ?? limitText(seedingLimits?.ratio ?? null)}
        onValue={setTypedRatio}
        error={isRatioWrong ? 'Enter a number such as 1.5, or 0 for no limit.' : undefined}
      />
      <TextField
        label="Stop seeding after (hours)"
        placeholder="no limit"
        value={typedHours ?? limitText(seedingLimits?.seconds ?? null, HOUR_SECONDS)}
        onValue={setTypedHours}
        error={isTimeWrong ? 'Enter a number of hours, or 0 for no limit.' : undefined}
      />
      <Button type="submit">Save limits</Button>
    </form>
  );
}
