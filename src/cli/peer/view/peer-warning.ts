import { formatEndpoint } from '../../../bittorrent/magnet.ts';
import type { RenamedPath } from '../../../sharing/items/local-content.ts';
import type { PeerNotice } from '../../../sharing/items/local-peer.ts';
import { shownPath } from '../../terminal/output.ts';

/** More lines about changed names would push everything else off the screen. */
const MAX_RENAMED_TOLD = 20;

/** Something that the user must be warned of: a text for people, and an object for `--json`. */
export interface PeerWarning {
  readonly text: string;
  readonly json: { readonly event: string } & Record<string, unknown>;
}

/**
 * Returns how every command that runs a peer reports a tracker's warning, or a change of the cluster or the network.
 * Returns undefined for other events.
 */
export function warningOf(event: PeerNotice): PeerWarning | undefined {
  if (event.type === 'tracker warning') {
    const { sha1, name = sha1, message } = event;
    return { text: `${name}: the tracker warns: ${message}`, json: { event: 'tracker-warning', sha1, message } };
  }
  if (
    event.type === 'blocked' ||
    event.type === 'mdns-blocked' ||
    event.type === 'namesake' ||
    event.type === 'outdone'
  ) {
    const { type, ...fields } = event;
    return { text: event.message, json: { event: type, ...fields } };
  }
  if (!('cluster' in event)) return undefined;
  const { type, tracker, cluster, message } = event;
  return { text: message, json: { event: type.replace(' ', '-'), tracker: formatEndpoint(tracker), cluster, message } };
}

/** Returns the warning about names that the disk cannot store. */
export function renamedLines(files: readonly RenamedPath[]): [string, ...string[]] {
  const lines = files.slice(0, MAX_RENAMED_TOLD).map(({ from, path }) => `  ${from} -> ${shownPath(path)}`);
  if (files.length > lines.length) lines.push(`  and ${files.length - lines.length} more; --json lists all`);
  return ['these names cannot be stored here, so they are changed:', ...lines];
}
