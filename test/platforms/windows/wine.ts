import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import type { OtherSystem } from './whole-use.ts';

/** The root folder of the Debian that `install-wine.sh` creates. */
const WINE_ROOT = process.env.WINE_ROOT ?? '/opt/swarmkeeper-wine';

export interface Wine extends OtherSystem, Disposable {
  /** Returns a script that runs another program of that folder. */
  launcherOf(exe: string): string;
}

/** For a test's `skip`: how to install Wine, or false if it is there. */
export function missingWine(): string | false {
  if (existsSync(join(WINE_ROOT, 'usr/lib/wine/wine64'))) return false;
  return 'missing: Wine 10; apt-get install debootstrap && test/platforms/windows/install-wine.sh';
}

/**
 * Starts a new Windows under Wine. The caller must have a mount namespace of its own, in which the mounts end with the process.
 * @param folder gets the drive C and all output. Wine sees nothing else of this machine's files
 * @param executable of Swarmkeeper, in that folder
 */
export function startWine(folder: string, executable: string): Wine {
  execFileSync('mount', ['-t', 'tmpfs', 'wine', join(WINE_ROOT, 'tmp')]);
  const inside = join(WINE_ROOT, folder);
  mkdirSync(inside, { recursive: true });
  execFileSync('mount', ['--bind', folder, inside]);
  for (const path of ['/dev', '/proc', '/sys']) execFileSync('mount', ['--rbind', path, join(WINE_ROOT, path)]);
  // Pass on no variables: TMPDIR, for example, names a folder that does not exist there. Wine needs neither .NET nor a browser.
  const variables = `PATH=/usr/bin LANG=C.UTF-8 HOME=${folder} WINEDEBUG=-all WINEDLLOVERRIDES=mscoree,mshtml=`;
  const enter = `chroot ${WINE_ROOT} env -i ${variables}`;
  const run = (command: string) => execFileSync('sh', ['-c', `${enter} ${command}`], { stdio: 'ignore' });
  mkdirSync(join(folder, '.wine'));
  // The server stays between commands, but ends by itself if the test is killed.
  run('wineserver --persistent=60');
  run('wine wineboot --init');

  // Node cannot use the pipes of Linux there, so the output takes the way through files. The process keeps the script's id.
  const launcherOf = (exe: string) => {
    const launcher = join(folder, basename(exe, '.exe'));
    const script = `#!/bin/sh
out=$(mktemp -p ${folder}) err=$(mktemp -p ${folder})
tail -f -s 0.1 -c +1 --pid=$$ "$out" &
tail -f -s 0.1 -c +1 --pid=$$ "$err" >&2 &
exec ${enter} wine ${exe} "$@" </dev/null >"$out" 2>"$err"
`;
    writeFileSync(launcher, script, { mode: 0o755 });
    return launcher;
  };
  return {
    folder,
    program: launcherOf(executable),
    launcherOf,
    kill: (pid) => run(`wine taskkill /f /pid ${pid}`),
    [Symbol.dispose]() {
      // Each drive C has a server of its own, so this ends only our processes.
      run('wineserver --kill');
      run('wineserver --wait');
    },
  };
}
