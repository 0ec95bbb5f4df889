import assert from 'node:assert/strict';
import { test } from 'node:test';
import { encodeVersion, signVersion } from '../../peer/base/versions/version.ts';
import { signingKey } from '../../runtime/ed25519.ts';
import { provenVersion, withProof } from './update-proof.ts';

test('only the publisher can ask for an update, and only of the machines that it has named', () => {
  const [publisher, other] = [1, 2].map((byte) => signingKey(Buffer.alloc(32, byte)));
  const version = signVersion(publisher, {
    number: 2,
    epochMs: 1,
    sha1: '11'.repeat(20),
    manifest: '22'.repeat(32),
    isPrivate: false,
  });
  const infoHash = Buffer.alloc(20, 0x11);
  const offer = { infoHash, run: Buffer.alloc(8), to: ['pc-1'], mode: 'keep-edits', version: encodeVersion(version) };
  const signed = withProof(offer, publisher);
  assert.deepEqual(provenVersion(signed), version);
  assert.equal(provenVersion(withProof(offer, other)), undefined);
  for (const change of [
    { mode: 'update' },
    { continues: [infoHash] },
    { to: ['all'] },
    { run: Buffer.alloc(8, 1) },
    { infoHash: Buffer.alloc(20) },
    { updateProof: undefined },
  ]) {
    assert.equal(provenVersion({ ...signed, ...change }), undefined);
  }
});
