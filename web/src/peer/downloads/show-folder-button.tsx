import { useState } from 'preact/hooks';
import { send } from '../../api/api-client.ts';
import { Button, type ButtonProps } from '../../components/button.tsx';
import { toastError } from '../../components/toasts.tsx';
import { navigate } from '../../routing/router.ts';
import { IS_LOOPBACK } from '../loopback.ts';

/** The peer refuses other machines anyway, because the window would open on its own screen. */
export const CAN_SHOW_FOLDER = location.protocol === 'http:' && IS_LOOPBACK;

/** Opens an item in the file manager. If there is none, the page of the item has its files. */
export function ShowFolderButton({ id, ...button }: ButtonProps & { id: string }) {
  const [busy, setBusy] = useState(false);
  const open = async () => {
    setBusy(true);
    await send('POST', `/api/v1/contents/${id}/show-folder`).catch((error) => {
      toastError(error);
      navigate(`/downloads/${id}`);
    });
    setBusy(false);
  };
  return <Button {...button} icon="folder" busy={busy} onClick={open} />;
}
