import { pagesAddress } from '../../../api/access/local-token.ts';
import { findPeer, type RunningPeer } from '../../../api/peer/client/find-peer.ts';
import type { PeerNote } from '../../../api/peer/client/peer-note.ts';
import { shortFingerprint } from '../../../sharing/base/data-folder/saved-settings.ts';
import { KEY_FLAG } from '../peer-settings.ts';

/** What commands say about the user's running peer. */
export interface PeerDescription {
  readonly pid: number;
  /** Of its pages. */
  readonly url: string;
  /** The name under which other machines see it. */
  readonly name: string;
  readonly labels: readonly string[];
  /** The start of the fingerprint of its key; null if it has none. */
  readonly key: string | null;
  /** What keeps it from using multicast DNS, if anything. */
  readonly networkNotice?: string;
}

/** Looks for the user's peer, whoever started it. @throws as `findPeer` */
export async function describeRunningPeer(data: string | undefined): Promise<PeerDescription | undefined> {
  const running = await findPeer(data);
  return running && (await describeAndClose(running));
}

export async function describeAndClose({ peer, note }: RunningPeer): Promise<PeerDescription> {
  const networkNotice = await peer.networkNotice().finally(() => peer.close());
  return { ...describePeer(note), ...(networkNotice && { networkNotice }) };
}

export function describePeer({ pid, port, token, machine, settings }: PeerNote): PeerDescription {
  return {
    pid,
    url: pagesAddress(`http://127.0.0.1:${port}/`, token),
    name: machine.name,
    labels: machine.labels,
    key: settings[KEY_FLAG] ? shortFingerprint(settings[KEY_FLAG]) : null,
  };
}

export function peerLines(peer: PeerDescription): string[] {
  const warnings = peer.networkNotice ? [`Warning: ${peer.networkNotice}`] : [];
  return [
    `Your peer is running (process ${peer.pid}).`,
    `Share and download: ${peer.url}`,
    ...identityLines(peer),
    ...warnings,
  ];
}

export function identityLines({ name, labels, key }: PeerDescription): string[] {
  return [
    `Machine name:       ${name}`,
    `Labels:             ${labels.join(', ') || 'none'}`,
    `Key:                ${key === null ? 'none, so it asks before it accepts files' : `fingerprint ${key}; it accepts files from its holders`}`,
  ];
}
