// Sends privately, in two steps: the user chooses a file or folder, and then confirms its preview.

import { useState } from 'preact/hooks';
import { Button } from '../../../components/button.tsx';
import { Dialog } from '../../../components/dialog.tsx';
import { onlyReceives } from '../../classroom/hand-ins/received-items.ts';
import { peer } from '../../live/peer-live.ts';
import { PreviewDialog } from '../../preview/preview-dialog.tsx';
import { FilePicker } from '../../share/file-picker.tsx';

export interface Destination {
  /** A machine's address, a label, or `all`. */
  readonly to: string;
  readonly name: string;
  /** Says who gets the files. */
  readonly about: string;
}

interface SendDialogProps {
  readonly destination: Destination;
  /** The absolute folder to open. By default, a pupil starts at the files that the destination has sent. */
  readonly startIn?: string | undefined;
  /** The ID of the received item that the files answer. */
  readonly answerTo?: string | undefined;
  readonly onSent?: () => void;
  readonly onClose: () => void;
}

export function SendDialog({ destination, startIn, answerTo, onSent, onClose }: SendDialogProps) {
  const { to, name, about } = destination;
  const [folder, setFolder] = useState(() => startIn ?? (onlyReceives.value ? folderOfFilesFrom(name) : undefined));
  const [path, setPath] = useState<string>();
  const title = `Send to ${name}`;
  if (path === undefined) {
    return (
      <Dialog open title={title} onClose={onClose} actions={<Button onClick={onClose}>Cancel</Button>}>
        <p class="soft">{about}</p>
        <FilePicker to={to} answerTo={answerTo} startIn={folder} onChoose={setPath} onUpload={onClose} />
      </Dialog>
    );
  }
  const back = () => {
    setFolder(path.replace(/[^\\/]+[\\/]*$/, ''));
    setPath(undefined);
  };
  const close = (isSent: boolean) => {
    onClose();
    if (isSent) onSent?.();
  };
  return <PreviewDialog title={title} request={{ path, to: [to], answerTo }} onBack={back} onClose={close} />;
}

function folderOfFilesFrom(machine: string): string | undefined {
  const items = peer.contents.peek().map((each) => each.peek());
  return items.find(({ sentBy, isShared }) => sentBy === machine && !isShared)?.folder;
}
