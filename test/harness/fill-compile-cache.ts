// node fill-compile-cache.ts FILE...: puts modules and their imports into NODE_COMPILE_CACHE, without running them.
//
// A thread that meets one uncached TypeScript file must start Node's type stripper, which costs more than most test
// files do. And Node saves nothing for a thread that is terminated or killed, so such threads would pay at every start.

import { pathToFileURL } from 'node:url';

const moduleOf = (code: string) => `data:text/javascript,${encodeURIComponent(code)}`;

// Node compiles all imports before it runs the first.
const urls = [moduleOf('process.exit()'), ...process.argv.slice(2).map((path) => pathToFileURL(path).href)];
await import(moduleOf(urls.map((url) => `import ${JSON.stringify(url)};`).join('\n')));
