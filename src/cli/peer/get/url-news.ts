// What `get` says about a file from a URL, besides its progress.

import type { LocalPeer } from '../../../peer/control/local-peer.ts';
import type { CompleteContent, ContentStatus } from '../../../peer/control/peer-control.ts';
import { hasSecrets, isWebUrl } from '../../../peer/control/torrent-path.ts';
import { formatCommand } from '../../terminal/format-command.ts';
import type { TransferView } from '../view/transfer-view.ts';
import type { UrlOptions } from './url-options.ts';

/** Shows the statuses of one download, and says each piece of news once. */
export class UrlNews {
  readonly #view: TransferView;
  readonly #fetchers = new Set<string>();
  /** True until the user is told. */
  #isPrivate: boolean;
  #notes = 0;

  constructor(view: TransferView, text: string, options: UrlOptions) {
    this.#isPrivate = isWebUrl(text) && hasCredentials(text, options) && !options.share;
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
    if (this.#isPrivate) {
      const why = 'its request has a query or credentials';
      const message = `it is not shared, because ${why}`;
      this.#view.say([`${name} is not shared, because ${why}.`], { event: 'note', id, sha1, name, message });
    }
    this.#isPrivate = false;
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

/** Says how the other machines can get a file without fetching it again. */
export function tellOthersHow(
  { web, name }: CompleteContent,
  url: string,
  options: UrlOptions & { readonly seed?: boolean; readonly name?: string | undefined },
  view: TransferView,
): void {
  if (!web) return;
  const digest = web.digestFrom === 'download' ? ['--sha256', web.sha256!] : [];
  const named = options.name === undefined ? [] : ['--name', options.name];
  if (hasCredentials(url, options) && !options.share) {
    view.hint(`To fetch ${name} only once for this network, add on every machine: ${[...digest, '--share'].join(' ')}`);
    return;
  }
  if (digest.length > 0 && hasCredentials(url, options)) {
    view.hint(`To get ${name} from this network, add on the other machines: ${digest.join(' ')} --share`);
  } else if (digest.length > 0) {
    view.hint(`To check ${name}, and to fetch it only once for this network, run on the other machines:`);
    view.hint(`  ${formatCommand(['swarmkeeper', 'get', web.url + new URL(url).search, ...digest, ...named])}`);
  }
  if (web.isShared && options.seed && !keepsSharing(url, options)) {
    view.hint(`To keep sharing ${name} until Ctrl-C, add --share.`);
  } else if (digest.length > 0 && web.isShared && !options.seed) {
    view.hint(
      'This command ends now, so one of them will fetch it again. To share this copy, run that command here too.',
    );
  }
}

/** `get` has always exited after a URL with a query, and scripts rely on that. */
export function keepsSharing(url: string, { share }: UrlOptions): boolean {
  return share === true || new URL(url).search === '';
}

function hasCredentials(url: string, { headers }: UrlOptions): boolean {
  return headers !== undefined || (URL.canParse(url) && hasSecrets(url));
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
