import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { openSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import type { Worker } from 'node:worker_threads';
import { type EtcdNode, EtcdNodes } from '../../../test/harness/etcd-nodes.ts';
import { missingPrograms } from '../../../test/harness/programs.ts';
import { Logger, SILENT } from '../../runtime/logger.ts';
import { temporaryFolder } from '../../runtime/testing/storage-faults.ts';
import { DEADLINE_MS, waitFor } from '../../runtime/testing/wait-for.ts';
import { LogClient } from '../engine/log-client.ts';
import { loopbackNetwork, until } from '../raft/testing/test-cluster.ts';
import { bytes } from '../replicated-log.conformance.ts';
import { Contact } from './contact.ts';
import { type EtcdAccess, type EtcdLogin, startEtcdLog } from './etcd.ts';
import { EtcdClient, now } from './etcd-client.ts';

const FILMS = { user: 'films', password: 'right' };

describe('the way to etcd', { skip: missingPrograms('etcd', 'openssl') }, () => {
  it('is tried until etcd runs, and the operator learns why it waits', async (t) => {
    const etcd = await EtcdNodes.prepare();
    t.after(() => etcd.close());
    const instance = await begin(t, { urls: etcd.urls });
    await until(() => /does not respond: connection refused/.test(instance.warnings), 'the operator is warned');
    await etcd.startAll();
    await (await instance.client()).propose(bytes('x'));
    assert.match(instance.warnings, /etcd works again/);
  });

  it('can require a user and a password, who needs access to the keys of the clusters only', async (t) => {
    const etcd = await EtcdNodes.start({ args: ['--bcrypt-cost', '4'] });
    t.after(() => etcd.close());
    const [node] = etcd.nodes;
    await requireLogin(node, FILMS);
    const stranger = await begin(t, { urls: etcd.urls });
    const wrong = await begin(t, { urls: etcd.urls, login: { user: 'films', password: 'wrong' } });
    await until(() => /requires a user and a password/.test(stranger.warnings), 'the stranger is told what is missing');
    await until(() => /refuses the user or the password/.test(wrong.warnings), 'the wrong password is reported');
    const right = await begin(t, { urls: etcd.urls, login: { user: 'films', password: 'right' } });
    const client = await right.client();
    await client.propose(bytes('x'));
    // A password that becomes right lets the instance start.
    const token = await login(node, 'root', 'root');
    await ask(node, 'auth/user/changepw', { name: 'films', password: 'wrong' }, token);
    await (await wrong.client()).propose(bytes('x'));
  });

  it('can be protected by certificates on both sides', async (t) => {
    const folder = temporaryFolder();
    const pem = (name: string) => readFileSync(join(folder, name), 'utf8');
    makeCertificates(folder);
    const etcd = await EtcdNodes.start({
      scheme: 'https',
      args: [
        // The gateway shows this certificate to its own node, which would take a Common Name for a user.
        ...['--cert-file', join(folder, 'nameless.pem'), '--key-file', join(folder, 'own.key')],
        ...['--bcrypt-cost', '4', '--client-cert-auth', '--trusted-ca-file', join(folder, 'ca.pem')],
      ],
    });
    t.after(() => etcd.close());
    const trusting = await begin(t, { urls: etcd.urls });
    await until(
      () => /certificate is not trusted .*--etcd-ca/.test(trusting.warnings),
      'an unknown authority is refused',
    );
    const access = { urls: etcd.urls, ca: pem('ca.pem'), cert: pem('own.pem'), key: pem('own.key') };
    await (await (await begin(t, access)).client()).propose(bytes('x'));

    // Once etcd has users, it refuses the name in that certificate.
    const admin = new EtcdClient(access, new Contact(new Logger(SILENT, 'test'), now));
    t.after(() => admin.close());
    for (const [method, body] of loginSteps(FILMS)) await admin.call(method, body, DEADLINE_MS);
    const named = await begin(t, { ...access, login: FILMS });
    const explanation = /"CommonName of client .* will be ignored.*Give --etcd-cert one without/;
    await until(() => explanation.test(named.warnings), "etcd's explanation is passed on");
    await (await (await begin(t, { ...access, cert: pem('nameless.pem'), login: FILMS })).client()).propose(bytes('x'));
  });

  it('includes compaction if the operator asks for it, and the cluster works whether etcd allows that or not', async (t) => {
    const etcd = await EtcdNodes.start({ args: ['--bcrypt-cost', '4'] });
    t.after(() => etcd.close());
    const [node] = etcd.nodes;
    await requireLogin(node, FILMS);
    const instance = await begin(t, { urls: etcd.urls, login: FILMS, compactSeconds: 1 });
    const client = await instance.client();
    await client.propose(bytes('x'));
    const asUser = async (method: string, body: object) => {
      const headers = { authorization: await login(node, FILMS.user, FILMS.password) };
      return await (
        await fetch(`${node.url}/v3/${method}`, { method: 'POST', headers, body: JSON.stringify(body) })
      ).text();
    };
    // Whether a user may compact depends on the release. Compacting to the first revision erases nothing.
    if (/permission denied/.test(await asUser('kv/compaction', { revision: 1 }))) {
      await until(() => /refuses to compact \(.*permission denied/.test(instance.warnings), 'the refusal is reported');
    } else {
      const first = { key: Buffer.from('/swarmkeeper/').toString('base64'), revision: 1 };
      await waitFor('the compaction', async () => /compacted/.test(await asUser('kv/range', first)));
    }
    await client.propose(bytes('y'));
    assert.doesNotMatch(instance.warnings, /denies this user access/);
  });
});

/** Begins to start an instance of its own cluster, which may take as long as etcd does not let it in. */
async function begin(t: TestContext, etcd: EtcdAccess) {
  const folder = temporaryFolder();
  const file = join(folder, 'log');
  const logging = { level: 'warn', format: 'text', fd: openSync(file, 'a') } as const;
  const cluster = `access-${folder.slice(-6)}`;
  const common = { cluster, name: 'a', clientPort: 0, network: loopbackNetwork(), logging, electionTimeoutMs: 30_000 };
  const started = new Promise<Worker>((resolve) => process.once('worker', resolve));
  const starting = startEtcdLog({ ...common, folder: join(folder, 'data'), etcd });
  // The instances that never get in end with the test.
  starting.catch(() => {});
  const worker = await started;
  t.after(() => worker.terminate());
  return {
    get warnings() {
      return readFileSync(file, 'utf8');
    },
    async client(): Promise<LogClient> {
      const client = await LogClient.connect((await starting).connect());
      await until(() => client.mayAnswer(), 'the instance may answer');
      return client;
    },
  };
}

async function requireLogin(node: EtcdNode, user: EtcdLogin): Promise<void> {
  for (const [method, body] of loginSteps(user)) await ask(node, method, body);
}

/** Returns the calls that give etcd a root, and this user with the rights that the manual names. */
function loginSteps({ user, password }: EtcdLogin): [method: string, body: object][] {
  const text = (value: string) => Buffer.from(value).toString('base64');
  const perm = { permType: 'READWRITE', key: text('/swarmkeeper/'), range_end: text('/swarmkeeper0') };
  return [
    ['auth/user/add', { name: 'root', password: 'root' }],
    ['auth/role/add', { name: 'root' }],
    ['auth/user/grant', { user: 'root', role: 'root' }],
    ['auth/user/add', { name: user, password }],
    ['auth/role/add', { name: 'trackers' }],
    ['auth/role/grant', { name: 'trackers', perm }],
    ['auth/user/grant', { user, role: 'trackers' }],
    ['auth/enable', {}],
  ];
}

async function login(node: EtcdNode, name: string, password: string): Promise<string> {
  return (await ask<{ token: string }>(node, 'auth/authenticate', { name, password })).token;
}

async function ask<Reply>(node: EtcdNode, method: string, body: object, token?: string): Promise<Reply> {
  const headers: Record<string, string> = token === undefined ? {} : { authorization: token };
  const response = await fetch(`${node.url}/v3/${method}`, { method: 'POST', body: JSON.stringify(body), headers });
  const reply = (await response.json()) as Reply;
  assert.ok(response.ok, `${method}: ${JSON.stringify(reply)}`);
  return reply;
}

/** Makes an authority (`ca.pem`), a certificate for both ends (`own.pem`, `own.key`), and one without a Common Name (`nameless.pem`). */
function makeCertificates(folder: string): void {
  writeFileSync(join(folder, 'names'), 'subjectAltName=IP:127.0.0.1\nextendedKeyUsage=serverAuth,clientAuth\n');
  const key = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:prime256v1', '-nodes'];
  const steps = [
    ['req', '-x509', ...key, '-keyout', 'ca.key', '-out', 'ca.pem', '-subj', '/CN=authority', '-days', '2'],
    ['req', ...key, '-keyout', 'own.key', '-out', 'own.csr', '-subj', '/CN=own'],
    ['req', '-new', '-key', 'own.key', '-out', 'nameless.csr', '-subj', '/O=films'],
    ...['own', 'nameless'].map((name) => [
      ...['x509', '-req', '-in', `${name}.csr`, '-CA', 'ca.pem', '-CAkey', 'ca.key', '-CAcreateserial'],
      ...['-out', `${name}.pem`, '-days', '2', '-extfile', 'names'],
    ]),
  ];
  for (const step of steps) {
    const { status, stderr } = spawnSync('openssl', step, { cwd: folder, encoding: 'utf8' });
    assert.equal(status, 0, stderr);
  }
}
