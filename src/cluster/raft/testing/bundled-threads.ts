// Makes logs start their threads from the bundles, if the runner of the system tests has built them. From the source, the start of
// a member takes twice as long.

import { registerHooks } from 'node:module';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';

const ROOT = join(import.meta.dirname, '../../../..');

if (process.env.SWARMKEEPER_BUILT_CHECKOUT === ROOT) {
  const loader = pathToFileURL(join(ROOT, 'dist/loader.js'));
  const { meta } = (await import(loader.href)).loadFor('loader.js');
  registerHooks({
    resolve(specifier, context, nextResolve) {
      const thread = /\/((?:log|etcd)-thread)\.ts$/.exec(specifier)?.[1];
      if (thread === undefined) return nextResolve(specifier, context);
      return { url: meta.resolve(new URL(`${thread}/main.js`, loader).href), shortCircuit: true };
    },
  });
}
