import { installApplication, NEW_DATA, type WholeApp } from '../sandbox/application.ts';
import { type Sandbox, startSandbox } from '../sandbox/index.ts';
import { serveApp } from '../sandbox/pod-app.ts';
import { ERRORS_METRIC, shopObjects } from '../sandbox/shop.ts';
import type { App, Schedule, Shape } from './schedule.ts';

export const HEAD = 'f3a91c2b7d4e5f60718293a4b5c6d7e8f9012345';
export const NAMESPACE = 'shop';
export const STABLE = 'registry.example/checkout:1.4.1';
/** In the header for the metrics store: nobody may ever read it. */
export const SECRET = 'explore-store-password-5d0c';
/** The header of testers and of a cohort. */
export const CHOSEN = 'x-chosen';
const RPS = 60;

/** The sandbox makes a version's behaviour of its tag. */
const TAGS: Readonly<Record<App, string>> = {
  good: '2.0.0',
  'fails half': '2.0.0-bad50',
  'fails a fifth': '2.0.0-bad20',
  slow: '2.0.0-slow400',
  crashes: '2.0.0-crash',
};
export const imageOf = (app: App): string => `registry.example/checkout:${TAGS[app]}`;
/** Of a second run that releases something else, and of the one that brings everything to a healthy end. */
export const OTHER = 'registry.example/checkout:2.1.0';
export const RESCUE = 'registry.example/checkout:2.2.0';

interface Manifest {
  readonly kind: string;
  readonly metadata: object;
  readonly spec: Readonly<Record<string, unknown>>;
}

/** A Service's selector may ask for less than the Deployment's: only then can it select the canary's pods too. */
const withRole = (deployment: Manifest): Manifest => {
  const labels = { app: 'checkout', role: 'web' };
  const template = { ...(deployment.spec['template'] as object), metadata: { labels } };
  return { ...deployment, spec: { ...deployment.spec, selector: { matchLabels: labels }, template } };
};

/** A rule, a filter and a Service that are nobody's business: they have to be as they were at any time. */
const withNeighbours = (route: Manifest, kind: 'HTTPRoute' | 'GRPCRoute'): readonly Manifest[] => {
  const [own] = route.spec['rules'] as readonly object[];
  const filter = {
    type: 'RequestHeaderModifier',
    requestHeaderModifier: { set: [{ name: 'x-shop', value: 'checkout' }] },
  };
  const rules = [{ ...own, filters: [filter] }, { backendRefs: [{ name: 'assets', port: 80, weight: 7 }] }];
  const assets = { name: 'assets', namespace: NAMESPACE };
  const service = { selector: { app: 'assets' }, ports: [{ name: 'http', port: 80, targetPort: 8080 }] };
  return [
    { apiVersion: 'v1', kind: 'Service', metadata: assets, spec: service } as Manifest,
    { ...route, kind, spec: { ...route.spec, rules } },
  ];
};

/** Istio's gateway copies requests; the sandbox's own is not known to. */
const ofIstio = (route: Manifest): Manifest => ({
  ...route,
  metadata: { ...route.metadata, annotations: { 'sandbox/controller': 'istio.io/gateway-controller' } },
  spec: { ...route.spec, hostnames: ['shop.example'] },
});

const hasNoRoute = ({ route }: Shape): boolean => route === 'replicas' || route === 'selector';

const objectsFor = ({ route, ahead, sticky }: Shape): readonly object[] => {
  const [deployment, service, httpRoute] = shopObjects({ image: STABLE }) as unknown as readonly [
    Manifest,
    Manifest,
    Manifest,
  ];
  if (route === 'replicas') return [withRole(deployment), service];
  if (route === 'selector') return [deployment, service];
  const own = ahead === 'mirror' || sticky ? ofIstio(httpRoute) : httpRoute;
  return [deployment, service, ...withNeighbours(own, route === 'grpcroute' ? 'GRPCRoute' : 'HTTPRoute')];
};

export interface Shop extends Sandbox {
  readonly whole: WholeApp | null;
}

/** Only a chart `with its route` has more than the Deployment and its Service. */
const install = ({ cluster }: Sandbox, shape: Shape): WholeApp | null => {
  const objects = objectsFor(shape);
  const { whole } = shape;
  const own = whole === undefined ? 0 : whole === 'helm with its route' ? objects.length : 2;
  cluster.apply(objects.slice(own));
  if (whole === undefined) return null;
  const app = installApplication(cluster, whole === 'helm with its route' ? 'helm' : whole, objects.slice(0, own));
  app.edit = (released) => [...NEW_DATA, ...released];
  return app;
};

