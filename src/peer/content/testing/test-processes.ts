import { readFileSync } from 'node:fs';
import { DownloadManager } from '../download-manager.ts';

// A peer in a separate process, for tests that kill it: `node test-processes.ts FOLDER TORRENT PORT`. It downloads into FOLDER
// from 127.0.0.1:PORT and prints its events as lines of JSON.

const [, , folder, torrent, port] = process.argv;
const manager = new DownloadManager({ dataFolder: folder });
const download = await manager.add({ metainfo: readFileSync(torrent), folder });
await download.settled();
console.log(JSON.stringify({ event: 'settled', have: [...download.have] }));
download.on((event) => {
  const received = download.connections.downMeter.total;
  if (event.type === 'piece') console.log(JSON.stringify({ event: 'piece', piece: event.piece, received }));
  if (event.type === 'done') void end();
});
manager.contents.get(download.sha1)!.addPeers([{ host: '127.0.0.1', port: Number(port) }]);
if (download.state === 'seeding') await end();

async function end(): Promise<void> {
  const received = download.connections.downMeter.total;
  await manager.close();
  console.log(JSON.stringify({ event: 'done', received }));
}
