import { isMainThread } from 'node:worker_threads';

// Tests load this module with --import. Property tests then try the same inputs in each run, because a rare new fault would fail an
// unrelated change. `npm run test:soak` tries new inputs: it sets FAST_CHECK_SEED.

if (isMainThread) {
  const { FAST_CHECK_SEED = '1' } = process.env;
  const fc = await import('fast-check');
  fc.configureGlobal({ seed: Number(FAST_CHECK_SEED) });
}
