import { peerControlConformance } from './peer-control.conformance.ts';

peerControlConformance('A peer in this process', async (peer) => peer);
