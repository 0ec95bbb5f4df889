import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe, test } from 'node:test';
import { Random } from '../../../runtime/testing/random.ts';
import { scaled } from '../../../runtime/testing/variants.ts';
import { RandomServer } from '../testing/random-server.ts';
import { TestSite } from '../testing/test-site.ts';
import { UrlUser } from '../testing/url-user.ts';

const SEEDS = Number(process.env.URL_SEEDS ?? scaled({ usual: 16, soak: 400 }));

describe('a server that can deliver leads to the right bytes', { concurrency: 4 }, () => {
  for (let seed = 1; seed <= SEEDS; seed++) {
    test(`seed ${seed}`, async (t) => {
      const server = new RandomServer(new Random(seed));
      const site = await TestSite.start(t);
      site.answer = server.answer;
      const user = await UrlUser.open(t);
      server.onKill = () => void user.peer.close();
      for (;;) {
        const before = server.faultCount;
        const problem = await user.get(site.url(), { sha256: server.sha256 }).then(() => undefined, String);
        if (problem === undefined) break;
        assert.ok(server.faultCount > before, `it fails without a fault: ${problem}\n${server}`);
        assert.ok(!user.has());
        await user.restart();
      }
      assert.deepEqual(user.names, ['file.bin']);
      assert.ok(readFileSync(user.path('file.bin')).equals(server.file), `other bytes\n${server}`);
    });
  }
});
