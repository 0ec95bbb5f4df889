import assert from 'node:assert/strict';
import { test } from 'node:test';
import { AnnouncedTestContent, COMPLETE } from '../discovery/testing/test-content.ts';
import { PrivateSite, SITE_INTERVAL_MS } from '../discovery/trackers/testing/private-site.ts';
import { SimulatedTrackers } from '../discovery/trackers/testing/simulated-trackers.ts';
import { ContentAnnounces } from './content-announces.ts';

/** A private content that seeds with the passkey `old`. */
function seed(options = {}) {
  const network = new SimulatedTrackers();
  const site = new PrivateSite(network, ['198.51.100.200']);
  const content = Object.assign(new AnnouncedTestContent(6_881, { isPrivate: true, current: COMPLETE }), {
    scope: network.scope,
    state: 'seeding',
    tiers: [[site.url('old')]],
    wake() {},
    addPeers() {},
    refused() {},
  });
  const announces = new ContentAnnounces(content, { trackers: network.client }, options);
  announces.followState(undefined);
  const become = (state: string) => {
    const before = content.state;
    content.state = state;
    announces.followState(before);
  };
  const renewPasskey = () => {
    content.tiers = [[site.url('new')]];
    announces.enterAnew();
  };
  const heard = () => site.requests.map(({ passkey, event }) => `${passkey} ${event}`);
  return { clock: network.clock, site, content, announces, become, renewPasskey, heard };
}

test('a new passkey is announced immediately, although the refusal of the old one asked for a long pause', async () => {
  const { clock, site, announces, renewPasskey, heard } = seed();
  await clock.advance(1_000);
  site.validPasskeys.delete('old');
  await clock.advance(1.2 * SITE_INTERVAL_MS);
  assert.match(announces.status!.failure!.message, /Passkey does not exist/);
  renewPasskey();
  await clock.advance(100);
  assert.deepEqual(heard(), ['old started', 'old none', 'old stopped', 'new started']);
  assert.partialDeepStrictEqual(announces.reports, [{ url: site.url('new'), result: { peers: 1 } }]);
});

test('each `started` counts from zero, so that a site credits no byte twice', async () => {
  const { clock, site, content, become, renewPasskey } = seed();
  const steps = [
    [100, renewPasskey],
    [130, () => become('paused')],
    [130, () => become('seeding')],
    // A repair has reset the counter.
    [7, renewPasskey],
  ] as const;
  await clock.advance(1_000);
  for (const [uploaded, step] of steps) {
    content.current = { ...COMPLETE, uploaded };
    // The site must not refuse a step as too early.
    for (const request of site.requests) Object.assign(request, { atMs: -SITE_INTERVAL_MS });
    step();
    await clock.advance(1_000);
  }
  const told = site.requests.map(({ event, uploaded }) => `${event} ${uploaded}`);
  assert.deepEqual(told, [
    'started 0',
    'stopped 100',
    'started 0',
    'stopped 30',
    'started 0',
    'stopped 7',
    'started 0',
  ]);
});

test('a new passkey counts while the content waits for its first announce', async () => {
  const turn = Promise.withResolvers<void>();
  const { clock, renewPasskey, heard } = seed({ announcedAfter: turn.promise });
  renewPasskey();
  turn.resolve();
  await clock.advance(100);
  assert.deepEqual(heard(), ['new started']);
});

test('a new passkey counts while the content leaves and returns', async () => {
  const { clock, announces, renewPasskey, heard } = seed();
  await clock.advance(100);
  announces.enterAnew();
  renewPasskey();
  await clock.advance(200);
  assert.deepEqual(heard(), ['old started', 'old stopped', 'new started']);
});

test('a paused content announces its new passkey only when it resumes', async () => {
  const { clock, become, renewPasskey, heard } = seed();
  await clock.advance(100);
  become('paused');
  renewPasskey();
  await clock.advance(1_000);
  assert.deepEqual(heard(), ['old started', 'old stopped']);
  become('seeding');
  await clock.advance(100);
  assert.equal(heard().at(-1), 'new started');
});

for (const [reply, isRefused] of [
  ['an accepted announce', false],
  ['a refusal', true],
] as const) {
  test(`a paused content keeps ${reply} with its time, also if a short resume gets no reply`, async () => {
    const { clock, site, announces, become } = seed();
    if (isRefused) site.validPasskeys.clear();
    await clock.advance(100);
    const [{ url, result }] = announces.reports;
    const kept = [{ url, result, isAsking: false, nextUnixMs: undefined }];
    assert.ok(result);
    become('paused');
    assert.deepEqual(announces.reports, kept);
    await clock.advance(SITE_INTERVAL_MS);
    assert.deepEqual(announces.reports, kept);
    site.validPasskeys.add('old');
    site.acceptMs = 20_000;
    become('seeding');
    await clock.advance(100);
    become('paused');
    await clock.advance(30_000);
    assert.deepEqual(announces.reports, kept);
  });
}

test('a content that is paused during its first announce keeps the reply', async () => {
  const { clock, announces, become } = seed();
  await clock.advance(1);
  become('paused');
  await clock.advance(1_000);
  assert.equal(announces.reports[0].result?.peers, 1);
});
