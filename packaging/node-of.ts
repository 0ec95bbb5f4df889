import { join } from 'node:path';
import { newestVersion, packageFolder } from './npm-packages.ts';
import type { Platform } from './platforms.ts';

/**
 * Returns the path of Node for a platform, in the version that runs this script. A registry may lack the latest patch for some
 * platforms. An earlier patch then serves, and the build says so.
 */
export function nodeOf({ name, nodePackage, node }: Platform): string {
  if (name === `${process.platform}-${process.arch}`) return process.execPath;
  const own = process.versions.node;
  const version = newestVersion(nodePackage, `${own.replace(/\d+$/, '0')} - ${own}`);
  if (version !== own) console.error(`The registry has no Node ${own} for ${name}, so that package gets ${version}.`);
  return join(packageFolder(nodePackage, version), node);
}
