import { RunningProcess } from './running-process.ts';

/** The ID of the user `nobody` and of its group on common Linux systems. */
export const NOBODY = 65_534;

/** For a test's `skip`: the reason why this process cannot run programs as another user, or false if it can. */
export const otherUserMissing: string | false =
  process.getuid?.() === 0 ? false : 'only root can run a program as another user';

/** Runs JavaScript as the user `nobody`. It can load only Node's own modules, since `nobody` may not read this checkout. */
export function runAsNobody(script: string): RunningProcess {
  const become = `process.setgroups([]); process.setgid(${NOBODY}); process.setuid(${NOBODY});`;
  return new RunningProcess(process.execPath, ['-e', become + script], { env: {} });
}
