// Runs bittorrent-tracker (npm) on loopback, for UDP and HTTP or for WebSocket, and prints {"event":"listening","clientPort":N,"pid":N}.
// Imports only the server: the package's main entry also loads the client, which needs native modules.
import Server from 'bittorrent-tracker/server';

const port = Number(process.argv[2]);
const ws = process.argv[3] === 'websocket';
const server = new Server({ udp: !ws, http: !ws, ws, stats: false });
server.on('error', (error) => {
  console.error(error);
  process.exit(1);
});
// Ignore warnings about malformed requests: the load counts requests without an answer.
server.on('warning', () => {});
server.listen(port, { http: '127.0.0.1', udp: '127.0.0.1', udp6: '::1' }, () => {
  console.log(JSON.stringify({ event: 'listening', clientPort: port, pid: process.pid }));
});
