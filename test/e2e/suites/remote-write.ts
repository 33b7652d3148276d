import fs from 'node:fs';
import { join } from 'node:path';
import { formatLogTail } from '../harness/action.ts';
import { type E2eCase, openCase, runActionOnStack } from '../harness/case.ts';
import { getArrayAtPath } from '../harness/json.ts';
import { buildAppDeployment, buildAppHttpRoute, buildHttpService, buildImageRef } from '../harness/objects.ts';
import { buildShortReleaseInputs, type SuiteContext } from '../harness/shop.ts';
import type { E2eSuite } from '../harness/suite.ts';
import { skipE2eAuditCheck } from '../harness/suite-audit.ts';
import { startPrometheus } from '../stack/components.ts';
import { BIN, PROMETHEUS_URL, SCRAPE_INTERVAL } from '../stack/settings.ts';
import { waitUntilUrlResponds } from './stores/real.ts';

const STORE_ADDRESS = '127.0.0.1:8428';
const STORE_URL = `http://${STORE_ADDRESS}`;

const RELEASES = [
  { namespace: 'remote-good', version: '2.0', expected: 'promoted completed' },
  { namespace: 'remote-bad', version: '2.0-bad20', expected: 'rolled-back metric-failed' },
] as const;

const restartPrometheus = async ({ stack }: SuiteContext, scrapeInterval: string, remoteWriteUrl?: string) => {
  await stack.processes.kill('prometheus', 'SIGTERM');
  startPrometheus(stack.processes, stack.folders, scrapeInterval, remoteWriteUrl);
  await waitUntilUrlResponds(stack.processes, `${PROMETHEUS_URL}/-/ready`);
};

const hasFourScrapesOfEachPod = async (namespace: string): Promise<boolean> => {
  const query = `min(count_over_time(http_requests_total{namespace="${namespace}", code="200"}[5m])) >= 4`;
  const response = await fetch(`${STORE_URL}/api/v1/query?${new URLSearchParams({ query, nocache: '1' })}`);
  return getArrayAtPath(await response.json(), 'data', 'result').length > 0;
};

const openShop = (context: SuiteContext, namespace: string): Promise<E2eCase> => {
  const objects = [
    buildAppDeployment({ namespace, name: 'checkout', version: '1.0', replicas: 3 }),
    buildHttpService(namespace, 'checkout'),
    buildAppHttpRoute(namespace, 'checkout', [{ backendRefs: [{ name: 'checkout', port: 80 }] }]),
  ];
  return openCase(context, { namespace, objects, rps: 20 });
};

const runRelease = async (
  context: SuiteContext,
  { namespace, version, expected }: (typeof RELEASES)[number],
  { shop, traffic }: E2eCase,
): Promise<void> => {
  await context.stack.processes.until(`scrapes of ${namespace}`, () => hasFourScrapesOfEachPod(namespace), 180_000);
  skipE2eAuditCheck(namespace, 'counts', "the audit allows for the stack's usual scrape interval");
  const run = await runActionOnStack(context, {
    ...buildShortReleaseInputs(shop, buildImageRef('checkout', version), 'checkout'),
    ...{ prometheus: STORE_URL, metrics: '- preset: http', scrape: 'off', weights: '20, 50', interval: '60s' },
  });
  const failed = (await traffic.end()).versions[version]?.non2xx ?? 0;
  const isAsExpected =
    `${run.outputs['status']} ${run.outputs['reason-code']}` === expected && run.outputs['analysed'] === 'true';
  const summary = `after ${Math.round((run.endedAt - run.startedAt) / 1000)} s, ${failed} failed requests`;
  context.claims.claim(
    `version ${version} ends as ${expected}`,
    isAsExpected,
    isAsExpected ? summary : formatLogTail(run),
  );
};

export const remoteWriteSuite: E2eSuite = {
  name: 'remote-write',
  title: 'VictoriaMetrics behind remote write, with 15 s scrapes, promotes a good release and rolls back a bad one',
  runsAlone: true,
  components: ['victoriametrics'],
  run: async (context) => {
    const { processes, folders } = context.stack;
    // A case opens only once Prometheus has several scrapes of it, so the interval is raised afterwards.
    const cases = await Promise.all(
      RELEASES.map(async (release) => [release, await openShop(context, release.namespace)] as const),
    );
    processes.start('victoriametrics', join(BIN, 'victoria-metrics'), [
      `-storageDataPath=${fs.mkdtempSync(join(folders.data, 'victoriametrics'))}`,
      `-httpListenAddr=${STORE_ADDRESS}`,
    ]);
    try {
      await waitUntilUrlResponds(processes, `${STORE_URL}/health`);
      await restartPrometheus(context, '15s', `${STORE_URL}/api/v1/write`);
      await Promise.all(cases.map(([release, opened]) => runRelease(context, release, opened)));
    } finally {
      await restartPrometheus(context, SCRAPE_INTERVAL);
      await processes.kill('victoriametrics', 'SIGTERM');
    }
  },
};
