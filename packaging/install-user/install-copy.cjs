// The new copy is completed and started beside the earlier one. Only then do they change places, so a failure leaves the earlier one.

const { lstatSync, mkdirSync, mkdtempSync, renameSync, rmSync, symlinkSync } = require('node:fs');
const { dirname, join, relative } = require('node:path');
const { name, version } = require('../../package.json');
const { runNpm } = require('../npm/run-npm.cjs');
const { downloadRuntime, ROOT } = require('../npm/runtime.cjs');
const { commandIn, launcherIn, packageIn } = require('./prefix.cjs');
const { verifyCopy } = require('./verify-copy.cjs');

/**
 * Installs the built checkout.
 * @param {string} prefix
 * @returns {boolean} whether it replaced an earlier installation
 */
function installCopy(prefix) {
  // Ctrl-C still ends the npm that is running. This process must live to clean up, or to finish the exchange.
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => {});
  const target = packageIn(prefix);
  mkdirSync(dirname(target), { recursive: true });
  const staging = mkdtempSync(join(dirname(target), '.swarmkeeper-'));
  try {
    stage(staging);
    linkCommand(prefix);
    return replace(target, packageIn(staging), join(staging, 'earlier'));
  } finally {
    discard(staging);
  }
}

/** @param {string} staging an empty folder, which becomes a prefix */
function stage(staging) {
  runNpm(ROOT, 'pack', '--ignore-scripts', '--pack-destination', staging);
  runNpm(staging, 'install', '--global', '--ignore-scripts', `./${name}-${version}.tgz`);
  // Even if the user's Node is new enough today, `nvm use` can change that.
  downloadRuntime(join(packageIn(staging), 'runtime'));
  verifyCopy(staging);
}

/** @param {string} prefix */
function linkCommand(prefix) {
  const command = commandIn(prefix);
  if (lstatSync(command, { throwIfNoEntry: false })) return;
  const folder = dirname(command);
  mkdirSync(folder, { recursive: true });
  // A relative link survives a move of the home folder, but goes astray if `bin` is itself a link.
  const isLinked = lstatSync(folder).isSymbolicLink();
  symlinkSync(isLinked ? launcherIn(prefix) : relative(folder, launcherIn(prefix)), command);
}

/**
 * @param {string} target
 * @param {string} replacement
 * @param {string} aside where an existing target goes
 * @returns {boolean} whether the target existed
 */
function replace(target, replacement, aside) {
  const exists = lstatSync(target, { throwIfNoEntry: false }) !== undefined;
  if (exists) renameSync(target, aside);
  try {
    renameSync(replacement, target);
  } catch (error) {
    if (exists) renameSync(aside, target);
    throw error;
  }
  return exists;
}

/** @param {string} folder */
function discard(folder) {
  try {
    rmSync(folder, { recursive: true });
  } catch (error) {
    // NFS keeps the files that a running peer has open.
    console.error(`Cannot delete ${folder} (${error.code}). Delete it after you have restarted Swarmkeeper.`);
  }
}

module.exports = { installCopy };
