import { setTimeout as sleep } from 'node:timers/promises';
import { OneAddress } from '../test/network/one-address.ts';
import { runBenchmark } from './runner/benchmark.ts';
import { COUNT, option, POSITIVE } from './runner/options.ts';

await runBenchmark({
  description: `Sends announces to a cluster behind one address while its master is killed again and again, and measures the longest wait.
keepalived moves the address, as docs/operating/reverse-proxies.md describes. Needs root.`,
  options: {
    announces: option(COUNT, 1_000_000, 'how many announces to send'),
    rate: option(POSITIVE, 5_000, 'announces per second'),
    every: option(POSITIVE, 10, 'seconds between two kills of the master'),
  },
  async run({ announces, rate, every }, report, launcher) {
    await using cluster = await OneAddress.start(rate, launcher);
    await using _load = await cluster.load.start();
    let kills = 0;
    let moves = 0;
    while (cluster.load.acknowledged < announces) {
      await sleep(every * 1_000);
      const victim = await cluster.master();
      if (victim === (await cluster.holder())) moves++;
      await cluster.kill(victim);
      kills++;
      await cluster.load.acknowledges(1);
      await cluster.startInstance(victim);
      await cluster.voters();
      const longest = Math.round(cluster.load.longestWaitMs);
      report.lines(`${cluster.load.acknowledged} announces, ${kills} kills, longest wait ${longest} ms`);
    }
    report.lines(`The master was killed ${kills} times, and ${moves} times the shared address had to move with it.`);
  },
});
