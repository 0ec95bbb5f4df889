import type { ComponentChildren } from 'preact';
import { useEffect, useId, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { Banner } from './banner.tsx';
import { Button } from './button.tsx';

interface DialogProps {
  readonly title: string;
  readonly onClose: () => void;
  readonly children: ComponentChildren;
  /** Buttons, with the most important one last. */
  readonly actions: ComponentChildren;
}

/** A native dialog: the browser keeps the focus inside, closes the dialog on Escape and restores the focus afterwards. */
export function Dialog({ open, ...props }: DialogProps & { readonly open: boolean }) {
  return open ? <OpenDialog {...props} /> : null;
}

function OpenDialog({ title, onClose, children, actions }: DialogProps) {
  const dialog = useRef<HTMLDialogElement>(null);
  const heading = useId();
  useLayoutEffect(() => {
    const element = dialog.current!;
    element.showModal();
    // Close the dialog before it is removed from the page; otherwise the browser does not restore the focus.
    return () => element.close();
  }, []);
  // That fires the event too, which must not close a dialog that has taken this one's place.
  const onClosed = () => dialog.current?.isConnected && onClose();
  return (
    <dialog ref={dialog} class="dialog" aria-labelledby={heading} onClose={onClosed}>
      <h2 id={heading}>{title}</h2>
      <div class="dialog-body">{children}</div>
      <div class="dialog-actions">{actions}</div>
    </dialog>
  );
}

/** Asks for confirmation. If `onConfirm` fails, the dialog stays open and shows the reason. */
export function ConfirmDialog(props: {
  open: boolean;
  title: string;
  /** Text of the button, a verb. */
  confirm: string;
  danger?: boolean;
  /** The user has to enter something first. */
  disabled?: boolean;
  onConfirm: () => Promise<void>;
  onClose: () => void;
  children: ComponentChildren;
}) {
  const { open, title, confirm, danger = false, disabled = false, onConfirm, onClose, children } = props;
  const [busy, setBusy] = useState(false);
  const [failure, setFailure] = useState<string>();
  useEffect(() => {
    if (open) setFailure(undefined);
  }, [open]);
  const run = async () => {
    setBusy(true);
    setFailure(undefined);
    try {
      await onConfirm();
      onClose();
    } catch (error) {
      setFailure(error instanceof Error ? error.message : String(error));
    } finally {
      setBusy(false);
    }
  };
  return (
    <Dialog
      open={open}
      title={title}
      onClose={onClose}
      actions={
        <>
          <Button onClick={onClose}>Cancel</Button>
          <Button variant={danger ? 'danger' : 'primary'} busy={busy} disabled={disabled} onClick={run}>
            {confirm}
          </Button>
        </>
      }
    >
      {children}
      {failure !== undefined && <Banner tone="danger" title={failure} />}
    </Dialog>
  );
}
