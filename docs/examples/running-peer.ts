// node running-peer.ts
/// <reference types="node" />
import { connectPeer } from 'swarmkeeper';

await using peer = await connectPeer();
for (const { name, state } of await peer.list()) console.log(`${name}: ${state}`);
