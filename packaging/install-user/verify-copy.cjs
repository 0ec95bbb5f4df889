const { execFileSync } = require('node:child_process');
const { existsSync } = require('node:fs');
const { join } = require('node:path');
const { dependencies, version } = require('../../package.json');
const { launcherIn, packageIn } = require('./prefix.cjs');

/** `--version` works without these. The pages come from one build, which appears as a whole. */
const NEEDED_FILES = [
  'dist/web/index.html',
  'dist/web/peer.html',
  'dist/index.js',
  'runtime/node',
  ...Object.keys(dependencies).map((name) => `node_modules/${name}/package.json`),
];

/**
 * Checks that an installation is complete, and that it starts. npm's settings can leave out a part without any error.
 * @param {string} prefix
 * @throws Error that names the problem
 */
function verifyCopy(prefix) {
  const missing = NEEDED_FILES.filter((path) => !existsSync(join(packageIn(prefix), path)));
  if (missing.length > 0) {
    throw new Error(`the new copy lacks ${missing.join(', ')}. Look for the cause in \`npm config list\`.`);
  }
  const shown = execFileSync(launcherIn(prefix), ['--version'], { stdio: 'pipe', encoding: 'utf8' }).trim();
  if (shown !== version) throw new Error(`the new copy shows "${shown}" as its version, not ${version}.`);
}

module.exports = { verifyCopy };
