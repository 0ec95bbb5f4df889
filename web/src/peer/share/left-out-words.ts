const WHY: Readonly<Record<string, string>> = {
  excluded: 'excluded by you',
  'excluded-before': 'excluded earlier',
  secret: 'they may be secret, and stay here unless you tick them',
  received: 'they came to you privately, and stay here unless you tick them',
};

/** The peer words its reasons for commands, but on the pages the user ticks and unticks files. */
export function leftOutWhy({ reason, why }: { readonly reason: string; readonly why: string }): string {
  return WHY[reason] ?? why;
}
