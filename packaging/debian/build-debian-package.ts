import { execFileSync } from 'node:child_process';
import { chmodSync, globSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { completionScript } from '../../src/cli/completion/completion-command.ts';
import { createProgram } from '../../src/cli/program.ts';
import { programVersion } from '../../src/runtime/program-version.ts';
import { manPage } from '../man-page.ts';
import { nodeOf } from '../node-of.ts';
import type { Platform } from '../platforms.ts';
import { programFiles } from '../program-files.ts';
import { ROOT } from '../root.ts';

const PROGRAM = 'usr/lib/swarmkeeper';
const CONFIGURATION = 'etc/swarmkeeper/swarmkeeper.toml';
const PEER_CONFIGURATION = 'etc/swarmkeeper-peer/peer.toml';
const BYTES_PER_KIB = 1024;

/**
 * Builds a package for Debian 12, Ubuntu 22.04, and later. It contains Node, because theirs is too old.
 * @param scratch an empty folder for intermediate files
 */
export async function buildDebianPackage(platform: Platform, output: string, scratch: string): Promise<void> {
  let bytes = 0;
  const add = (path: string, content: string | Uint8Array, mode = 0o644) => {
    const target = join(scratch, path);
    mkdirSync(dirname(target), { recursive: true });
    writeFileSync(target, content);
    chmodSync(target, mode);
    bytes += content.length;
  };
  const addFile = (source: string, path: string, mode?: number) => add(path, readFileSync(source), mode);

  for (const [source, path] of programFiles([platform])) {
    addFile(source, `${PROGRAM}/${path}`, path.startsWith('bin/') ? 0o755 : 0o644);
  }
  // The launcher finds Node at this place in a checkout, too.
  addFile(nodeOf(platform), `${PROGRAM}/node_modules/node/bin/node`, 0o755);
  mkdirSync(join(scratch, 'usr/bin'));
  symlinkSync('../lib/swarmkeeper/bin/swarmkeeper', join(scratch, 'usr/bin/swarmkeeper'));

  const program = await createProgram();
  add('usr/share/bash-completion/completions/swarmkeeper', completionScript('bash', program));
  add('usr/share/zsh/vendor-completions/_swarmkeeper', completionScript('zsh', program));
  add('usr/share/fish/vendor_completions.d/swarmkeeper.fish', completionScript('fish', program));
  add('usr/share/man/man1/swarmkeeper.1.gz', gzipSync(manPage(program)));
  addFile(join(ROOT, 'LICENSE'), 'usr/share/doc/swarmkeeper/copyright');
  add('usr/share/doc/swarmkeeper/changelog.gz', gzipSync(readFileSync(join(ROOT, 'CHANGELOG.md'))));
  const documents = globSync(['*.md', '{using,reference,operating,monitoring,postgresql,examples,images}/*'], {
    cwd: join(ROOT, 'docs'),
  });
  for (const name of documents) {
    addFile(join(ROOT, 'docs', name), `usr/share/doc/swarmkeeper/${name}`, name.endsWith('.sh') ? 0o755 : 0o644);
  }

  const own = import.meta.dirname;
  for (const unit of ['swarmkeeper.service', 'swarmkeeper-peer.service']) {
    addFile(join(own, unit), `usr/lib/systemd/system/${unit}`);
  }
  addFile(join(own, 'swarmkeeper.toml'), CONFIGURATION);
  addFile(join(own, 'peer.toml'), PEER_CONFIGURATION);
  for (const script of ['postinst', 'prerm', 'postrm']) addFile(join(own, script), `DEBIAN/${script}`, 0o755);
  add('DEBIAN/conffiles', `/${CONFIGURATION}\n/${PEER_CONFIGURATION}\n`);
  add('DEBIAN/control', control(platform, Math.ceil(bytes / BYTES_PER_KIB)));
  // zstd takes a tenth of the time of xz, and the package becomes only a little larger.
  execFileSync('dpkg-deb', ['--root-owner-group', '-Zzstd', '--build', scratch, output], {
    stdio: ['ignore', 'ignore', 'inherit'],
  });
}

function control({ debian }: Platform, installedKib: number): string {
  return `Package: swarmkeeper
Version: ${programVersion()}
Architecture: ${debian}
Maintainer: The Swarmkeeper developers <swarmkeeper@localhost>
Installed-Size: ${installedKib}
Depends: adduser, libatomic1, libc6 (>= 2.28), libgcc-s1, libstdc++6
Section: net
Priority: optional
Description: BitTorrent tracker that survives the loss of any machine
 Several instances form one tracker. When the one that answers dies, another
 takes over within a second, and no peer is forgotten. The peer that
 comes with it copies large files to many machines at the same time.
`;
}
