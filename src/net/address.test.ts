import assert from 'node:assert/strict';
import { isIP } from 'node:net';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { authority, familyOf, formatIpv4, formatIpv6, isLoopback, parseIp, unmapped } from './address.ts';

const ipv4Bytes = fc.uint8Array({ minLength: 4, maxLength: 4 });
/** Addresses with many zero groups, so that '::' occurs in every position. */
const ipv6Bytes = fc
  .array(fc.oneof({ weight: 2, arbitrary: fc.constant(0) }, fc.nat(0xffff)), { minLength: 8, maxLength: 8 })
  .map((groups) => Uint8Array.from(groups.flatMap((group) => [group >>> 8, group & 0xff])));

/** The same address by the WHATWG URL parser, an independent implementation of RFC 5952 (except for mapped addresses). */
function ipv6AsUrlHost(text: string): string {
  return new URL(`http://[${text}]/`).hostname.slice(1, -1);
}

test('addresses survive formatting and parsing; IPv4-mapped ones become IPv4', async () => {
  await fc.assert(fc.property(ipv4Bytes, (bytes) => assert.deepEqual(parseIp(formatIpv4(bytes)), bytes)));
  await fc.assert(
    fc.property(ipv6Bytes, (bytes) => {
      const mapped = bytes.subarray(0, 10).every((byte) => byte === 0) && bytes[10] === 0xff && bytes[11] === 0xff;
      assert.deepEqual(parseIp(formatIpv6(bytes)), mapped ? bytes.slice(12) : bytes);
    }),
  );
});

test('IPv6 text has the canonical form of RFC 5952', async () => {
  const cases: [string, string][] = [
    ['0:0:0:0:0:0:0:0', '::'],
    ['0:0:0:0:0:0:0:1', '::1'],
    ['1:0:0:0:0:0:0:0', '1::'],
    ['2001:DB8:0:0:0:0:2:1', '2001:db8::2:1'],
    ['2001:db8:0:1:1:1:1:1', '2001:db8:0:1:1:1:1:1'],
    ['2001:0:0:1:0:0:0:1', '2001:0:0:1::1'],
    ['2001:db8:0:0:1:0:0:1', '2001:db8::1:0:0:1'],
    ['0:0:1:1:1:1:0:0', '::1:1:1:1:0:0'],
    ['1:1:1:1:1:1:0:0', '1:1:1:1:1:1::'],
    ['0:1:1:1:1:1:1:0', '0:1:1:1:1:1:1:0'],
  ];
  for (const [text, canonical] of cases) assert.equal(formatIpv6(parseIp(text)!), canonical);
  await fc.assert(
    fc.property(ipv6Bytes, (bytes) => {
      const text = formatIpv6(bytes);
      fc.pre(!text.includes('.'));
      assert.equal(text, ipv6AsUrlHost(text));
    }),
    { numRuns: 2000 },
  );
});

test('an IPv4-mapped address is parsed to IPv4 and formatted with a dotted quad', () => {
  const mapped = Uint8Array.of(0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff, 192, 0, 2, 1);
  assert.equal(formatIpv6(mapped), '::ffff:192.0.2.1');
  for (const text of ['::ffff:192.0.2.1', '::FFFF:c000:201', '0:0:0:0:0:ffff:192.0.2.1']) {
    assert.deepEqual(parseIp(text), Uint8Array.of(192, 0, 2, 1), text);
  }
  assert.equal(parseIp('::192.0.2.1')?.length, 16);
});

test('returns undefined for anything that is not exactly an address', () => {
  const wrong = ['', 'localhost', '1.2.3', '1.2.3.4.5', '256.1.1.1', '01.2.3.4', '1.2.3.4 ', '1.2.3.0x4', '1..2.3'];
  wrong.push(':', ':::', '1::2::3', '1:2:3:4:5:6:7', '1:2:3:4:5:6:7:8:9', '1:2:3:4:5:6:7::8', 'g::1', '12345::');
  wrong.push('[::1]', 'fe80::1%eth0', '::1.2.3.4:1', '1.2.3.4::', '::1:', ':1::', '1:2:3:4:5:6:7:1.2.3.4');
  for (const text of wrong) assert.equal(parseIp(text), undefined, text);
});

test('accepts the same addresses as Node', async () => {
  const looksLikeAnAddress = fc
    .array(fc.constantFrom('0', '1', '25', '256', 'f', 'ffff', ':', ':', '::', '.', '01', '%', 'x'), { maxLength: 18 })
    .map((parts) => parts.join(''));
  await fc.assert(
    fc.property(fc.oneof(looksLikeAnAddress, fc.string(), fc.ipV6(), fc.ipV4()), (text) => {
      if (text.includes('%')) assert.equal(parseIp(text), undefined);
      else assert.equal(parseIp(text) !== undefined, isIP(text) !== 0, text);
    }),
    { numRuns: 5000 },
  );
});

test('loopback addresses are recognized in every notation', () => {
  for (const text of ['127.0.0.1', '127.255.0.9', '::1', '0:0:0:0:0:0:0:1', '::ffff:127.0.0.1'])
    assert.ok(isLoopback(text), text);
  for (const text of ['126.0.0.1', '::', '::2', '::ffff:10.0.0.1', 'localhost', '127.0.0.1.example', '']) {
    assert.ok(!isLoopback(text), text);
  }
});

test('the family is that of the text, which may have a zone', () => {
  const families = ['192.0.2.1', '::1', 'fe80::1%eth0', '::ffff:192.0.2.1', 'localhost', '1.2.3'].map(familyOf);
  assert.deepEqual(families, [4, 6, 6, 6, undefined, undefined]);
});

test('an address and a port are written as in a URL', () => {
  assert.equal(authority('192.0.2.1', 80), '192.0.2.1:80');
  assert.equal(authority('2001:db8::1', 80), '[2001:db8::1]:80');
  assert.equal(authority('tracker.example', 80), 'tracker.example:80');
});

test('an address that a dual-stack socket reports becomes IPv4 again', () => {
  assert.deepEqual(['::ffff:192.0.2.1', '2001:db8::1', 'name'].map(unmapped), ['192.0.2.1', '2001:db8::1', 'name']);
});
