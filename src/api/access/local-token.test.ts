import assert from 'node:assert/strict';
import { test } from 'node:test';
import { otherUserMissing, runAsNobody } from '../../../test/harness/other-user.ts';
import { publishToken, readToken } from './local-token.ts';
import { newToken } from './tokens.ts';

/** Nothing listens at these addresses. */
const HOSTS = ['127.99.99.1', '2001:db8::99'];
const PORT = 1;

test('finds the token of a server at exactly its addresses while it runs', () => {
  const withdrawOld = publishToken(newToken(), HOSTS, PORT);
  const token = newToken();
  const withdraw = publishToken(token, HOSTS, PORT);
  for (const host of HOSTS) assert.equal(readToken(host, PORT), token);
  assert.equal(readToken(HOSTS[0], PORT + 1), undefined);
  assert.equal(readToken('127.99.99.2', PORT), undefined);
  withdrawOld();
  assert.equal(readToken(HOSTS[0], PORT), token, 'a server that started later keeps its own');
  withdraw();
  for (const host of HOSTS) assert.equal(readToken(host, PORT), undefined);
});

test('does not let another user read the token', { skip: otherUserMissing }, async (t) => {
  t.after(publishToken(newToken(), HOSTS, PORT));
  await using client = runAsNobody(`
    const { readdirSync } = require('fs');
    try { console.log(readdirSync(require('os').tmpdir() + '/swarmkeeper-0')); } catch ({ code }) { console.log(code); }`);
  assert.equal((await client.ended()).stdout, 'EACCES\n');
});
