// Uploads what the user drops on any of these pages, or chooses on the page "Share" or for a machine.

import { signal } from '@preact/signals';
import type { NearbyMachineView } from '../../../../src/api/peer/machine-schemas.ts';
import type { ShareView } from '../../../../src/api/peer/peer-schemas.ts';
import { toast, toastError } from '../../components/toasts.tsx';
import { navigate, path } from '../../routing/router.ts';
import { upload, uploadFolder } from '../peer-actions.ts';
import { type Dropped, type DroppedFolder, readDropped } from './dropped-files.ts';
import { UploadQueue } from './upload-queue.ts';

/** The folder that is being uploaded now, and how many of its files have arrived. */
export const sentFolder = signal<{ readonly folder: DroppedFolder; readonly done: number } | undefined>(undefined);
/** Whether the user drags something over the page. */
export const isDragging = signal(false);

/** Whether the page shows machines to drop files on. A drop that misses them must not make a private file public. */
export const showsMachines = signal(false);

/** A file or folder on its way to one machine. */
export interface Sending {
  readonly id: number;
  readonly name: string;
  readonly machine: NearbyMachineView;
  /** Undefined until the peer has the upload. */
  readonly share?: ShareView;
}

/** Oldest first. Each asks the peer about its progress, so only the last ones stay in the list. The others are still sent. */
export const sendings = signal<readonly Sending[]>([]);
const MAX_SENDINGS = 20;
let lastSending = 0;

interface Upload {
  readonly dropped: Dropped;
  /** Gets it privately. Without one, it is shared with everybody. */
  readonly machine: NearbyMachineView | undefined;
}

/** Uploads continue when the user goes to another page of this site. */
export const uploads = new UploadQueue<Upload>(async ({ dropped, machine }) => {
  const id = ++lastSending;
  if (machine) sendings.value = [...sendings.value, { id, name: dropped.name, machine }].slice(-MAX_SENDINGS);
  try {
    const share = await uploadEither(dropped, machine?.host);
    sendings.value = sendings.value.map((each) => (each.id === id ? { ...each, share } : each));
  } catch (error) {
    forgetSending(id);
    toastError(error);
  }
  sentFolder.value = undefined;
});

function uploadEither(dropped: Dropped, to: string | undefined): Promise<ShareView> {
  if (dropped instanceof File) return upload(dropped, to);
  return uploadFolder(dropped, to, (done) => {
    sentFolder.value = { folder: dropped, done };
  });
}

export function addUploads(items: readonly Dropped[], machine?: NearbyMachineView): void {
  const refused = uploads.add(items.map((dropped) => ({ dropped, machine })));
  if (refused > 0) toast(`Too many files: ${refused} not added. Add the rest when these are done`, 'danger');
}

export function forgetSending(id: number): void {
  sendings.value = sendings.value.filter((each) => each.id !== id);
}

export function hasFiles({ dataTransfer }: DragEvent): boolean {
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
    if (showsMachines.value) {
      toast('Nothing was sent. Drop it on a machine that takes files, or on the page “Share” for everybody', 'danger');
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