/** Stable with its route, serving users whom the metrics store knows. */
export const openShop = async ({ seed, shape, confirmsMs }: Schedule): Promise<Shop> => {
  const sandbox = await startSandbox({
    seed,
    pace: { startDelayMs: 100, stopDelayMs: 300 },
    prometheus: { scrapeIntervalMs: 500 },
    github: { pulls: [{ number: 7, headSha: HEAD }], roles: { mona: 'write' } },
  });
  const { cluster, traffic } = sandbox;
  const whole = install(sandbox, shape);
  if (shape.hasLoad) serveApp(sandbox, { seed });
  await sandbox.ready(NAMESPACE, 'checkout');
  const { endpoints, rules } = cluster.dataPlane;
  const isRouted = (): boolean => hasNoRoute(shape) || rules.size > 0;
  await sandbox.until('the gateway', () => isRouted() && endpoints.get('shop/checkout')?.length === 3);
  const target = hasNoRoute(shape) ? 'service/checkout' : `${shape.route}/checkout`;
  traffic.start({ rps: RPS, target, ...(shape.sticky && { clients: RPS }), ...(!hasNoRoute(shape) && { rules: [0] }) });
  await sandbox.measured();
  // By now the route has been accepted as it is.
  cluster.pace.routeStatusDelayMs = confirmsMs;
  return { ...sandbox, whole };
};

const MEAN = (part: string): string => `sum(rate(http_request_duration_seconds_${part}{pod=~"{{pods}}"}[{{window}}]))`;

const METRICS: Readonly<Record<Shape['metrics'], string>> = {
  counted: ERRORS_METRIC,
  scrape: ERRORS_METRIC,
  latency: `- { name: latency, query: '${MEAN('sum')} / ${MEAN('count')}', every: 1s, unit: s, max: 0.1 }\n`,
  query: `- name: error ratio
  query: sum(rate(http_requests_total{pod=~"{{pods}}", code=~"5.."}[{{window}}])) / sum(rate(http_requests_total{pod=~"{{pods}}"}[{{window}}])) or vector(0)
  every: 1s
  max: 0.05
`,
  none: '',
};

const stepsOf = ({ route, weights, intervalMs, approval }: Shape): Readonly<Record<string, string>> => {
  const interval = `${intervalMs / 1000}s`;
  if (!approval && route === 'selector') return { interval, 'keep-stable': interval };
  if (!approval) return { weights: weights.join(', '), interval };
  const steps = weights.map(
    (weight, index) => `- { weight: ${weight}, interval: ${interval}, approval: ${index === 0} }`,
  );
  return { weights: '', interval: '', steps: steps.join('\n') };
};

const AHEAD: Readonly<Record<NonNullable<Shape['ahead']>, Readonly<Record<string, string>>>> = {
  preview: { preview: `header ${CHOSEN}=yes` },
  match: { match: `header ${CHOSEN}=yes`, 'match-for': '2s' },
  mirror: { mirror: '50%', allow: 'repeated-requests' },
};

/** The inputs of a release of this shape. */
export const inputsOf = (shape: Shape, store: string): Readonly<Record<string, string>> => ({
  deployment: 'checkout',
  namespace: NAMESPACE,
  route: hasNoRoute(shape) ? shape.route : `${shape.route}/checkout`,
  metrics: METRICS[shape.metrics],
  ...(shape.metrics === 'scrape'
    ? { scrape: ':9102/metrics' }
    : { prometheus: store, 'prometheus-headers': `X-Store-Password: ${SECRET}` }),
  ...stepsOf(shape),
  ...(shape.ahead !== null && AHEAD[shape.ahead]),
  ...(shape.hasLoad && { load: '/api/orders' }),
  'promote-at': shape.promoteAt,
  until: shape.until === 'first weight' ? String(shape.weights[0]) : (shape.until ?? ''),
  'on-cancel': shape.onCancel,
  ...(shape.sticky && { sticky: 'true' }),
  ...(shape.holdsFailed && { 'on-failure': 'hold' }),
  drain: '1s',
  hold: '20s',
  'approval-timeout': '20s',
  'ready-timeout': '20s',
  'no-data-timeout': '15s',
});
