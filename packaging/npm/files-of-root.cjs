// Under sudo, npm and the build create root's files in a user's checkout. The user's next `npm ci` could not delete them.

const { lchownSync, lstatSync, readdirSync, statSync } = require('node:fs');
const { join } = require('node:path');
const { ROOT } = require('./runtime.cjs');

const GENERATED = ['dist', 'node_modules'];

/** If root runs this in another user's checkout, gives the generated files to that user. */
function returnFilesToOwner() {
  const { uid, gid } = statSync(ROOT);
  if (process.getuid?.() !== 0 || uid === 0) return;
  try {
    for (const file of filesOfRoot()) lchownSync(file, uid, gid);
  } catch (error) {
    // In a container, root may lack this right. The build itself is still good.
    console.error(`swarmkeeper: some files in ${ROOT} still belong to root: ${error.message}`);
  }
}

/**
 * Lists the generated files and folders that belong to root, each folder before its files. Follows no link.
 * @param {string} folder
 * @param {string[]} names
 * @returns {Generator<string>}
 */
function* filesOfRoot(folder = ROOT, names = GENERATED) {
  for (const name of names) {
    const path = join(folder, name);
    const stats = lstatSync(path, { throwIfNoEntry: false });
    if (stats?.uid === 0) yield path;
    if (stats?.isDirectory()) yield* filesOfRoot(path, readdirSync(path));
  }
}

module.exports = { filesOfRoot, returnFilesToOwner };
