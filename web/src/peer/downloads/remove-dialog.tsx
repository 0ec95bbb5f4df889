import { useState } from 'preact/hooks';
import type { DeletableFilesView } from '../../../../src/api/peer/file-schemas.ts';
import type { PeerContentView } from '../../../../src/api/peer/peer-schemas.ts';
import { getJson } from '../../api/api-client.ts';
import { useResource } from '../../api/use-resource.ts';
import { ConfirmDialog } from '../../components/dialog.tsx';
import { CheckBox } from '../../components/field.tsx';
import { toastError } from '../../components/toasts.tsx';
import { formatBytes } from '../../formatting/bytes.ts';
import { formatCount, formatPlural } from '../../formatting/numbers.ts';
import { Undelivered } from '../deliveries/undelivered.tsx';
import { peer } from '../live/peer-live.ts';
import { remove } from '../peer-actions.ts';
import { lacksTorrent } from './url-words.ts';

/** Number of names to show of the files that would be deleted. */
const MAX_SHOWN = 100;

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
  const [deletesFiles, setDeletesFiles] = useState(false);
  const ids = contents.map(({ id }) => id);
  // The peer can delete the data of these, but cannot list it.
  const unlisted = contents.filter(lacksTorrent);
  const listed = contents.filter((content) => !lacksTorrent(content));
  const { data, cancel } = useResource(ids.join(), (signal) =>
    Promise.all(listed.map(({ sha1 }) => getJson<DeletableFilesView>(`/api/v1/contents/${sha1}/deletable`, signal))),
  );
  const total = data?.reduce((sum, each) => sum + each.total, 0) ?? 0;
  const bytes = data?.reduce((sum, each) => sum + each.bytes, 0) ?? 0;
  const files = data?.flatMap((each) => each.files) ?? [];
  // A path that is both shared and sent loses both.
  const removed = new Set(ids);
  const audiences = peer.contents.value.map((each) => each.peek()).filter((each) => removed.has(each.id));
  const [first] = contents;
  const isOne = contents.length === 1;
  return (
    <ConfirmDialog
      open
      title={isOne ? 'Remove this item?' : `Remove ${formatPlural(contents.length, 'item')}?`}
      confirm={deletesFiles ? 'Remove and delete' : 'Remove'}
      danger
      onConfirm={async () => {
        cancel();
        onRemove?.();
        for (const id of ids) await remove(id, deletesFiles).catch(toastError);
      }}
      onClose={onClose}
    >
      <p>
        This peer stops downloading and uploading {isOne ? <bdi class="wrap">{first.name ?? first.sha1}</bdi> : 'them'}.
        {deletesFiles ? ' Files that you have edited or added stay on the disk.' : ' The files stay on the disk.'}
      </p>
      {contents.some(({ answerTo }) => answerTo) && (
        <p>A removed answer no longer counts as handed in, and “Save all” leaves it out.</p>
      )}
      <Undelivered title="Removing ends the delivery" contents={audiences} />
      {total + unlisted.length > 0 && (
        <CheckBox
          label={
            unlisted.length > 0
              ? 'Also delete what this peer has downloaded'
              : `Also delete ${formatPlural(total, 'file')} that this peer created (${formatBytes(bytes)})`
          }
          checked={deletesFiles}
          onChange={setDeletesFiles}
        />
      )}
      {deletesFiles && (
        <details>
          <summary>Files to delete</summary>
          <ul class="deleted-files">
            {unlisted.map(({ sha1, name, folder, state }) => (
              <li key={sha1}>
                {state !== 'seeding' && 'The unfinished data of '}
                <bdi class="wrap">{name}</bdi> in <bdi class="wrap">{folder}</bdi>
                {state === 'seeding' && ', if this peer created it and nobody has changed it'}
              </li>
            ))}
            {files.slice(0, MAX_SHOWN).map(({ path }) => (
              <li key={path}>
                <bdi class="wrap">{path}</bdi>
              </li>
            ))}
            {total > MAX_SHOWN && <li class="soft">and {formatCount(total - MAX_SHOWN)} more</li>}
          </ul>
        </details>
      )}
    </ConfirmDialog>
  );
}
