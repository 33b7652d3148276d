import { setTimeout as sleep } from 'node:timers/promises';
import { type ActionInputs, type ActionRun, startAction } from '../harness/action.ts';
import { type AuditEvent, readAuditEvents } from '../harness/audit.ts';
import {
  type E2eCase,
  expectClusterRestored,
  expectNoLostRequests,
  expectRunStatus,
  expectStablePromoted,
  openCase,
} from '../harness/case.ts';
import { getArrayAtPath, getNumberAtPath, getStringAtPath, type KubeObject } from '../harness/json.ts';
import { apiPaths } from '../harness/kube.ts';
import { buildAppDeployment, buildAppHttpRoute, buildHttpService, buildImageRef } from '../harness/objects.ts';
import { createAccountWithPermissions, parsePrintedPermissions } from '../harness/roles.ts';
import { buildShortReleaseInputs, type SuiteContext } from '../harness/shop.ts';
import { computeSampleMedian, formatMedianAndRange } from '../harness/statistics.ts';
import type { E2eSuite } from '../harness/suite.ts';
import { listLostRequestsSince } from '../harness/traffic.ts';
import { PORT, PROMETHEUS_URL } from '../stack/settings.ts';

const METRICS = `
- name: errors
  requests: http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}"}
  failures: http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", code=~"5.."}
`;

/** The stack's Traefik is older than 3.7.6, which changed these names. */
const TRAEFIK_SERVICE_PATTERN = '{{namespace}}-{{service}}-http-[0-9]+@kubernetesgateway';
const ROUTER_METRICS = `
- name: errors
  requests: traefik_service_requests_total{service=~"${TRAEFIK_SERVICE_PATTERN}"}
  failures: traefik_service_requests_total{service=~"${TRAEFIK_SERVICE_PATTERN}", code=~"5.."}
`;

/**
 * Sets an HTTP proxy that is not running. The action then cannot reach pods at their IPs, but can still reach the API
 * server over HTTPS.
 */
const UNREACHABLE_PODS_ENV = { http_proxy: 'http://127.0.0.1:9' } as const;
const POLL_MS = 50;
/** The limit is twice the action's scrape interval. */
const MAX_FIRST_SCRAPE_DELAY_MS = 2_000;

const openScrapeShop = (
  context: SuiteContext,
  namespace: string,
  extraObjects: readonly KubeObject[] = [],
): Promise<E2eCase> => {
  const route = buildAppHttpRoute(namespace, 'checkout', [{ backendRefs: [{ name: 'checkout', port: 80 }] }]);
  const objects = [
    buildAppDeployment({ namespace, name: 'checkout', version: '1.0' }),
    buildHttpService(namespace, 'checkout'),
    route,
  ];
  return openCase(context, { namespace, objects: [...objects, ...extraObjects], rps: context.full ? 200 : 50 });
};

const buildScrapeInputs = ({ shop }: E2eCase, version: string): ActionInputs => ({
  ...buildShortReleaseInputs(shop, buildImageRef('checkout', version), 'checkout'),
  prometheus: '',
  scrape: ':9102/metrics',
  metrics: METRICS,
});

/** Lists the user's scrapes of pods through the API server's proxy. */
const listProxiedPodReads = ({ stack }: SuiteContext, user: string): readonly AuditEvent[] =>
  readAuditEvents(stack.auditLog, user).filter(({ subresource }) => subresource === 'proxy');

/** Polls the pods with this name prefix, and records when each was first seen Ready. */
const pollPodReadyTimes = (context: SuiteContext, namespace: string, prefix: string) => {
  const ready = new Map<string, number>();
  const ended = new AbortController();
  const poll = async (): Promise<void> => {
    while (!ended.signal.aborted) {
      for (const pod of await context.kube.list(apiPaths.pods(namespace))) {
        const isReady = getArrayAtPath(pod, 'status', 'conditions').some(
          (condition) =>
            getStringAtPath(condition, 'type') === 'Ready' && getStringAtPath(condition, 'status') === 'True',
        );
        const { name } = pod.metadata;
        if (isReady && name.startsWith(prefix) && !ready.has(name)) ready.set(name, Date.now());
      }
      await sleep(POLL_MS);
    }
  };
  const done = poll();
  return {
    stop: async (): Promise<ReadonlyMap<string, number>> => {
      ended.abort();
      await done;
      return ready;
    },
  };
};

/**
 * Simulates a runner that can reach the pods, with a Prometheus for the `query` metric. The action retries slow pods
 * through the API server, but this ServiceAccount may not use `pods/proxy`. So all scraped data came from the pods'
 * IPs.
 */
