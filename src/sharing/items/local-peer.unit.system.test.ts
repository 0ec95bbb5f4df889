import { peerControlConformance } from '../base/peer-control.conformance.ts';

peerControlConformance('A peer in this process', async (peer) => peer);
