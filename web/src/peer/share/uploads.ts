// Uploads what the user drops on any of these pages, or chooses on the page "Share" or for a machine.
// A folder for other machines is uploaded first, so that the peer can list it. It is sent once the user confirms that list.

import { signal } from '@preact/signals';
import { useState } from 'preact/hooks';
import { toast, toastError } from '../../components/toasts.tsx';
import { navigate, path } from '../../routing/router.ts';
import { upload, uploadFolder } from '../peer-actions.ts';
import { showPreview } from '../preview/open-previews.ts';
import { type Dropped, type DroppedFolder, readDropped } from './dropped-files.ts';
import { UploadQueue } from './upload-queue.ts';

/** The folder that is being uploaded now, and how many of its files have arrived. */
export const uploadedFolder = signal<
  { readonly folder: DroppedFolder; readonly to: string | undefined; readonly done: number } | undefined
>(undefined);
/** Whether the user drags something over the page. */
export const isDragging = signal(false);

interface Upload {
  readonly dropped: Dropped;
  /** The target that gets it privately. Without one, it is shared with everybody. */
  readonly to: string | undefined;
}

/** Uploads continue when the user goes to another page of this site. */
export const uploads = new UploadQueue<Upload>(async ({ dropped, to }) => {
  const progress = (done: number) => {
    uploadedFolder.value = { folder: dropped as DroppedFolder, to, done };
  };
  const confirm = async (id: string) =>
    to === undefined ||
    (await showPreview({ title: 'Send a folder', request: { upload: id, to: [to] }, uploadName: dropped.name }));
  await (dropped instanceof File ? upload(dropped, to) : uploadFolder(dropped, to, progress, confirm)).catch(
    toastError,
  );
  uploadedFolder.value = undefined;
});

export function addUploads(items: readonly Dropped[], to?: string): void {
  const refused = uploads.add(items.map((dropped) => ({ dropped, to })));
  if (refused > 0) toast(`Too many files: ${refused} not added. Add the rest when these are done`, 'danger');
}

/** Returns the handlers for an element that takes dropped files. @param to as in `Upload` */
export function useDropTarget(to: string | undefined, onDropped?: () => void) {
  const [isOver, setOver] = useState(false);
  const onDrop = (event: DragEvent) => {
    if (!hasFiles(event)) return;
    event.preventDefault();
    event.stopPropagation();
    isDragging.value = false;
    setOver(false);
    readDropped(event.dataTransfer!).then((items) => addUploads(items, to), toastError);
    onDropped?.();
  };
  const onDragOver = (event: DragEvent) => setOver(hasFiles(event));
  return { isOver, handlers: { onDragOver, onDragLeave: () => setOver(false), onDrop } };
}

function hasFiles({ dataTransfer }: DragEvent): boolean {
  return dataTransfer?.types.includes('Files') ?? false;
}

/** Accepts files and folders on every page. Call it once, at startup. */
export function acceptDrops(): void {
  addEventListener('dragover', (event) => {
    if (!hasFiles(event)) return;
    event.preventDefault();
    isDragging.value = true;
  });
  addEventListener('dragleave', ({ relatedTarget }) => {
    // It also moves from one element of the page to another.
    if (relatedTarget === null) isDragging.value = false;
  });
  addEventListener('drop', (event) => {
    if (!event.dataTransfer || !hasFiles(event)) return;
    event.preventDefault();
    isDragging.value = false;
    if (path.value === '/settings') return toast('Nothing was shared. To use a key file, press “Load a key”', 'danger');
    // These pages show machines or private contents. A drop that misses its machine must not make a file public.
    if (path.value === '/' || path.value.startsWith('/downloads/')) {
      toast('Nothing was sent. Drop it on a machine nearby, or on the page “Share” to make it public', 'danger');
      return;
    }
    readDropped(event.dataTransfer).then(addUploads, toastError);
    if (path.value !== '/share') navigate('/share');
  });
  // Ask before the user closes the page during an upload, because the remaining files would not be shared.
  addEventListener('beforeunload', (event) => {
    if (uploads.isBusy) event.preventDefault();
  });
}
