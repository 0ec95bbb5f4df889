import { homedir, hostname, userInfo } from 'node:os';
import { join } from 'node:path';
import { windowsTaskName } from '../../../api/peer/client/service-names.ts';
import { CommandError } from '../../command-error.ts';
import { MARK, runTool, type ServiceManager, type ServicePlan, tryTool, xmlText } from './service-manager.ts';

/** Runs the peer as a task that Windows starts when this user logs in. */
export function windowsTask(): ServiceManager {
  const { username } = userInfo();
  // All users of a machine have one list of tasks.
  const name = windowsTaskName();
  const file = join(process.env.LOCALAPPDATA ?? join(homedir(), 'AppData/Local'), 'Swarmkeeper/peer-task.xml');
  const exists = () => tryTool('schtasks', '/Query', '/TN', name) !== undefined;
  return {
    file,
    encoding: 'utf16le',
    logAdvice: 'run `swarmkeeper peer` with the same options in a terminal',
    define: (plan) => taskOf(plan, `${process.env.USERDOMAIN ?? hostname()}\\${username}`),
    state() {
      if (!exists()) return { file: null, enabled: false, running: false };
      // schtasks prints the state in the user's language.
      const script = `(Get-ScheduledTask -TaskName '${name.replace(/['\u2018-\u201b]/g, '$&$&')}').State`;
      const state = runTool('powershell', '-NoProfile', '-NonInteractive', '-Command', script).trim();
      return { file, enabled: state !== 'Disabled', running: state === 'Running' };
    },
    start() {
      tryTool('schtasks', '/End', '/TN', name);
      runTool('schtasks', '/Create', '/TN', name, '/XML', file, '/F');
      runTool('schtasks', '/Run', '/TN', name);
    },
    stop: () => void runTool('schtasks', '/End', '/TN', name),
    remove(deleteFile) {
      tryTool('schtasks', '/End', '/TN', name);
      if (exists()) runTool('schtasks', '/Delete', '/TN', name, '/F');
      deleteFile();
    },
  };
}

/** By default, a task runs with low priority, only on mains power, and for three days at most. */
function taskOf({ command }: ServicePlan, user: string): string {
  const folder = homedir();
  const [program, ...args] = command;
  const line = args.map(quoted).join(' ');
  for (const text of [program, line, folder]) {
    const [variable] = /%.*%|\$\(/.exec(text) ?? [];
    if (variable === undefined) continue;
    const problem = `Windows would take ${variable} in a task for a variable, and has no way to quote it`;
    throw new CommandError('BAD_TEXT', `${problem}; use another path, or put it into a file for --config`);
  }
  return `<?xml version="1.0" encoding="UTF-16"?>
<Task version="1.2" xmlns="http://schemas.microsoft.com/windows/2004/02/mit/task">
  <RegistrationInfo><Description>${MARK}</Description></RegistrationInfo>
  <Triggers><LogonTrigger><UserId>${xmlText(user)}</UserId></LogonTrigger></Triggers>
  <Principals>
    <Principal id="User"><UserId>${xmlText(user)}</UserId><LogonType>InteractiveToken</LogonType></Principal>
  </Principals>
  <Settings>
    <MultipleInstancesPolicy>Queue</MultipleInstancesPolicy>
    <DisallowStartIfOnBatteries>false</DisallowStartIfOnBatteries>
    <StopIfGoingOnBatteries>false</StopIfGoingOnBatteries>
    <ExecutionTimeLimit>PT0S</ExecutionTimeLimit>
    <Priority>4</Priority>
  </Settings>
  <Actions Context="User">
    <Exec>
      <Command>"${xmlText(program)}"</Command>
      <Arguments>${xmlText(line)}</Arguments>
      <WorkingDirectory>${xmlText(folder)}</WorkingDirectory>
    </Exec>
  </Actions>
</Task>
`;
}

/** Quotes a word for CommandLineToArgvW: backslashes are special only before a quotation mark. */
function quoted(word: string): string {
  return `"${word.replace(/(\\*)"/g, '$1$1\\"').replace(/\\+$/, '$&$&')}"`;
}
