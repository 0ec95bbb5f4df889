import { resolve } from 'node:path';
import { refuseTimeout } from '../../peer/timeout-option.ts';
import { allValues } from './catalogue-options.ts';
import { declarePublish } from './publish-options.ts';

export function publishCommand() {
  return declarePublish().action(async (typed, options, command) => {
    if (options.waitFor === undefined) refuseTimeout(command, 'use it with --wait-for');
    const paths = await allValues(typed, options.fromFile, command);
    const { publishPaths } = await import('./publish-paths.ts');
    await publishPaths([...new Set(paths.map((path) => resolve(path)))], options, command);
  });
}
