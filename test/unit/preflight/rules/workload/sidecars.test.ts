import { describe, expect, test } from 'vitest';
import type { KubeObject } from '../../../../../src/base/kube/objects.ts';
import { sidecarsCheck } from '../../../../../src/preflight/rules/workload/sidecars.ts';
import {
  buildClusterIpService,
  buildHealthyDeployment,
  buildOwnedPod,
  buildOwnedReplicaSet,
  buildRuleMatcher,
  resolveWorkloadFromObjects,
  stringWithWordsInOrder,
} from '../../../core/workloads/deployment/world.ts';
import { type ClusterCheckSetup, runClusterCheck } from '../run-cluster-check.ts';

type Containers = readonly Record<string, unknown>[];
interface PodSpec {
  readonly containers: Containers;
  readonly [field: string]: unknown;
}

const createPodMutator =
  (editSpec: (spec: PodSpec) => object) =>
  (pod: KubeObject): KubeObject => ({ ...pod, spec: editSpec(pod['spec'] as PodSpec) });

const withIstioProxy = createPodMutator((spec) => ({
  ...spec,
  containers: [...spec.containers, { name: 'istio-proxy', image: 'proxyv2' }],
  initContainers: [{ name: 'istio-init', image: 'proxyv2' }],
}));

const createContainerMutator = (rest: Record<string, unknown>) =>
  createPodMutator((spec) => ({
    ...spec,
    containers: spec.containers.map((container) => ({ ...container, ...rest })),
  }));

/** Creates a function that applies the defaults which an API server without webhooks adds to a pod. */
const createDefaultsMutator = (token: string) =>
  createPodMutator((spec) => ({
    restartPolicy: 'Always',
    dnsPolicy: 'ClusterFirst',
    serviceAccountName: 'default',
    priority: 0,
    tolerations: [{ key: 'node.kubernetes.io/not-ready', operator: 'Exists', effect: 'NoExecute' }],
    ...spec,
    volumes: [{ name: `kube-api-access-${token}`, projected: { defaultMode: 420 } }],
    containers: spec.containers.map((container) => ({
      resources: {},
      imagePullPolicy: 'IfNotPresent',
      volumeMounts: [{ name: `kube-api-access-${token}`, mountPath: '/var/run/secrets' }],
      ...container,
    })),
  }));

const runSidecarsCheck = (setup: ClusterCheckSetup) => runClusterCheck(sidecarsCheck, setup);
const INJECTED_CONTAINERS = ['istio-init', 'istio-proxy'];
const planCommand = { spec: { command: 'plan' } } as const;

describe('injected sidecar containers', () => {
  test('`plan` lists sidecars that are injected into both versions, but a release does not', () => {
    expect(runSidecarsCheck({ ...planCommand, admit: withIstioProxy, stablePod: withIstioProxy })).toMatchObject([
      buildRuleMatcher('sidecar-injected', ...INJECTED_CONTAINERS),
    ]);
    expect(runSidecarsCheck({ admit: withIstioProxy, stablePod: withIstioProxy })).toEqual([]);
  });

  test('reports a sidecar that is injected into only one version', () => {
    expect(runSidecarsCheck({ stablePod: withIstioProxy })).toMatchObject([
      buildRuleMatcher('sidecar-stable-only', ...INJECTED_CONTAINERS),
    ]);
    expect(runSidecarsCheck({ admit: withIstioProxy })).toMatchObject([
      buildRuleMatcher('sidecar-canary-only', ...INJECTED_CONTAINERS),
    ]);
  });
});

test('accepts an image without a container name if the only other container is injected', () => {
  const stable = buildHealthyDeployment();
  const { containers } = (stable['spec'] as { template: { spec: PodSpec } }).template.spec;
  const second = buildHealthyDeployment({ podSpec: { containers: [...containers, { name: 'log', image: 'app:1' }] } });
  const owner = buildOwnedReplicaSet(stable, '1a2b');
  const running = withIstioProxy({ ...buildOwnedPod(owner, 'x1y2z'), spec: { containers } });
  const listFindingCodes = (workload: KubeObject) =>
    resolveWorkloadFromObjects([
      workload,
      owner,
      running,
      buildClusterIpService('checkout', { app: 'checkout' }),
    ]).findings.map(({ code }) => code);

  expect(listFindingCodes(stable)).toEqual([]);
  expect(listFindingCodes(second)).toEqual(['invalid-config']);
});

describe("changes that an admission webhook makes to the canary's pod", () => {
  test("lists the fields that a webhook changes in the canary's pod", () => {
    const mutatePod = createContainerMutator({ image: 'mirror/app:2', env: [{ name: 'HTTP_PROXY', value: 'secret' }] });

    expect(runSidecarsCheck({ admit: mutatePod })).toMatchObject([
      buildRuleMatcher('admission-changes-canary', 'spec.containers[app].env[HTTP_PROXY], spec.containers[app].image'),
    ]);
  });

  test("ignores webhook changes that stable's pods get in the same fields", () => {
    const mutatePod = createContainerMutator({ env: [{ name: 'HTTP_PROXY', value: 'x' }] });

    expect(runSidecarsCheck({ admit: mutatePod, stablePod: mutatePod })).toEqual([]);
  });

  test('lists at most ten fields that a webhook changed', () => {
    const env = Array.from({ length: 14 }, (_, index) => ({ name: `V${index + 10}`, value: 'x' }));
    const message = runSidecarsCheck({ admit: createContainerMutator({ env }) })[0]?.message;

    expect(message).toEqual(stringWithWordsInOrder('env[V19]', 4));
    expect(message).not.toContain('V20');
  });

  test("ignores the API server's own pod defaults, with or without a stable pod to compare", () => {
    const withoutPod = (pod: KubeObject): KubeObject => ({
      ...pod,
      metadata: { ...pod.metadata, ownerReferences: [] },
    });

    expect(
      runSidecarsCheck({ admit: createDefaultsMutator('abcde'), stablePod: createDefaultsMutator('fghij') }),
    ).toEqual([]);
    expect(runSidecarsCheck({ admit: createDefaultsMutator('abcde'), stablePod: withoutPod })).toEqual([]);
  });

  test('reports no sidecar findings if the API server rejects the sample pod', () => {
    expect(runSidecarsCheck({ admit: null, stablePod: withIstioProxy })).toEqual([]);
  });
});
