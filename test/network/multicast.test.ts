import assert from 'node:assert/strict';
import { test } from 'node:test';
import { encodeConnectRequest, parseReply } from '../../src/bittorrent/bep15.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { CLIENT, missingForLan } from './lan.ts';
import { scenesOnLan } from './lan-place.ts';

const REQUESTS = 100;

test('a client on another machine that sends requests to the multicast group', { skip: missingForLan() }, (t) =>
  scenesOnLan(
    t,
    {},
    {
      'gets exactly one reply to each request, from the address of the master': async (stage, lan) => {
        const master = await stage.master();
        const { group } = stage.network;
        await using socket = await lan.socket(CLIENT);
        const sources = new Map<number, string[]>();
        socket.on('message', (datagram, from) => {
          const { transactionId } = parseReply(datagram, 4);
          sources.set(transactionId, [...(sources.get(transactionId) ?? []), `${from.address}:${from.port}`]);
        });
        for (let id = 1; id <= REQUESTS; id++) socket.send(encodeConnectRequest(id), group.port, group.host);
        await waitFor('all replies', () => sources.size === REQUESTS);
        // An instance reads its sockets in turn. So once it has sent two more replies, it has also sent every reply to the requests
        // above.
        for (const [i, { name, host, clientPort }] of [...stage.alive, ...stage.alive].entries()) {
          const id = REQUESTS + 1 + i;
          socket.send(encodeConnectRequest(id), clientPort, host);
          await waitFor(`a reply from ${name}`, () => sources.has(id));
        }
        for (let id = 1; id <= REQUESTS; id++) {
          assert.deepEqual(sources.get(id), [`${master.host}:${master.clientPort}`], `request ${id}`);
        }
      },
    },
  ),
);
