import { type Sandbox, startSandbox } from '../sandbox/index.ts';
import { buildRoutedService } from '../sandbox/manifests.ts';
import { servePodApp } from '../sandbox/pod-app.ts';
import { installApplication, NEW_DATA_OBJECTS, type WholeApp } from '../sandbox/released-app.ts';
import { buildShopObjects, ERRORS_METRIC } from '../sandbox/shop.ts';
import type { NewVersionBehaviour, ReleaseShape, Schedule } from './schedule.ts';
import { buildGroupInputs, SECOND_SERVICE, withSecondServiceVersion, writeGroupConfigFiles } from './second-service.ts';

export const PULL_HEAD_SHA = 'f3a91c2b7d4e5f60718293a4b5c6d7e8f9012345';
export const SHOP_NAMESPACE = 'shop';
export const SHOP_STABLE_IMAGE = 'registry.example/checkout:1.4.1';
/** A secret in a header for the metrics provider, which must never appear in any output. */
export const PROVIDER_PASSWORD = 'explore-store-password-5d0c';
/** The header that identifies preview testers and cohort members. */
export const CHOSEN_USER_HEADER = 'x-chosen';
const RPS = 60;

/** The sandbox derives a version's behaviour from its image tag. */
const TAGS: Readonly<Record<NewVersionBehaviour, string>> = {
  good: '2.0.0',
  'fails half': '2.0.0-bad50',
  'fails a fifth': '2.0.0-bad20',
  slow: '2.0.0-slow400',
  crashes: '2.0.0-crash',
};
export const getImageForBehaviour = (app: NewVersionBehaviour): string => `registry.example/checkout:${TAGS[app]}`;
/** The image of a second run that releases another version. `RECOVERY_IMAGE` is that of the final recovery release. */
export const SECOND_RUN_IMAGE = 'registry.example/checkout:2.1.0';
export const RECOVERY_IMAGE = 'registry.example/checkout:2.2.0';

interface Manifest {
  readonly kind: string;
  readonly metadata: object;
  readonly spec: Readonly<Record<string, unknown>>;
}

/**
 * Adds a label that the Service does not select on. A Service can only select the canary's pods too if its selector is
 * broader than the Deployment's.
 */
const withRoleLabel = (deployment: Manifest): Manifest => {
  const labels = { app: 'checkout', role: 'web' };
  const template = { ...(deployment.spec['template'] as object), metadata: { labels } };
  return { ...deployment, spec: { ...deployment.spec, selector: { matchLabels: labels }, template } };
};

/** Adds a rule, a filter and a Service that are unrelated to the rollout, and must never change. */
const withUnrelatedConfig = (route: Manifest, kind: 'HTTPRoute' | 'GRPCRoute'): readonly Manifest[] => {
  const [firstRule] = route.spec['rules'] as readonly object[];
  const filter = {
    type: 'RequestHeaderModifier',
    requestHeaderModifier: { set: [{ name: 'x-shop', value: 'checkout' }] },
  };
  const rules = [{ ...firstRule, filters: [filter] }, { backendRefs: [{ name: 'assets', port: 80, weight: 7 }] }];
  const assets = { name: 'assets', namespace: SHOP_NAMESPACE };
  const service = { selector: { app: 'assets' }, ports: [{ name: 'http', port: 80, targetPort: 8080 }] };
  return [
    { apiVersion: 'v1', kind: 'Service', metadata: assets, spec: service } as Manifest,
    { ...route, kind, spec: { ...route.spec, rules } },
  ];
};

/**
 * Assigns the route to Istio's gateway controller, which is known to support mirroring. The sandbox's own controller is
 * not.
 */
const withIstioController = (route: Manifest): Manifest => ({
  ...route,
  metadata: { ...route.metadata, annotations: { 'sandbox/controller': 'istio.io/gateway-controller' } },
  spec: { ...route.spec, hostnames: ['shop.example'] },
});

const hasNoRoute = ({ route }: ReleaseShape): boolean => route === 'replicas' || route === 'selector';

const buildObjectsForShape = ({ route, earlyExposure, sticky }: ReleaseShape): readonly object[] => {
  const [deployment, service, httpRoute] = buildShopObjects({ image: SHOP_STABLE_IMAGE }) as unknown as readonly [
    Manifest,
    Manifest,
    Manifest,
  ];
  if (route === 'replicas') return [withRoleLabel(deployment), service];
  if (route === 'selector') return [deployment, service];
  const baseRoute = earlyExposure === 'mirror' || sticky ? withIstioController(httpRoute) : httpRoute;
  return [deployment, service, ...withUnrelatedConfig(baseRoute, route === 'grpcroute' ? 'GRPCRoute' : 'HTTPRoute')];
};

export interface ShopSandbox extends Sandbox {
  readonly whole: WholeApp | null;
}

/**
 * With `helm with its route`, the application includes all objects. Otherwise it includes only the Deployment and its
 * Service.
 */
