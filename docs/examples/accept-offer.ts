// node accept-offer.ts '1234 5678'
/// <reference types="node" />
import { connectPeer } from 'swarmkeeper';

const [code] = process.argv.slice(2);
if (!code) throw new Error("usage: node accept-offer.ts '1234 5678'");

await using peer = await connectPeer();
const offer = (await peer.offers()).find((each) => each.code === code);
if (!offer) throw new Error(`no waiting offer has the code ${code}`);
const download = await peer.acceptOffer(offer);
const { path } = await download.completed({ timeoutMs: 60_000 });
console.log(`saved as ${path}`);
