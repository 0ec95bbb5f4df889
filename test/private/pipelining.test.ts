import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ClusterSchema } from '../../src/api/schemas.ts';
import { temporaryFolder } from '../../src/runtime/testing/storage-faults.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { WAYS } from '../harness/both-ways.ts';
import { newCertificate, writeCertificate } from '../harness/certificate.ts';
import { announceQuery } from '../harness/http-tracker.ts';
import { withoutStalls } from '../harness/log-lines.ts';
import { encodeProxyHeader } from '../harness/proxy-header.ts';
import { RawConnection, type RawConnectionOptions } from '../harness/raw-connection.ts';
import { type SwarmkeeperInstance, startSwarmkeeper } from '../harness/start-swarmkeeper.ts';
import { testNetwork } from '../harness/test-network.ts';
import { newInfoHash } from '../harness/udp-client.ts';
import { Site } from './site.ts';

/** More than are served at a time. At the master, also more than twice a user's share of a batch. */
const MANY_TORRENTS: Record<string, number> = { master: 1_100, slave: 300 };
/** Their announces fit into the receive window of an instance that reads nothing. */
const FEW_TORRENTS = 100;
const UPLOADED = 10;
const PROXY = '127.0.0.9';
/** Clients on this machine have higher limits, so a proxy names another address. */
const REMOTE = { localAddress: PROXY, proxyHeader: encodeProxyHeader(2, '203.0.113.8') };
const certificate = newCertificate();
const { certFile, keyFile } = writeCertificate(temporaryFolder(), certificate);
const ARGS = [
  '--private',
  '--serve-threads',
  '2',
  '--trusted-proxy',
  PROXY,
  '--tls-cert',
  certFile,
  '--tls-key',
  keyFile,
];
const SCHEMES = Object.entries({ http: {}, https: { tls: { ca: certificate.cert } } });
const site = new Site();
let users = 0;

/** Starts torrents of a new user. Returns the requests that stop them, and a function that says how many of those have counted. */
async function startTorrents(master: SwarmkeeperInstance, count: number, options: RawConnectionOptions) {
  const id = `user${users++}`;
  const passkey = id.padEnd(32, 'x');
  await site.change(master, 'users', { users: [{ id, passkey }] });
  const infoHashes = Array.from({ length: count }, () => newInfoHash());
  const requests = (event: string, uploaded: number) =>
    infoHashes.map(
      (infoHash) =>
        `GET /${passkey}/announce?${announceQuery(infoHash, 7_000, { event, uploaded })} HTTP/1.1\r\nHost: x\r\n\r\n`,
    );
  await using connection = await RawConnection.open(master.clientPort, options);
  connection.send(requests('started', 0).join(''));
  await connection.replies(count);
  const counted = async () => (await site.user(master, id)).uploaded / UPLOADED;
  return { stops: requests('stopped', UPLOADED), counted };
}

for (const way of WAYS) {
  test(`all announces of a pipeline count, ${way.name}`, async (t) => {
    const common = { network: testNetwork(), env: { ...process.env, ...way.env } };
    await using master = await startSwarmkeeper({ ...common, args: ARGS });
    await using slave = await startSwarmkeeper({ ...common, args: [...ARGS, '--expect', '2'] });
    await waitFor('the slave to join', async () => {
      const { members } = await site.ask(master, 'cluster', ClusterSchema);
      return members.length === 2 && members.every(({ lag }) => lag === 0);
    });
    const readsAfterReset = way.env.SWARMKEEPER_PORTABLE === undefined;

    for (const [role, instance] of Object.entries({ master, slave })) {
      for (const [scheme, encryption] of readsAfterReset ? SCHEMES : []) {
        // This comes first, so that the slave has not loaded its routes yet.
        await t.test(`by ${scheme} at the ${role}, if the client resets before they are read`, async () => {
          const { stops, counted } = await startTorrents(master, FEW_TORRENTS, encryption);
          await using connection = await RawConnection.open(instance.clientPort, encryption);
          instance.process.kill('SIGSTOP');
          connection.send(stops.join(''));
          await connection.flush();
          connection.reset();
          await connection.untilEnded();
          instance.process.kill('SIGCONT');
          await waitFor('all announces to count', async () => (await counted()) === FEW_TORRENTS);
        });
      }

      for (const [scheme, encryption] of SCHEMES) {
        await t.test(`by ${scheme} at the ${role}, if the client waits for the replies`, async () => {
          const options = { ...REMOTE, ...encryption };
          const { stops, counted } = await startTorrents(master, MANY_TORRENTS[role], options);
          // On a slow network, the first one is answered before the others arrive.
          const [first, ...others] = stops;
          await using connection = await RawConnection.open(instance.clientPort, options);
          connection.send(first);
          await connection.reply();
          for (const request of others) connection.send(request);
          connection.end();
          await connection.replies(stops.length);
          assert.equal(await counted(), stops.length);
        });
      }
      assert.equal(withoutStalls(instance.process.stderr), '');
    }
  });
}
