// Checks that a successful release harms no user: `allow` causes no outage, and `load` misses no broken response.
import { execFile } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { promisify } from 'node:util';
import { type ActionInputs, type ActionRun, startAction } from '../harness/action.ts';
import { expectNoLostRequests, expectRunStatus, runActionOnStack } from '../harness/case.ts';
import { buildAppDeployment, buildAppHttpRoute, buildHttpService, buildImageRef } from '../harness/objects.ts';
import { buildShortReleaseInputs, deployShop, type E2eShop, type SuiteContext } from '../harness/shop.ts';
import type { E2eSuite } from '../harness/suite.ts';
import { createGatewayHttpSender, startUserTraffic, waitUntilAppResponds } from '../harness/traffic.ts';
import { BIN } from '../stack/settings.ts';

const ROUTE_RULES = [{ backendRefs: [{ name: 'checkout', port: 80 }] }];
const WITHOUT_METRICS: ActionInputs = { prometheus: '', metrics: '', weights: '50', interval: '2s', drain: '1s' };

/** Writes a chart like podinfo's, with one pod, `maxUnavailable: 1` and its own route. */
const writeChart = (folder: string, namespace: string): void => {
  const web = buildAppDeployment({ namespace, name: 'checkout', version: '{{ .Values.tag }}', replicas: 1 });
  const strategy = { rollingUpdate: { maxSurge: 1, maxUnavailable: 'MAX_UNAVAILABLE' } };
  const objects = [
    { ...web, spec: { ...(web.spec as object), strategy } },
    buildHttpService(namespace, 'checkout'),
    buildAppHttpRoute(namespace, 'checkout', ROUTE_RULES),
  ];
  const text = objects.map((object) => JSON.stringify(object)).join('\n---\n');
  mkdirSync(join(folder, 'templates'), { recursive: true });
  writeFileSync(join(folder, 'Chart.yaml'), 'apiVersion: v2\nname: checkout\nversion: 1.0.0\n');
  writeFileSync(join(folder, 'values.yaml'), "tag: '1.0'\nmaxUnavailable: 1\n");
  writeFileSync(join(folder, 'templates/all.yaml'), text.replace('"MAX_UNAVAILABLE"', '{{ .Values.maxUnavailable }}'));
};

/** Installs the chart with real Helm, and returns a function that releases it with more arguments. */
const installChart = async (context: SuiteContext, shop: E2eShop, helmMajor: number, folder: string) => {
  const [chart, kubeconfig] = [join(folder, 'chart'), join(folder, 'kubeconfig')];
  const PATH = [join(BIN, `real-node/helm${helmMajor}`), process.env['PATH']].join(delimiter);
  writeChart(chart, shop.namespace);
  writeFileSync(kubeconfig, shop.kubeconfig, { mode: 0o600 });
  const env = { PATH, HOME: folder, KUBECONFIG: kubeconfig };
  await promisify(execFile)('helm', ['install', 'checkout', chart, '-n', shop.namespace, '--wait'], { env });
  return (args: string, allow = ''): Promise<ActionRun> => {
    const helm = `upgrade checkout ${chart} --set-string tag=2.0 ${args}`;
    const inputs = { ...buildShortReleaseInputs(shop, '', 'checkout'), ...WITHOUT_METRICS, helm, allow };
    return startAction(inputs, context.github.url, null, { PATH }).done;
  };
};

const releaseChartWithRoute = async (context: SuiteContext, helmMajor: number): Promise<void> => {
  const shop = await deployShop(context, `harm-helm${helmMajor}`, []);
  const folder = mkdtempSync(join(tmpdir(), 'canary-rollout-chart-'));
  try {
    const releaseChart = await installChart(context, shop, helmMajor, folder);
    const sender = createGatewayHttpSender(shop.host);
    await waitUntilAppResponds(sender);
    const traffic = startUserTraffic({ sender, rps: 30, seed: `${context.seed} ${shop.namespace}` });
    const allowedRun = await releaseChart('', 'maxUnavailable');
    const fixedRun = await releaseChart('--set maxUnavailable=0');
    const report = await traffic.end();

    expectRunStatus(context, allowedRun, 'rejected', 'unsafe-strategy', 1);
    expectRunStatus(context, fixedRun, 'promoted', 'completed', 0);
    expectNoLostRequests(context, report, `Helm ${helmMajor} with the route in the chart loses no request`);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
};

const releaseCutOffResponses = async (context: SuiteContext): Promise<void> => {
  const namespace = 'harm-cut-off';
  const shop = await deployShop(context, namespace, [
    buildAppDeployment({ namespace, name: 'checkout', version: '1.0', replicas: 1 }),
    buildHttpService(namespace, 'checkout'),
    buildAppHttpRoute(namespace, 'checkout', ROUTE_RULES),
  ]);
  const run = await runActionOnStack(context, {
    ...buildShortReleaseInputs(shop, buildImageRef('checkout', '2.0-bad33-cutoff'), 'checkout'),
    ...WITHOUT_METRICS,
    load: '{ path: /, rate: 10 }',
  });

  expectRunStatus(context, run, 'rolled-back', 'metric-failed', 1);
  const metric = run.outputs['failed-metric'];
  context.claims.claim(
    'truncated responses fail the `load: errors` metric',
    metric === 'load: errors',
    run.outputs['reason'],
  );
};

export const harmSuite: E2eSuite = {
  name: 'harm',
  title:
    'a real Helm release with its route in the chart loses no requests, and `load` counts truncated responses as errors',
  runsAlone: false,
  releases: 3,
  needsHelm: true,
  run: async (context) => {
    await Promise.all([
      ...[3, 4].map((helmMajor) => releaseChartWithRoute(context, helmMajor)),
      releaseCutOffResponses(context),
    ]);
  },
};
