// Starts mocks of the sources that a row reads besides Prometheus. Only addresses and credentials are replaced.
import { onTestFinished } from 'vitest';
import type { RecordedRequest } from '../../audit/record.ts';
import type { App } from '../../sandbox/app/app.ts';
import type { RbacRule } from '../../sandbox/cluster/access.ts';
import type { ExposedSample } from '../../sandbox/counters.ts';
import { listGrantedRules, readExample } from '../../sandbox/examples/folder.ts';
import type { Sandbox } from '../../sandbox/index.ts';
import { createRandomStream } from '../../sandbox/random.ts';
import { buildShopObjects } from '../../sandbox/shop.ts';
import { getDeploymentFromPodName } from '../../sandbox/stores/counting.ts';
import { startMockMetricsProvider } from '../../sandbox/stores/index.ts';
import { buildProviderInputs, PROVIDER_API_KEY } from '../../sandbox/stores/usages.ts';
import { startMockServerForTest } from '../harness/serve.ts';
import type { StepInputs } from '../harness/shop.ts';
import { getFailedOutcomeShare } from './app.ts';
import { type Fault, listFaults, type Row } from './row.ts';

const CANARY = 'checkout-canary';
const WEB_ORIGIN = 'https://stats.example.com';
const EXTERNAL_METRICS_GROUP = 'external.metrics.k8s.io';
/** This is below every vendor's default `delay`. */
const INGESTION_MS = 10_000;

const isServedBy = (deployment: string, { pod }: RecordedRequest): boolean =>
  getDeploymentFromPodName(pod ?? '') === deployment;

const listLastMinute = ({ recorder }: Sandbox, deployment: string): readonly RecordedRequest[] => {
  const from = Date.now() - 60_000;
  return recorder.requests.filter((request) => request.at > from && isServedBy(deployment, request));
};

const computeErrorRatio = (requests: readonly RecordedRequest[]): number =>
  requests.filter(({ code }) => code >= 500).length / Math.max(1, requests.length);

/** Each user request is a payment. The mock vendors take the status 500 for a failure. */
const toPayments = (requests: readonly RecordedRequest[], fault: Fault | null): readonly RecordedRequest[] => {
  const random = createRandomStream(1);
  return requests.map((request) => {
    const failedShare = getFailedOutcomeShare(isServedBy(CANARY, request) ? fault : null);
    return { ...request, code: random() < failedShare ? 500 : 200 };
  });
};

const startVendor = async (sandbox: Sandbox, row: Row, store: string, fault: Fault | null): Promise<StepInputs> => {
  const { requests } = sandbox.recorder;
  const listUserRequests = () => requests.filter(({ isSynthetic }) => !isSynthetic);
  let listRequests = (): readonly RecordedRequest[] => requests;
  // Probes do not pass through a load balancer.
  if (store === 'cloudwatch') listRequests = listUserRequests;
  if (listFaults(row).includes('outcomes')) listRequests = () => toPayments(listUserRequests(), fault);
  const { url, stop } = await startMockMetricsProvider(store, sandbox, INGESTION_MS, listRequests);
  onTestFinished(stop);
  return { 'store-url': url, 'store-headers': buildProviderInputs(store, url)['store-headers'] ?? '' };
};

/** Serves the endpoints of docs/metrics/web.md, and returns their origin. */
const startWebEndpoints = async (sandbox: Sandbox, fault: Fault | null): Promise<string> => {
  const totals = new Map<string, { requests: number; errors: number }>();
  let countedRequests = 0;
  const readTotals = (deployment: string): object => {
    for (const { pod, code } of sandbox.recorder.requests.slice(countedRequests)) {
      const owner = getDeploymentFromPodName(pod ?? '');
      const { requests = 0, errors = 0 } = totals.get(owner) ?? {};
      totals.set(owner, { requests: requests + 1, errors: errors + Number(code >= 500) });
      countedRequests += 1;
    }
    return totals.get(deployment) ?? { requests: 0, errors: 0 };
  };
  const origin = await startMockServerForTest(({ url: { pathname, searchParams } }) => {
    if (pathname.endsWith('.json')) return [200, JSON.stringify(readTotals(pathname.slice(1, -'.json'.length)))];
    if (pathname === '/api/verdict') {
      const errorRatio = computeErrorRatio(listLastMinute(sandbox, searchParams.get('deployment') ?? ''));
      return [200, JSON.stringify({ healthy: errorRatio < 0.1 })];
    }
    if (pathname !== '/stats') return [404, ''];
    const isBlocked = fault === 'queue' && listLastMinute(sandbox, CANARY).some(({ isSynthetic }) => !isSynthetic);
    return [200, JSON.stringify({ queues: [{ name: 'orders', waiting: isBlocked ? 500 : 10 }] })];
  });
  const metadata = { name: 'dispatcher', namespace: 'shop' };
  sandbox.cluster.apply([{ apiVersion: 'v1', kind: 'Service', metadata, spec: { ports: [{ port: 8080 }] } }]);
  sandbox.cluster.proxied.set('shop/dispatcher:8080', origin);
  return origin;
};

