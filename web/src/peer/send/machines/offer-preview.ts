import type { PeerContentView } from '../../../../../src/api/peer/peer-schemas.ts';
import { offerTo } from '../../peer-actions.ts';
import { showPreview } from '../../preview/open-previews.ts';

/** Offers a content once the user has confirmed its preview. @param to names, labels, addresses or `all` */
export function previewOffer(title: string, content: PeerContentView, to: readonly string[]): void {
  showPreview({ title, request: { content: content.sha1, to: [...to] }, action: { run: () => offerTo(content, to) } });
}
