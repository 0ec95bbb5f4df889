import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { callXmlRpc } from '../clients/rtorrent-rpc.ts';
import { findProgram, missingPrograms } from '../harness/programs.ts';
import type { OtherProgram } from './other-client.ts';

/** rTorrent, controlled by XML-RPC. It does not support uTP. */
export const rtorrent: OtherProgram = {
  name: 'rTorrent',
  missing: () => missingPrograms('rtorrent'),
  supportsUtp: false,
  makesEmptyFiles: true,
  // Metadata of magnet links.
  ownFiles: /\.meta$/,
  async start({ host, port, homeFolder, run }, { insistsOnEncryption = false } = {}) {
    const rpcPort = port + 1;
    const settings = [
      'system.daemon.set = true',
      `session.path.set = ${homeFolder}`,
      `network.port_range.set = ${port}-${port}`,
      `network.scgi.open_port = ${host}:${rpcPort}`,
      ...(insistsOnEncryption ? ['protocol.encryption.set = allow_incoming, try_outgoing, require, require_RC4'] : []),
    ];
    await writeFile(join(homeFolder, '.rtorrent.rc'), `${settings.join('\n')}\n`);
    const running = run(findProgram('rtorrent')!, []);
    const call = (method: string, ...args: string[]) => callXmlRpc(host, rpcPort, method, args);
    await running.until('rTorrent answers', () => call('system.pid'));
    return {
      process: running,
      async add({ source, folder }) {
        // It creates the folder of a torrent, but not the parent.
        await mkdir(folder, { recursive: true });
        const what = 'magnet' in source ? source.magnet : source.torrent;
        await call('load.start', '', what, `d.directory.set="${folder}"`);
      },
      async isComplete(sha1) {
        // It also lists the download of the metadata, as another kind of torrent.
        const [complete, isMeta] = await Promise.all([call('d.complete', sha1), call('d.is_meta', sha1)]);
        return complete === '1' && isMeta === '0';
      },
    };
  },
};
