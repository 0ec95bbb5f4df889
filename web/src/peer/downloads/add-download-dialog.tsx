import { useLayoutEffect, useState } from 'preact/hooks';
import type { PeerContentView } from '../../../../src/api/peer/peer-schemas.ts';
import { Button } from '../../components/button.tsx';
import { Dialog } from '../../components/dialog.tsx';
import { CheckBox, TextField } from '../../components/field.tsx';
import { toast } from '../../components/toasts.tsx';
import { download, show } from '../peer-actions.ts';
import { tellCompletion } from './tell-completion.ts';
import { TorrentFiles } from './torrent-files.tsx';
import { UrlFields } from './url-fields.tsx';
import { isWebUrl, NOTHING_TYPED, urlOptions } from './url-request.ts';

/** Downloads a content by magnet link, info hash, name or torrent file, or any file by its URL. */
export function AddDownloadDialog({ open, onClose }: { open: boolean; onClose: () => void }) {
  const [text, setText] = useState('');
  const [error, setError] = useState<string>();
  const [busy, setBusy] = useState(false);
  const [preview, setPreview] = useState(false);
  const [wantsToFollow, setFollows] = useState(false);
  const [typed, setTyped] = useState(NOTHING_TYPED);
  const isUrl = isWebUrl(text);
  // Only with a digest is it certain that the URL is not that of a torrent.
  const isPlainFile = isUrl && typed.sha256.trim() !== '';
  const follows = wantsToFollow && !isPlainFile;
  // Not `useEffect`, which runs later and would delete what the user has already typed.
  useLayoutEffect(() => {
    if (!open) return;
    setText('');
    setTyped(NOTHING_TYPED);
    setError(undefined);
  }, [open]);

  const add = async (adding: () => Promise<PeerContentView>) => {
    setBusy(true);
    setError(undefined);
    try {
      const added = await adding();
      onClose();
      show(added.id);
      if (added.web) void tellCompletion(added.id);
    } catch (failure) {
      setError((failure as Error).message);
    } finally {
      setBusy(false);
    }
  };
  const addText = () => {
    const wanted = text.trim();
    if (wanted === '') setError('Enter a magnet link, an info hash, a name or a URL, or choose a torrent file.');
    else void add(() => download(wanted, preview && !follows, follows, isUrl ? urlOptions(typed) : {}));
  };
  const showAdded = (added: readonly PeerContentView[]) => {
    onClose();
    if (added.length === 1) show(added[0].id);
    else toast(`${added.length} torrent files were added`);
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
        class="add-form"
        onSubmit={(event) => {
          event.preventDefault();
          addText();
        }}
      >
        <TextField
          label="Magnet link, info hash, name or URL"
          value={text}
          onValue={setText}
          error={error}
          hint="The URL of any file or of a torrent, or a name from the Browse page."
        />
        {isUrl && <UrlFields value={typed} onValue={setTyped} />}
        {/* Without a submit button, Enter does nothing in a form with two fields. */}
        <button type="submit" hidden />
      </form>
      <CheckBox
        label={`Let me choose ${isPlainFile ? '' : 'the files and '}the folder first`}
        checked={preview && !follows}
        disabled={follows}
        onChange={setPreview}
      />
      {!isPlainFile && (
        <CheckBox label="Follow it: always keep the newest version" checked={follows} onChange={setFollows} />
      )}
      {open && <TorrentFiles preview={preview} disabled={follows} onAdded={showAdded} />}
    </Dialog>
  );
}
