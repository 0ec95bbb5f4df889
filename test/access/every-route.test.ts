import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { RIGHTS, type Rights } from '../../src/api/schemas.ts';
import { formatMemberKey, generateMemberKey } from '../../src/cluster/transport/member-key.ts';
import { startHaproxy, startNginx } from '../clients/reverse-proxies.ts';
import { newCertificate, writeCertificate } from '../harness/certificate.ts';
import { findProgram, missingPrograms } from '../harness/programs.ts';
import { startSwarmkeeper, temporaryFolder } from '../harness/start-swarmkeeper.ts';
import { TrackerApi } from '../harness/tracker-api.ts';
import { missingForLan } from '../network/lan.ts';
import { NetworkNamespace } from '../network/network-namespace.ts';
import { ask, type Way } from './ask.ts';
import { ROUTES, SHA1 } from './routes.ts';

const TRACKER = '10.69.0.1';
const NEIGHBOUR = '10.69.0.7';
const ROUTER = '10.69.0.254';
const VISITOR = '203.0.113.7';
/** A public address that the limited tracker names. */
const OFFICE = '203.0.113.50';
const NAME = 'tracker.example.org';
const PORTS = { tracker: 6969, tunnel: 8_000, nginx: 8_001, haproxy: 8_002, haproxyByTcp: 8_003 };
const ADMIN_TOKEN = 'the-token-of-the-administrator';
const VIEWER_TOKEN = 'the-token-of-the-viewers';
const PASSKEY = 'k'.repeat(32);

const skip = missingForLan() || missingPrograms('nginx', 'haproxy');
if (!skip) enterNetwork();

/** Gives this process a network of its own. It can send from the callers' addresses, although no interface has them. */
function enterNetwork(): void {
  NetworkNamespace.create().enter();
  const commands = [
    'link set lo up',
    'link add eth0 type veth peer name end0',
    `addr add ${TRACKER}/24 dev eth0`,
    'link set eth0 up',
    'link set end0 up',
    `route add default via ${ROUTER}`,
    ...[NEIGHBOUR, ROUTER, VISITOR, OFFICE].map((address) => `route add local ${address} dev lo`),
  ];
  execFileSync(findProgram('ip')!, ['-batch', '-'], { input: commands.join('\n') });
}

const direct = (from: string): Way => ({ from, host: TRACKER, port: PORTS.tracker });
const through = (port: number, from: string): Way => {
  return { from, host: TRACKER, port, isHttps: port !== PORTS.tunnel, headers: { host: NAME } };
};
const PROXIES = { nginx: PORTS.nginx, HAProxy: PORTS.haproxy, 'HAProxy by TCP': PORTS.haproxyByTcp };
const LOOPBACK: Way = { host: '127.0.0.1', port: PORTS.tracker };

type Kind = 'open' | 'limited' | 'private';
type Caller = [who: string, way: Way, rights: Partial<Record<Kind, Rights>>, token?: string];

/** Where a row names no rights, the caller is a stranger. */
function callersWith(operatorToken: string): Caller[] {
  const admin = { open: 'administrator', limited: 'administrator', private: 'administrator' } as const;
  const named = { limited: 'named-viewer' } as const;
  const forged = { host: 'localhost', 'x-forwarded-for': OFFICE, forwarded: `for=${OFFICE}` };
  return [
    ['this machine', LOOPBACK, { open: 'viewer' }],
    ['this machine at its own address', direct(TRACKER), { open: 'viewer' }],
    ['a neighbour', direct(NEIGHBOUR), { open: 'viewer', ...named }],
    ['the router', direct(ROUTER), {}],
    ['a visitor', direct(VISITOR), {}],
    ['a visitor with forged headers', { ...direct(VISITOR), headers: forged }, {}],
    ['the office', direct(OFFICE), named],
    ['a visitor with the viewer token', direct(VISITOR), named, VIEWER_TOKEN],
    ['a visitor with the admin token', direct(VISITOR), admin, ADMIN_TOKEN],
    ['the operator', LOOPBACK, admin, operatorToken],
    ['a visitor in a tunnel', through(PORTS.tunnel, VISITOR), {}],
    ['the operator in a tunnel', through(PORTS.tunnel, VISITOR), admin, operatorToken],
    ...Object.entries(PROXIES).flatMap(([proxy, port]): Caller[] => [
      [`a visitor behind ${proxy}`, through(port, VISITOR), {}],
      [`a visitor with forged headers behind ${proxy}`, { ...through(port, VISITOR), headers: forged }, {}],
      [`the router behind ${proxy}`, through(port, ROUTER), {}],
      [`a neighbour behind ${proxy}`, through(port, NEIGHBOUR), named],
      [`the viewer token behind ${proxy}`, through(port, VISITOR), named, VIEWER_TOKEN],
      [`the admin token behind ${proxy}`, through(port, VISITOR), admin, ADMIN_TOKEN],
    ]),
  ];
}

