import { expect, test } from 'vitest';
import { buildShopObjects } from '../../sandbox/shop.ts';
import { inShop, type StepInputs } from '../harness/shop.ts';
import { type AppPod, createRandom, releaseWithOwnSeries, type Tick } from './own-series.ts';

const REFUSED = '{"level":"error","msg":"dial tcp: connection refused","status":502}';
const REWORDED = '{"level":"error","msg":"the upstream is down"}';

interface Caddy {
  /** The share of the requests that go to an upstream, which the new version cannot reach. */
  readonly failingShare?: number;
  /** The `handler` label of those requests. A path makes it a route. */
  readonly handler?: string;
  readonly newLog?: readonly [line: string, times: number];
  readonly oldLog?: readonly [line: string, times: number];
  readonly inputs?: StepInputs;
}

/** Caddy 2.6.2 counts a request once for each handler, and leaves a proxy error out of the counter with a status. */
const createCaddy = ({ failingShare = 0, handler = 'reverse_proxy', newLog, oldLog }: Caddy): Tick => {
  const random = createRandom();
  const serve = (pod: AppPod, lastHandler: string): void => {
    for (const name of ['headers', 'encode', lastHandler])
      pod.observe('caddy_http_request_duration_seconds', { handler: name, code: '200' }, 0.01, 1);
  };
  return (pods) => {
    for (const pod of pods) {
      for (let slot = 0; slot < 100; slot += 1) {
        if (random() >= 0.15 / pods.length) continue;
        if (random() >= failingShare) serve(pod, 'static_response');
        else if (!pod.isNew) serve(pod, handler);
      }
      const log = pod.isNew ? newLog : oldLog;
      if (log !== undefined) pod.log(...log);
    }
  };
};

const FLOOD = [REFUSED, 100] as const;

test.each<[string, Caddy, string]>([
  [
    'new errors and too few responses fail',
    { failingShare: 0.25, newLog: FLOOD, inputs: { interval: '30s' } },
    'metric-failed',
  ],
  [
    'new errors and a route without responses fail',
    { failingShare: 0.06, handler: '/pay', newLog: FLOOD },
    'metric-failed',
  ],
  ['new errors alone fail, even if stable logged one too', { newLog: FLOOD, oldLog: [REFUSED, 1] }, 'metric-failed'],
  ["stable's errors in other words pass", { newLog: [REWORDED, 100], oldLog: FLOOD }, 'completed'],
  [
    'a dry run of the logs accepts new errors',
    { newLog: FLOOD, inputs: { metrics: '- preset: auto\n- { preset: logs, dry-run: true }' } },
    'completed',
  ],
  ['`pod-logs: off` reads no logs', { newLog: FLOOD, inputs: { 'pod-logs': 'off' } }, 'completed'],
])('%s', (_, caddy, reasonCode) => {
  const objects = buildShopObjects({ name: 'caddy', route: null });
  return inShop({ objects, prometheus: { scrapeIntervalMs: 60_000 } }, async (shop) => {
    const inputs = { deployment: 'caddy', metrics: '- preset: auto', ...caddy.inputs };
    const run = await releaseWithOwnSeries(shop, createCaddy(caddy), inputs);

    expect(run.result.reasonCode, run.result.reason).toBe(reasonCode);
    if (reasonCode === 'metric-failed') expect(run.result.harm.isLowerBound).toBe(true);
  })();
});
