import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { PeerContentView } from '../../../../src/api/peer/peer-schemas.ts';
import { Button } from '../../components/button.tsx';
import { Dialog } from '../../components/dialog.tsx';
import { CheckBox, TextField } from '../../components/field.tsx';
import { toastError } from '../../components/toasts.tsx';
import { download, downloadTorrent, show } from '../peer-actions.ts';

/** Downloads a content by magnet link, sha1, name or torrent file. */
export function AddDownloadDialog({ open, onClose }: { open: boolean; onClose: () => void }) {
  const [text, setText] = useState('');
  const [error, setError] = useState<string>();
  const [busy, setBusy] = useState(false);
  const [preview, setPreview] = useState(false);
  const [follows, setFollows] = useState(false);
  const file = useRef<HTMLInputElement>(null);
  // Not `useEffect`, which runs later and would delete what the user has already typed.
  useLayoutEffect(() => {
    if (!open) return;
    setText('');
    setError(undefined);
  }, [open]);

  const add = async (adding: () => Promise<PeerContentView>) => {
    setBusy(true);
    setError(undefined);
    try {
      const { sha1 } = await adding();
      onClose();
      show(sha1);
    } catch (failure) {
      setError((failure as Error).message);
    } finally {
      setBusy(false);
    }
  };
  const addText = () => {
    const wanted = text.trim();
    if (wanted === '') setError('Enter a magnet link, a sha1, a name or a URL, or choose a torrent file.');
    else void add(() => download(wanted, preview && !follows, follows));
  };
  const addFiles = async (files: readonly File[]) => {
    const [first, ...rest] = files;
    if (!first) return;
    await add(() => downloadTorrent(first, preview));
    for (const each of rest) await downloadTorrent(each, preview).catch(toastError);
  };

  return (
    <Dialog
      open={open}
      title="Add a download"
      onClose={onClose}
      actions={
        <>
          <Button onClick={onClose}>Cancel</Button>
          <Button variant="primary" busy={busy} onClick={addText}>
            Download
          </Button>
        </>
      }
    >
      <form
        onSubmit={(event) => {
          event.preventDefault();
          addText();
        }}
      >
        <TextField
          label="Magnet link, sha1, name or URL"
          value={text}
          onValue={setText}
          error={error}
          hint="You can download everything on the Contents page by its name."
        />
      </form>
      <CheckBox
        label="Let me choose the files and the folder first"
        checked={preview && !follows}
        disabled={follows}
        onChange={setPreview}
      />
      <CheckBox label="Follow it: always keep the newest version" checked={follows} onChange={setFollows} />
      <div>
        <Button size="small" icon="file" disabled={follows} onClick={() => file.current?.click()}>
          Choose torrent files
        </Button>
      </div>
      <input
        ref={file}
        class="visually-hidden"
        type="file"
        accept=".torrent,application/x-bittorrent"
        aria-label="Torrent files"
        tabIndex={-1}
        multiple
        onChange={(event) => {
          const { files } = event.currentTarget;
          void addFiles([...(files ?? [])]);
          event.currentTarget.value = '';
        }}
      />
    </Dialog>
  );
}
