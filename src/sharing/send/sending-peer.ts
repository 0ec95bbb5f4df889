import type { Discovery } from '../../peer/discovery/discovery.ts';
import type { PathParts } from '../entries/path-parts.ts';
import type { MachineDiscovery } from '../machines/meetings/meeting.ts';
import type { Paths } from '../paths/paths.ts';

/** The parts of a `Peer` that send and receive contents. */
export interface SendingPeer extends Pick<PathParts, 'scope' | 'manager' | 'contents' | 'versions' | 'keys'> {
  readonly port: number;
  readonly paths: Paths;
  readonly discovery: Discovery;
  readonly machineDiscovery: MachineDiscovery;
}
