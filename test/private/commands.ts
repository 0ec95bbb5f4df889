import assert from 'node:assert/strict';
import { runSwarmkeeper } from '../harness/start-swarmkeeper.ts';
import type { Instance } from './site.ts';

/** Runs commands against one instance. `succeed` returns the whole output of a command that must not fail. */
export function commandsAt({ clientPort }: Instance) {
  const run = (...args: string[]) => runSwarmkeeper([...args, '--tracker', `127.0.0.1:${clientPort}`]);
  const succeed = async (...args: string[]) => {
    const { code, stdout, stderr } = await run(...args);
    assert.equal(code, 0, stderr);
    return stdout + stderr;
  };
  return { run, succeed };
}
