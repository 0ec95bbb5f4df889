// What `get` says about a file from a URL, besides its progress.

import type { CompleteContent, ContentStatus } from '../../../sharing/base/peer-control.ts';
import type { LocalPeer } from '../../../sharing/items/local-peer.ts';
import { formatCommand } from '../../terminal/format-command.ts';
import type { TransferView } from '../view/transfer-view.ts';
import type { UrlOptions } from './url-options.ts';

/** Shows the statuses of one download, and prints each note and each fetching machine once. */
export class UrlReporter {
  readonly #view: TransferView;
  readonly #fetchers = new Set<string>();
  #notes = 0;

  constructor(view: TransferView) {
    this.#view = view;
  }

  /** Ignores a content that is not from a URL. */
  readonly update = (status: ContentStatus): void => {
    if (status.web) this.#view.showFile(status);
    this.tell(status);
  };

  /** Like `update`, but it shows no progress. */
  tell({ id, name, web }: ContentStatus): void {
    if (!web) return;
    const { id: sha1, notes, fetcher } = web;
    for (const message of notes.slice(this.#notes)) {
      this.#view.warn(`${name}: ${message}`);
      this.#view.say([], { event: 'note', id, sha1, name, message });
    }
    this.#notes = notes.length;
    if (!fetcher || this.#fetchers.has(fetcher.name)) return;
    this.#fetchers.add(fetcher.name);
    const lines = this.#view.isDrawing ? [] : [`${fetcher.name} fetches ${name} for this network; waiting for it`];
    this.#view.say(lines, { event: 'fetcher', id, sha1, name, machine: fetcher.name });
  }
}

/** Says how the other machines can get a shared file without fetching it again. */
export function tellOthersHow(
  { web, name }: CompleteContent,
  url: string,
  options: UrlOptions & { readonly seed?: boolean; readonly name?: string | undefined },
  view: TransferView,
): void {
  if (!web?.isShared || web.digestFrom !== 'download') return;
  const added = ['--sha256', web.sha256!, '--share'];
  const isShownWhole = options.headers === undefined && URL.parse(url)?.href === web.url;
  if (isShownWhole) {
    const named = options.name === undefined ? [] : ['--name', options.name];
    view.hint(`To check ${name}, and to fetch it only once for this network, run on the other machines:`);
    view.hint(`  ${formatCommand(['swarmkeeper', 'get', web.url, ...added, ...named])}`);
  } else view.hint(`To get ${name} from this network, add on the other machines: ${added.join(' ')}`);
  if (options.seed) return;
  view.hint(
    'This command ends now, so one of them will fetch it again. To share this copy, run that command here too.',
  );
}

/** For a command that would exit now. Ctrl-C ends the stay, and is no failure. */
export async function serveWaiting(peer: LocalPeer, view: TransferView, signal: AbortSignal): Promise<void> {
  const tell = (name: string, machines: number) =>
    view.say([`Other machines wait for ${name}; serving them before the exit. Ctrl-C stops that`], {
      event: 'serving',
      name,
      machines,
    });
  await peer.serveWaiting(tell, signal).catch((error) => {
    if (!signal.aborted) throw error;
  });
}
