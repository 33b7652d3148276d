import { once } from 'node:events';
import fs from 'node:fs';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import type { Inputs } from '../harness/action.ts';
import { claimStatus, runAction } from '../harness/case.ts';
import { openRelease } from '../harness/interrupted.ts';
import { listAt } from '../harness/json.ts';
import { paths } from '../harness/kube.ts';
import { imageOf } from '../harness/objects.ts';
import { grant, rightsIn } from '../harness/roles.ts';
import type { Context } from '../harness/shop.ts';
import type { Suite } from '../harness/suite.ts';
import { lost } from '../harness/traffic.ts';
import { PROMETHEUS_URL } from '../stack/settings.ts';

const GROUP = 'external.metrics.k8s.io';
const API = `/apis/${GROUP}/v1beta1`;
const API_SERVICES = '/apis/apiregistration.k8s.io/v1/apiservices';

const countsOf = async (namespace: string, isCanary: boolean): Promise<{ all: number; failed: number }> => {
  const sum = async (code: string): Promise<number> => {
    const query = `sum(http_requests_total{namespace="${namespace}", pod${isCanary ? '=~' : '!~'}".*canary.*", code=~"${code}"})`;
    const answer = await fetch(`${PROMETHEUS_URL}/api/v1/query?${new URLSearchParams({ query })}`);
    return Number(listAt(await answer.json(), 'data', 'result', 0, 'value')[1] ?? 0);
  };
  return { failed: await sum('5..'), all: await sum('.*') };
};

/** A web endpoint and an adapter in one, with the numbers of the stack's Prometheus. */
const answerTo = async (url: string): Promise<object | null> => {
  if (url.split('?')[0] === API)
    return { kind: 'APIResourceList', apiVersion: 'v1', groupVersion: `${GROUP}/v1beta1`, resources: [] };
  const [, namespace, name] = /\/namespaces\/([\w-]+)\/(counts|error_ratio)\?/.exec(url) ?? [];
  if (namespace === undefined) return null;
  const { all, failed } = await countsOf(namespace, url.includes('checkout-canary'));
  if (name === 'counts') return { all, failed };
  const item = {
    metricName: name,
    metricLabels: {},
    timestamp: new Date(),
    value: `${Math.round((1000 * failed) / all)}m`,
  };
  return {
    kind: 'ExternalMetricValueList',
    apiVersion: `${GROUP}/v1beta1`,
    metadata: {},
    items: all === 0 ? [] : [item],
  };
};

/** The stack has no cluster IPs: the aggregator is given a name, and the service proxy the IP of Prometheus's pod. */
const register = async ({ kube }: Context, port: number): Promise<void> => {
  const specs = {
    adapter: { type: 'ExternalName', externalName: 'localhost' },
    stats: { selector: { app: 'prometheus' } },
  };
  for (const [name, spec] of Object.entries(specs))
    await kube.create(paths.services('monitoring'), {
      apiVersion: 'v1',
      kind: 'Service',
      metadata: { name },
      spec: { ...spec, ports: [{ port }] },
    });
  const service = { namespace: 'monitoring', name: 'adapter', port };
  await kube.create(API_SERVICES, {
    apiVersion: 'apiregistration.k8s.io/v1',
    kind: 'APIService',
    metadata: { name: `v1beta1.${GROUP}` },
    spec: {
      group: GROUP,
      version: 'v1beta1',
      service,
      insecureSkipTLSVerify: true,
      groupPriorityMinimum: 100,
      versionPriority: 100,
    },
  });
  await kube.until('the adapter', async () => (await kube.call('GET', API)).status === 200);
};

const WEB =
  '- { name: errors, url: "/namespaces/{{namespace}}/counts?of={{deployment}}", requests: $.all, failures: $.failed }';
const EXTERNAL = '- { name: errors, external: error_ratio, labels: "deployment={{deployment}}", max: 0.01 }';

/** Each in a shop of its own, and with the Role that its plan prints unless a kubeconfig is given. */
const releases = async (context: Context, name: string, source: Inputs): Promise<void> => {
  const plays = ['2.0', '2.0-bad5', '2.0-bad50'].map(async (version, index) => {
    const { inputs, opened, weights } = await openRelease(context, `${name}-${index}`, 40);
    const isGood = index === 0;
    const given = {
      ...inputs,
      ...source,
      prometheus: '',
      image: imageOf('checkout', version),
      weights: '25',
      interval: isGood ? '10s' : '90s',
    };
    const plan = await runAction(context, { ...given, command: 'plan', kubeconfig: context.stack.kubeconfig });
    claimStatus(context, plan, 'planned', 'planned', 0);
    const kubeconfig =
      source['kubeconfig'] ?? (await grant(context, opened.shop.namespace, 'least', rightsIn(plan.summary)));
    const run = await runAction(context, { ...given, kubeconfig });
    if (isGood) claimStatus(context, run, 'promoted', 'completed', 0);
    else claimStatus(context, run, 'rolled-back', 'metric-failed', 1);
    weights.stop();
    context.claims.note(`${name}, ${version}: requests that failed`, String(lost(await opened.traffic.end())));
  });
  await Promise.all(plays);
};

export const endpoints: Suite = {
  name: 'endpoints',
  title:
    'a web endpoint and the External Metrics API promote a good release, and roll back those that fail 5 % and 50 %',
  // An APIService is there for the whole cluster.
  alone: true,
  run: async (context) => {
    const { certificate, folders, kubeconfig } = context.stack;
    const key = fs.readFileSync(join(folders.run, 'certs/apiserver.key'));
    const server = createServer({ key, cert: certificate }, async ({ url = '' }, response) => {
      const content = await answerTo(url).catch(() => null);
      response
        .writeHead(content === null ? 404 : 200, { 'content-type': 'application/json' })
        .end(JSON.stringify(content));
    });
    await once(server.listen(0), 'listening');
    const { port } = server.address() as AddressInfo;
    try {
      await register(context, port);
      await releases(context, 'web', { metrics: WEB, web: `https://127.0.0.1:${port}`, 'web-ca': certificate });
      await releases(context, 'web-service', {
        metrics: WEB,
        web: `service://monitoring/https:stats:${port}`,
        kubeconfig,
      });
      await releases(context, 'external', { metrics: EXTERNAL });
    } finally {
      await context.kube.call('DELETE', `${API_SERVICES}/v1beta1.${GROUP}`);
      server.close();
      server.closeAllConnections();
    }
  },
};
