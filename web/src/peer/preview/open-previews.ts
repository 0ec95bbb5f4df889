// The previews that belong to no page. A correction replaces the item whose button has opened it, and a drop may lead
// to another page.

import { signal } from '@preact/signals';
import type { PreviewRequestBody } from '../../../../src/api/peer/preview-schemas.ts';

export interface PreviewQuestion {
  readonly title: string;
  readonly request: PreviewRequestBody;
  /** For a content or a drop, which the preview cannot send itself. */
  readonly action?: PreviewAction;
  readonly onClose: (isConfirmed: boolean) => void;
}

export interface PreviewAction {
  /** True if it creates a link. Otherwise it shares or sends. */
  readonly isLink?: boolean;
  /** @param unticked the paths of the files to leave out @throws to keep the dialog open, with the reason */
  run(unticked: ReadonlySet<string>): Promise<unknown> | undefined;
}

/** The first one is on the screen. */
export const openPreviews = signal<readonly PreviewQuestion[]>([]);

export function showPreview(question: Omit<PreviewQuestion, 'onClose'>): void {
  const onClose = () => {
    openPreviews.value = openPreviews.value.filter((each) => each.onClose !== onClose);
  };
  openPreviews.value = [...openPreviews.value, { ...question, onClose }];
}
