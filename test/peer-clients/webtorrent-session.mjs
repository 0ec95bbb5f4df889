// WebTorrent (npm) with any number of torrents, for tests: node webtorrent-session.mjs PORT SECURE
//
// SECURE is its option `secure`: 1 is its default, 2 accepts only encrypted connections.
//
// Reads JSON objects from stdin, one on each line: {"source": FILE or LINK, "folder": FOLDER}. Prints {"event": "ready"} when it
// accepts them, and {"event": "complete", "sha1": HEX} for each complete torrent. Exits at the end of stdin.
import { flushCompileCache } from 'node:module';
import { createInterface } from 'node:readline';
import { WebTorrent } from '../../bench/rivals/load-webtorrent.mjs';

// The test kills this process, so it would save nothing at its exit.
flushCompileCache();

const [port, secure] = process.argv.slice(2).map(Number);
const say = (line) => console.log(JSON.stringify(line));
const client = new WebTorrent({ torrentPort: port, secure });
client.on('error', (error) => {
  console.error(error);
  process.exit(1);
});
say({ event: 'ready' });
for await (const line of createInterface({ input: process.stdin })) {
  const { source, folder } = JSON.parse(line);
  const torrent = client.add(source, { path: folder });
  torrent.on('done', () => say({ event: 'complete', sha1: torrent.infoHash }));
}
process.exit();
