import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { temporaryFolder } from '../../../runtime/testing/storage-faults.ts';
import { TransportError } from '../member-transport.ts';
import { isLocalBroker, LOGIN_VARIABLE, parseBroker } from './broker-address.ts';
import { readBrokerLogin } from './broker-login.ts';
import { openJmsTransport } from './jms-transport.ts';

test('understands the URL of a broker', () => {
  assert.deepEqual(parseBroker('amqps://broker.example.org'), {
    url: 'amqps://broker.example.org',
    host: 'broker.example.org',
    port: 5671,
    tls: true,
  });
  assert.deepEqual(parseBroker('amqp://[::1]:7000/'), {
    url: 'amqp://[::1]:7000',
    host: '::1',
    port: 7000,
    tls: false,
  });
  const { url, vhost } = parseBroker('amqp://h/%2Ffilms');
  assert.deepEqual([url, vhost], ['amqp://h/%2Ffilms', '/films']);
  for (const url of [
    '',
    'broker',
    'broker:5672',
    'http://broker',
    'amqp://',
    'amqp://h/vhost/more',
    'amqp://h?a',
    'amqp://h:x',
  ]) {
    assert.throws(() => parseBroker(url), TransportError, url);
  }
});

test('accepts no password in a URL, and does not repeat it', () => {
  assert.throws(() => parseBroker('amqp://user:secret@broker'), {
    message: /other users .* can read a password.*SWARMKEEPER_BROKER_LOGIN(?!.*secret)/,
  });
});

test('requires a key unless all brokers are on this machine', () => {
  assert.deepEqual(
    ['amqp://localhost', 'amqp://127.0.0.1', 'amqp://[::1]', 'amqp://192.0.2.1', 'amqp://broker'].map((url) =>
      isLocalBroker(parseBroker(url)),
    ),
    [true, true, true, false, false],
  );
  const self = { member: '00000000-0000-0000-0000-000000000001', boot: 1, nonce: 1 };
  const options = { clusterName: 'films', cluster: null, self, host: '127.0.0.1', key: null };
  const brokers = ['amqp://127.0.0.1', 'amqps://broker.example.org'];
  assert.throws(() => openJmsTransport({ ...options, brokers }), { code: 'NO_KEY', message: /--key-file/ });
});

test('reads the login from a file or the environment', () => {
  const file = join(temporaryFolder(), 'login');
  const environment = { [LOGIN_VARIABLE]: 'films:from the environment' };
  writeFileSync(file, 'films:a:b c\n');
  assert.deepEqual(readBrokerLogin(file, environment), { user: 'films', password: 'a:b c' });
  assert.deepEqual(readBrokerLogin(undefined, environment), { user: 'films', password: 'from the environment' });
  assert.equal(readBrokerLogin(undefined, {}), undefined);
  for (const text of ['', 'films', ':password', 'films:', 'films:a\nb']) {
    writeFileSync(file, text);
    assert.throws(() => readBrokerLogin(file, {}), { code: 'BAD_LOGIN', message: /one line: USER:PASSWORD/ }, text);
  }
  assert.throws(() => readBrokerLogin(join(file, 'none'), {}), { code: 'BAD_LOGIN', message: /cannot read/ });
});
