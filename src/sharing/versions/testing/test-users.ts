import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { testNetwork } from '../../../../test/harness/test-network.ts';
import type { Version } from '../../../peer/base/versions/version.ts';
import type { ContentGetOptions } from '../../../peer/content/get-options.ts';
import { findWanted } from '../../../peer/content/wanted-content.ts';
import { inProcessScope } from '../../../peer/store/testing/in-process-machine.ts';
import { temporaryFolder } from '../../../runtime/testing/storage-faults.ts';
import { waitFor } from '../../../runtime/testing/wait-for.ts';
import { Peer, type PeerOptions } from '../../items/peer.ts';
import { PATH_KEYS_FILE, PathKeys } from '../signing/path-keys.ts';

/** Returns a function that adds a user to one network on loopback. By default it has multicast, and no tracker. */
export function testUsers(t: TestContext, shared: Partial<PeerOptions> = {}) {
  const cluster = { group: testNetwork().group, interfaces: ['127.0.0.1'] };
  const peers: Peer[] = [];
  t.after(() => Promise.all(peers.map((peer) => peer.close())));
  return () => {
    const home = temporaryFolder();
    const lesson = join(home, 'lesson');
    mkdirSync(lesson);
    const open = async (options: Partial<PeerOptions> = {}) => {
      const scope = inProcessScope();
      const pathKeys = new PathKeys(join(home, PATH_KEYS_FILE), scope);
      const dataFolder = options.remembers ? join(home, 'peer') : temporaryFolder();
      const peer = await Peer.open({ scope, dataFolder, cluster, host: '127.0.0.1', pathKeys, ...shared, ...options });
      peers.push(peer);
      return peer;
    };
    const write = (text: string) => writeFileSync(join(lesson, 'task.txt'), text);
    const share = async (peer: Peer, text?: string) => {
      if (text !== undefined) write(text);
      return (await peer.paths.share(lesson)).version!;
    };
    const get = async (
      peer: Peer,
      what: string,
      { claimed, ...options }: Partial<ContentGetOptions> & { claimed?: Version[] } = {},
    ) => {
      const content = await peer.contents.download(
        {
          ...(await findWanted(what, peer.discovery.directory, peer.discovery.network)),
          claimed,
        },
        { folder: join(home, 'downloads'), ...options },
      );
      await waitFor('the end of the download', () => content.state === 'seeding');
      return content;
    };
    return { home, lesson, open, write, share, get };
  };
}

/** Follows a version, and collects what comes of it. */
export function follow(peer: Peer, have: Version, peers: ContentGetOptions['peers'] = []) {
  const received: Version[] = [];
  const following = peer.versions.follow(have, { peers, onVersion: ({ version }) => received.push(version) });
  following.report({ number: have.number, state: 'current' });
  return { following, received };
}
