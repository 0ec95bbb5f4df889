// The previews that belong to no page. A correction replaces the item whose button has opened it, and an upload may end
// while the user is elsewhere.

import { signal } from '@preact/signals';
import type { PreviewRequestBody } from '../../../../src/api/peer/preview-schemas.ts';

export interface PreviewQuestion {
  readonly title: string;
  readonly request: PreviewRequestBody;
  /** Only for an upload, whose path has no name yet. */
  readonly uploadName?: string;
  /** An upload that the user has confirmed is still to be sent by the caller. */
  readonly onClose: (isConfirmed: boolean) => void;
}

/** The first one is on the screen. */
export const openPreviews = signal<readonly PreviewQuestion[]>([]);

/** Resolves when the dialog closes, with true if the user has confirmed it. */
export function showPreview(question: Omit<PreviewQuestion, 'onClose'>): Promise<boolean> {
  return new Promise((resolve) => {
    const onClose = (isConfirmed: boolean) => {
      openPreviews.value = openPreviews.value.filter((each) => each.onClose !== onClose);
      resolve(isConfirmed);
    };
    openPreviews.value = [...openPreviews.value, { ...question, onClose }];
  });
}
