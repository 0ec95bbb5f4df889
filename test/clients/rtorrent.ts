import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { formatInfoHash } from '../../src/bittorrent/info-hash.ts';
import { readMetainfo } from '../../src/peer/store/base/local-metainfo.ts';
import { findProgram, missingPrograms } from '../harness/programs.ts';
import { RunningProcess } from '../harness/running-process.ts';
import { bareEnvironment, type ControlledProgram } from './client.ts';
import { callXmlRpc } from './rtorrent-rpc.ts';

/** rTorrent, controlled by XML-RPC. Runs one process for each torrent. */
export const rtorrent: ControlledProgram = {
  name: 'rTorrent',

  missing: () => missingPrograms('rtorrent'),

  async start({ host, port, metainfoPath, downloadFolder, homeFolder }) {
    const settings = [
      'system.daemon.set = true',
      `directory.default.set = ${downloadFolder}`,
      `network.bind_address.set = ${host}`,
      `network.port_range.set = ${port}-${port}`,
      `network.scgi.open_port = 127.0.0.1:${port + 1}`,
    ];
    await writeFile(join(homeFolder, '.rtorrent.rc'), `${settings.join('\n')}\n`);
    const process = new RunningProcess(findProgram('rtorrent')!, [], { env: bareEnvironment(homeFolder) });
    const sha1 = formatInfoHash(readMetainfo(await readFile(metainfoPath)).info.infoHash);
    const call = async (method: string, ...args: string[]) =>
      Number(await callXmlRpc('127.0.0.1', port + 1, method, args));
    const order = async (method: string) => void (await call(method, sha1));
    await process.until('rTorrent answers', () => call('system.pid'));
    await call('load.start', '', metainfoPath);
    return {
      process,
      controls: {
        bytesDone: () => call('d.completed_bytes', sha1),
        pause: () => order('d.stop'),
        resume: () => order('d.start'),
        announce: () => order('d.tracker_announce'),
        async listenAt(newHost, newPort) {
          await call('network.port_range.set', '', `${newPort}-${newPort}`);
          await call('network.bind_address.set', '', newHost);
          return newHost;
        },
        async quit() {
          process.kill('SIGINT');
          await process.ended();
        },
      },
    };
  },
};
