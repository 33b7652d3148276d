import type { RunningAction } from '../../harness/action.ts';
import { getArrayAtPath, getStringAtPath, getValueAtPath, type KubeObject } from '../../harness/json.ts';
import { apiPaths } from '../../harness/kube.ts';
import { type ClusterCase, type ClusterCaseContext, type ClusterCaseOutcome, runReleaseCase } from './case.ts';
import { buildForeignObject, buildStandardShopObjects } from './surroundings.ts';

const COPIED_SERVICE_NAME = 'checkout-metrics-canary';
const METRICS_SERVICE_LABELS = { app: 'checkout', component: 'metrics' };

/** The Service is a NodePort, so it has fields that the API server would reject in a copy, or would allocate again. */
const buildMetricsServiceAndMonitor = (namespace: string): readonly KubeObject[] => [
  buildForeignObject(
    'v1',
    'Service',
    { name: 'checkout-metrics', namespace, labels: METRICS_SERVICE_LABELS },
    {
      spec: {
        type: 'NodePort',
        externalTrafficPolicy: 'Local',
        selector: { app: 'checkout' },
        ports: [{ name: 'metrics', port: 9090, targetPort: 'http' }],
      },
    },
  ),
  buildForeignObject(
    'monitoring.coreos.com/v1',
    'ServiceMonitor',
    { name: 'checkout', namespace },
    { spec: { selector: { matchLabels: METRICS_SERVICE_LABELS }, endpoints: [{ port: 'metrics' }] } },
  ),
];

/** The stack's Prometheus does not read ServiceMonitors, so the EndpointSlices show which pods a monitor would find. */
const expectCopiedServiceSelectsCanary = async (
  { kube, namespace, claims }: ClusterCaseContext,
  action: RunningAction,
): Promise<void> => {
  const [types, pods] = [new Set<unknown>(), new Set<string>()];
  const stops = await Promise.all([
    kube.watch(apiPaths.services(namespace), COPIED_SERVICE_NAME, (copy) =>
      types.add(getValueAtPath(copy, 'spec', 'type')),
    ),
    kube.watch(apiPaths.endpointSlices(namespace), null, (slice) => {
      if (slice.metadata.labels?.['kubernetes.io/service-name'] !== COPIED_SERVICE_NAME) return;
      for (const endpoint of getArrayAtPath(slice, 'endpoints'))
        pods.add(getStringAtPath(endpoint, 'targetRef', 'name'));
    }),
  ]);
  await action.done;
  for (const stop of stops) stop();
  claims.claim('the copied Service has type ClusterIP', [...types].join() === 'ClusterIP', [...types].join());
  const hasOnlyCanaryPods = pods.size > 0 && [...pods].every((name) => name.startsWith('checkout-canary-'));
  claims.claim("the copied Service's endpoints are only the canary's pods", hasOnlyCanaryPods, [...pods].join(', '));
};

const runCopiedMetricsServiceCase = (context: ClusterCaseContext): Promise<ClusterCaseOutcome> =>
  runReleaseCase(context, {
    foreign: buildMetricsServiceAndMonitor(context.namespace),
    version: '2.0',
    expect: 'promoted',
    behaviour: 'copies the Service for the canary, and deletes the copy at the end',
    text: `Service ${context.namespace}/${COPIED_SERVICE_NAME} so that the canary is scraped`,
    duringRelease: (_opened, action) => expectCopiedServiceSelectsCanary(context, action),
  });

const runServiceQuotaCase = (context: ClusterCaseContext): Promise<ClusterCaseOutcome> => {
  const { namespace } = context;
  const quota = buildForeignObject(
    'v1',
    'ResourceQuota',
    { name: 'team', namespace },
    { spec: { hard: { services: '3' } } },
  );
  return runReleaseCase(context, {
    foreign: buildMetricsServiceAndMonitor(namespace),
    // The quota is created last. Until a new quota's usage has been computed, the API server rejects everything that it
    // limits.
    objects: [...buildStandardShopObjects(namespace), quota],
    version: '2.0',
    expect: 'promoted',
    behaviour: 'warns that the canary is not scraped',
    text: ['ResourceQuota team does not allow', "discovers stable's pods through Service checkout-metrics"],
  });
};

export const monitorCases: readonly ClusterCase[] = [
  {
    check: 'monitors',
    name: 'scraped-service-copied',
    description: 'a second Service of type NodePort, and a ServiceMonitor that selects only that Service',
    run: runCopiedMetricsServiceCase,
  },
  {
    check: 'monitors',
    name: 'scraped-service-no-room',
    description: 'a second Service that is scraped, and a quota with no room for a copy of it',
    run: runServiceQuotaCase,
  },
];