const runDirectScrapeCase = async (context: SuiteContext, namespace: string): Promise<void> => {
  const opened = await openScrapeShop(context, namespace);
  const inputs = {
    ...buildShortReleaseInputs(opened.shop, buildImageRef('checkout', '2.0'), 'checkout'),
    scrape: ':9102/metrics',
  };
  const plan = await startAction({ ...inputs, command: 'plan' }, context.github.url).done;
  const permissions = parsePrintedPermissions(plan.summary).filter(({ resource }) => resource !== 'pods/proxy');
  const kubeconfig = await createAccountWithPermissions(context, namespace, 'near', permissions);
  const run = await startAction({ ...inputs, kubeconfig }, context.github.url).done;
  const report = await opened.traffic.end();

  expectRunStatus(context, run, 'promoted', 'completed', 0);
  expectNoLostRequests(context, report);
  const reads = listProxiedPodReads(context, `system:serviceaccount:${namespace}:near`);
  context.claims.claim(
    "the action scrapes pods at their IPs, without the API server's proxy",
    reads.length > 0 && reads.every(({ status }) => status === 403),
    `${reads.length} scrapes through the API server, all forbidden`,
  );
  await expectStablePromoted(context, opened, 'checkout', buildImageRef('checkout', '2.0'));
  await expectClusterRestored(context, opened, ['HTTPRoute/checkout', 'Service/checkout']);
};

interface ScrapeMeasurement {
  /** For each canary pod, the ms from Ready to its first scrape. */
  readonly firstReadMs: readonly number[];
  /**
   * The ms from the first canary request to the next scrape of the canary. `storedMs` ends at its first sample in
   * Prometheus instead.
   */
  readonly seenMs: number;
  readonly storedMs: number;
  /** The ms from the first request that reached the canary to the last. */
  readonly exposureMs: number;
  readonly failedCanaryRequests: number;
}

const expectReportedHarmWithinActual = (context: SuiteContext, run: ActionRun, harmed: number): void => {
  const reportedFailures = getNumberAtPath(run.result, 'harm', 'canaryFailures');
  context.claims.claim(
    'the report counts some failed canary requests, and no more than clients saw',
    reportedFailures > 0 && reportedFailures <= harmed,
    `${reportedFailures} reported, ${harmed} seen by clients`,
  );
};

/** Simulates a runner that can reach only the API server. */
const runProxiedScrapeCase = async (context: SuiteContext, namespace: string): Promise<ScrapeMeasurement> => {
  const opened = await openScrapeShop(context, namespace);
  const ready = pollPodReadyTimes(context, namespace, 'checkout-canary-');
  const inputs = { ...buildScrapeInputs(opened, '2.0-bad20'), interval: '30s' };
  const run = await startAction(inputs, context.github.url, null, UNREACHABLE_PODS_ENV).done;
  const readyAt = await ready.stop();
  const report = await opened.traffic.end();

  expectRunStatus(context, run, 'rolled-back', 'metric-failed', 1);
  const stableFailures = listLostRequestsSince(opened.traffic.answers, run.startedAt, '2.0-bad20');
  context.claims.claim(
    'only the canary failed requests',
    stableFailures.length === 0 && report.notSent === 0,
    report.errorCodes,
  );
  const failedCanaryRequests = report.versions['2.0-bad20']?.non2xx ?? 0;
  expectReportedHarmWithinActual(context, run, failedCanaryRequests);
  await expectClusterRestored(context, opened, ['HTTPRoute/checkout', 'Deployment/checkout', 'Service/checkout']);

  const reads = listProxiedPodReads(context, opened.shop.user).filter(({ status }) => status === 200);
  const firstReadMs = [...readyAt].flatMap(([name, at]) => {
    const first = reads.find((read) => read.at >= at && read.uri.includes(`/pods/${name}:9102/proxy/metrics`));
    return first === undefined ? [] : [first.at - at];
  });
  context.claims.claim(
    'every canary pod is scraped',
    firstReadMs.length === readyAt.size && readyAt.size > 0,
    firstReadMs,
  );
  const seconds = (run.endedAt - run.startedAt) / 1000;
  context.claims.note('pod scrapes through the API server', `${reads.length} in ${seconds.toFixed(0)} s`);
  const canaryRequestTimes = opened.traffic.answers
    .filter(({ version }) => version === '2.0-bad20')
    .map(({ sentAt }) => sentAt);
  const [firstRequestAt, lastRequestAt] = [Math.min(...canaryRequestTimes), Math.max(...canaryRequestTimes)];
  const nextRead = reads.find(({ at, uri }) => at >= firstRequestAt && uri.includes('/pods/checkout-canary-'));
  return {
    firstReadMs,
    seenMs: Math.round((nextRead?.at ?? Number.NaN) - firstRequestAt),
    storedMs: Math.round((await queryFirstCanarySampleTime(namespace)) - firstRequestAt),
    failedCanaryRequests,
    exposureMs: Math.round(lastRequestAt - firstRequestAt),
  };
};

