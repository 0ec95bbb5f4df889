import assert from 'node:assert/strict';
import type { z } from 'zod';
import * as catalogueSchemas from '../../src/api/catalogue-schemas.ts';
import * as feedSchemas from '../../src/api/peer/feeds/feed-schemas.ts';
import * as peerSchemas from '../../src/api/peer/peer-schemas.ts';
import * as privateSchemas from '../../src/api/private-schemas.ts';
import * as schemas from '../../src/api/schemas.ts';
import { anyHost, anyList, anyNumber, anyText, exactBytes, spoil } from '../odd-values.ts';
import type { Target } from '../target.ts';

const MODULES: object[] = [schemas, peerSchemas, privateSchemas, catalogueSchemas, feedSchemas];
const SCHEMAS = MODULES.flatMap((module): unknown[] => Object.values(module)).filter(
  (each): each is z.ZodType => typeof each === 'object' && each !== null && 'safeParse' in each,
);

/** JSON from outside: requests to the API of a peer, and replies to the command line. */
export const apiBodies: Target = {
  name: 'api-bodies',
  covers: [
    'api/schemas.ts',
    'api/private-schemas.ts',
    'api/catalogue-schemas.ts',
    'api/peer/peer-schemas.ts',
    'api/peer/feeds/feed-schemas.ts',
  ],
  refusals: [SyntaxError],
  tokens: ['"__proto__":', '{"sha1":', 'null', '1e999'],
  quickInputs: 300,
  sample(random) {
    const sha1 = Buffer.from(exactBytes(random, 20)).toString('hex');
    const content = { sha1, name: anyText(random), size: anyNumber(random), seeders: 1, leechers: 2, completed: 3 };
    const adding = {
      content: sha1,
      folder: anyText(random),
      peers: [{ host: anyHost(random), port: anyNumber(random) }],
    };
    const page = { contents: anyList(random, 3, () => content), next: sha1, total: 1, appliedIndex: 5 };
    return Buffer.from(JSON.stringify(spoil(random.pick([adding, page, { download: 5, upload: 'none' }]), random)));
  },
  check(input) {
    const json: unknown = JSON.parse(Buffer.from(input).toString());
    for (const schema of SCHEMAS) schema.safeParse(json);
    assert.equal(Object.hasOwn(Object.prototype, 'polluted'), false);
  },
};