/** Starts an instance, with a tunnel and the manual's proxies on its machine. Returns the operator's token. */
async function startAll(t: TestContext, kind: Kind): Promise<string> {
  const cleanup = new AsyncDisposableStack();
  t.after(() => cleanup.disposeAsync());
  const folder = cleanup.use(await temporaryFolder()).path;
  const fileWith = (name: string, text: string) => {
    writeFileSync(join(folder, name), text);
    return join(folder, name);
  };
  const certificate = newCertificate();
  const { certFile, keyFile } = writeCertificate(folder, certificate);
  const options = {
    open: [],
    limited: [
      '--viewer',
      '10.69.0.4/30',
      '--viewer',
      '10.69.0.128/25',
      '--viewer',
      OFFICE,
      '--viewer-token-file',
      fileWith('viewer', VIEWER_TOKEN),
    ],
    private: ['--private'],
  };
  const args = [
    ...['--host', TRACKER, '--host', '127.0.0.1', '--port', String(PORTS.tracker)],
    ...['--key-file', fileWith('key', formatMemberKey(generateMemberKey()))],
    ...['--tls-cert', certFile, '--tls-key', keyFile, '--trusted-proxy', '127.0.0.1', '--allow-host', NAME],
    ...['--admin-token-file', fileWith('admin', ADMIN_TOKEN), ...options[kind]],
  ];
  const instance = cleanup.use(await startSwarmkeeper({ args }));
  await new TrackerApi(instance).ready();
  cleanup.use(
    await startNginx(folder, PORTS.nginx, {
      'listen 443': `listen ${PORTS.nginx}`,
      '/etc/letsencrypt/live/tracker.example.org/fullchain.pem': certFile,
      '/etc/letsencrypt/live/tracker.example.org/privkey.pem': keyFile,
    }),
  );
  cleanup.use(
    await startHaproxy(folder, PORTS.haproxy, {
      'bind :443': `bind :${PORTS.haproxy}`,
      'bind :6443': `bind :${PORTS.haproxyByTcp}`,
      '/etc/haproxy/tracker.pem': fileWith('both.pem', certificate.cert + certificate.key),
    }),
  );
  const tunnel = createServer((outer) => {
    const inner = connect(PORTS.tracker, '127.0.0.1');
    outer.on('error', () => inner.destroy()).on('close', () => inner.destroy());
    inner.on('error', () => outer.destroy());
    outer.pipe(inner).pipe(outer);
  });
  await once(tunnel.listen(PORTS.tunnel), 'listening');
  cleanup.use(tunnel);
  return readFileSync(join(instance.dataDir, 'operator.token'), 'utf8').trim();
}

function announceOf(sha1: string, more = ''): { path: string } {
  const hash = sha1.replace(/../g, '%$&');
  return {
    path: `/${PASSKEY}/announce?info_hash=${hash}&peer_id=-XX0001-123456789012&port=7000&left=0&uploaded=0&downloaded=0${more}`,
  };
}

