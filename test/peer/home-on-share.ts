import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, rmSync } from 'node:fs';
import { hostname } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { LocalData } from '../../src/sharing/base/data-folder/local-data.ts';
import { preloadedLibrary } from '../harness/preloaded-library.ts';
import { runSwarmkeeper, SwarmkeeperProcess } from '../harness/start-swarmkeeper.ts';
import { Stage } from './stage.ts';

/** Sets up a user whose home folder refuses locks, as an SMB share does. It contains the file `notes`. */
export async function homeOnShare(t: TestContext) {
  // Hooks run in order, and the peer must stop before its folders are deleted.
  t.after(() => runSwarmkeeper(['stop'], { env }));
  const stage = await Stage.open(t);
  const home = stage.path('home');
  mkdirSync(home);
  const LD_PRELOAD = preloadedLibrary(join(import.meta.dirname, 'refused-locks.c'), stage.folder);
  const env = { ...process.env, HOME: home, XDG_DATA_HOME: '', REFUSED_LOCKS: home, LD_PRELOAD };
  const data = join(home, '.local/share/swarmkeeper-peer');
  const local = new LocalData(data, hostname());
  t.after(() => rmSync(local.path, { recursive: true, force: true }));
  await stage.write('home/notes', 1_000);

  const run = (...args: string[]) => new SwarmkeeperProcess([...args, ...stage.args], { env });
  const succeed = async (...args: string[]) => {
    const { code, stdout, stderr } = await runSwarmkeeper(args, { env });
    assert.equal(code, 0, stdout + stderr);
    return stdout;
  };
  /** Calls the API of the running peer. */
  const ask = async (method: string, path: string, content?: object) => {
    const { port, token } = JSON.parse(readFileSync(join(local.path, 'peer/api.json'), 'utf8'));
    const isBytes = content instanceof Uint8Array;
    const type = isBytes ? 'application/octet-stream' : 'application/json';
    const headers = { authorization: `Bearer ${token}`, 'content-type': type };
    const body = isBytes ? Buffer.from(content) : JSON.stringify(content);
    const reply = await fetch(`http://127.0.0.1:${port}/api/v1${path}`, { method, headers, body });
    const text = await reply.text();
    assert.ok(reply.ok, text);
    return JSON.parse(text);
  };
  return { stage, home, data, local, env, run, succeed, ask };
}
