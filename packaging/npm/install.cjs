// npm runs this when it installs the package, before it creates the command `swarmkeeper`.

const { existsSync, writeFileSync } = require('node:fs');
const { join } = require('node:path');
const { devDependencies } = require('../../package.json');
const { ROOT, bringRuntime, findRuntime } = require('./runtime.cjs');

/** Windows has no shell for the usual launcher. npm reads the first line to choose the program that runs it. */
const WINDOWS_LAUNCHER = "#!/usr/bin/env node\nimport '../packaging/npm/launch.cjs';\n";

if (existsSync(join(ROOT, 'src'))) {
  console.log(`This checkout runs on its own Node ${devDependencies.node}, in node_modules. Your Node stays as it is.`);
} else {
  try {
    if (findRuntime() === undefined) bringRuntime();
    if (process.platform === 'win32') writeFileSync(join(ROOT, 'bin/swarmkeeper'), WINDOWS_LAUNCHER);
  } catch (error) {
    console.error(`swarmkeeper: ${error.message}`);
    process.exitCode = 1;
  }
}
