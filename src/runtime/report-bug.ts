import type { Logger } from './logger.ts';

/**
 * Logs an unexpected error that the caller has contained, so that the process lives on. Tests must not miss it: under
 * Node's test runner, or with SWARMKEEPER_CRASH_ON_BUG=1, it also becomes an uncaught exception.
 * @param consequence such as `the connection to 192.0.2.1:6881 was closed`
 */
export function reportBug(logger: Logger, consequence: string, error: unknown): void {
  logger.error({ err: error }, `${consequence} because of a bug`);
  const { SWARMKEEPER_CRASH_ON_BUG: choice, NODE_TEST_CONTEXT: testRunner } = process.env;
  const crashes = choice ? choice === '1' : Boolean(testRunner);
  if (!crashes) return;
  // No `catch` of a caller can hide it there.
  process.nextTick(() => {
    throw error;
  });
}
