import { describe } from 'node:test';
import { onBothWays } from '../harness/both-ways.ts';
import { contentNamesTests } from './content-names.ts';
import { httpAnnounceTests, INTERVAL_SECONDS } from './http-announce.ts';
import { httpRefusalsTests } from './http-refusals.ts';
import { httpScrapeTests } from './http-scrape.ts';

// These tests share their instances, because starting one takes longer than most of them.
onBothWays(
  (tracker) => {
    describe('HTTP announce', () => httpAnnounceTests(tracker));
    describe('HTTP scrape', () => httpScrapeTests(tracker));
    describe('HTTP refusals', () => httpRefusalsTests(tracker));
    describe('content names', () => contentNamesTests(tracker));
  },
  { args: ['--interval', String(INTERVAL_SECONDS)] },
);
