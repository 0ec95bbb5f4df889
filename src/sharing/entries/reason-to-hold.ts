const MAX_NAMED = 5;

export interface HeldShare {
  readonly path: string;
  readonly isSent: boolean;
  /** The files and folders in it that must not leave. */
  readonly found: readonly string[];
}

/** @param what describes `found`, such as "secrets" */
export function reasonToHold(what: string, { path, isSent, found }: HeldShare): string {
  const more = found.length > MAX_NAMED ? ` and ${found.length - MAX_NAMED} more` : '';
  const command = isSent ? `send ${JSON.stringify(path)} --to MACHINE` : `share ${JSON.stringify(path)}`;
  const advice = `run \`swarmkeeper ${command} --background\` to leave them out, and add --include PATH for each one that may leave`;
  return `it is held, because it contains ${what}: ${found.slice(0, MAX_NAMED).join(', ')}${more}; ${advice}`;
}
