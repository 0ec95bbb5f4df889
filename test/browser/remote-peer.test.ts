import assert from 'node:assert/strict';
import { once } from 'node:events';
import { test } from 'node:test';
import { connect } from 'node:tls';
import { CLIENT_HOSTS, enterPrivateNetwork } from '../clients/private-network.ts';
import { freePorts } from '../harness/free-ports.ts';
import { RunningProcess } from '../harness/running-process.ts';
import { runSwarmkeeper, SWARMKEEPER, SwarmkeeperProcess, temporaryFolder } from '../harness/start-swarmkeeper.ts';
import { assertAccessible, browserMissing, TestBrowser } from './browser.ts';

const PASSWORD = 'correct horse battery';
const HOST = CLIENT_HOSTS[0][4];

// The peer needs an address other than loopback.
const skip = enterPrivateNetwork() || browserMissing;

test('a browser on another machine uses the pages after a login', { skip }, async () => {
  await using folder = await temporaryFolder();
  const own = ['--data', folder.path];
  const port = String(freePorts(1)[0]);
  const args = ['peer', '--json', '--api-port', port, '--api-host', HOST, '--host', HOST, ...own];
  const refused = await runSwarmkeeper(args);
  assert.equal(refused.code, 1);
  assert.match(refused.stdout, /"code":"NO_PASSWORD"/);

  await using setting = new RunningProcess(SWARMKEEPER, ['password', ...own], { stdin: 'pipe' });
  setting.tell(PASSWORD);
  assert.equal((await setting.ended()).code, 0);

  await using peer = new SwarmkeeperProcess(args);
  const listening = await peer.until('it listens', () => peer.jsonLines.find(({ event }) => event === 'listening'));
  const [url] = listening.remoteUrls as string[];
  const socket = connect({ host: HOST, port: Number(new URL(url).port), rejectUnauthorized: false });
  await once(socket, 'secureConnect');
  assert.equal(socket.getPeerX509Certificate()?.fingerprint256, listening.fingerprint);
  socket.destroy();

  await using browser = await TestBrowser.start();
  await browser.visit(url, { anyCertificate: true, refusals: true, serversMayGo: true }, async (page) => {
    await page.getByText('Enter the password of this peer').waitFor();
    await assertAccessible(page);
    assert.equal(await page.getByRole('navigation').count(), 0, 'the other pages need the password too');
    const rename = `fetch('/api/v1/peer/machine', { method: 'PATCH' }).then(({ status }) => status)`;
    assert.equal(await page.evaluate(rename), 401);
    await page.getByLabel('Password').fill('wrong');
    await page.getByRole('button', { name: 'Sign in' }).click();
    await page.getByText('the password is wrong').waitFor();
    await page.getByLabel('Password').fill(PASSWORD);
    await page.getByRole('button', { name: 'Sign in' }).click();
    await page.getByText('Running', { exact: true }).waitFor();
    await assertAccessible(page);

    peer.kill('SIGTERM');
    await peer.ended();
    await using again = new SwarmkeeperProcess(args);
    await again.until('it listens', () => again.jsonLines.find(({ event }) => event === 'listening'));
    // A peer forgets who had signed in when it stops.
    await page.getByText('Enter the password of this peer').waitFor();
    await page.getByLabel('Password').fill(PASSWORD);
    await page.getByRole('button', { name: 'Sign in' }).click();
    await page.getByRole('button', { name: 'Sign out' }).click();
    await page.getByText('Enter the password of this peer').waitFor();
  });
});
