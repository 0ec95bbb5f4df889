import type { Discovery } from '../discovery/discovery.ts';
import type { PathParts } from '../paths/path-parts.ts';
import type { Paths } from '../paths/paths.ts';

/** The parts of a `Peer` that send and receive contents. */
export interface SendingPeer extends Pick<PathParts, 'scope' | 'manager' | 'contents' | 'keys'> {
  readonly port: number;
  readonly paths: Paths;
  readonly discovery: Discovery;
}
