// These checks run before anything is downloaded or changed. Each throws an Error that says what to do.

const { accessSync, constants, existsSync, lstatSync, statSync } = require('node:fs');
const { dirname, join } = require('node:path');
const { filesOfRoot } = require('../npm/files-of-root.cjs');
const { checkNodeExists, ROOT } = require('../npm/runtime.cjs');
const { quote } = require('./advice.cjs');
const { commandIn, launcherIn, packageIn, prefixOf } = require('./prefix.cjs');

const MANUAL = 'docs/reference/platforms.md';

function checkMachine() {
  if (process.platform === 'win32') throw new Error(`this command is not for Windows. See ${MANUAL} for other ways.`);
  try {
    checkNodeExists();
  } catch (cause) {
    throw new Error(`${cause.message}. ${MANUAL} says what you can do.`, { cause });
  }
}

/** @param {string} home */
function checkOwners(home) {
  if (process.getuid() === 0) {
    const foreign = [ROOT, home].find((folder) => existsSync(folder) && statSync(folder).uid !== 0);
    if (foreign === undefined) return;
    const advice = `Run this command as that user, without sudo. To install for all users, see ${MANUAL}.`;
    throw new Error(`${foreign} belongs to another user. ${advice}`);
  }
  if (!isWritable(ROOT)) throw new Error(`you may not write to ${ROOT}. Use a checkout of your own.`);
  for (const file of filesOfRoot()) {
    if (isWritable(file)) continue;
    const repair = `sudo chown -R ${process.getuid()}:${process.getgid()} ${quote(ROOT)}`;
    throw new Error(`${file} belongs to root. Run this, and try again:\n\n  ${repair}`);
  }
}

/** @param {string} prefix */
function checkPrefix(prefix) {
  const command = commandIn(prefix);
  const folder = packageIn(prefix);
  for (const parent of [dirname(command), dirname(folder)]) {
    if (!isWritable(parent)) throw new Error(`you may not write to ${parent}. Change its owner, and try again.`);
  }
  const existing = lstatSync(folder, { throwIfNoEntry: false });
  // A checkout has the launcher too, and may hold somebody's work. Replacing a link, as from `npm link`, loses nothing.
  const isPackage = existsSync(launcherIn(prefix)) && !existsSync(join(folder, 'src'));
  if (existing && !existing.isSymbolicLink() && !isPackage) throw inTheWay(folder);
  if (existing?.isDirectory() && !isWritable(folder)) throw inTheWay(folder);
  if (lstatSync(command, { throwIfNoEntry: false }) && prefixOf(command) !== prefix) throw inTheWay(command);
}

/** @type {(path: string) => Error} */
const inTheWay = (path) =>
  new Error(`${path} exists, and this command did not create it. Move it away, and try again.`);

/**
 * @param {string} path
 * @returns {boolean} whether this user may change it, or create it
 */
function isWritable(path) {
  try {
    accessSync(path, constants.W_OK);
    return true;
  } catch (error) {
    return error.code === 'ENOENT' && isWritable(dirname(path));
  }
}

module.exports = { checkMachine, checkOwners, checkPrefix };
