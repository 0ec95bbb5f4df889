import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { SYSTEM_CLOCK } from '../../../runtime/clock.ts';
import { SYSTEM_NETWORK } from '../network/machine-network.ts';
import { addressesOf, MAX_ADDRESSES, parseTrackerUrl } from './tracker-address.ts';
import { TrackerError } from './tracker-error.ts';

const NEVER = new AbortController().signal;

test('parses tracker addresses', () => {
  const cases: [string, string, string, number, string][] = [
    ['udp://tracker.example:6969/announce', 'udp', 'tracker.example', 6969, '/announce'],
    ['UDP://192.0.2.1:80', 'udp', '192.0.2.1', 80, ''],
    ['udp://[2001:DB8::1]:6969/a?passkey=%20x#y', 'udp', '2001:db8::1', 6969, '/a?passkey=%20x'],
    ['http://tracker.example/announce', 'http', 'tracker.example', 80, '/announce'],
    ['https://tracker.example/é?k=1', 'https', 'tracker.example', 443, '/%C3%A9?k=1'],
    ['https://tracker.example:8443?k', 'https', 'tracker.example', 8443, '?k'],
    ['http://bücher.example:81/', 'http', 'xn--bcher-kva.example', 81, '/'],
  ];
  for (const [text, ...expected] of cases) {
    const { protocol, host, port, path, href } = parseTrackerUrl(text);
    assert.deepEqual([protocol, host, port, path, href], [...expected, text]);
  }
});

test('rejects invalid tracker addresses with a reason', () => {
  const bad = [
    '',
    'udp://',
    'udp://tracker.example',
    'udp://tracker.example/announce',
    'udp://tracker.example:0/',
    'udp://tracker.example\\:99999',
    'udp://tracker.example:65536/',
    'wss://tracker.example/',
    'http://',
    'http://a b/',
    'http://[::1/',
    'file:///etc/passwd',
    `udp://tracker.example:1/${'x'.repeat(3000)}`,
  ];
  for (const text of bad) assert.throws(() => parseTrackerUrl(text), { code: 'INVALID_URL' }, text);
});

test('parses or rejects arbitrary text without other errors', async () => {
  // The unit 'binary' has the same characters, but takes a second to build its tables.
  const character = fc.oneof(fc.nat(0x7f), fc.nat(0x10ffff)).map((code) => String.fromCodePoint(code));
  const scheme = fc.constantFrom('udp://', 'http://', 'https://', '');
  await fc.assert(
    fc.property(scheme, fc.string({ unit: character }), (start, rest) => {
      try {
        const { port, path, protocol } = parseTrackerUrl(start + rest);
        assert.ok(port >= 1 && port <= 65_535 && /^[\x21-\x7e]*$/.test(path) && protocol.length > 2);
      } catch (error) {
        assert.ok(error instanceof TrackerError && error.code === 'INVALID_URL', `${error}`);
      }
    }),
  );
});

test('uses an IP address without a lookup, and a limited number of addresses of each family for a name', async () => {
  const never = () => Promise.reject(new Error('looked up'));
  assert.deepEqual(await addressesOf('192.0.2.1', NEVER, never, SYSTEM_CLOCK), [{ family: 4, address: '192.0.2.1' }]);
  assert.deepEqual(await addressesOf('::1', NEVER, never, SYSTEM_CLOCK), [{ family: 6, address: '::1' }]);
  const many = Array.from({ length: 100 }, (_, i) => ({ address: `192.0.2.${i}`, family: 4 }));
  const last = { address: '2001:db8::1', family: 6 };
  const found = await addressesOf('x', NEVER, async () => [many[0], ...many, last], SYSTEM_CLOCK);
  assert.deepEqual(found, [...many.slice(0, MAX_ADDRESSES), last]);
});

test('reports an unknown name', async () => {
  // Resolvers reject a name with such a long label without asking a server.
  const unknown = addressesOf(`${'x'.repeat(64)}.invalid`, NEVER, SYSTEM_NETWORK.lookUp, SYSTEM_CLOCK);
  await assert.rejects(unknown, { code: 'UNREACHABLE', message: /x\.invalid cannot be looked up/ });
});
