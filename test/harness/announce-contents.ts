import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { parseReply } from '../../src/bittorrent/bep15.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { UdpClient } from './udp-client.ts';

const HOST = '127.0.0.1';
/** Maximum number of announces in flight. */
const WINDOW = 200;
/** Get a new connection ID after this many, because the tracker accepts one only for two minutes. */
const CONTENTS_PER_ID = 20_000;

export interface NamedContent {
  readonly infoHash: Uint8Array;
  readonly name: string;
  /** Size in bytes. */
  readonly size: number;
}

/** Announces one seeder for each content by UDP, once, as fast as the tracker acknowledges them. Resolves when all are acknowledged. */
export async function announceContents(clientPort: number, contents: readonly NamedContent[]): Promise<void> {
  await using client = await UdpClient.open(HOST, clientPort);
  await using socket = createSocket({ type: 'udp4', recvBufferSize: 1 << 20 });
  socket.bind(0, HOST);
  await once(socket, 'listening');
  let connectionId = 0n;
  let [next, end, acknowledged] = [0, 0, 0];
  const fill = () => {
    for (; next < end && next < acknowledged + WINDOW; next++) {
      const { infoHash, name, size } = contents[next];
      const urlData = `/announce?name=${encodeURIComponent(name)}&size=${size}`;
      socket.send(
        client.encodeAnnounce({ connectionId, infoHash, left: 0n, numWant: 0, port: 6881, urlData }, next),
        clientPort,
        HOST,
      );
    }
  };
  socket.on('message', (datagram) => {
    if (parseReply(datagram, 4).action === 'announce') acknowledged++;
    fill();
  });
  while (end < contents.length) {
    connectionId = await client.connect();
    end = Math.min(end + CONTENTS_PER_ID, contents.length);
    fill();
    await waitFor(`${end} announces to be acknowledged`, () => acknowledged === end);
  }
}
