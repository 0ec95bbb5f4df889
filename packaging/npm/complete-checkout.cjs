#!/usr/bin/env node
// With `ignore-scripts=true`, `npm ci` brings neither the checkout's Node nor its pages, and npm skips scripts such as `prestart`.
// So the README's commands run this first. They start it by its path: after `node FILE`, the shell would remember the user's Node.

const { existsSync } = require('node:fs');
const { join } = require('node:path');
const { bringCheckoutNode } = require('./checkout-node.cjs');
const { runNpm } = require('./run-npm.cjs');
const { ROOT } = require('./runtime.cjs');

try {
  if (!existsSync(join(ROOT, 'node_modules/node')))
    throw new Error('its tools are missing. Run `npm ci --include=dev`');
  bringCheckoutNode();
  if (!existsSync(join(ROOT, 'dist/web/index.html'))) runNpm(ROOT, 'run', 'build:web');
} catch (error) {
  console.error(`swarmkeeper: this checkout is incomplete: ${error.message}`);
  process.exitCode = 1;
}