for (const kind of ['open', 'limited', 'private'] as const) {
  test(`each caller gets from every route of the ${kind} tracker what its rights allow`, { skip }, async (t) => {
    const operatorToken = await startAll(t, kind);
    const asOperator = (asked: Parameters<typeof ask>[1]) => ask(LOOPBACK, asked, operatorToken);
    await asOperator({ method: 'POST', path: '/api/v1/users', body: { users: [{ id: 'ann', passkey: PASSKEY }] } });

    const { paths } = JSON.parse((await asOperator({ path: '/api/v1/openapi.json' })).body);
    for (const [path, methods] of Object.entries<Record<string, { security?: object[] }>>(paths)) {
      for (const [method, { security = [] }] of Object.entries(methods)) {
        const row = ROUTES.find(({ operation }) => operation === `${method.toUpperCase()} ${path}`);
        assert.ok(row, `routes.ts has no row for ${method} ${path}`);
        assert.equal(security.length === 1, row.needs === 'administrator', `the document's rights for ${path}`);
      }
    }

    const faults: string[] = [];
    for (const [who, way, granted, token] of callersWith(operatorToken)) {
      const rights = granted[kind] ?? 'stranger';
      // An administrator's changes remove this peer.
      assert.match((await ask(direct(NEIGHBOUR), announceOf(SHA1))).body, /8:interval/);
      for (const route of ROUTES) {
        const isAllowed = RIGHTS.indexOf(rights) >= RIGHTS.indexOf(route.needs);
        const hasWrongToken = token === VIEWER_TOKEN && kind !== 'limited' && route.path === '/api/v1/caller';
        const expected = isAllowed && !hasWrongToken ? route.status : 401;
        const { status, body } = await ask(way, route, token);
        if (status !== expected)
          faults.push(`${who}: ${route.method} ${route.path} gives ${status}: ${body.slice(0, 200)}`);
        if (status === 401) assert.match(body, /--(viewer|admin-token-file)/, 'a refusal names an option');
        const seesPeers = RIGHTS.indexOf(rights) >= RIGHTS.indexOf('named-viewer');
        if (route.operation === 'GET /api/v1/contents/{sha1}' && isAllowed) {
          assert.equal(body.includes('"port":7000'), seesPeers, `${who}: the address of a peer`);
        }
        const isElsewhere = way.from !== undefined && way.from !== TRACKER;
        if (rights === 'stranger' && isElsewhere)
          assert.doesNotMatch(body, /10\.69\.0\.1\b|run\.json|"ann"/, `${who}: ${route.path}`);
      }
    }
    assert.deepEqual(faults, []);

    if (kind === 'private') return;
    await t.test('only local and named addresses give a content its name', async () => {
      const untrustedProxy = { ...direct(NEIGHBOUR), headers: { 'x-forwarded-for': VISITOR } };
      const namers: [way: Way, mayName: boolean][] = [
        [LOOPBACK, true],
        [direct(NEIGHBOUR), true],
        [direct(OFFICE), kind === 'limited'],
        [direct(ROUTER), false],
        [direct(VISITOR), false],
        [through(PORTS.nginx, VISITOR), false],
        [through(PORTS.haproxyByTcp, VISITOR), false],
        [through(PORTS.tunnel, VISITOR), false],
        [{ ...LOOPBACK, headers: { 'cf-connecting-ip': VISITOR } }, false],
        [untrustedProxy, false],
        [{ ...untrustedProxy, isHttps: true }, false],
        [{ ...untrustedProxy, headers: { ...untrustedProxy.headers, 'content-length': '0' } }, false],
      ];
      for (const [i, [way, mayName]] of namers.entries()) {
        const sha1 = i.toString(16).repeat(39).concat('f');
        assert.match((await ask(way, announceOf(sha1, '&name=release.iso&size=5'))).body, /8:interval/);
        const { name, seeders } = JSON.parse((await asOperator({ path: `/api/v1/contents/${sha1}` })).body);
        assert.deepEqual({ name, seeders }, { name: mayName ? 'release.iso' : null, seeders: 1 }, JSON.stringify(way));
      }
    });
  });
}
