import { once } from 'node:events';
import fs from 'node:fs';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import type { ActionInputs } from '../harness/action.ts';
import { expectRunStatus, runActionOnStack } from '../harness/case.ts';
import { prepareWatchedRelease } from '../harness/interrupted.ts';
import { apiPaths } from '../harness/kube.ts';
import { buildImageRef } from '../harness/objects.ts';
import { createAccountWithPermissions, parsePrintedPermissions } from '../harness/roles.ts';
import type { SuiteContext } from '../harness/shop.ts';
import type { E2eSuite } from '../harness/suite.ts';
import { countLostRequests } from '../harness/traffic.ts';
import { buildLoopbackUrl } from '../stack/meshes/mesh.ts';
import { PORT } from '../stack/settings.ts';

const EXTERNAL_METRICS_GROUP = 'external.metrics.k8s.io';
const EXTERNAL_METRICS_PATH = `/apis/${EXTERNAL_METRICS_GROUP}/v1beta1`;
const API_SERVICES_PATH = '/apis/apiregistration.k8s.io/v1/apiservices';

/**
 * Reads the pods' current counters. The action dates a web endpoint's counts by the time of its request, so counts from
 * Prometheus, which are up to a scrape old, would distort the observed share of a step that ends after two seconds.
 */
const readRequestCounts = async (namespace: string, isCanary: boolean): Promise<{ all: number; failed: number }> => {
  const response = await fetch(buildLoopbackUrl(PORT.farmMetrics, '/metrics'));
  const lines = (await response.text())
    .split('\n')
    .filter((line) => line.startsWith('http_requests_total{') && line.includes(`namespace="${namespace}"`))
    .filter((line) => /\bpod="[^"]*canary/.test(line) === isCanary);
  const sumValues = (some: readonly string[]): number =>
    some.reduce((sum, line) => sum + Number(line.split(' ').at(-1)), 0);
  return { all: sumValues(lines), failed: sumValues(lines.filter((line) => line.includes('code="5'))) };
};

/** Responds as both a web endpoint and an External Metrics adapter. Returns null for an unknown URL. */
const buildMetricsResponse = async (url: string): Promise<object | null> => {
  if (url.split('?')[0] === EXTERNAL_METRICS_PATH)
    return {
      kind: 'APIResourceList',
      apiVersion: 'v1',
      groupVersion: `${EXTERNAL_METRICS_GROUP}/v1beta1`,
      resources: [],
    };
  const [, namespace, name] = /\/namespaces\/([\w-]+)\/(counts|error_ratio)\?/.exec(url) ?? [];
  if (namespace === undefined) return null;
  const { all, failed } = await readRequestCounts(namespace, url.includes('checkout-canary'));
  if (name === 'counts') return { all, failed };
  const item = {
    metricName: name,
    metricLabels: {},
    timestamp: new Date(),
    value: `${Math.round((1000 * failed) / all)}m`,
  };
  return {
    kind: 'ExternalMetricValueList',
    apiVersion: `${EXTERNAL_METRICS_GROUP}/v1beta1`,
    metadata: {},
    items: all === 0 ? [] : [item],
  };
};

/**
 * The stack has no cluster IPs. So the aggregation layer gets an ExternalName Service, and the service proxy gets the
 * IP of Prometheus's pod.
 */
const registerMetricsAdapter = async ({ kube }: SuiteContext, port: number): Promise<void> => {
  const specs = {
    adapter: { type: 'ExternalName', externalName: 'localhost' },
    stats: { selector: { app: 'prometheus' } },
  };
  for (const [name, spec] of Object.entries(specs))
    await kube.create(apiPaths.services('monitoring'), {
      apiVersion: 'v1',
      kind: 'Service',
      metadata: { name },
      spec: { ...spec, ports: [{ port }] },
    });
  const service = { namespace: 'monitoring', name: 'adapter', port };
  await kube.create(API_SERVICES_PATH, {
    apiVersion: 'apiregistration.k8s.io/v1',
    kind: 'APIService',
    metadata: { name: `v1beta1.${EXTERNAL_METRICS_GROUP}` },
    spec: {
      group: EXTERNAL_METRICS_GROUP,
      version: 'v1beta1',
      service,
      insecureSkipTLSVerify: true,
      groupPriorityMinimum: 100,
      versionPriority: 100,
    },
  });
  await kube.until(
    'the External Metrics adapter',
    async () => (await kube.call('GET', EXTERNAL_METRICS_PATH)).status === 200,
  );
};

