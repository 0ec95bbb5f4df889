import { Button } from '../../components/button.tsx';
import { Dialog } from '../../components/dialog.tsx';
import { DropZone } from '../share/drop-zone.tsx';
import { OwnFiles } from '../share/own-files.tsx';

export interface Destination {
  /** A machine's address, a label, or `all`. */
  readonly to: string;
  readonly name: string;
  /** Says who gets the files. */
  readonly about: string;
}

/** Lets the user choose what to send privately. The choice sends it. */
export function SendDialog({
  destination: { to, name, about },
  onClose,
}: {
  destination: Destination;
  onClose: () => void;
}) {
  return (
    <Dialog open title={`Send to ${name}`} onClose={onClose} actions={<Button onClick={onClose}>Cancel</Button>}>
      <p class="soft">{about}</p>
      <DropZone to={to} onBegun={onClose} />
      <h3>Send without copying</h3>
      <p class="soft">
        Only what you send from here can be corrected: send it again. Each upload above arrives as a new copy.
      </p>
      <div class="send-own">
        <OwnFiles audience={{ to: [to] }} onBegun={onClose} />
      </div>
    </Dialog>
  );
}
