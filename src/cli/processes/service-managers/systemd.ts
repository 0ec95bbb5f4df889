import { homedir } from 'node:os';
import { isAbsolute, join } from 'node:path';
import { SYSTEMD_UNIT as UNIT } from '../../../api/peer/client/service-names.ts';
import { CommandError } from '../../command-error.ts';
import { MARK, runTool, type ServiceManager, type ServicePlan, tryTool } from './service-manager.ts';

/** Runs the peer as a unit of systemd: of the whole system, or of the manager that this user gets at login. */
export function systemd(isSystem: boolean): ServiceManager {
  const scope = isSystem ? [] : ['--user'];
  const systemctl = (...args: string[]) => runTool('systemctl', ...scope, ...args);
  return {
    file: join(isSystem ? '/etc/systemd/system' : userUnits(), UNIT),
    encoding: 'utf8',
    logAdvice: `run \`journalctl ${isSystem ? '--unit' : '--user-unit'} swarmkeeper-peer\``,
    define: (plan) => unitOf(plan, isSystem),
    state() {
      let shown: string;
      try {
        shown = systemctl('show', UNIT, '--property=FragmentPath,UnitFileState,ActiveState,StatusText');
      } catch (error) {
        if (isSystem || (error as CommandError).code !== 'SERVICE_MANAGER') throw error;
        const advice = 'Log in as this user, not with su or sudo, or use --system as root';
        throw new CommandError('SERVICE_MANAGER', `${(error as Error).message}. ${advice}`, { cause: error });
      }
      const property = (name: string) => new RegExp(`^${name}=(.*)$`, 'm').exec(shown)?.[1] ?? '';
      return {
        file: property('FragmentPath') || null,
        enabled: property('UnitFileState') === 'enabled',
        running: property('ActiveState') === 'active',
        isStarting: property('ActiveState') === 'activating',
        url: /http:\S+/.exec(property('StatusText'))?.[0],
      };
    },
    start() {
      systemctl('daemon-reload');
      systemctl('enable', UNIT);
      // This waits until the peer is ready.
      tryTool('systemctl', ...scope, 'restart', UNIT);
    },
    stop: () => void systemctl('stop', UNIT),
    remove(deleteFile) {
      systemctl('disable', '--now', UNIT);
      deleteFile();
      systemctl('daemon-reload');
      tryTool('systemctl', ...scope, 'reset-failed', UNIT);
    },
  };
}

function unitOf({ command: [program, ...args], environment, account }: ServicePlan, isSystem: boolean): string {
  // systemd replaces variables in the arguments, and nowhere else.
  const words = [program, ...args.map((arg) => arg.replaceAll('$', () => '$$'))];
  return [
    `# ${MARK}`,
    '[Unit]',
    'Description=Swarmkeeper peer',
    ...(isSystem ? ['Wants=network-online.target', 'After=network-online.target'] : []),
    '',
    '[Service]',
    'Type=notify',
    // Without native calls, the peer lets systemd-notify report for it.
    'NotifyAccess=all',
    `ExecStart=${words.map(quoted).join(' ')}`,
    ...Object.entries(environment).map(([name, value]) => `Environment=${quoted(`${name}=${value}`)}`),
    // This setting takes no quotes. The slash protects a space or a backslash at the end.
    ...(account === undefined ? [] : [`User=${account.replaceAll('%', '%%')}`]),
    'StandardOutput=null',
    'StandardError=journal',
    'Restart=on-failure',
    'RestartSec=5',
    '# Wrong options do not become right.',
    'RestartPreventExitStatus=2',
    '',
    '[Install]',
    `WantedBy=${isSystem ? 'multi-user' : 'default'}.target`,
    '',
  ].join('\n');
}

/** Quotes a word as systemd.syntax(7) says, and protects it from the specifiers of systemd.unit(5). */
function quoted(word: string): string {
  return `"${word.replace(/["\\]/g, '\\$&').replaceAll('%', '%%')}"`;
}

function userUnits(): string {
  const config = process.env.XDG_CONFIG_HOME ?? '';
  return join(isAbsolute(config) ? config : join(homedir(), '.config'), 'systemd/user');
}
