import assert from 'node:assert/strict';
import { test } from 'node:test';
import { signingKey } from '../../runtime/ed25519.ts';
import { encodeVersion, signVersion } from '../base/versions/version.ts';
import { asUpdate, provenUpdate } from './update-proof.ts';

test('only the publisher can ask for an update, and only of the machines that it has named', () => {
  const [publisher, other] = [1, 2].map((byte) => signingKey(Buffer.alloc(32, byte)));
  const version = signVersion(publisher, {
    number: 2,
    epochMs: 1,
    sha1: '11'.repeat(20),
    manifest: '22'.repeat(32),
    isPrivate: false,
  });
  const plain = { infoHash: Buffer.alloc(20, 0x11), run: Buffer.alloc(8), to: ['pc-1'] };
  const signed = asUpdate(plain, encodeVersion(version), publisher);
  assert.deepEqual(provenUpdate(signed), version);
  assert.equal(provenUpdate(asUpdate(plain, encodeVersion(version), other)), undefined);
  const retry = asUpdate({ ...plain, continues: [plain.infoHash] }, encodeVersion(version), publisher, 'retry');
  assert.deepEqual(provenUpdate(retry), version);
  assert.equal(provenUpdate({ ...retry, continues: [new Uint8Array(20).fill(9)] }), undefined);
  assert.equal(provenUpdate({ ...retry, retry: undefined, update: retry.retry }), undefined);
  const correction = asUpdate(plain, encodeVersion(version), publisher, 'correction');
  assert.deepEqual([provenUpdate(correction), correction.update], [version, undefined]);
  // Nobody else can turn it into a request that resets edits.
  assert.equal(provenUpdate({ ...correction, update: correction.correction }), undefined);
  for (const change of [
    { to: ['all'] },
    { run: Buffer.alloc(8, 1) },
    { infoHash: Buffer.alloc(20) },
    { updateProof: undefined },
  ]) {
    assert.equal(provenUpdate({ ...signed, ...change }), undefined);
  }
});
