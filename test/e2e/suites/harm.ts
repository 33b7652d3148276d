// Checks that a successful release harms no user: `allow` causes no outage, and `load` misses no broken response.
import { execFile } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { promisify } from 'node:util';
import { type ActionRun, type Inputs, startAction } from '../harness/action.ts';
import { claimNoneLost, claimStatus, runAction } from '../harness/case.ts';
import { deployment, httpRoute, imageOf, service } from '../harness/objects.ts';
import { type Context, openShop, releaseInputs, type Shop } from '../harness/shop.ts';
import type { Suite } from '../harness/suite.ts';
import { httpSender, startTraffic, untilServed } from '../harness/traffic.ts';
import { BIN } from '../stack/settings.ts';

const ROUTE_RULES = [{ backendRefs: [{ name: 'checkout', port: 80 }] }];
const WITHOUT_METRICS: Inputs = { prometheus: '', metrics: '', weights: '50', interval: '2s', drain: '1s' };

/** Writes a chart like podinfo's, with one pod, `maxUnavailable: 1` and its own route. */
const writeChart = (folder: string, namespace: string): void => {
  const web = deployment({ namespace, name: 'checkout', version: '{{ .Values.tag }}', replicas: 1 });
  const strategy = { rollingUpdate: { maxSurge: 1, maxUnavailable: 'MAX_UNAVAILABLE' } };
  const objects = [
    { ...web, spec: { ...(web.spec as object), strategy } },
    service(namespace, 'checkout'),
    httpRoute(namespace, 'checkout', ROUTE_RULES),
  ];
  const text = objects.map((object) => JSON.stringify(object)).join('\n---\n');
  mkdirSync(join(folder, 'templates'), { recursive: true });
  writeFileSync(join(folder, 'Chart.yaml'), 'apiVersion: v2\nname: checkout\nversion: 1.0.0\n');
  writeFileSync(join(folder, 'values.yaml'), "tag: '1.0'\nmaxUnavailable: 1\n");
  writeFileSync(join(folder, 'templates/all.yaml'), text.replace('"MAX_UNAVAILABLE"', '{{ .Values.maxUnavailable }}'));
};

/** Installs the chart with real Helm, and returns a function that releases it with more arguments. */
const installChart = async (context: Context, shop: Shop, helmMajor: number, folder: string) => {
  const [chart, kubeconfig] = [join(folder, 'chart'), join(folder, 'kubeconfig')];
  const PATH = [join(BIN, `real-node/helm${helmMajor}`), process.env['PATH']].join(delimiter);
  writeChart(chart, shop.namespace);
  writeFileSync(kubeconfig, shop.kubeconfig, { mode: 0o600 });
  const env = { PATH, HOME: folder, KUBECONFIG: kubeconfig };
  await promisify(execFile)('helm', ['install', 'checkout', chart, '-n', shop.namespace, '--wait'], { env });
  return (args: string, allow = ''): Promise<ActionRun> => {
    const helm = `upgrade checkout ${chart} --set-string tag=2.0 ${args}`;
    const inputs = { ...releaseInputs(shop, '', 'checkout'), ...WITHOUT_METRICS, helm, allow };
    return startAction(inputs, context.github.url, null, { PATH }).done;
  };
};

const releaseChartWithRoute = async (context: Context, helmMajor: number): Promise<void> => {
  const shop = await openShop(context, `harm-helm${helmMajor}`, []);
  const folder = mkdtempSync(join(tmpdir(), 'canary-rollout-chart-'));
  try {
    const releaseChart = await installChart(context, shop, helmMajor, folder);
    const sender = httpSender(shop.host);
    await untilServed(sender);
    const traffic = startTraffic({ sender, rps: 30, seed: `${context.seed} ${shop.namespace}` });
    const allowedRun = await releaseChart('', 'maxUnavailable');
    const fixedRun = await releaseChart('--set maxUnavailable=0');
    const report = await traffic.end();

    claimStatus(context, allowedRun, 'rejected', 'unsafe-strategy', 1);
    claimStatus(context, fixedRun, 'promoted', 'completed', 0);
    claimNoneLost(context, report, `Helm ${helmMajor} with the route in the chart loses no request`);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
};

const releaseCutOffResponses = async (context: Context): Promise<void> => {
  const namespace = 'harm-cut-off';
  const shop = await openShop(context, namespace, [
    deployment({ namespace, name: 'checkout', version: '1.0', replicas: 1 }),
    service(namespace, 'checkout'),
    httpRoute(namespace, 'checkout', ROUTE_RULES),
  ]);
  const run = await runAction(context, {
    ...releaseInputs(shop, imageOf('checkout', '2.0-bad33-cutoff'), 'checkout'),
    ...WITHOUT_METRICS,
    load: '{ path: /, rate: 10 }',
  });

  claimStatus(context, run, 'rolled-back', 'metric-failed', 1);
  const metric = run.outputs['failed-metric'];
  context.claims.claim('cut-off responses fail `load: errors`', metric === 'load: errors', run.outputs['reason']);
};

export const harm: Suite = {
  name: 'harm',
  title: 'a chart with its route loses no request on real Helm, and `load` counts cut-off responses',
  alone: false,
  releases: 3,
  needsHelm: true,
  run: async (context) => {
    await Promise.all([
      ...[3, 4].map((helmMajor) => releaseChartWithRoute(context, helmMajor)),
      releaseCutOffResponses(context),
    ]);
  },
};
