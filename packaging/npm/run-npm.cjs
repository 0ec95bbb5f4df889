const { spawnSync } = require('node:child_process');

/** Settings of the installation that runs this script. They would send another one to the wrong place, or make it fail. */
const INHERITED = /^npm_config_(global|location|prefix|allow_scripts|omit)$/i;

/** Runs npm on the project in a folder, with the user's registry and proxy. @throws Error if it fails */
exports.runNpm = function runNpm(folder, ...args) {
  const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !INHERITED.test(name)));
  // glibc can lose a wake-up if several threads of Node's pool wait (src/runtime/threads/pool-guard.ts), and npm would then hang.
  // The scripts that npm runs inherit this.
  if (process.platform === 'linux') env.UV_THREADPOOL_SIZE = '1';
  const words = [...args, '--prefix', '.', '--prefer-offline', '--no-audit', '--no-fund'];
  // On Windows, npm is a batch file, which only a shell can start. No word needs quotes.
  const { status, error } = spawnSync('npm', words, {
    cwd: folder,
    env,
    stdio: 'inherit',
    shell: process.platform === 'win32',
  });
  if (status !== 0) throw new Error(`\`npm ${args.join(' ')}\` failed${error ? ` (${error.message})` : ''}`);
};
