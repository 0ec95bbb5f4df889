// Wherever curl delivers the right file, `get` does too, or the reference says why not.

import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { describe, test } from 'node:test';
import { TestSite } from '../../src/sharing/urls/testing/test-site.ts';
import { findProgram, missingPrograms } from '../harness/programs.ts';
import { RunningProcess } from '../harness/running-process.ts';
import { FILE, ODD_SERVERS } from './odd-servers.ts';
import { assertFails, openStage, WITHOUT_PROXY } from './url-stage.ts';

const REFERENCE = readFileSync(new URL('../../docs/reference/downloads.md', import.meta.url), 'utf8');

/** Runs a program against a new server, until it succeeds or the user gives up. */
async function tryOn(t, { answer, path = 'file.bin', runs = 1 }, start) {
  const site = await TestSite.start(t);
  site.answer = (request, response) => answer(request, response, site.requests.length);
  for (let run = 1; ; run++) {
    const ended = await start(site.url(path)).ended();
    if (ended.code === 0 || run === runs) return ended;
  }
}

describe('a server that', { concurrency: 4, skip: missingPrograms('curl') }, () => {
  for (const [name, server] of Object.entries(ODD_SERVERS)) {
    test(name, async (t) => {
      const { file = FILE, hasDigest, curl = true, refusal } = server;
      const { get, stage } = await openStage(t);
      const has = (path) => existsSync(path) && readFileSync(path).equals(file);
      const curlArgs = ['-q', '-sS', '-fL', '--retry', '5', '-C', '-', '-o', stage.path('curl.bin')];
      const args = ['--name', 'ours', '--no-seed', ...(hasDigest ? ['--sha256', hash('sha256', file)] : [])];
      const [theirs, ours] = await Promise.all([
        tryOn(t, server, (url) => new RunningProcess(findProgram('curl')!, [...curlArgs, url], { env: WITHOUT_PROXY })),
        tryOn(t, server, (url) => get([url, ...args])),
      ]);
      const isByCurl = theirs.code === 0 && has(stage.path('curl.bin'));
      // Later versions of curl differ, so this fails nothing.
      if (isByCurl !== curl)
        t.diagnostic(`${name}: curl ${isByCurl ? 'delivers' : 'does not deliver'} it. ${theirs.stderr}`);
      if (refusal) {
        assertFails(ours, refusal.message);
        assert.ok(!existsSync(stage.path('out/ours')));
        assert.ok(!isByCurl || REFERENCE.includes(refusal.reference), `the reference lacks "${refusal.reference}"`);
        return;
      }
      assert.equal(ours.code, 0, `curl ${isByCurl ? 'delivers it' : 'fails too'}; ${ours.stderr}`);
      assert.ok(has(stage.path('out/ours')), 'it has other bytes');
      assert.deepEqual(readdirSync(stage.path('out')), ['ours']);
    });
  }
});
