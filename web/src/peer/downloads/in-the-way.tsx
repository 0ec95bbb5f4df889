import { useLayoutEffect, useState } from 'preact/hooks';
import type { PeerContentView } from '../../../../src/api/peer/peer-schemas.ts';
import { Banner } from '../../components/banner.tsx';
import { Button } from '../../components/button.tsx';
import { ConfirmDialog } from '../../components/dialog.tsx';
import { TextField } from '../../components/field.tsx';
import { FolderField } from '../folders/folder-field.tsx';
import { resumeWith } from '../peer-actions.ts';
import { isReceived } from './content-words.ts';
import { PathList } from './path-list.tsx';

type Asking = 'replace' | 'elsewhere' | undefined;

/** Shown if a file or folder of the user exists where the download should go. Nothing was overwritten: the user decides. */
export function InTheWay({ content }: { content: PeerContentView }) {
  const { sha1, reason, reasonCode, filesInTheWay = [] } = content;
  const areSeveral = filesInTheWay.length > 1;
  const [asking, setAsking] = useState<Asking>();
  const close = () => setAsking(undefined);
  return (
    <>
      <Banner
        tone="warning"
        title={areSeveral ? 'Files of yours are in the way' : 'A file or folder of yours is in the way'}
        actions={
          <>
            {/* A received item has a place of its own, so a file in its way is the user's work on it. */}
            {reasonCode === 'FILE_EXISTS' && !isReceived(content) && (
              <Button size="small" onClick={() => setAsking('replace')}>
                {areSeveral ? 'Replace them' : 'Replace it'}
              </Button>
            )}
            <Button size="small" variant="primary" onClick={() => setAsking('elsewhere')}>
              Save elsewhere
            </Button>
          </>
        }
      >
        <bdi class="wrap">{reason}</bdi>
      </Banner>
      <ConfirmDialog
        open={asking === 'replace'}
        title="Replace your files?"
        confirm="Replace"
        danger
        onConfirm={() => resumeWith(sha1, { overwrite: true })}
        onClose={close}
      >
        <p>
          <bdi class="wrap">{reason}</bdi>
        </p>
        {areSeveral && <PathList paths={filesInTheWay} />}
        <p>
          The files of this download replace your files with the same names. All that you have written in them is lost.
          To keep them, cancel and choose “Save elsewhere”.
        </p>
      </ConfirmDialog>
      <Elsewhere open={asking === 'elsewhere'} content={content} onClose={close} />
    </>
  );
}

function Elsewhere({ open, content, onClose }: { open: boolean; content: PeerContentView; onClose: () => void }) {
  const { sha1, folder, savedAs, name } = content;
  const oldName = savedAs ?? name ?? '';
  const [newFolder, setFolder] = useState(folder);
  const [newName, setName] = useState('');
  // Not `useEffect`, which runs later and would replace what the user has already typed.
  useLayoutEffect(() => {
    if (!open) return;
    setFolder(folder);
    setName(oldName);
  }, [open]);
  const save = () =>
    resumeWith(sha1, {
      ...(newFolder !== folder && { folder: newFolder }),
      ...(newName !== savedAs && { saveAs: newName }),
    });
  return (
    <ConfirmDialog
      open={open}
      title="Save elsewhere"
      confirm="Download"
      disabled={newFolder === folder && (newName === '' || newName === oldName)}
      onConfirm={save}
      onClose={onClose}
    >
      <p>Choose another name or another folder. Your own files stay as they are.</p>
      <TextField label="Name" value={newName} onValue={setName} />
      <FolderField value={newFolder} onValue={setFolder} />
    </ConfirmDialog>
  );
}
