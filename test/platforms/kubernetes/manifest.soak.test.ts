import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { waitFor } from '../../../src/runtime/testing/wait-for.ts';
import { enterPrivateNetwork } from '../../clients/private-network.ts';
import { docExample, type Replacements } from '../../harness/doc-examples.ts';
import { type ControlPlane, missingKubernetes, NODES, startControlPlane } from './control-plane.ts';

const skip = enterPrivateNetwork() || missingKubernetes();

const PAGE = 'operating/containers.md';
const INSTALL = docExample(PAGE, 'create secret');
const APPLY = /^kubectl apply.*/m.exec(INSTALL)![0];
const PODS = ['films-2', 'films-1', 'films-0'];
const HTTP_ON_80 = { 'name: http, port: 6969': 'name: http, port: 80' };

describe("the manual's manifest, under restricted pod security", { skip }, () => {
  let plane: ControlPlane;
  const get = (what: string, path: string) => plane.sh(`kubectl get ${what} -o 'jsonpath=${path}'`);
  const nodesOfPods = () => get('pods', '{..nodeName}').split(' ').sort();
  const imageOf = (pod: string) => get(`pod ${pod}`, '{.spec.containers[0].image}');
  const portsIn = (namespace: string) =>
    get(`-n ${namespace} service films-clients`, '{range .spec.ports[*]}{.protocol}:{.port}:{.targetPort} {end}');

  function saveManifest(replacements: Replacements = {}): void {
    const manifest = docExample(PAGE, 'kind: StatefulSet', { IMAGE: 'old', ...replacements });
    writeFileSync(join(plane.folder, 'films.yaml'), manifest);
  }

  /** Reports what a kubelet would. */
  function markReady(pod: string): void {
    const patch = JSON.stringify({ status: { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] } });
    plane.sh(`kubectl patch pod ${pod} --subresource status --patch '${patch}'`);
  }

  /** Runs the manual's upgrade for one pod, and fails where that would wait. */
  function upgrade(pod: string): void {
    plane.sh(docExample(PAGE, 'Eviction', { [PODS.join(' ')]: pod, 'sleep 5': 'exit 1', '--watch': '' }));
  }

  before(async () => {
    plane = await startControlPlane();
    plane.sh('kubectl label namespace default pod-security.kubernetes.io/enforce=restricted');
    saveManifest();
    plane.sh(`${APPLY} --dry-run=server --warnings-as-errors`);
    plane.sh(INSTALL);
    await waitFor('three scheduled pods', () => nodesOfPods().length === PODS.length);
  });
  after(() => plane?.[Symbol.asyncDispose]());

  test('each pod is admitted, and gets a node of its own', () => {
    assert.deepEqual(nodesOfPods(), NODES);
    assert.throws(() => plane.sh('kubectl run plain --image old'), /violates PodSecurity/);
  });

  test('changing the HTTP port keeps the UDP port, and both still lead to the tracker', () => {
    saveManifest(HTTP_ON_80);
    plane.sh(APPLY);
    assert.equal(portsIn('default'), 'UDP:6969:6969 TCP:80:6969');
  });

  test('an installation that was applied without --server-side can change over', () => {
    const withoutPods = { 'replicas: 3': 'replicas: 0' };
    saveManifest(withoutPods);
    plane.sh(`kubectl create namespace older; kubectl apply -n older -f films.yaml`);
    plane.sh(`${APPLY} --force-conflicts -n older`);
    saveManifest({ ...withoutPods, ...HTTP_ON_80, IMAGE: 'new' });
    plane.sh(`${APPLY} -n older`);
    assert.equal(portsIn('older'), 'UDP:6969:6969 TCP:80:6969');
  });

  test('an upgrade replaces a pod only while all others are ready', async () => {
    for (const pod of PODS) markReady(pod);
    saveManifest({ IMAGE: 'new' });
    for (const [index, pod] of PODS.entries()) {
      await waitFor('room in the budget', () => get('pdb films', '{.status.disruptionsAllowed}') === '1');
      assert.equal(imageOf(pod), 'old');
      upgrade(pod);
      assert.notEqual(get(`pod ${pod}`, '{.metadata.deletionTimestamp}'), '');
      // A kubelet does this once the container has stopped.
      plane.sh(`kubectl delete pod ${pod} --force --wait=false`);
      await waitFor('the new pod', () => imageOf(pod) === 'new' && nodesOfPods().length === PODS.length);
      assert.throws(() => upgrade(PODS[(index + 1) % PODS.length]), /disruption budget/);
      markReady(pod);
    }
  });
});