const WEB_METRICS =
  '- { name: errors, url: "/namespaces/{{namespace}}/counts?of={{deployment}}", requests: $.all, failures: $.failed }';
const EXTERNAL_METRICS = '- { name: errors, external: error_ratio, labels: "deployment={{deployment}}", max: 0.01 }';

/**
 * Runs one good and two bad releases, each in its own shop. Each uses the Role that its plan prints, unless `source`
 * has a kubeconfig.
 */
const runGoodAndBadReleases = async (context: SuiteContext, name: string, source: ActionInputs): Promise<void> => {
  const runs = ['2.0', '2.0-bad5', '2.0-bad50'].map(async (version, index) => {
    const { inputs, opened, weights } = await prepareWatchedRelease(context, `${name}-${index}`, 40);
    const isGood = index === 0;
    const caseInputs = {
      ...inputs,
      ...source,
      prometheus: '',
      image: buildImageRef('checkout', version),
      weights: '25',
      interval: isGood ? '10s' : '90s',
    };
    const plan = await runActionOnStack(context, {
      ...caseInputs,
      command: 'plan',
      kubeconfig: context.stack.kubeconfig,
    });
    expectRunStatus(context, plan, 'planned', 'planned', 0);
    const kubeconfig =
      source['kubeconfig'] ??
      (await createAccountWithPermissions(
        context,
        opened.shop.namespace,
        'least',
        parsePrintedPermissions(plan.summary),
      ));
    const run = await runActionOnStack(context, { ...caseInputs, kubeconfig });
    if (isGood) expectRunStatus(context, run, 'promoted', 'completed', 0);
    else expectRunStatus(context, run, 'rolled-back', 'metric-failed', 1);
    weights.stop();
    context.claims.note(`${name}, ${version}: failed requests`, String(countLostRequests(await opened.traffic.end())));
  });
  await Promise.all(runs);
};

export const endpointsSuite: E2eSuite = {
  name: 'endpoints',
  title:
    'analysis with a web endpoint or the External Metrics API promotes a good release, and rolls back 5% and 50% errors',
  // The suite runs alone, because an APIService affects the whole cluster.
  runsAlone: true,
  run: async (context) => {
    const { certificate, folders, kubeconfig } = context.stack;
    const key = fs.readFileSync(join(folders.run, 'certs/apiserver.key'));
    const server = createServer({ key, cert: certificate }, async ({ url = '' }, response) => {
      const content = await buildMetricsResponse(url).catch(() => null);
      response
        .writeHead(content === null ? 404 : 200, { 'content-type': 'application/json' })
        .end(JSON.stringify(content));
    });
    await once(server.listen(0), 'listening');
    const { port } = server.address() as AddressInfo;
    try {
      await registerMetricsAdapter(context, port);
      await runGoodAndBadReleases(context, 'web', {
        metrics: WEB_METRICS,
        web: `https://127.0.0.1:${port}`,
        'web-ca': certificate,
      });
      await runGoodAndBadReleases(context, 'web-service', {
        metrics: WEB_METRICS,
        web: `service://monitoring/https:stats:${port}`,
        kubeconfig,
      });
      await runGoodAndBadReleases(context, 'external', { metrics: EXTERNAL_METRICS });
    } finally {
      await context.kube.call('DELETE', `${API_SERVICES_PATH}/v1beta1.${EXTERNAL_METRICS_GROUP}`);
      server.close();
      server.closeAllConnections();
    }
  },
};
