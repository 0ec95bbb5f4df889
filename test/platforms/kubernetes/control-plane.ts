// A real control plane of Kubernetes. Its nodes exist only as objects, so no container runs.
// Call `enterPrivateNetwork` first: it uses fixed ports.

import { execFileSync, spawnSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { CLIENT_HOSTS } from '../../clients/private-network.ts';
import { newCertificate, writeCertificate } from '../../harness/certificate.ts';
import { EtcdNodes } from '../../harness/etcd-nodes.ts';
import { missingPrograms } from '../../harness/programs.ts';
import { RunningProcess } from '../../harness/running-process.ts';
import { temporaryFolder } from '../../harness/start-swarmkeeper.ts';
import { ROOT } from '../../tiers.ts';

export interface ControlPlane extends AsyncDisposable {
  /** Commands run in this folder. */
  readonly folder: string;
  /** Runs shell commands, whose `kubectl` knows only this control plane. @throws Error with their stderr */
  sh(script: string, input?: string): string;
}

export const NODES = ['node-a', 'node-b', 'node-c'];
const PROGRAMS = ['kubectl', 'kube-apiserver', 'kube-controller-manager', 'kube-scheduler'];

/** For a test's `skip`. */
export function missingKubernetes(): string | false {
  const missing = PROGRAMS.filter((program) => spawnSync(program, ['--help']).error);
  return missing.length > 0 ? `missing: ${missing.join(', ')}; see docs/CONTRIBUTING.md` : missingPrograms('etcd');
}

export async function startControlPlane(): Promise<ControlPlane> {
  await using starting = new AsyncDisposableStack();
  const folder = starting.use(await temporaryFolder()).path;
  const { certFile, keyFile, tokenFile, kubeconfig } = writeAccess(folder);
  const env = { PATH: join(ROOT, 'bin') + delimiter + process.env.PATH, HOME: folder, KUBECONFIG: kubeconfig };
  const start = (...command: string[]) =>
    starting.use(new RunningProcess('setpriv', ['--pdeathsig', 'KILL', ...command], { env }));
  const sh = (script: string, input = '') =>
    execFileSync('sh', ['-ec', script], { cwd: folder, env, input, encoding: 'utf8', stdio: 'pipe' }).trim();

  const etcd = starting.adopt(await EtcdNodes.start(), (nodes) => nodes.close());
  const server = start(
    'kube-apiserver',
    `--etcd-servers=${etcd.urls[0]}`,
    `--advertise-address=${CLIENT_HOSTS[0][4]}`,
    `--tls-cert-file=${certFile}`,
    `--tls-private-key-file=${keyFile}`,
    `--token-auth-file=${tokenFile}`,
    `--service-account-key-file=${certFile}`,
    `--service-account-signing-key-file=${keyFile}`,
    '--service-account-issuer=https://127.0.0.1',
    // No kubelet would ever remove the taint of a new node.
    '--disable-admission-plugins=TaintNodesByCondition',
  );
  await server.until('the API server is ready', () => sh('kubectl get --raw /readyz; kubectl get namespace default'));
  const common = [`--kubeconfig=${kubeconfig}`, '--leader-elect=false', '--secure-port=0'];
  start('kube-scheduler', ...common);
  start(
    'kube-controller-manager',
    ...common,
    '--controllers=serviceaccount,statefulset,persistentvolume-binder,disruption',
    `--flex-volume-plugin-dir=${folder}/plugins`,
  );
  sh('kubectl create -f -', JSON.stringify({ apiVersion: 'v1', kind: 'List', items: NODES.flatMap(nodeWithDisk) }));
  const running = starting.move();
  return { folder, sh, [Symbol.asyncDispose]: () => running.disposeAsync() };
}

function writeAccess(folder: string) {
  const { certFile, keyFile } = writeCertificate(folder, newCertificate());
  const token = randomUUID();
  const tokenFile = join(folder, 'tokens.csv');
  writeFileSync(tokenFile, `${token},operator,operator,system:masters\n`);
  const kubeconfig = join(folder, 'kubeconfig');
  const name = 'test';
  const configuration = {
    clusters: [{ name, cluster: { server: 'https://127.0.0.1:6443', 'certificate-authority': certFile } }],
    users: [{ name, user: { token } }],
    contexts: [{ name, context: { cluster: name, user: name } }],
    'current-context': name,
  };
  writeFileSync(kubeconfig, JSON.stringify(configuration));
  return { certFile, keyFile, tokenFile, kubeconfig };
}

function nodeWithDisk(name: string): object[] {
  const metadata = { name, labels: { 'kubernetes.io/hostname': name } };
  const disk = { capacity: { storage: '20Gi' }, accessModes: ['ReadWriteOnce'], hostPath: { path: `/${name}` } };
  return [
    { apiVersion: 'v1', kind: 'Node', metadata, status: { capacity: { cpu: '8', memory: '8Gi', pods: '8' } } },
    { apiVersion: 'v1', kind: 'PersistentVolume', metadata, spec: disk },
  ];
}
