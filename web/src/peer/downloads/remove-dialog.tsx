import { useState } from 'preact/hooks';
import type { DeletableFilesView } from '../../../../src/api/peer/file-schemas.ts';
import type { PeerContentView } from '../../../../src/api/peer/peer-schemas.ts';
import { getJson } from '../../api/api-client.ts';
import { useResource } from '../../api/use-resource.ts';
import { Banner } from '../../components/banner.tsx';
import { ConfirmDialog } from '../../components/dialog.tsx';
import { CheckBox } from '../../components/field.tsx';
import { toastError } from '../../components/toasts.tsx';
import { formatBytes } from '../../formatting/bytes.ts';
import { formatPlural } from '../../formatting/numbers.ts';
import { peer } from '../live/peer-live.ts';
import { pause, remove } from '../peer-actions.ts';
import { Undelivered } from '../send/deliveries/undelivered.tsx';
import { RemovalFiles } from './removal-files.tsx';

/** Number of names that each list shows at first. */
const FIRST_SHOWN = 100;
/** “Show more” multiplies it by this. */
const MORE_FACTOR = 5;

interface RemoveDialogProps {
  readonly contents: readonly PeerContentView[];
  /** Called right before the first content is removed. */
  readonly onRemove?: () => void;
  readonly onClose: () => void;
}

/** Asks before contents are removed. The user can also delete the files that this peer created for them. */
export function RemoveDialog({ open, ...props }: RemoveDialogProps & { readonly open: boolean }) {
  // Each dialog is a new one, so that it never shows the files of the contents before.
  return open ? <OpenRemoveDialog {...props} /> : null;
}

function OpenRemoveDialog({ contents, onRemove, onClose }: RemoveDialogProps) {
  const [choice, setChoice] = useState<boolean>();
  const [limit, setLimit] = useState(FIRST_SHOWN);
  /** Each new value loads the plans again. */
  const [round, setRound] = useState(0);
  const [pausing, setPausing] = useState<'begun' | 'done'>();
  const ids = [...new Set(contents.map(({ id }) => id))];
  const loadPlans = (signal?: AbortSignal) =>
    Promise.all(
      ids.map((id) => getJson<DeletableFilesView>(`/api/v1/contents/${id}/deletable?limit=${limit}`, signal)),
    );
  const { data: plans = [], error, busy, cancel } = useResource(`${ids} ${limit} ${round}`, loadPlans);
  const total = plans.reduce((sum, each) => sum + each.total, 0);
  const bytes = plans.reduce((sum, each) => sum + each.bytes, 0);
  // Nobody would find the copy of an upload once it has left the list.
  const areUploads = total > 0 && plans.every(({ files }) => files.every(({ kind }) => kind === 'upload'));
  const deletesFiles = (choice ?? areUploads) && total > 0;
  // A path that is both shared and sent loses both.
  const removed = new Set(ids);
  const rows = peer.contents.value.map((each) => each.peek()).filter((each) => removed.has(each.id));
  const [first] = contents;
  const isOne = contents.length === 1;

  // The files of a running download would change before the user has read the list.
  const choose = async (isChecked: boolean) => {
    setChoice(isChecked);
    const running = rows.filter(({ state }) => state !== 'seeding' && state !== 'paused');
    if (isChecked && running.length > 0) {
      setPausing('begun');
      await Promise.all(running.map(({ id }) => pause(id)));
      setPausing('done');
      setRound((last) => last + 1);
    }
  };
  const confirm = async () => {
    // The peer checks this too, but by then the dialog may have closed with its page.
    const present = deletesFiles ? await loadPlans() : plans;
    if (present.some(({ id }, at) => id !== plans[at].id)) {
      setRound((last) => last + 1);
      throw new Error('The files have changed, so nothing was removed. Look at the new list, and confirm again.');
    }
    cancel();
    onRemove?.();
    for (const [at, id] of ids.entries()) await remove(id, deletesFiles ? plans[at].id : undefined).catch(toastError);
  };

  return (
    <ConfirmDialog
      open
      title={isOne ? 'Remove this item?' : `Remove ${formatPlural(contents.length, 'item')}?`}
      confirm={deletesFiles ? 'Remove and delete' : 'Remove'}
      danger
      disabled={deletesFiles && (busy || pausing === 'begun' || error !== undefined)}
      onConfirm={confirm}
      onClose={onClose}
    >
      <p>
        This peer stops downloading and uploading {isOne ? <bdi class="wrap">{first.name ?? first.sha1}</bdi> : 'them'}.
        {!deletesFiles && ' The files stay on the disk.'}
      </p>
      {areUploads && (
        <p>
          This peer has its own copy of what you uploaded, in <bdi class="wrap">{peer.status.value!.uploads}</bdi>. Your
          original is not touched.
        </p>
      )}
      {contents.some(({ answerTo }) => answerTo) && (
        <p>A removed answer no longer counts as handed in, and “Save all” leaves it out.</p>
      )}
      <Undelivered title="Removing ends the delivery" contents={rows} />
      {error && <Banner tone="warning" title={`The files cannot be listed: ${error.message}`} />}
      {total > 0 && (
        <CheckBox
          label={`Also delete ${formatPlural(total, 'file')} that this peer created (${formatBytes(bytes)})`}
          checked={deletesFiles}
          onChange={choose}
        />
      )}
      {pausing && <p>Downloading is paused, so that the list stays true. If you cancel, press Resume.</p>}
      {deletesFiles && <RemovalFiles plans={plans} onMore={() => setLimit(limit * MORE_FACTOR)} />}
    </ConfirmDialog>
  );
}
