import assert from 'node:assert/strict';
import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { request } from 'node:https';
import { type AddressInfo, connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { type TestContext, test } from 'node:test';
import fastify from 'fastify';
import { validatorCompiler } from 'fastify-type-provider-zod';
import { newCertificate, writeCertificate } from '../../../../test/harness/certificate.ts';
import { temporaryFolder } from '../../../runtime/testing/storage-faults.ts';
import { TestSite } from '../../../sharing/urls/testing/test-site.ts';
import { MAX_WRONG_TRIES } from '../../access/wrong-tries.ts';
import { CertificateFiles } from '../../tls/certificate-files.ts';
import { TestPeerApi } from '../testing/test-peer-api.ts';
import { hashPassword, StoredPassword } from './password.ts';
import { sessionRoutes } from './session-routes.ts';
import { Sessions } from './sessions.ts';

const PASSWORD = 'correct horse battery';
/** Stands for an address that other machines can reach. */
const HOST = '127.0.0.2';

/** Starts a peer for other machines, and returns a function that sends a request as one of them. */
async function startRemote(t: TestContext) {
  const created = newCertificate({ hosts: [HOST] });
  const certificate = await CertificateFiles.open(writeCertificate(temporaryFolder(), created));
  const password = StoredPassword.from(await hashPassword(PASSWORD))!;
  const peer = await TestPeerApi.start(t, { remote: { hosts: [HOST], certificate, password } });
  const ask = async (method: string, path: string, { body, ...headers }: Record<string, string> = {}) => {
    const type = body === undefined ? {} : { 'content-type': 'application/json' };
    const asking = request({
      ...{ host: HOST, port: peer.api.port, path, method, ca: created.cert, agent: false },
      headers: { ...type, ...headers },
    });
    asking.end(body);
    const [reply] = (await once(asking, 'response')) as [IncomingMessage];
    const answer = await text(reply);
    const { code } = reply.statusCode! < 400 ? { code: undefined } : JSON.parse(answer).error;
    return { status: reply.statusCode, code, cookie: reply.headers['set-cookie']?.[0] ?? '' };
  };
  const signIn = (password: string, headers = {}) =>
    ask('POST', '/api/v1/session', { body: JSON.stringify({ password }), ...headers });
  return { peer, ask, signIn };
}

test('people on other machines need the password, and the user of this machine does not', async (t) => {
  const { peer, ask, signIn } = await startRemote(t);
  assert.equal((await peer.ask('GET', '/peer')).status, 200);
  assert.deepEqual({ ...(await ask('GET', '/api/v1/peer')), cookie: '' }, { status: 401, code: 'SIGN_IN', cookie: '' });
  assert.equal((await signIn('wrong')).code, 'WRONG_PASSWORD');

  const { status, cookie } = await signIn(PASSWORD);
  assert.equal(status, 204);
  const [pair, ...flags] = cookie.split('; ');
  assert.match(pair, /^__Host-[\w-]+=[\w-]{43}$/);
  assert.deepEqual(flags, ['Path=/', 'Max-Age=604800', 'Secure', 'HttpOnly', 'SameSite=Strict']);
  assert.equal((await ask('GET', '/api/v1/peer', { cookie: `a=b; ${pair}` })).status, 200);
  assert.equal((await ask('GET', '/api/v1/peer', { cookie: `${pair}x` })).status, 401);

  for (const headers of [{ 'sec-fetch-site': 'same-site' }, { origin: 'https://127.0.0.2:1' }]) {
    assert.equal(
      (await ask('GET', '/api/v1/peer', { cookie: pair, ...headers })).status,
      403,
      'a page of another site',
    );
    assert.equal((await signIn(PASSWORD, headers)).status, 403);
  }
  const body = JSON.stringify({ content: '2'.repeat(40), folder: peer.path('elsewhere'), paused: true });
  assert.equal((await ask('POST', '/api/v1/contents', { cookie: pair, body })).code, 'NOT_ALLOWED');
  assert.equal((await ask('DELETE', '/api/v1/session', { cookie: pair })).status, 204);
  assert.equal((await ask('GET', '/api/v1/peer', { cookie: pair })).status, 401);
});

test("people on other machines get no file from a server on the peer's own machine", async (t) => {
  const { peer, ask, signIn } = await startRemote(t);
  const site = await TestSite.start(t);
  const [cookie] = (await signIn(PASSWORD)).cookie.split('; ');
  const content = site.url('local.bin');
  const add = (more: object) => ask('POST', '/api/v1/contents', { cookie, body: JSON.stringify({ content, ...more }) });
  for (const more of [{ sha256: site.sha256 }, { sha256: site.url('SUMS') }, { headers: { a: 'b' } }]) {
    assert.equal((await add(more)).code, 'CANNOT_FETCH');
  }
  assert.deepEqual(site.requests, []);
  // Only the reply shows that it is no torrent.
  assert.equal((await add({})).code, 'CANNOT_FETCH');
  assert.deepEqual(await peer.control.list(), []);
  assert.equal((await peer.ask('POST', '/contents', { content })).status, 201);
});

test('guessing is limited, even if many guesses arrive at the same time', async (t) => {
  const { signIn } = await startRemote(t);
  const guesses = await Promise.all(Array.from({ length: 30 }, (_, i) => signIn(`guess ${i}`)));
  const checked = guesses.filter(({ code }) => code === 'WRONG_PASSWORD');
  assert.ok(checked.length > 0 && checked.length <= MAX_WRONG_TRIES, `${checked.length} guesses were checked`);
  assert.equal((await signIn(PASSWORD)).code, 'TOO_MANY_TRIES');
});

test('a stranger who never finishes a request loses the connection', async (t) => {
  const app = fastify();
  t.after(() => app.close());
  app.setValidatorCompiler(validatorCompiler);
  await app.register(sessionRoutes(StoredPassword.from(await hashPassword(PASSWORD))!, new Sessions(), 50));
  await app.listen({ host: HOST, port: 0 });
  const { port } = app.server.address() as AddressInfo;
  const stranger = connect({ host: HOST, port });
  t.after(() => stranger.destroy());
  const closed = once(stranger.resume(), 'close');
  stranger.on('error', () => {});
  stranger.write(
    `POST /api/v1/session HTTP/1.1\r\nHost: ${HOST}:${port}\r\nContent-Type: application/json\r\nContent-Length: 99\r\n\r\n{`,
  );
  await closed;
});

test('strangers who only open connections cannot keep people out', async (t) => {
  const { peer, signIn } = await startRemote(t);
  const { port } = peer.api;
  // Together these are more than the handshakes that may be unfinished. Each batch fits the queue of the system.
  for (let stranger = 1; stranger <= 11; stranger++) {
    const sockets = Array.from({ length: 100 }, () =>
      connect({ host: HOST, port, localAddress: `127.0.1.${stranger}` }),
    );
    t.after(() => {
      for (const socket of sockets) socket.destroy();
    });
    await Promise.all(
      sockets.map((socket) =>
        once(
          socket.on('error', () => {}),
          'connect',
        ),
      ),
    );
  }
  assert.equal((await signIn(PASSWORD)).status, 204);
});

test('stores a password as a salted hash, and reads nothing else', async () => {
  const [one, two] = [await hashPassword('na\u00efve words'), await hashPassword('na\u00efve words')];
  assert.notEqual(one, two);
  assert.ok(!one.includes('words'));
  assert.ok(await StoredPassword.from(one)!.matches('nai\u0308ve words'), 'typed with a combining character');
  assert.ok(!(await StoredPassword.from(one)!.matches('naive words')));
  for (const other of ['', 'words', one.replace('password-1', 'password-2')]) {
    assert.equal(StoredPassword.from(other), undefined);
  }
});
