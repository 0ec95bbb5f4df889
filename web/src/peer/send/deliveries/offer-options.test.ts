import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { PeerContentView } from '../../../../../src/api/peer/peer-schemas.ts';
import { offerOptions } from './offer-options.ts';

const optionsOf = (content: object) => offerOptions(content as PeerContentView);

test('by default, only a private content keeps edits', () => {
  assert.deepEqual(optionsOf({ sentBy: 'me' }), { keepEdits: true });
  assert.deepEqual(optionsOf({}), {});
});

test('another offer keeps the mode of the delivery', () => {
  assert.deepEqual(optionsOf({ sentBy: 'me', delivery: { mode: 'mirror' } }), { update: true });
  assert.deepEqual(optionsOf({ delivery: { mode: 'update' } }), { update: true });
  assert.deepEqual(optionsOf({ delivery: { mode: 'keep-edits' } }), { keepEdits: true });
  assert.deepEqual(optionsOf({ following: { role: 'watch' } }), { follow: true });
});
