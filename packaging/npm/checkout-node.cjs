// The package `node` fetches its binary with an install script. This does the same without running any package's script.

const { existsSync, rmSync, symlinkSync } = require('node:fs');
const { join } = require('node:path');
const { devDependencies } = require('../../package.json');
const { downloadRuntime, ROOT } = require('./runtime.cjs');

const FOLDER = join(ROOT, 'node_modules/node/bin');
/** npm puts this folder first on the PATH of our scripts. */
const LINK = join(ROOT, 'node_modules/.bin/node');

/** Gives the checkout its own Node, if `npm ci` has left it out. Not for Windows. @throws Error if that fails */
function bringCheckoutNode() {
  if (existsSync(LINK)) return;
  console.log(`Downloading Node ${devDependencies.node} for this checkout.`);
  downloadRuntime(FOLDER);
  rmSync(LINK, { force: true });
  symlinkSync('../node/bin/node', LINK);
}

module.exports = { bringCheckoutNode };
