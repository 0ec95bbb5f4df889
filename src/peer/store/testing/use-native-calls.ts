import assert from 'node:assert/strict';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { closeSync, openSync, readFileSync } from 'node:fs';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { join } from 'node:path';
import { writeEndpoint } from '../../../net/linux/socket-address.ts';
import { hasNativeSockets, loadNative } from '../../../net/platform.ts';
import { isOwnConnection } from '../../../net/tcp/connection-owner.ts';
import { ENDPOINT_BYTES } from '../../../net/udp/datagram-slots.ts';
import { openBurstSocket, openUdpSocket } from '../../../net/udp/open-udp-socket.ts';
import { DiskFiles, SYNC_ALL_FROM } from '../../disk/disk-files.ts';

// Does every job that has a native call, and checks its result.

const HOST = '127.0.0.1';
const BYTES = Buffer.from(Uint8Array.from({ length: 128 * 1024 }, (_, at) => at % 251));

/** @returns whether the sockets were native ones */
export async function useNativeCalls(folder: string): Promise<boolean> {
  await useFiles(folder);
  await useDatagrams();
  await useConnections(join(folder, '0'));
  const libc = await loadNative(() => import('../../../net/linux/libc.ts'));
  libc?.adviseHugePages(new Uint8Array(64 * 1024));
  libc?.releaseFreedMemory();
  (await import('../../../net/linux/malloc-thresholds.ts')).fixMallocThresholds();
  (await loadNative(() => import('../../../net/linux/skip-destructors.ts')))?.skipDestructors();
  return await hasNativeSockets();
}

async function useFiles(folder: string): Promise<void> {
  const files = new DiskFiles({ folder, calls: await import('../../disk/linux-file-calls.ts') });
  const paths = Array.from({ length: SYNC_ALL_FROM }, (_, i) => [String(i)]);
  for (const [i, path] of paths.entries()) assert.ok(files.create(path, i < 2 ? BYTES.length : 1));
  assert.equal(files.length(paths[0]), BYTES.length);
  files.write(paths[0], 0, [BYTES]);
  // Written pages stay in the cache until they are synced. An upload that has begun to send them must be able to read them.
  const { isCached, readCached } = await import('../../disk/linux-cached-read.ts');
  const fd = files.descriptor(paths[0]);
  if (isCached(fd, 0, BYTES.length)) {
    const into = Buffer.alloc(BYTES.length);
    assert.equal(readCached(fd, into, 0), BYTES.length);
    assert.ok(into.equals(BYTES));
  }
  files.write(paths[1], 0, [BYTES]);
  files.write(paths[1], 0, [new Uint8Array(BYTES.length)]);
  assert.ok(readFileSync(join(folder, '1')).equals(Buffer.alloc(BYTES.length)));
  const { endOfHole, hasWriters } = await import('../../disk/linux-file-calls.ts');
  assert.equal(endOfHole(fd, 0), 0);
  // Without the call, it must not claim that nobody writes.
  const reader = openSync(join(folder, '0'), 'r');
  assert.notEqual(hasWriters(reader, join(folder, '0')), false);
  closeSync(reader);
  files.sync(paths);
  assert.deepEqual([files.rename(paths[2], paths[0], false), files.rename(paths[2], ['new'], false)], [false, true]);
  assert.deepEqual([files.length(paths[2]), files.length(['new'])], [undefined, 1]);
  files.close();
  assert.ok(readFileSync(join(folder, '0')).equals(BYTES));
}

async function useDatagrams(): Promise<void> {
  await using other = createSocket('udp4');
  await once(other.bind(0, HOST), 'listening');
  const next = async () => String((await once(other, 'message'))[0]);
  const udp = await openUdpSocket({ host: HOST, port: 0 });
  const burst = await openBurstSocket({ host: HOST, port: 0 });
  try {
    udp.start(() => {
      const slot = udp.reserve();
      udp.outgoing.bytes.set(Buffer.from('pong'), slot * udp.outgoing.stride);
      writeEndpoint(udp.outgoing.endpoints, slot * ENDPOINT_BYTES, 4, HOST, other.address().port);
      udp.queue(4);
    });
    other.send('ping', udp.port, HOST);
    assert.equal(await next(), 'pong');
    const endpoint = new Uint8Array(ENDPOINT_BYTES);
    writeEndpoint(endpoint, 0, 4, HOST, other.address().port);
    burst.outgoing.set(Buffer.from('burst'));
    burst.start({ arrived: () => burst.send(endpoint, 0, 5, 5, false), read() {}, unreachable() {} });
    other.send('ping', burst.port, HOST);
    assert.equal(await next(), 'burst');
    assert.ok(burst.datagramLimit(endpoint) > 1_000);
  } finally {
    udp.close();
    burst.close();
  }
}

async function useConnections(path: string): Promise<void> {
  await using server = createServer();
  await once(server.listen(0, HOST), 'listening');
  const accepted = once(server, 'connection');
  const client = connect((server.address() as AddressInfo).port, HOST);
  await once(client, 'connect');
  const [socket] = (await accepted) as [Socket];
  const file = openSync(path, 'r');
  try {
    assert.ok(await isOwnConnection(socket));
    const { receiveNow, sendFileNow, sendNow } = await import('../../../net/linux/stream-calls.ts');
    const { fd } = (client as unknown as { _handle: { fd: number } })._handle;
    assert.ok(receiveNow(fd, new Uint8Array(1)) < 0);
    // As links do, leave to Node whatever the calls did not send.
    let sent = Math.max(0, sendNow(fd, BYTES.subarray(0, 10), false));
    sent += sendFileNow(fd, file, sent, 1_000);
    client.end(BYTES.subarray(sent));
    assert.ok(Buffer.concat(await socket.toArray()).equals(BYTES));
  } finally {
    closeSync(file);
    client.destroy();
    socket.destroy();
  }
}
