import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from '../root.ts';

/** Returns a module that refuses too old a Node, which would otherwise fail later with an obscure error. */
export function nodeCheck(): string {
  const { engines } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'));
  const oldest = /\d+/.exec(engines.node)![0];
  return `if (parseInt(process.versions.node, 10) < ${oldest}) {
  const message = 'the swarmkeeper library needs Node ${oldest} or later, but this is Node ' + process.versions.node;
  throw Object.assign(new Error(message + '; run your program with a newer one'), { code: 'OLD_NODE' });
}
`;
}
