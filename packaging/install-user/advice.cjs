// The commands that the installer suggests. It never runs them, and edits no file of a shell.

const { basename, join } = require('node:path');
const { findCommand, startsInstallation } = require('./prefix.cjs');

/** @type {Record<string, string | undefined>} */
const STARTUP_FILES = {
  bash: process.platform === 'darwin' ? '~/.bash_profile' : '~/.bashrc',
  zsh: '~/.zshrc',
};

/**
 * @param {string} prefix of the new installation
 * @param {string[]} path the folders of the PATH
 * @param {string} shell the path of the user's shell
 * @returns {string | undefined} undefined if `swarmkeeper` already starts the new installation
 */
function pathAdvice(prefix, path, shell) {
  const folder = join(prefix, 'bin');
  const found = findCommand(path);
  const steps = stepsToPrepend(folder, basename(shell));
  if (found === undefined) return `${folder} is not on your PATH. ${steps}`;
  if (startsInstallation(found, prefix)) return undefined;
  return `\`swarmkeeper\` still starts ${found}, so ${folder} must come first on your PATH. ${steps}`;
}

/**
 * @param {string} folder
 * @param {string} shell its name
 * @returns {string}
 */
function stepsToPrepend(folder, shell) {
  if (shell === 'fish') return `Run this once:\n\n  fish_add_path --move ${quote(folder)}`;
  const isCsh = shell.endsWith('csh');
  const file = isCsh ? `~/.${shell}rc` : (STARTUP_FILES[shell] ?? '~/.profile');
  const assignment = isCsh ? 'setenv PATH ' : 'export PATH=';
  return `Run this line now, and add it to the end of ${file}:\n\n  ${assignment}${quote(folder)}:"$PATH"`;
}

/** @type {(prefix: string) => string} */
const uninstallCommand = (prefix) => `npm uninstall -g --prefix ${quote(prefix)} swarmkeeper`;

/** @type {(word: string) => string} */
const quote = (word) => (/^[\w./-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`);

module.exports = { pathAdvice, quote, uninstallCommand };
