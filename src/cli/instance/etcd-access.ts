import type { CommandUnknownOpts } from '@commander-js/extra-typings';
import type { EtcdAccess, EtcdLogin } from '../../cluster/etcd/etcd.ts';
import { fileProblem } from '../../runtime/files/file-problem.ts';
import { readUserText } from '../../runtime/files/user-text.ts';
import { CommandError } from '../command-error.ts';
import { ETCD_LOGIN_VARIABLE } from '../options/instance-flags.ts';
import type { InstanceOptions } from './instance-options.ts';

/**
 * Returns how to reach etcd, or undefined if the instances keep the log themselves.
 * @throws {CommandError} if a file cannot be read or has another content
 */
export function etcdAccessOf(options: InstanceOptions): EtcdAccess | undefined {
  if (options.engine !== 'etcd') return undefined;
  const { etcd: urls = [], etcdCa, etcdCert, etcdKey, etcdLoginFile } = options;
  return {
    urls,
    ca: etcdCa && readText('--etcd-ca', etcdCa),
    cert: etcdCert && readText('--etcd-cert', etcdCert),
    key: etcdKey && readText('--etcd-key', etcdKey),
    login: loginOf(etcdLoginFile),
    compactSeconds: options.etcdCompact,
  };
}

/** Checks that the options about etcd fit together. @throws {CommanderError} for wrong usage */
export function checkEtcd(options: InstanceOptions, command: CommandUnknownOpts): void {
  const { engine, etcd, etcdCa, etcdCert, etcdKey, etcdLoginFile, etcdCompact } = options;
  const given = [etcd, etcdCa, etcdCert, etcdKey, etcdLoginFile, etcdCompact].some((value) => value !== undefined);
  if (engine !== 'etcd' && given) command.error('error: the options --etcd... need --engine etcd');
  if (engine === 'etcd' && options.commit === 'all') {
    command.error(
      'error: --commit all does not work with --engine etcd, because etcd commits by a majority of its own members: leave out one of the two',
    );
  }
  if (engine === 'etcd' && etcd === undefined) {
    command.error('error: --engine etcd needs the addresses of etcd: --etcd http://HOST:2379,...');
  }
  if ((etcdCert === undefined) !== (etcdKey === undefined)) {
    command.error('error: --etcd-cert and --etcd-key belong together: give both or neither');
  }
}

function loginOf(file: string | undefined): EtcdLogin | undefined {
  const text = file === undefined ? (process.env[ETCD_LOGIN_VARIABLE] ?? '') : readText('--etcd-login-file', file);
  if (file === undefined && text === '') return undefined;
  const [, user, password] = /^(?:\s*[\r\n])?([^:\r\n]+):([^\r\n]+)(?:[\r\n]\s*)?$/.exec(text) ?? [];
  if (user === undefined) {
    throw new CommandError('BAD_LOGIN', `${file ?? ETCD_LOGIN_VARIABLE} must contain one line: USER:PASSWORD`);
  }
  return { user, password };
}

function readText(option: string, file: string): string {
  try {
    return readUserText(file, { isExact: option === '--etcd-login-file' }).text;
  } catch (cause) {
    const code = (cause as NodeJS.ErrnoException).code ?? 'UNKNOWN';
    throw new CommandError(code, `cannot read ${file} (${option}): ${fileProblem(cause as Error)}`, { cause });
  }
}
