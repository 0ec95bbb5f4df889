import { basename } from 'node:path';
import { after } from 'node:test';
import { PeerDaemon } from '../browser/peer-daemon.ts';
import { listed, Stage, type TestTracker } from './stage.ts';

/**
 * Starts one peer for all tests of a file that only need something to download. Call it at the top of the file.
 * @returns a function that shares a path under a name that no other test has, and returns its sha1 once the tracker lists it
 */
export async function startSeeder(tracker: TestTracker): Promise<(path: string) => Promise<string>> {
  const peer = await PeerDaemon.start(await Stage.open({ after }, tracker), 'seeder');
  return async (path) => {
    const sha1 = await peer.share(path, basename(path));
    await listed(tracker, [{ sha1 }]);
    return sha1;
  };
}
