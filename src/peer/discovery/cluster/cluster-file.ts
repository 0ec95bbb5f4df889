import { readFileSync } from 'node:fs';
import { formatEndpoint, type PeerEndpoint } from '../../../bittorrent/magnet.ts';
import { isClusterName } from '../../../cluster/cluster-name.ts';
import { replaceFileSync } from '../../../runtime/files/replace-file.ts';
import type { LastCluster } from './cluster-sockets.ts';

/**
 * Remembers in a file which cluster is the peer's own, because a peer that resumes its contents must not announce them
 * to whichever cluster answers at its start. The name counts only in the same group. Without the file or with a damaged
 * one, none is remembered.
 */
export class ClusterFile implements LastCluster {
  readonly #path: string;
  readonly #group: string;
  #name: string | undefined;

  constructor(path: string, group: PeerEndpoint) {
    this.#path = path;
    this.#group = formatEndpoint(group);
    try {
      const { group: then, name } = JSON.parse(readFileSync(path, 'utf8'));
      if (then === this.#group && typeof name === 'string' && isClusterName(name)) this.#name = name;
    } catch {
      // The first cluster that answers becomes the peer's own.
    }
  }

  get name(): string | undefined {
    return this.#name;
  }

  remember(name: string): void {
    if (name === this.#name) return;
    try {
      replaceFileSync(this.#path, JSON.stringify({ group: this.#group, name }), { isSynced: false });
      this.#name = name;
    } catch {
      // If the folder cannot be written to, other errors say so.
    }
  }
}
