import { execFileSync } from 'node:child_process';
import {
  chmodSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { copyPaths } from './copy-paths.ts';

/** Links of every Debian since it merged /bin into /usr/bin. No package contains them. */
const LINKS = ['bin', 'sbin', 'lib', 'lib64'];
const DEVICES = ['null', 'zero', 'full', 'random', 'urandom'];
const PATH = 'PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';
const FIELDS = ['db:Status-Abbrev', 'Package', 'Essential', 'Pre-Depends', 'Depends', 'Provides'];
const BYTES_PER_GIB = 2 ** 30;

interface InstalledPackage {
  readonly isEssential: boolean;
  /** One package of each group is required. */
  readonly needs: readonly (readonly string[])[];
}

export interface CleanDebian extends AsyncDisposable {
  /** Its root folder. The same path leads there inside the system too, so both sides can name its files alike. */
  readonly path: string;
  /** Runs a command there as root, and returns its output. */
  run(...command: readonly string[]): string;
  /**
   * Creates a script that runs a program there with the arguments that it gets. The process keeps the script's id.
   * @param user by default root
   */
  launcher(program: string, settings?: { readonly user?: string; readonly env?: readonly string[] }): string;
}

/**
 * Creates the root folder of a Debian system like those that debootstrap makes, but from the packages that are installed on this
 * machine. So it needs no network and hardly any time.
 * @param extra packages besides the essential ones; their dependencies are added
 */
export async function cleanDebian(extra: readonly string[]): Promise<CleanDebian> {
  const path = await mkdtemp(join(tmpdir(), 'swarmkeeper-debian-'));
  chmodSync(path, 0o755);
  const packages = withDependencies(extra);
  for (const link of LINKS) {
    const target = readlinkSync(`/${link}`);
    mkdirSync(join(path, target), { recursive: true });
    symlinkSync(target, join(path, link));
  }
  copyPaths('/', filesOf(packages), path);
  for (const device of DEVICES) execFileSync('cp', ['--archive', `/dev/${device}`, join(path, 'dev')]);
  // The rest is what the packages do when they are installed.
  for (const name of ['passwd', 'group']) {
    writeFileSync(join(path, 'etc', name), readFileSync(join(path, `usr/share/base-passwd/${name}.master`)));
  }
  writeFileSync(join(path, 'etc/hosts'), '127.0.0.1 localhost\n::1 localhost\n');
  writeFileSync(join(path, 'var/lib/dpkg/status'), execFileSync('dpkg-query', ['--status', ...packages]));
  execFileSync('ldconfig', ['-r', path]);
  mkdirSync(join(path, dirname(path)), { recursive: true });
  symlinkSync('/', join(path, path));
  return {
    path,
    run: (...command) => execFileSync('chroot', [path, 'env', '-i', PATH, ...command], { encoding: 'utf8' }),
    launcher(program, { user = 'root', env = [] } = {}) {
      const script = join(path, 'launch');
      const enter = `exec chroot --userspec=${user} ${path} env -i ${[PATH, 'HOME=/tmp', ...env].join(' ')} ${program} "$@"`;
      // Programs need /proc. It disappears with the process, because the mount belongs to a namespace of its own.
      writeFileSync(
        script,
        `#!/bin/sh\nexec unshare --mount sh -c 'mount -t proc proc ${path}/proc && ${enter}' sh "$@"\n`,
      );
      chmodSync(script, 0o755);
      return script;
    },
    [Symbol.asyncDispose]: () => rm(path, { recursive: true, force: true }),
  };
}

function withDependencies(extra: readonly string[]): string[] {
  const [installed, providers] = installedPackages();
  const wanted = [...extra, ...[...installed.keys()].filter((name) => installed.get(name)!.isEssential)];
  const found = new Set<string>();
  for (const name of wanted) {
    if (found.has(name)) continue;
    found.add(name);
    const entry = installed.get(name);
    if (entry === undefined) throw new Error(`install the Debian package ${name} for this test`);
    for (const group of entry.needs) {
      const candidates = group.map((each) => (installed.has(each) ? each : providers.get(each)));
      wanted.push(candidates.find((each) => each !== undefined) ?? group[0]);
    }
  }
  return [...found];
}

/** Returns the installed packages, and which of them provides a virtual package. */
function installedPackages(): [Map<string, InstalledPackage>, Map<string, string>] {
  const format = FIELDS.map((field) => `\${${field}}`).join('\t');
  const lines = execFileSync('dpkg-query', ['--show', `--showformat=${format}\\n`], { encoding: 'utf8' }).split('\n');
  const installed = new Map<string, InstalledPackage>();
  const providers = new Map<string, string>();
  for (const [status, name, essential, preDepends, depends, provides] of lines.map((line) => line.split('\t'))) {
    if (!status.startsWith('ii')) continue;
    const groups = `${preDepends},${depends}`.split(',').map((group) => group.split('|').map(nameIn));
    installed.set(name, { isEssential: essential === 'yes', needs: groups.filter(([first]) => first !== '') });
    for (const each of provides.split(',').map(nameIn)) providers.set(each, name);
  }
  return [installed, providers];
}

/** `libc6:any (>= 2.36)` -> `libc6`. */
function nameIn(text: string): string {
  return text.trim().replace(/[ :(].*/, '');
}

/** Returns paths without the first slash. Alternatives are links that no package contains, such as awk. */
function filesOf(packages: readonly string[]): string[] {
  const listed = execFileSync('dpkg-query', ['--listfiles', ...packages], {
    encoding: 'utf8',
    maxBuffer: BYTES_PER_GIB,
  });
  const files = listed
    .split('\n')
    .filter((line) => line.startsWith('/') && line !== '/.')
    .map((line) => line.slice(1).replace(/^(bin|sbin|lib|lib64)\//, 'usr/$1/'))
    .filter((file) => !LINKS.includes(file) && !/^usr\/share\/(doc|locale|man|info)\//.test(file));
  const awk = ['usr/bin/awk', 'etc/alternatives', 'etc/alternatives/awk'];
  const lists = readdirSync('/var/lib/dpkg/info')
    .filter((name) => name.endsWith('.list') && packages.includes(name.replace(/(:.*)?\.list$/, '')))
    .map((name) => `var/lib/dpkg/info/${name}`);
  return [...new Set([...files, ...awk, ...lists])].filter((file) => existsSync(`/${file}`));
}
