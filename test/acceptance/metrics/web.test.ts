import { expect, test } from 'vitest';
import { expectStatus, readSavedState, runCommandJob } from '../harness/rollout-control.ts';
import { startMockServerForTest } from '../harness/serve.ts';
import { BAD_IMAGE, expectCleanedUp, GOOD_IMAGE, inShop, type Shop, type StepInputs } from '../harness/shop.ts';

const API_KEY = 'key-4f9a7c21e0b3';
const COUNTED_METRIC = '- { name: errors, url: "/{{arm}}", requests: $.all, failures: $.failed }';
const MEASURED_METRIC = '- { name: errors, url: "/{{arm}}", query: $.ratio, max: 0.1, every: 2s }';

/**
 * Serves a JSON endpoint that sums the counters of a version's pods. Stable's total drops when its pods are replaced.
 */
const serveCountersEndpoint = async (shop: Shop): Promise<StepInputs> => {
  const sumRequests = async (labels: string): Promise<number> => {
    const query = new URLSearchParams({ query: `sum(http_requests_total{${labels}})` });
    const response = await fetch(`${shop.prometheus.url}/api/v1/query?${query}`);
    return Number(JSON.parse(await response.text()).data.result[0]?.value[1] ?? 0);
  };
  const web = await startMockServerForTest(async ({ url, headers }) => {
    const names = shop.cluster.list('v1', 'Pod', 'shop').map(({ metadata }) => metadata.name);
    const pods = `pod=~"${names.filter((name) => name.includes('canary') === (url.pathname === '/canary')).join('|')}"`;
    const [failed, total] = [await sumRequests(`${pods}, code=~"5.."`), await sumRequests(pods)];
    return headers['x-key'] === API_KEY
      ? [200, JSON.stringify({ all: total, failed, ratio: failed / total })]
      : [401, ''];
  });
  return { web, 'web-headers': `X-Key: ${API_KEY}`, prometheus: '' };
};

test.each([
  ['counters', 'registry.example/checkout:2-bad5', 'metric-failed', COUNTED_METRIC, '60s'],
  ['a single value', GOOD_IMAGE, 'completed', MEASURED_METRIC, '10s'],
  ['a single value', BAD_IMAGE, 'metric-failed', MEASURED_METRIC, '10s'],
])('with only %s from a web endpoint, %s ends as %s', (_name, image, code, metrics, interval) =>
  inShop({ rps: 30 }, async (shop) => {
    const release = await shop.release({ ...(await serveCountersEndpoint(shop)), image, metrics, interval });

    expect(release.outputs['reason-code'], release.stdout).toBe(code);
    expect(release.stdout).toContain(`::add-mask::${API_KEY}`);
    await expectCleanedUp(shop);
  })(),
);

test(
  'analyses a web endpoint together with Prometheus, and `resume` needs both inputs',
  inShop({ rps: 30 }, async (shop) => {
    const { prometheus: _, ...web } = await serveCountersEndpoint(shop);
    const metrics = `${COUNTED_METRIC.replace('"/', `"${web['web']}/`)}\n- preset: http`;
    expectStatus(
      await shop.release({ ...web, metrics, weights: '30, 50', interval: '5s', until: '30' }),
      'paused',
      'paused',
      0,
    );
    expect(JSON.stringify(readSavedState(shop))).not.toContain(API_KEY);

    expect((await runCommandJob(shop, 'resume')).outputs['reason']).toContain('need `web`');
    expect((await runCommandJob(shop, 'resume', { ...web, prometheus: '' })).outputs['reason']).toContain(
      'need `prometheus`',
    );
    const resumed = await runCommandJob(shop, 'resume', web);
    expectStatus(resumed, 'promoted', 'completed', 0);
    expect(resumed.result.steps.at(-1)?.metrics).toContainEqual(
      expect.objectContaining({ name: 'errors', verdict: 'pass' }),
    );
  }),
);

test(
  'rolls back if the web endpoint has no data for the canary',
  inShop({}, async (shop) => {
    const web = await startMockServerForTest(({ url }) =>
      url.pathname === '/stable' ? [200, '{"ratio": 0}'] : [404, ''],
    );

    expectStatus(
      await shop.release({ web, metrics: MEASURED_METRIC, 'no-data-timeout': '10s' }),
      'rolled-back',
      'metric-no-data',
      1,
    );
  }),
);