const installShop = ({ cluster }: Sandbox, shape: ReleaseShape): WholeApp | null => {
  const objects = buildObjectsForShape(shape);
  const { whole } = shape;
  if (whole === undefined) {
    cluster.apply(objects);
    return null;
  }
  const releasedCount = whole === 'helm with its route' ? objects.length : 2;
  cluster.apply(objects.slice(releasedCount));
  const secondService = shape.hasSecondService ? buildRoutedService(SECOND_SERVICE, '1.4.1') : [];
  if (whole !== 'helm with its route') cluster.apply(secondService.splice(2));
  const app = installApplication(cluster, whole === 'helm with its route' ? 'helm' : whole, [
    ...objects.slice(0, releasedCount),
    ...secondService,
  ]);
  app.edit = (released) => [...NEW_DATA_OBJECTS, ...withSecondServiceVersion(released)];
  if (shape.hasSecondService) writeGroupConfigFiles(app.run.workspace, METRICS_INPUTS);
  return app;
};

/** Starts a sandbox in which stable serves users through its route, and Prometheus has samples of that traffic. */
export const startShopSandbox = async ({ seed, shape, confirmsMs }: Schedule): Promise<ShopSandbox> => {
  const sandbox = await startSandbox({
    seed,
    pace: { startDelayMs: 100, stopDelayMs: 300 },
    prometheus: { scrapeIntervalMs: 500 },
    github: { pulls: [{ number: 7, headSha: PULL_HEAD_SHA }], roles: { mona: 'write' } },
  });
  const { cluster, traffic } = sandbox;
  sandbox.recorder.credentials.push(PROVIDER_PASSWORD);
  const whole = installShop(sandbox, shape);
  if (shape.hasLoad) servePodApp(sandbox, { seed });
  await sandbox.ready(SHOP_NAMESPACE, 'checkout');
  const { endpoints, rules } = cluster.dataPlane;
  const isRouted = (): boolean => hasNoRoute(shape) || rules.size > 0;
  await sandbox.until('the gateway', () => isRouted() && endpoints.get('shop/checkout')?.length === 3);
  const target = hasNoRoute(shape) ? 'service/checkout' : `${shape.route}/checkout`;
  traffic.start({ rps: RPS, target, ...(shape.sticky && { clients: RPS }), ...(!hasNoRoute(shape) && { rules: [0] }) });
  await sandbox.measured();
  // Slows the router's confirmations only now, after it has accepted the initial route.
  cluster.pace.routeStatusDelayMs = confirmsMs;
  return { ...sandbox, whole };
};

const buildDurationRateQuery = (part: string): string =>
  `sum(rate(http_request_duration_seconds_${part}{pod=~"{{pods}}"}[{{window}}]))`;

const METRICS_INPUTS: Readonly<Record<ReleaseShape['metrics'], string>> = {
  counted: ERRORS_METRIC,
  scrape: ERRORS_METRIC,
  latency: `- { name: latency, query: '${buildDurationRateQuery('sum')} / ${buildDurationRateQuery('count')}', every: 1s, unit: s, max: 0.1 }\n`,
  query: `- name: error ratio
  query: sum(rate(http_requests_total{pod=~"{{pods}}", code=~"5.."}[{{window}}])) / sum(rate(http_requests_total{pod=~"{{pods}}"}[{{window}}])) or vector(0)
  every: 1s
  max: 0.05
`,
  none: '',
};

const buildStepInputs = ({ route, weights, intervalMs, approval }: ReleaseShape): Readonly<Record<string, string>> => {
  const interval = `${intervalMs / 1000}s`;
  if (!approval && route === 'selector') return { interval, 'keep-stable': interval };
  if (!approval) return { weights: weights.join(', '), interval };
  const steps = weights.map(
    (weight, index) => `- { weight: ${weight}, interval: ${interval}, approval: ${index === 0} }`,
  );
  return { weights: '', interval: '', steps: steps.join('\n') };
};

const EARLY_EXPOSURE_INPUTS: Readonly<
  Record<NonNullable<ReleaseShape['earlyExposure']>, Readonly<Record<string, string>>>
> = {
  preview: { preview: `header ${CHOSEN_USER_HEADER}=yes` },
  match: { match: `header ${CHOSEN_USER_HEADER}=yes`, 'match-for': '2s' },
  mirror: { mirror: '50%', allow: 'repeated-requests' },
};

/** Builds the action inputs for a release of this shape. */
export const buildInputsForShape = (shape: ReleaseShape, metricsUrl: string): Readonly<Record<string, string>> => ({
  deployment: 'checkout',
  namespace: SHOP_NAMESPACE,
  route: hasNoRoute(shape) ? shape.route : `${shape.route}/checkout`,
  metrics: METRICS_INPUTS[shape.metrics],
  ...(shape.metrics === 'scrape'
    ? { scrape: ':9102/metrics' }
    : { prometheus: metricsUrl, 'prometheus-headers': `X-Store-Password: ${PROVIDER_PASSWORD}` }),
  ...buildStepInputs(shape),
  ...(shape.earlyExposure !== null && EARLY_EXPOSURE_INPUTS[shape.earlyExposure]),
  ...(shape.hasLoad && { load: '/api/orders' }),
  'promote-at': shape.promoteAt,
  until: shape.until === 'first weight' ? String(shape.weights[0]) : (shape.until ?? ''),
  ...(shape.endsAtVerdict && { until: 'verdict' }),
  'on-cancel': shape.onCancel,
  ...(shape.sticky && { sticky: 'true' }),
  ...(shape.holdsFailed && { 'on-failure': 'hold' }),
  ...(shape.hasSecondService && buildGroupInputs(shape.metrics)),
  drain: '1s',
  hold: '20s',
  'approval-timeout': '20s',
  'ready-timeout': '20s',
  'no-data-timeout': '15s',
});
