// npm run install:user: installs this checkout for one user, or upgrades that installation. It runs before `npm ci`, on the user's Node.

const { homedir } = require('node:os');
const { delimiter, join } = require('node:path');
const { version } = require('../../package.json');
const { bringCheckoutNode } = require('../npm/checkout-node.cjs');
const { runNpm } = require('../npm/run-npm.cjs');
const { ROOT } = require('../npm/runtime.cjs');
const { installCopy } = require('./install-copy.cjs');
const { pathAdvice, uninstallCommand } = require('./advice.cjs');
const { checkMachine, checkOwners, checkPrefix } = require('./preconditions.cjs');
const { choosePrefix, commandIn } = require('./prefix.cjs');

const USAGE = `npm run install:user

Installs Swarmkeeper into ~/.local, or upgrades your earlier installation. It needs no root, and takes no options.`;

try {
  if (process.argv.length > 2) {
    console.log(USAGE);
    process.exitCode = process.argv.includes('--help') ? 0 : 2;
  } else {
    install();
  }
} catch (error) {
  console.error(`\nNothing was installed: ${error.message}`);
  process.exitCode = 1;
}

function install() {
  // `npm run` puts the checkout's Node first, but `npm ci` is about to delete it.
  const path = process.env.PATH.split(delimiter).filter((folder) => folder !== join(ROOT, 'node_modules/.bin'));
  process.env.PATH = path.join(delimiter);

  checkMachine();
  checkOwners(homedir());
  const prefix = choosePrefix(homedir(), path);
  checkPrefix(prefix);

  console.log('Building Swarmkeeper. This takes about a minute.');
  // Many users forbid install scripts. Doing without them gives everybody the same steps.
  runNpm(ROOT, 'ci', '--include=dev', '--include=optional', '--ignore-scripts');
  bringCheckoutNode();
  runNpm(ROOT, 'run', 'build');
  const isUpgrade = installCopy(prefix);

  console.log(`\nInstalled Swarmkeeper ${version} as ${commandIn(prefix)}`);
  console.log(`To uninstall it: ${uninstallCommand(prefix)}`);
  if (isUpgrade) console.log('A running peer or tracker keeps its old release until you restart it.');
  const advice = pathAdvice(prefix, path, process.env.SHELL ?? '');
  if (advice !== undefined) console.log(`\n${advice}`);
}
