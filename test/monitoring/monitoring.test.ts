import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { copyFile, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { announceContents } from '../harness/announce-contents.ts';
import { newCertificate, writeCertificate } from '../harness/certificate.ts';
import { freePorts } from '../harness/free-ports.ts';
import { findProgram, missingPrograms } from '../harness/programs.ts';
import { RunningProcess } from '../harness/running-process.ts';
import { startSwarmkeeper, temporaryFolder } from '../harness/start-swarmkeeper.ts';
import { TrackerApi } from '../harness/tracker-api.ts';

const FOLDER = join(import.meta.dirname, '../../docs/monitoring');
const RULES = join(FOLDER, 'alerts.yml');
const skip = missingPrograms('prometheus', 'promtool');

/** A reply of Prometheus. */
interface QueryReply {
  readonly status: string;
  readonly error?: string;
  readonly data: { readonly result: readonly unknown[] };
}

/** Runs promtool, which must find nothing to complain about. */
function promtool(args: readonly string[], input = ''): string {
  const { status, stdout, stderr } = spawnSync(findProgram('promtool')!, args, { input, encoding: 'utf8' });
  assert.equal(status, 0, `${stdout}${stderr}`);
  return stdout + stderr;
}

/** Returns all PromQL expressions of the dashboard, with values in place of Grafana's variables. */
async function dashboardQueries(): Promise<string[]> {
  const { panels } = JSON.parse(await readFile(join(FOLDER, 'grafana-dashboard.json'), 'utf8')) as {
    panels: { targets?: { expr: string }[] }[];
  };
  const queries = panels.flatMap(({ targets = [] }) => targets.map(({ expr }) => expr));
  assert.ok(queries.length > 20);
  return queries.map((query) => query.replaceAll('$__rate_interval', '1m').replaceAll('$job', 'films'));
}

test('promtool accepts the metrics of an instance, and they include all that the dashboard and the alerts use', {
  skip,
}, async () => {
  await using folder = await temporaryFolder();
  const { certFile, keyFile } = writeCertificate(folder.path, newCertificate());
  await using instance = await startSwarmkeeper({ args: ['--tls-cert', certFile, '--tls-key', keyFile] });
  await announceContents(instance.clientPort, [{ infoHash: new Uint8Array(20).fill(7), name: 'a', size: 1 }]);
  const api = new TrackerApi(instance);
  // The thread that answers clients publishes its numbers several times a second.
  await waitFor('the announce to be counted', async () => (await api.metric('peers')) === 1);
  const { body } = await api.request('GET', '/metrics');
  assert.equal(promtool(['check', 'metrics'], body.toString()), '');
  assert.ok((await api.metric('disk_sync_seconds_count')) > 0);
  assert.ok((await api.metric('answer_seconds_count')) > 0);
  assert.ok((await api.metric('serve_cpu_seconds_total')) > 0);

  const types = new Map(
    Array.from(body.toString().matchAll(/^# TYPE (\S+) (\S+)$/gm), ([, name, type]) => [name, type]),
  );
  const used = (await dashboardQueries()).concat(await readFile(RULES, 'utf8')).join('\n');
  for (const [name] of used.matchAll(/\b(?:swarmkeeper|process)_\w+/g)) {
    const histogram = name.replace(/_(?:bucket|sum|count)$/, '');
    assert.ok(types.has(name) || types.get(histogram) === 'histogram', `there is no metric ${name}`);
  }
});

test('the alert rules are valid, and fire when they should', { skip }, async () => {
  promtool(['check', 'rules', RULES]);
  await using folder = await temporaryFolder();
  await copyFile(RULES, join(folder.path, 'alerts.yml'));
  const tests = join(folder.path, 'tests.yml');
  await copyFile(join(import.meta.dirname, 'alerts.test.yml'), tests);
  promtool(['test', 'rules', tests]);
});

test('every query of the dashboard finds something in a real Prometheus', { skip }, async () => {
  await using instance = await startSwarmkeeper();
  await using folder = await temporaryFolder();
  const [port] = freePorts(1);
  const config = join(folder.path, 'prometheus.yml');
  const targets = [`127.0.0.1:${instance.clientPort}`];
  // JSON is valid YAML.
  const scrape = {
    job_name: 'films',
    scrape_interval: '500ms',
    scrape_timeout: '500ms',
    static_configs: [{ targets }],
  };
  await writeFile(config, JSON.stringify({ scrape_configs: [scrape], rule_files: [RULES] }));
  await using prometheus = new RunningProcess(findProgram('prometheus')!, [
    `--config.file=${config}`,
    `--storage.tsdb.path=${join(folder.path, 'data')}`,
    `--web.listen-address=127.0.0.1:${port}`,
  ]);
  const waiting = new Set(await dashboardQueries());
  await prometheus.until('it is ready', async () => (await fetch(`http://127.0.0.1:${port}/-/ready`)).ok);
  await prometheus.until('a result for each query', async () => {
    for (const query of waiting) {
      const url = `http://127.0.0.1:${port}/api/v1/query?${new URLSearchParams({ query })}`;
      const { status, error, data } = (await (await fetch(url)).json()) as QueryReply;
      assert.equal(status, 'success', `${query}: ${error}`);
      if (data.result.length > 0) waiting.delete(query);
    }
    if (waiting.size > 0) throw new Error(`nothing for ${[...waiting].join('\n')}`);
    return true;
  });
});
