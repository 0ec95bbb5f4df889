import type { ReadonlySignal } from '@preact/signals';
import { useState } from 'preact/hooks';
import type { PeerContentView } from '../../../../src/api/peer/peer-schemas.ts';
import { Button } from '../../components/button.tsx';
import { Card } from '../../components/card.tsx';
import { toastError } from '../../components/toasts.tsx';
import { formatBytes } from '../../formatting/bytes.ts';
import { FolderField, useDownloadFolder } from '../folders/folder-field.tsx';
import { resumeWith } from '../peer-actions.ts';
import { lacksTorrent } from './url-words.ts';

/** Starts a download after the user has looked at its files, in a folder that the user chooses. */
export function StartCard({ content }: { content: ReadonlySignal<PeerContentView> }) {
  const { sha1, folder, bytesLeft } = content.value;
  const [target, setTarget] = useState(folder);
  const [busy, setBusy] = useState(false);
  const free = useDownloadFolder(target).data?.freeBytes ?? Number.POSITIVE_INFINITY;
  const bytes = bytesLeft ?? 0;
  const isFile = lacksTorrent(content.value);
  const start = async () => {
    setBusy(true);
    await resumeWith(sha1, target === folder ? {} : { folder: target }).catch(toastError);
    setBusy(false);
  };
  return (
    <Card title={isFile ? 'Where to save it' : 'Nothing is downloaded yet'}>
      <div class="start-form">
        <FolderField value={target} onValue={setTarget} />
        {bytes > free && <p class="field-error">There is not enough free space in this folder.</p>}
        <div class="start-buttons">
          <Button variant="primary" icon="download" busy={busy} disabled={bytes === 0 && !isFile} onClick={start}>
            {isFile ? 'Download' : bytes === 0 ? 'Choose at least one file' : `Download ${formatBytes(bytes)}`}
          </Button>
        </div>
      </div>
    </Card>
  );
}
