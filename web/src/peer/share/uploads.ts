// Uploads what the user drops on any of these pages, or chooses on the page "Share" or for a machine.
// The user first confirms one preview for the whole drop. Files without a tick never leave the browser.

import { signal } from '@preact/signals';
import { useState } from 'preact/hooks';
import { MAX_TICKS } from '../../../../src/sharing/base/limits.ts';
import { toast, toastError } from '../../components/toasts.tsx';
import { navigate, path } from '../../routing/router.ts';
import { type UploadAudience, upload, uploadFolder } from '../peer-actions.ts';
import { showPreview } from '../preview/open-previews.ts';
import { type Dropped, type DroppedFolder, filesIn, readDropped, without } from './dropped-files.ts';
import { UploadQueue } from './upload-queue.ts';

/** The folder that is being uploaded now, and how many of its files have arrived. */
export const uploadedFolder = signal<
  { readonly folder: DroppedFolder; readonly to: string | undefined; readonly done: number } | undefined
>(undefined);
/** Whether the user drags something over the page. */
export const isDragging = signal(false);

interface Upload extends UploadAudience {
  readonly dropped: Dropped;
}

/** Uploads continue when the user goes to another page of this site. */
export const uploads = new UploadQueue<Upload>(async ({ dropped, ...audience }) => {
  const progress = (done: number) => {
    uploadedFolder.value = { folder: dropped as DroppedFolder, to: audience.to, done };
  };
  await (dropped instanceof File ? upload(dropped, audience) : uploadFolder(dropped, audience, progress)).catch(
    toastError,
  );
  uploadedFolder.value = undefined;
});

/** Uploads the files that the user confirms. */
export function addUploads(items: readonly Dropped[], audience: UploadAudience = {}): void {
  const { to } = audience;
  if (items.length === 0) return;
  const dropped = items.flatMap(filesIn);
  if (dropped.length === 0 || dropped.length > MAX_TICKS) {
    const why = dropped.length === 0 ? 'it has no files' : 'it has too many files. Choose it from your folders instead';
    toast(`Nothing was uploaded, because ${why}`, 'danger');
    return;
  }
  showPreview({
    title: to === undefined ? 'Share with everybody' : 'Send privately',
    request: { dropped, ...(to !== undefined && { to: [to] }) },
    action: {
      run: (unticked) =>
        void enqueue(
          items.flatMap((item) => without(item, unticked) ?? []),
          audience,
        ),
    },
  });
}

function enqueue(items: readonly Dropped[], audience: UploadAudience): void {
  const refused = uploads.add(items.map((dropped) => ({ dropped, ...audience })));
  if (refused > 0) toast(`Too many files: ${refused} not added. Add the rest when these are done`, 'danger');
}

/** Returns the handlers for an element that takes dropped files. */
export function useDropTarget(audience: UploadAudience, onDropped?: () => void) {
  const [isOver, setOver] = useState(false);
  const onDrop = (event: DragEvent) => {
    if (!hasFiles(event)) return;
    event.preventDefault();
    event.stopPropagation();
    isDragging.value = false;
    setOver(false);
    readDropped(event.dataTransfer!).then((items) => addUploads(items, audience), toastError);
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
    if (path.value === '/' || /^\/(?:downloads|contents)\//.test(path.value)) {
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
