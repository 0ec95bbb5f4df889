// npm runs this in a checkout, after `npm ci` and before it installs a copy of the checkout. It also runs it twice in the clone from which
// it installs a git URL: after it has run `npm install` there, and before it packs the clone.

const { existsSync, mkdirSync, realpathSync, unlinkSync } = require('node:fs');
const { join } = require('node:path');
const { name } = require('../../package.json');
const { returnFilesToOwner } = require('./files-of-root.cjs');
const { runNpm } = require('./run-npm.cjs');
const { ROOT, isNewEnough } = require('./runtime.cjs');

const hasTools = existsSync(join(ROOT, 'node_modules/vite'));
/** npm sets this variable only for its `npm install` in a clone. */
const isNewClone = process.env._PACOTE_NO_PREPARE_ !== undefined;

// Also after a failed build.
process.on('exit', returnFilesToOwner);

if (isNewClone) {
  removeGlobalLink();
  if (!hasTools) {
    runNpm(ROOT, 'ci', '--include=dev', '--include=optional', '--ignore-scripts');
    if (!isNewEnough) runNpm(ROOT, 'rebuild', 'node');
  }
  runNpm(ROOT, 'run', 'build:program');
} else if (process.env.npm_config_install_links === 'true') {
  runNpm(ROOT, 'run', 'build');
} else if (hasTools) {
  runNpm(ROOT, 'run', 'build:web');
}

/**
 * npm passes `--global` on to its `npm install` in the clone. That one then installs no tools, and replaces the folder into which the
 * package will be unpacked by a link to the clone, which is about to be deleted (npm/cli#6984). Libraries that are being unpacked into
 * the folder would be lost too. But npm unpacks a package with `bundleDependencies` before its libraries, so package.json names one.
 */
function removeGlobalLink() {
  const prefix = process.env.npm_config_global_prefix;
  if (prefix === undefined) return;
  const folder = join(prefix, process.platform === 'win32' ? '' : 'lib', 'node_modules', name);
  if (!existsSync(folder) || realpathSync(folder) !== realpathSync(ROOT)) return;
  unlinkSync(folder);
  mkdirSync(folder);
}
