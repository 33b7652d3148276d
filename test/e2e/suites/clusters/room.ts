import { startInjector } from '../../harness/injector.ts';
import { imageOf } from '../../harness/objects.ts';
import { type CheckCase, type CheckContext, type Outcome, refused, released } from './case.ts';
import { checkout, type Shape, shop } from './stable-shape.ts';
import { foreignObject } from './surroundings.ts';

const runResourceQuotaCase = (context: CheckContext): Promise<Outcome> => {
  const { namespace } = context;
  const hard = { pods: '6', 'requests.cpu': '500m' };
  return refused(context, {
    foreign: [foreignObject('v1', 'ResourceQuota', { name: 'team', namespace }, { spec: { hard } })],
    objects: shop(namespace, {
      podSpec: { initContainers: [] },
      container: { resources: { requests: { cpu: '50m' } } },
    }),
    reasonCode: 'policy-mismatch',
    text: 'pods: 4 pods more, 3 pods of 6 pods left',
    allow: 'ResourceQuota/team',
  });
};

/**
 * Pod settings that the `restricted` Pod Security level admits:
 * https://kubernetes.io/docs/concepts/security/pod-security-standards/
 */
const RESTRICTED_POD_OVERRIDES: Shape = {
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
    stableOverrides: Shape,
    canaryOverrides: Shape,
    setupOverrides: Partial<Parameters<typeof refused>[1]> = {},
  ) =>
  (context: CheckContext): Promise<Outcome> =>
    refused(context, {
      objects: shop(context.namespace, stableOverrides),
      files: { [MANIFEST_FILE]: JSON.stringify(checkout(context.namespace, { ...canaryOverrides, version: '2.0' })) },
      inputs: { image: '', manifest: MANIFEST_FILE },
      reasonCode: 'refused-by-cluster',
      text,
      does: 'sends a pod as a dry run, and says why it is refused',
      ...setupOverrides,
    });

const runLimitRangeCase = (context: CheckContext): Promise<Outcome> => {
  const { namespace } = context;
  const spec = { limits: [{ type: 'Container', max: { cpu: '1' } }] };
  const withCpuLimit = (cpu: string): Shape => ({
    podSpec: { initContainers: [] },
    container: { resources: { limits: { cpu } } },
  });
  return createAdmissionRejectionRunner(
    'maximum cpu usage per Container is 1, but limit is 2',
    withCpuLimit('1'),
    withCpuLimit('2'),
    {
      foreign: [foreignObject('v1', 'LimitRange', { name: 'small', namespace }, { spec })],
    },
  )(context);
};

const SIDECAR_CONTAINER = { name: 'mesh-proxy', image: imageOf('mesh-proxy', '1') };
const SIDECAR_PATCH = [{ op: 'add', path: '/spec/containers/-', value: SIDECAR_CONTAINER }];

/**
 * Creates a runner with a sidecar injector, which mutates the namespace's pods that have the given labels, or all of
 * them if none are given.
 */
const createSidecarInjectionRunner =
  (labels: Readonly<Record<string, string>>, does: string, text: readonly string[]) =>
  async (context: CheckContext): Promise<Outcome> => {
    const stopInjector = await startInjector(context, { namespace: context.namespace, labels, patch: SIDECAR_PATCH });
    try {
      return await released(context, { version: '2.0', expect: 'promoted', does, text });
    } finally {
      await stopInjector();
    }
  };

/** These cases cover quotas, admission control and sidecar injection. */
export const cases: readonly CheckCase[] = [
  {
    check: 'capacity',
    name: 'quota',
    what: 'a ResourceQuota with room for three more pods',
    run: runResourceQuotaCase,
  },
  {
    check: 'capacity',
    name: 'limit-range',
    what: "a LimitRange that the new version's limits exceed",
    run: runLimitRangeCase,
  },
  {
    check: 'capacity',
    name: 'pod-security',
    what: 'a namespace that enforces `restricted`, and a new version that may escalate privileges',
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
    what: 'a new version with a PriorityClass that does not exist',
    run: createAdmissionRejectionRunner(
      'no PriorityClass with name gold was found',
      {},
      { podSpec: { priorityClassName: 'gold' } },
    ),
  },
  {
    check: 'sidecars',
    name: 'sidecar',
    what: 'a mutating webhook that injects a sidecar into every pod',
    isShort: true,
    run: createSidecarInjectionRunner({}, 'releases, and leaves the sidecar out of the comparison', []),
  },
  {
    check: 'sidecars',
    name: 'sidecar-of-stable',
    what: "a mutating webhook that chooses pods by a label of stable's",
    run: createSidecarInjectionRunner({ app: 'checkout' }, 'warns that the canary is without it', [
      "Stable's pods have mesh-proxy injected, but the canary's would not",
    ]),
  },
];
