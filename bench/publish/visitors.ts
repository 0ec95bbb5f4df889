/** A crowd of visitors: wrk, on the load's core. */
import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { LOAD_CPU } from '../cpus.ts';
import { scratchFolder } from '../runner/folders.ts';

const CONNECTIONS = 64;

/** Each request asks for a random one of the files. Returns how many were answered. @throws Error if any was refused */
export async function visit(port: number, sha1s: readonly string[], seconds: number): Promise<number> {
  const script = join(scratchFolder(), 'visit.lua');
  const requests = sha1s.map((sha1) => `"GET /torrents/${sha1}.torrent HTTP/1.1\\r\\nHost: 127.0.0.1\\r\\n\\r\\n"`);
  const table = `local all = {${requests.join(',\n')}}`;
  writeFileSync(script, `${table}\nfunction request() return all[math.random(#all)] end\n`);
  const wrk = ['wrk', '-t1', `-c${CONNECTIONS}`, `-d${Math.ceil(seconds)}s`, '--timeout', '30s', '-s', script];
  const { stdout } = await promisify(execFile)('taskset', ['-c', `${LOAD_CPU}`, ...wrk, `http://127.0.0.1:${port}`]);
  const problem = /(Non-2xx|Socket errors).*/.exec(stdout);
  if (problem) throw new Error(`visitors were refused: ${problem[0]}`);
  return Number(/(\d+) requests in/.exec(stdout)![1]);
}
