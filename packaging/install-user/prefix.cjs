// An installation has the layout of `npm install --global --prefix PREFIX`, so npm can upgrade and uninstall it too.

const { existsSync, lstatSync, readlinkSync, realpathSync } = require('node:fs');
const { join, resolve } = require('node:path');

/** @type {(prefix: string) => string} */
const commandIn = (prefix) => join(prefix, 'bin/swarmkeeper');
/** @type {(prefix: string) => string} */
const packageIn = (prefix) => join(prefix, 'lib/node_modules/swarmkeeper');
/** @type {(prefix: string) => string} */
const launcherIn = (prefix) => join(packageIn(prefix), 'bin/swarmkeeper');

/**
 * Prefers the user's own earlier installation, such as one under nvm. It would hide a new one, and a service may refer to it.
 * @param {string} home
 * @param {string[]} path the folders of the PATH
 * @returns {string}
 */
function choosePrefix(home, path) {
  const command = findCommand(path);
  const earlier = command && prefixOf(command);
  const isOwn = earlier && lstatSync(packageIn(earlier)).uid === process.getuid();
  return isOwn ? earlier : join(home, '.local');
}

/**
 * @param {string[]} path the folders of the PATH
 * @returns {string | undefined} the `swarmkeeper` that a shell finds
 */
function findCommand(path) {
  return path.map((folder) => resolve(folder, 'swarmkeeper')).find((command) => existsSync(command));
}

/**
 * @param {string} command an existing file or link
 * @returns {string | undefined} undefined unless the command is the link of an installation
 */
function prefixOf(command) {
  if (!lstatSync(command).isSymbolicLink()) return undefined;
  const prefix = resolve(command, '../..');
  const target = resolve(command, '..', readlinkSync(command));
  return target === launcherIn(prefix) && command === commandIn(prefix) ? prefix : undefined;
}

/** @type {(command: string, prefix: string) => boolean} */
const startsInstallation = (command, prefix) => realpathSync(command) === realpathSync(launcherIn(prefix));

module.exports = { choosePrefix, commandIn, findCommand, launcherIn, packageIn, prefixOf, startsInstallation };
