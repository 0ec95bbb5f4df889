import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { docExample, type Replacements } from '../harness/doc-examples.ts';
import { findProgram } from '../harness/programs.ts';
import { RunningProcess } from '../harness/running-process.ts';

/** The proxies run with the examples of this page. */
export const PROXIES_PAGE = 'operating/reverse-proxies.md';

/** Starts nginx as a single process, with the example as its only site, and waits until it listens on `port`. */
export async function startNginx(folder: string, port: number, replacements: Replacements): Promise<RunningProcess> {
  return await startNginxWith(folder, port, docExample(PROXIES_PAGE, 'proxy_pass', replacements));
}

/** The same with these directives in its `http` block. */
export async function startNginxWith(folder: string, port: number, site: string): Promise<RunningProcess> {
  const logs = join(folder, 'nginx');
  mkdirSync(logs);
  const configuration = `
    daemon off;
    master_process off;
    pid ${logs}/pid;
    error_log stderr;
    events {}
    http {
      client_body_temp_path ${logs};
      proxy_temp_path ${logs};
      ${site}
    }`;
  const file = join(folder, 'nginx.conf');
  writeFileSync(file, configuration);
  return await started('nginx', ['-c', file, '-p', logs], port);
}

/** Starts HAProxy with the example, and waits until it listens on `port`. */
export async function startHaproxy(folder: string, port: number, replacements: Replacements): Promise<RunningProcess> {
  const file = join(folder, 'haproxy.cfg');
  writeFileSync(file, docExample(PROXIES_PAGE, 'frontend tracker', replacements));
  return await started('haproxy', ['-db', '-f', file], port);
}

async function started(program: 'nginx' | 'haproxy', args: readonly string[], port: number): Promise<RunningProcess> {
  const process = new RunningProcess(findProgram(program)!, args);
  try {
    await process.until(`${program} listens`, () => isOpen(port));
    return process;
  } catch (error) {
    await process[Symbol.asyncDispose]();
    throw error;
  }
}

async function isOpen(port: number): Promise<boolean> {
  const socket = connect(port, '127.0.0.1');
  try {
    await once(socket, 'connect');
    return true;
  } finally {
    socket.destroy();
  }
}
