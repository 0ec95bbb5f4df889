import type { PeerEndpoint } from '../../bittorrent/magnet.ts';
import type { SigningKey } from '../../runtime/ed25519.ts';
import type { PskTls } from '../base/encryption/psk-tls.ts';
import type { SentKeys } from '../base/encryption/sent-keys.ts';
import type { GetOptions } from '../content/get-options.ts';
import type { PeerContent } from '../content/peer-content.ts';
import type { WantedContent } from '../content/wanted-content.ts';
import type { Updates } from '../paths/update/updates.ts';

/** The part of a peer that sends and receives contents. `Peer` implements and documents it. */
export interface SendingPeer {
  readonly port: number;
  readonly contents: readonly PeerContent[];
  readonly pskTls: PskTls;
  readonly sentKeys: SentKeys<PeerContent>;
  readonly updates: Pick<Updates, 'start' | 'cancel'>;
  content(sha1: string): PeerContent | undefined;
  get(wanted: WantedContent, options: GetOptions): Promise<PeerContent>;
  admit(endpoint: PeerEndpoint): void;
  signerOf(content: PeerContent): SigningKey | undefined;
}
