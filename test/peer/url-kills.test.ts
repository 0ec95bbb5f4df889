// The real command against servers with random faults, and killed at random moments. `URL_SEEDS=100` tries more.

import assert from 'node:assert/strict';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { describe, test } from 'node:test';
import { Random } from '../../src/runtime/testing/random.ts';
import { scaled } from '../../src/runtime/testing/variants.ts';
import { RandomServer } from '../../src/sharing/urls/testing/random-server.ts';
import { TestSite } from '../../src/sharing/urls/testing/test-site.ts';
import { openStage } from './url-stage.ts';

const SEEDS = Number(process.env.URL_SEEDS ?? scaled({ usual: 4, soak: 100 }));
/** Those below are in the unit tests, without a process of their own. */
const FIRST_SEED = 1_001;
const RUN_MS = 120_000;

describe('exit code 0 means the right bytes, and a server that can deliver leads to it', { concurrency: 4 }, () => {
  for (let seed = FIRST_SEED; seed < FIRST_SEED + SEEDS; seed++) {
    test(`seed ${seed}`, async (t) => {
      const random = new Random(seed);
      const server = new RandomServer(random);
      const site = await TestSite.start(t);
      site.answer = server.answer;
      const { get, stage } = await openStage(t);
      const path = stage.path('out/file.bin');
      const digest = server.sha256 ? ['--sha256', server.sha256] : [];
      const timeout = random.pick([[], ['--timeout', '20s']]);
      for (;;) {
        const before = server.faultCount;
        const run = get([site.url(), '--no-seed', ...digest, ...timeout]);
        const delayMs = random.integer(0, 60);
        server.onKill = () => void setTimeout(() => run.running && run.kill('SIGKILL'), delayMs);
        const { code, stderr } = await run.ended(RUN_MS);
        if (code === 0) break;
        assert.ok(server.faultCount > before, `it fails without a fault: ${stderr}\n${server}`);
        assert.ok(!existsSync(path), `${server}`);
      }
      assert.deepEqual(readdirSync(stage.path('out')), ['file.bin']);
      assert.ok(readFileSync(path).equals(server.file), `it has other bytes\n${server}`);
    });
  }
});
