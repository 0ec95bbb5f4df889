// node publish-release.ts URL PATH
/// <reference types="node" />
import { connectPeer, openCatalogue } from 'swarmkeeper';

const [url, path] = process.argv.slice(2);
if (!url || !path) throw new Error('usage: node publish-release.ts URL PATH');

// Your own instance on this machine needs no token.
const catalogue = await openCatalogue({ url, adminToken: process.env.SWARMKEEPER_ADMIN_TOKEN });
await using peer = await connectPeer();
const { torrent, behind } = await catalogue.publishPath(path, peer);
if (behind.length > 0) throw new Error(`not yet served by ${behind.join(', ')}`);
console.log(torrent.magnet);
