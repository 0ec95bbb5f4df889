import { effect, signal } from '@preact/signals';
import { useState } from 'preact/hooks';
import type { Settings } from '../../../src/api/schemas.ts';
import { apiOrigin, getJson } from '../api/api-client.ts';
import { token } from '../api/token.ts';
import { Button, LinkButton } from '../components/button.tsx';
import { Dialog } from '../components/dialog.tsx';
import type { IconName } from '../components/icon.tsx';
import { cluster, connection } from '../live/cluster-live.ts';
import { addressOf } from '../live/member-address.ts';
import { Command } from './command.tsx';
import { userCommand } from './user-command.ts';

/** Where a peer daemon serves its pages by default. A loopback address always means the user's own machine. */
const PEER_PAGES = 'http://127.0.0.1:7070';

/** Address of the pages of the peer on the user's machine; undefined if the instance knows none, or has not replied yet. */
const peerPages = signal<string | undefined>(undefined);

/** Asks each instance that this page connects to for the address of the user's peer pages. Call this once, at startup. */
export function startPeerPages(): void {
  effect(() => {
    const origin = apiOrigin.value;
    // Only an administrator gets the address with the peer's token.
    if (token.value === '') peerPages.value = undefined;
    if (connection.value.state !== 'live' || connection.value.origin !== origin) return;
    const asking = new AbortController();
    getJson<Settings>('/api/v1/settings', asking.signal).then(
      (settings) => {
        peerPages.value = settings.peerPages ?? undefined;
      },
      // Keep the last known address. The connection status already shows what is wrong.
      () => {},
    );
    return () => asking.abort();
  });
}

/** Returns the address of a page of the user's peer; undefined if no peer is known. */
export function peerPage(path: string): string | undefined {
  if (peerPages.value === undefined) return undefined;
  const url = new URL(path, peerPages.value);
  // The hash may contain a token.
  url.hash = new URL(peerPages.value).hash;
  return url.href;
}

/**
 * Opens a page of the peer on the user's machine. The peer shares and downloads; an instance only tracks who has what. If no peer
 * is known, a dialog explains how to start one.
 */
export function PeerPagesButton(props: { label: string; icon: IconName; primary?: boolean; path: string }) {
  const { label, icon, primary = false, path } = props;
  const [open, setOpen] = useState(false);
  const close = () => setOpen(false);
  const variant = primary ? 'primary' : 'secondary';
  const href = peerPage(path);
  if (href !== undefined) {
    return (
      <LinkButton icon={icon} variant={variant} href={href}>
        {label}
      </LinkButton>
    );
  }
  const { members, self } = cluster.value!;
  const tracker = addressOf(members.find(({ id }) => id === self) ?? { address: '', clientPort: 0 });
  const command = userCommand(cluster.value!, ['peer', ...(tracker === undefined ? [] : ['--tracker', tracker])]);
  return (
    <>
      <Button icon={icon} variant={variant} onClick={() => setOpen(true)}>
        {label}
      </Button>
      <Dialog
        open={open}
        title={label}
        onClose={close}
        actions={
          <>
            <Button onClick={close}>Cancel</Button>
            <LinkButton variant="primary" href={`${PEER_PAGES}${path}`}>
              Open the peer pages
            </LinkButton>
          </>
        }
      >
        <p>
          Files are shared and downloaded by a peer: a program on your own machine, with its own pages. If it is not
          running yet, start it first:
        </p>
        <Command text={command} />
      </Dialog>
    </>
  );
}
