// `share` and `send` do the same work on either peer: one in their own process, or with --background the user's running
// peer. Only a command with its own peer stays afterwards, because that peer ends with it.

import type { CommandUnknownOpts } from '@commander-js/extra-typings';
import type { ConnectedPeer } from '../../api/peer/client/connected-peer.ts';
import type { MemberKey } from '../../cluster/transport/member-key.ts';
import type { LocalPeer } from '../../sharing/items/local-peer.ts';
import { stopSignal } from '../stop-signal.ts';
import { allOrReport, tellFailure } from './all-or-report.ts';
import { peerSettings } from './peer-settings.ts';
import type { SendOptions } from './send/send-options.ts';
import type { ShareOptions } from './share/share-options.ts';
import type { TransferView } from './view/transfer-view.ts';

/** Paths that the running peer is asked for at the same time. It hashes fewer, and refuses a thousand. */
const HANDED_OVER_TOGETHER = 8;

type EitherPeer =
  { readonly isOwn: true; readonly peer: LocalPeer } | { readonly isOwn: false; readonly peer: ConnectedPeer };

export type SourcePeer = EitherPeer & {
  /** The peer's port for other peers. */
  readonly port: number;
  /** See `SendOptions` of the peer. Only the running peer has earlier deliveries. */
  readonly keepOthers?: boolean;
  /** See `ShareOptions` of the peer. */
  readonly willOffer: boolean;
  /** See `ShareOptions` of the peer. A command with its own peer has `Retry` for that. */
  readonly leaveOutChanging?: boolean;
  /** The targets of `--to` that a delivery can reach. */
  readonly to: readonly string[];
  readonly view: TransferView;
  /** Both report Ctrl-C. */
  readonly signal: AbortSignal;
  readonly signalled: Promise<undefined>;
};

/** @throws as `withPeer`, `withBackgroundPeer` and `work` */
export async function withSourcePeer(
  options: ShareOptions | SendOptions,
  command: CommandUnknownOpts,
  key: MemberKey | null,
  work: (source: SourcePeer) => Promise<void>,
): Promise<void> {
  const signalled = stopSignal();
  const stop = new AbortController();
  const { signal } = stop;
  void signalled.then(() => stop.abort());
  const { to: named = [] } = options;
  const willOffer = named.length > 0;
  if (options.background) {
    const { withoutOwnMachine } = await import('./send/own-machine.ts');
    const { withBackgroundPeer } = await import('./running/background-peer.ts');
    const { warningOfReplaced } = await import('./send/replaced-deliveries.ts');
    return await withBackgroundPeer(
      { ...options, signal },
      peerSettings(command, key, 'given'),
      async (peer, view, port) => {
        const own = willOffer ? await peer.ownTargets(named) : [];
        const delivering = { keepOthers: true, willOffer, leaveOutChanging: willOffer };
        const source = { isOwn: false, peer, port, ...delivering, view, signal, signalled } as const;
        await withoutOwnMachine(named, own, (to) => warningOfReplaced(peer, view, to, () => work({ ...source, to })));
      },
    );
  }
  const { withPeer } = await import('./with-peer.ts');
  // Torrents are created anew each time, so the peer keeps nothing about them.
  await withPeer(options, { command: command.name(), keeps: 'nothing', downloads: '.', key }, (peer, view) =>
    work({ isOwn: true, peer, port: peer.port, willOffer, to: named, view, signal, signalled }),
  );
}

/** @returns the error of `allOrReport`, which the command throws after it has served the other paths */
export async function forEachPath(
  paths: readonly string[],
  { isOwn, view, signal }: SourcePeer,
  work: (path: string) => Promise<void>,
): Promise<Error | undefined> {
  const jobs = paths.map((path) => () => work(path));
  const report = (error: Error) => {
    if (!signal.aborted) tellFailure(error, view);
  };
  try {
    await allOrReport(jobs, report, isOwn ? jobs.length : HANDED_OVER_TOGETHER);
    return undefined;
  } catch (error) {
    return error as Error;
  }
}
