/** Where the machines of a crowd are connected. By default, all are at one switch. */
export interface LayoutOptions {
  /** This many of the receivers, the first ones, are laptops at one access point. */
  readonly laptops?: number | undefined;
  /** The seeder is a laptop too. */
  readonly isSenderWireless?: boolean | undefined;
  /** The bandwidth that all laptops share, for both directions together. Required if any machine is a laptop. */
  readonly airBytesPerSecond?: number | undefined;
  /** This many of the receiving laptops, the first ones, have a weak signal. */
  readonly weak?: number | undefined;
  /** The bytes of a weak laptop take this many times the usual air time. Default: 10. */
  readonly weakCost?: number | undefined;
  /** The access point passes no packet from one laptop to another. */
  readonly isIsolated?: boolean | undefined;
  /** This many of the receivers, the last ones, are at a second switch. They are wired. */
  readonly far?: number | undefined;
  /** The bandwidth between the two switches in each direction. Required if any machine is far. */
  readonly trunkBytesPerSecond?: number | undefined;
  /** No machine can find out whether its card is wireless. */
  readonly hasUnknownCards?: boolean | undefined;
}

/** Returns what is wrong with the options for this many receivers, in terms of the flags; undefined if nothing is. */
export function layoutProblem(options: LayoutOptions, machines: number): string | undefined {
  const { laptops = 0, weak = 0, far = 0, weakCost, airBytesPerSecond, trunkBytesPerSecond } = options;
  const hasAir = laptops > 0 || options.isSenderWireless === true;
  for (const [flag, count] of Object.entries({ laptops, weak, far })) {
    if (!Number.isInteger(count) || count < 0) return `--${flag} must be a whole number, 0 or more.`;
  }
  for (const [flag, rate] of Object.entries({ air: airBytesPerSecond, trunk: trunkBytesPerSecond })) {
    if (rate !== undefined && !(Number.isFinite(rate) && rate > 0)) return `--${flag} must be a number above 0.`;
  }
  if (laptops + far > machines) return `--laptops and --far add up to more than ${machines}. Raise --machines.`;
  if (weak > laptops) return 'Only laptops have a weak signal. Raise --laptops, or lower --weak.';
  if (weakCost !== undefined && weak === 0) return '--weak-cost has no effect. Add --weak.';
  if (weakCost !== undefined && !(Number.isFinite(weakCost) && weakCost >= 1)) return '--weak-cost must be 1 or more.';
  if (hasAir && airBytesPerSecond === undefined) return 'Laptops need a bandwidth. Add --air.';
  if (!hasAir && airBytesPerSecond !== undefined) return '--air has no effect. Add --laptops or --wireless-sender.';
  if (far > 0 && trunkBytesPerSecond === undefined) return 'The second switch needs a bandwidth. Add --trunk.';
  if (far === 0 && trunkBytesPerSecond !== undefined) return '--trunk has no effect. Add --far.';
  if (options.isIsolated && laptops === 0) return '--isolated has no effect. Add --laptops.';
  if (options.isIsolated && options.isSenderWireless && laptops === machines) {
    return 'An isolated sender reaches no laptop. Leave out --isolated or --wireless-sender.';
  }
  return undefined;
}