const serveExternalMetric = (sandbox: Sandbox): void => {
  const [apiVersion, metricName] = [`${EXTERNAL_METRICS_GROUP}/v1beta1`, 'http_error_ratio'];
  sandbox.cluster.aggregatedApis.set(`/apis/${apiVersion}/namespaces/shop/${metricName}`, ({ searchParams }) => {
    const requests = listLastMinute(sandbox, searchParams.get('labelSelector')?.replace('deployment=', '') ?? '');
    const value = `${Math.round(1000 * computeErrorRatio(requests))}m`;
    const items = requests.length === 0 ? [] : [{ metricName, timestamp: new Date().toISOString(), value }];
    return { apiVersion, kind: 'ExternalMetricValueList', metadata: {}, items };
  });
};

/** The scraper adds the labels of the target, so a metrics endpoint does not have them. */
const formatSample = ({ labels, value }: ExposedSample): string => {
  const { __name__: name, namespace: _namespace, pod: _pod, job: _job, ...ownLabels } = labels;
  return `${name}{${Object.entries(ownLabels).map(([label, text]) => `${label}="${text}"`)}} ${value}\n`;
};

const serveMetricsEndpoints = ({ cluster }: Sandbox, app: App): void => {
  cluster.podPages.unshift(({ metadata: { name, namespace } }, _port, path) => {
    if (path !== '/metrics') return 404;
    return (namespace === 'traefik' ? app.listRouterSeries() : app.listPodSeries(name)).map(formatSample).join('');
  });
};

const installTraefik = async (sandbox: Sandbox): Promise<void> => {
  const metadata = { name: 'traefik', namespace: 'traefik' };
  const [deployment = {}] = buildShopObjects({ ...metadata, image: 'traefik:v3', replicas: 1 });
  const spec = { selector: { app: 'traefik' }, ports: [{ name: 'metrics', port: 9100 }] };
  sandbox.cluster.apply([deployment, { apiVersion: 'v1', kind: 'Service', metadata, spec }]);
  await sandbox.ready('traefik', 'traefik', 60_000);
};

const isScrapedDirectly = ({ inputs }: Row): boolean => 'scrape' in inputs || 'scrape-router' in inputs;

/** With `pods/proxy`, the action would scrape the pods every second, so only rows that ask for that get it. */
export const listExtraRbacRules = (row: Row): readonly RbacRule[] => {
  const verbs = ['get', 'list'];
  const rules: RbacRule[] = [
    ...['istio', 'ingress-nginx'].flatMap((example) => listGrantedRules(readExample(example).rbac)),
    { apiGroups: [''], resources: ['services/proxy', 'pods/log'], verbs },
    { apiGroups: [EXTERNAL_METRICS_GROUP, 'elbv2.k8s.aws'], resources: ['*'], verbs },
  ];
  if (isScrapedDirectly(row)) rules.push({ apiGroups: [''], resources: ['pods', 'pods/proxy', 'services'], verbs });
  return rules;
};

/** Returns the row's inputs, pointed at the mocks. */
export const startSources = async (sandbox: Sandbox, app: App, row: Row, fault: Fault | null): Promise<StepInputs> => {
  const inputs: Record<string, string> = { ...row.inputs };
  const { metrics, store, web } = row.inputs;
  serveMetricsEndpoints(sandbox, app);
  serveExternalMetric(sandbox);
  if ('scrape-router' in inputs) await installTraefik(sandbox);
  if (store !== undefined || isScrapedDirectly(row)) inputs['prometheus'] = '';
  if (store !== undefined) Object.assign(inputs, await startVendor(sandbox, row, store, fault));
  if (/\burl:/.test(metrics)) {
    const origin = await startWebEndpoints(sandbox, fault);
    inputs['metrics'] = metrics.replaceAll(WEB_ORIGIN, origin);
    if (web !== undefined) {
      inputs['web'] = web.replace(WEB_ORIGIN, origin);
      inputs['web-headers'] = `Authorization: Bearer ${PROVIDER_API_KEY}`;
    }
  }
  return inputs;
};
