import { describe } from 'node:test';
import { onBothWays } from '../harness/both-ways.ts';
import { INTERVAL_SECONDS, udpAnnounceTests } from './udp-announce.ts';
import { udpConnectionTests } from './udp-connection.ts';
import { udpMalformedTests } from './udp-malformed.ts';
import { udpOptionsTests } from './udp-options.ts';
import { udpScrapeTests } from './udp-scrape.ts';

// These tests share their instances, because starting one takes longer than most of them.
onBothWays(
  (tracker) => {
    describe('UDP announce', () => udpAnnounceTests(tracker));
    describe('UDP connection', () => udpConnectionTests(tracker));
    describe('UDP malformed', () => udpMalformedTests(tracker));
    describe('UDP options', () => udpOptionsTests(tracker));
    describe('UDP scrape', () => udpScrapeTests(tracker));
  },
  { args: ['--interval', String(INTERVAL_SECONDS)] },
);
