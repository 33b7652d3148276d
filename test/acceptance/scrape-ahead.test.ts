import { describe, expect, test } from 'vitest';
import { ERRORS_METRIC } from '../sandbox/shop.ts';
import { HOLDING } from './log-lines.ts';
import { BAD, type Inputs, inShop, type Release, type Shop, when } from './shop.ts';
import { expectStatus, give } from './steering.ts';

const INPUTS: Inputs = { metrics: ERRORS_METRIC, weights: '20', interval: '10s' };
const app = { replicas: 2, templateAnnotations: { 'prometheus.io/port': '9102' } };

const withSlowStore = (body: (shop: Shop) => Promise<void>, rps = 50) =>
  inShop({ app, rps, prometheus: { scrapeIntervalMs: 3_000 } }, body);

const readsOf = ({ cluster }: Shop) => cluster.calls.filter(({ resource }) => resource === 'pods/proxy');

const withoutRight = ({ cluster }: Shop): Inputs => {
  const own = ['pods', 'pods/log', 'services', 'configmaps', 'deployments', 'replicasets', 'leases', 'httproutes'];
  const others = [
    'gateways',
    'horizontalpodautoscalers',
    'endpointslices',
    'scaledobjects',
    'selfsubjectaccessreviews',
  ];
  return {
    kubeconfig: cluster.kubeconfig(
      cluster.token('deployer', [{ apiGroups: ['*'], resources: [...own, ...others], verbs: ['*'] }]),
    ),
  };
};

/** What the canary's pods have counted themselves. */
const failuresOf = ({ traffic }: Shop): number =>
  [...traffic.counters.values()].reduce((sum, { byCode }) => sum + (byCode.get(500)?.count ?? 0), 0);

const firstStepMs = ({ result: { steps } }: Release): number =>
  Date.parse(steps[0]?.endedAt ?? '') - Date.parse(steps[0]?.startedAt ?? '');

describe('pods that say where their metrics are', () => {
  test(
    'show a bad release before the store has scraped twice, and no failure counts twice',
    withSlowStore(async (shop) => {
      const release = await shop.release({ ...INPUTS, image: BAD, drain: '10s' });

      expectStatus(release, 'rolled-back', 'metric-failed', 1);
      expect(firstStepMs(release)).toBeLessThan(3_000);
      expect(release.result.harm.canaryFailures).toBe(failuresOf(shop));
    }),
  );

  test(
    'are named in the plan, unless the right is missing or `scrape` is off',
    withSlowStore(async (shop) => {
      const plan = { ...INPUTS, command: 'plan' };
      expect((await shop.release({ ...plan, scrape: 'off' })).summary).not.toContain('scraped directly');
      expect((await shop.release({ ...plan, ...withoutRight(shop) })).summary).toContain(
        'Pods are not scraped directly: it needs `get` on `pods/proxy`',
      );
      expect(readsOf(shop)).toEqual([]);
      expect((await shop.release({ ...plan, metrics: '- preset: http' })).summary).toContain(
        'For `http: failures`, `http: latency` the pods are also scraped directly every second, at `:9102/metrics`',
      );
    }),
  );

  test(
    'leave a good release to the store when they stop answering',
    withSlowStore(async (shop) => {
      const onLine = when(HOLDING, () => setTimeout(() => shop.cluster.podPages.unshift(() => 503), 4_000));
      const release = await shop.release(INPUTS, { onLine });

      expectStatus(release, 'promoted', 'completed', 0);
      expect(release.result.warnings).toEqual([]);
      expect(release.result.steps[0]?.observedShare).toBeCloseTo(20, -1);
    }),
  );

  test(
    'leave a bad release to the store when the new version does not answer',
    withSlowStore(async (shop) => {
      shop.cluster.podPages.unshift(({ metadata }) => (metadata.name.includes('canary') ? 404 : null));

      expectStatus(await shop.release({ ...INPUTS, image: BAD }), 'rolled-back', 'metric-failed', 1);
    }),
  );

  test.each([
    ['again', true],
    ['no more without the right', false],
  ])('are read %s in a job that resumes', (_, hasRight) =>
    withSlowStore(async (shop) => {
      await shop.release({ ...INPUTS, weights: '20, 50', until: '20', interval: '4s' });
      const before = readsOf(shop).length;
      const resume = await give(shop, 'resume', hasRight ? {} : withoutRight(shop));

      expectStatus(resume, 'promoted', 'completed', 0);
      expect(resume.result.warnings).toEqual([]);
      expect(
        readsOf(shop)
          .slice(before)
          .some(({ path }) => path.includes('canary')),
      ).toBe(hasRight);
    })(),
  );
});
