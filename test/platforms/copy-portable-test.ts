import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from '../tiers.ts';

const TEST = 'test/platforms/portable.test.ts';
const PARTS = [
  TEST,
  'test/harness',
  'src/runtime/testing',
  'src/peer/discovery/trackers/testing/test-certificate.ts',
  'dist',
  'package.json',
];

/** Copies the portable test and the built program into a folder, for another platform's Node. @returns the path of the test */
export function copyPortableTest(folder: string): string {
  for (const part of PARTS) cpSync(join(ROOT, part), join(folder, part), { recursive: true });
  return join(folder, TEST);
}
