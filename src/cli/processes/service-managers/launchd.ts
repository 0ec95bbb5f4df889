import { existsSync } from 'node:fs';
import { homedir, userInfo } from 'node:os';
import { join } from 'node:path';
import { LAUNCHD_LABEL as LABEL, launchdFile } from '../../../api/peer/client/service-names.ts';
import { MARK, runTool, type ServiceManager, type ServicePlan, tryTool, xmlText } from './service-manager.ts';

/** launchd kills a job that has not stopped after 20 seconds. */
const STOP_MS = 25_000;
const LOOK_MS = 200;

/** Runs the peer as an agent of launchd, which macOS starts at login. */
export function launchd(): ServiceManager {
  const domain = `gui/${userInfo().uid}`;
  const job = `${domain}/${LABEL}`;
  const file = launchdFile();
  const log = join(homedir(), 'Library/Logs/swarmkeeper-peer.log');
  const describe = () => tryTool('launchctl', 'print', job);
  const stop = () => {
    tryTool('launchctl', 'bootout', job);
    // That may return before the job has ended.
    for (let waitedMs = 0; describe() !== undefined && waitedMs < STOP_MS; waitedMs += LOOK_MS) {
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, LOOK_MS);
    }
    if (describe() !== undefined) runTool('launchctl', 'bootout', job);
  };
  return {
    file,
    encoding: 'utf8',
    logAdvice: `read ${log}`,
    define: (plan) => propertyListOf(plan, log),
    state() {
      const shown = describe();
      return {
        file: existsSync(file) ? file : null,
        enabled: shown !== undefined,
        running: /^\s*state = running$/m.test(shown ?? ''),
      };
    },
    start() {
      stop();
      runTool('launchctl', 'enable', job);
      runTool('launchctl', 'bootstrap', domain, file);
      // Unlike RunAtLoad, this has started the process when it returns.
      runTool('launchctl', 'kickstart', job);
    },
    stop,
    remove(deleteFile) {
      stop();
      deleteFile();
    },
  };
}

function propertyListOf({ command, environment }: ServicePlan, log: string): string {
  const text = (value: string) => `<string>${xmlText(value)}</string>`;
  const variables = Object.entries(environment).map(([name, value]) => `<key>${name}</key>${text(value)}`);
  return `<?xml version="1.0" encoding="UTF-8"?>
<!DOCTYPE plist PUBLIC "-//Apple//DTD PLIST 1.0//EN" "http://www.apple.com/DTDs/PropertyList-1.0.dtd">
<!-- ${MARK} -->
<plist version="1.0">
<dict>
  <key>Label</key>${text(LABEL)}
  <key>ProgramArguments</key>
  <array>
    ${command.map(text).join('\n    ')}
  </array>
  <key>EnvironmentVariables</key>
  <dict>
    ${variables.join('\n    ')}
  </dict>
  <key>WorkingDirectory</key>${text(homedir())}
  <key>RunAtLoad</key><true/>
  <key>KeepAlive</key><dict><key>SuccessfulExit</key><false/></dict>
  <key>StandardErrorPath</key>${text(log)}
</dict>
</plist>
`;
}
