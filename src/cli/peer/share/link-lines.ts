import type { LinkView } from '../../../api/peer/links/link-schemas.ts';
import type { SharedContent } from '../../../sharing/base/peer-control.ts';
import { printQrCode } from '../../terminal/qr-code.ts';
import type { TransferView } from '../view/transfer-view.ts';

/** Prints a link with its QR code, and what must be true for it to work. */
export function printLink({ id, sha1 }: SharedContent, link: LinkView, view: TransferView): void {
  const { url, otherUrls, port, isLocal } = link;
  view.say([`  link     ${url}`, ...otherUrls.map((other) => `       or  ${other}`)], {
    event: 'link',
    id,
    sha1,
    ...link,
  });
  view.picture(() => printQrCode(url));
  if (isLocal)
    view.warn('only this machine can open the link: the peer has no network, or a loopback address as --host');
  else view.hint(`Anybody with this link can download it. A firewall on this machine must admit TCP port ${port}.`);
}
