import { startMutatingWebhook } from '../../harness/injector.ts';
import { buildImageRef } from '../../harness/objects.ts';
import {
  type ClusterCase,
  type ClusterCaseContext,
  type ClusterCaseOutcome,
  runRejectionCase,
  runReleaseCase,
} from './case.ts';
import { buildCheckoutWithOverrides, buildShopWithOverrides, type DeploymentOverrides } from './stable-shape.ts';
import { buildForeignObject } from './surroundings.ts';

const runResourceQuotaCase = (context: ClusterCaseContext): Promise<ClusterCaseOutcome> => {
  const { namespace } = context;
  const hard = { pods: '6', 'requests.cpu': '500m' };
  return runRejectionCase(context, {
    foreign: [buildForeignObject('v1', 'ResourceQuota', { name: 'team', namespace }, { spec: { hard } })],
    objects: buildShopWithOverrides(namespace, {
      podSpec: { initContainers: [] },
      container: { resources: { requests: { cpu: '50m' } } },
    }),
    reasonCode: 'policy-mismatch',
    text: 'pods: 4 pods needed, 3 pods of 6 pods left',
    allow: 'ResourceQuota/team',
  });
};

/**
 * Pod settings that the `restricted` Pod Security level admits:
 * https://kubernetes.io/docs/concepts/security/pod-security-standards/
 */
const RESTRICTED_POD_OVERRIDES: DeploymentOverrides = {
  podSpec: {
    initContainers: [],
    securityContext: { runAsNonRoot: true, seccompProfile: { type: 'RuntimeDefault' } },
  },
  container: { securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } } },
};

const MANIFEST_FILE = 'checkout.yaml';

/** Creates a runner for a new version whose pods admission control rejects. */
const createAdmissionRejectionRunner =
  (
    text: string,
    stableOverrides: DeploymentOverrides,
    canaryOverrides: DeploymentOverrides,
    setupOverrides: Partial<Parameters<typeof runRejectionCase>[1]> = {},
  ) =>
  (context: ClusterCaseContext): Promise<ClusterCaseOutcome> =>
    runRejectionCase(context, {
      objects: buildShopWithOverrides(context.namespace, stableOverrides),
      files: {
        [MANIFEST_FILE]: JSON.stringify(
          buildCheckoutWithOverrides(context.namespace, { ...canaryOverrides, version: '2.0' }),
        ),
      },
      inputs: { image: '', manifest: MANIFEST_FILE },
      reasonCode: 'refused-by-cluster',
      text,
      behaviour: 'creates a pod as a dry run, and reports why admission rejects it',
      ...setupOverrides,
    });

const runLimitRangeCase = (context: ClusterCaseContext): Promise<ClusterCaseOutcome> => {
  const { namespace } = context;
  const spec = { limits: [{ type: 'Container', max: { cpu: '1' } }] };
  const withCpuLimit = (cpu: string): DeploymentOverrides => ({
    podSpec: { initContainers: [] },
    container: { resources: { limits: { cpu } } },
  });
  return createAdmissionRejectionRunner(
    'maximum cpu usage per Container is 1, but limit is 2',
    withCpuLimit('1'),
    withCpuLimit('2'),
    {
      foreign: [buildForeignObject('v1', 'LimitRange', { name: 'small', namespace }, { spec })],
    },
  )(context);
};

const SIDECAR_CONTAINER = { name: 'mesh-proxy', image: buildImageRef('mesh-proxy', '1') };
const SIDECAR_PATCH = [{ op: 'add', path: '/spec/containers/-', value: SIDECAR_CONTAINER }];

/**
 * Creates a runner with a sidecar injector, which mutates the namespace's pods that have the given labels, or all of
 * them if none are given.
 */
const createSidecarInjectionRunner =
  (labels: Readonly<Record<string, string>>, behaviour: string, text: readonly string[]) =>
  async (context: ClusterCaseContext): Promise<ClusterCaseOutcome> => {
    const stopInjector = await startMutatingWebhook(context, {
      namespace: context.namespace,
      labels,
      patch: SIDECAR_PATCH,
    });
    try {
      return await runReleaseCase(context, { version: '2.0', expect: 'promoted', behaviour, text });
    } finally {
      await stopInjector();
    }
  };

/** These cases cover quotas, admission control and sidecar injection. */
export const admissionCases: readonly ClusterCase[] = [
  {
    check: 'capacity',
    name: 'quota',
    description: 'a ResourceQuota with room for three more pods',
    run: runResourceQuotaCase,
  },
  {
    check: 'capacity',
    name: 'limit-range',
    description: "a LimitRange that the new version's limits exceed",
    run: runLimitRangeCase,
  },
  {
    check: 'capacity',
    name: 'pod-security',
    description: 'a namespace that enforces `restricted`, and a new version that may escalate privileges',
    isShort: true,
    run: createAdmissionRejectionRunner(
      'violates PodSecurity "restricted:latest"',
      RESTRICTED_POD_OVERRIDES,
      { ...RESTRICTED_POD_OVERRIDES, container: {} },
      { namespaceLabels: { 'pod-security.kubernetes.io/enforce': 'restricted' } },
    ),
  },
  {
    check: 'capacity',
    name: 'priority-class',
    description: 'a new version with a PriorityClass that does not exist',
    run: createAdmissionRejectionRunner(
      'no PriorityClass with name gold was found',
      {},
      { podSpec: { priorityClassName: 'gold' } },
    ),
  },
  {
    check: 'sidecars',
    name: 'sidecar',
    description: 'a mutating webhook that injects a sidecar into every pod',
    isShort: true,
    run: createSidecarInjectionRunner({}, 'releases, and ignores the injected sidecar when it compares the pods', []),
  },
  {
    check: 'sidecars',
    name: 'sidecar-of-stable',
    description: "a mutating webhook that selects pods by one of stable's labels",
    run: createSidecarInjectionRunner({ app: 'checkout' }, 'warns that the canary gets no sidecar', [
      "Stable's pods have mesh-proxy injected, but the canary's would not",
    ]),
  },
];