/** Epoch ms of the first sample of a canary pod in Prometheus, which scrapes every second here. */
const queryFirstCanarySampleTime = async (namespace: string): Promise<number> => {
  const query = `http_requests_total{namespace="${namespace}", pod=~"checkout-canary-.*"}[5m]`;
  const answer: unknown = await (
    await fetch(`${PROMETHEUS_URL}/api/v1/query?query=${encodeURIComponent(query)}`)
  ).json();
  const firstSampleTimes = getArrayAtPath(answer, 'data', 'result').map(
    (series) => 1000 * getNumberAtPath(series, 'values', 0, 0),
  );
  return firstSampleTimes.length === 0 ? Number.NaN : Math.min(...firstSampleTimes);
};

/**
 * Scrapes Traefik's own counters. A pod in the cluster acts as Traefik, because Traefik's metrics port answers at that
 * pod's IP.
 */
const runRouterScrapeCase = async (context: SuiteContext, namespace: string): Promise<void> => {
  const opened = await openScrapeShop(context, namespace, [
    buildAppDeployment({ namespace, name: 'traefik', version: '3', replicas: 1 }),
    buildHttpService(namespace, 'traefik'),
  ]);
  const inputs = {
    ...buildScrapeInputs(opened, '2.0-bad20'),
    scrape: 'off',
    'scrape-router': `service://${namespace}/traefik:${PORT.traefik}/metrics`,
    metrics: ROUTER_METRICS,
    interval: '30s',
  };
  const run = await startAction(inputs, context.github.url, null, UNREACHABLE_PODS_ENV).done;
  const report = await opened.traffic.end();

  expectRunStatus(context, run, 'rolled-back', 'metric-failed', 1);
  const harmed = report.versions['2.0-bad20']?.non2xx ?? 0;
  expectReportedHarmWithinActual(context, run, harmed);
  const reads = listProxiedPodReads(context, opened.shop.user).filter(({ uri }) => !uri.includes(`/pods/traefik-`));
  context.claims.claim(
    "only the router's pod is scraped",
    reads.length === 0,
    reads.map(({ uri }) => uri),
  );
  await expectClusterRestored(context, opened, ['HTTPRoute/checkout', 'Deployment/checkout', 'Service/checkout']);
};

const runAllProxiedScrapeCases = async (context: SuiteContext): Promise<readonly ScrapeMeasurement[]> => {
  const measurements: ScrapeMeasurement[] = [];
  for (let attempt = 1; attempt <= (context.full ? 20 : 1); attempt += 1)
    measurements.push(await runProxiedScrapeCase(context, `scrape-far-${attempt}`));
  return measurements;
};

export const scrapeSuite: E2eSuite = {
  name: 'scrape',
  title: "canary analysis scrapes the app's or the router's pods directly, with or without a metrics provider",
  runsAlone: 'full',
  run: async (context) => {
    // The measured cases run afterwards, with no other case next to them.
    if (context.full)
      await Promise.all([runDirectScrapeCase(context, 'scrape-near'), runRouterScrapeCase(context, 'scrape-router')]);
    const measurements = await runAllProxiedScrapeCases(context);
    const note = (
      label: string,
      pickValues: (measurement: ScrapeMeasurement) => number | readonly number[],
      unit = 'ms',
    ): void => context.claims.note(label, formatMedianAndRange(measurements.flatMap(pickValues), unit));
    note('time from Ready to the first scrape of a canary pod', ({ firstReadMs }) => firstReadMs);
    note("time from the first canary request to the action's next scrape", ({ seenMs }) => seenMs);
    note("time from the first canary request to the canary's first sample in Prometheus", ({ storedMs }) => storedMs);
    note('time from the first to the last canary request', ({ exposureMs }) => exposureMs);
    note('failed canary requests', ({ failedCanaryRequests }) => failedCanaryRequests, 'requests');
    const medianDelayMs = computeSampleMedian(measurements.map(({ seenMs }) => seenMs));
    if (context.full)
      context.claims.claim(
        `the median time from the first canary request to the next scrape is at most ${MAX_FIRST_SCRAPE_DELAY_MS} ms`,
        medianDelayMs <= MAX_FIRST_SCRAPE_DELAY_MS,
        `${medianDelayMs} ms`,
      );
  },
};
