import { describe, expect, test } from 'vitest';
import { ERRORS_METRIC } from '../../sandbox/shop.ts';
import { expectStatus, runCommandJob } from '../harness/rollout-control.ts';
import { BAD_IMAGE, inShop, type Shop, type StepInputs } from '../harness/shop.ts';

const INPUTS: StepInputs = { metrics: ERRORS_METRIC, weights: '20', interval: '10s' };
const app = { replicas: 2, templateAnnotations: { 'prometheus.io/port': '9102' } };

const inShopWithSlowPrometheus = (body: (shop: Shop) => Promise<void>, rps = 50) =>
  inShop({ app, rps, prometheus: { scrapeIntervalMs: 3_000 } }, body);

const listPodScrapes = ({ cluster }: Shop) => cluster.calls.filter(({ resource }) => resource === 'pods/proxy');

const buildInputsWithoutPodProxy = ({ cluster }: Shop): StepInputs => {
  const coreResources = [
    'pods',
    'pods/log',
    'services',
    'configmaps',
    'deployments',
    'replicasets',
    'leases',
    'httproutes',
  ];
  const otherResources = [
    'gateways',
    'horizontalpodautoscalers',
    'endpointslices',
    'scaledobjects',
    'selfsubjectaccessreviews',
  ];
  return {
    kubeconfig: cluster.kubeconfig(
      cluster.token('deployer', [{ apiGroups: ['*'], resources: [...coreResources, ...otherResources], verbs: ['*'] }]),
    ),
  };
};

/** Returns the number of 500 responses in the pods' own counters. */
const countPodFailures = ({ traffic }: Shop): number =>
  [...traffic.counters.values()].reduce((sum, { byCode }) => sum + (byCode.get(500)?.count ?? 0), 0);

/** Returns the time from the first failed user request to the last. */
const measureFailurePeriodMs = ({ traffic }: Shop): number => {
  const times = traffic.records.filter(({ code }) => code === 500).map(({ at }) => at);
  return Math.max(...times) - Math.min(...times);
};

describe('direct scraping of annotated pods, ahead of Prometheus', () => {
  test(
    'direct scraping rolls back before Prometheus has scraped twice, and counts each failure once',
    inShopWithSlowPrometheus(async (shop) => {
      const release = await shop.release({ ...INPUTS, image: BAD_IMAGE, drain: '10s' });

      expectStatus(release, 'rolled-back', 'metric-failed', 1);
      expect(measureFailurePeriodMs(shop)).toBeLessThan(3_000);
      expect(release.result.harm.canaryFailures).toBe(countPodFailures(shop));
    }),
  );

  test(
    '`plan` announces direct scraping, unless `pods/proxy` is forbidden or `scrape` is off',
    inShopWithSlowPrometheus(async (shop) => {
      const plan = { ...INPUTS, command: 'plan' };
      expect((await shop.release({ ...plan, scrape: 'off' })).summary).not.toContain('scraped directly');
      expect((await shop.release({ ...plan, ...buildInputsWithoutPodProxy(shop) })).summary).toContain(
        'Pods are not scraped directly: it needs `get` on `pods/proxy`',
      );
      expect(listPodScrapes(shop)).toEqual([]);
      expect((await shop.release({ ...plan, metrics: '- preset: http' })).summary).toContain(
        'For error rate, latency the pods are also scraped directly every second, at `:9102/metrics`',
      );
    }),
  );

  test(
    "rolls back on Prometheus data when the canary's metrics endpoint does not respond",
    inShopWithSlowPrometheus(async (shop) => {
      shop.cluster.podPages.unshift(({ metadata }) => (metadata.name.includes('canary') ? 404 : null));

      expectStatus(await shop.release({ ...INPUTS, image: BAD_IMAGE }), 'rolled-back', 'metric-failed', 1);
    }),
  );

  test.each([
    ['again', true],
    ['only while it has the RBAC permission', false],
  ])('a job that resumes the rollout scrapes the pods %s', (_, hasPermission) =>
    inShopWithSlowPrometheus(async (shop) => {
      await shop.release({ ...INPUTS, weights: '20, 50', until: '20', interval: '4s' });
      const scrapeCount = listPodScrapes(shop).length;
      const resume = await runCommandJob(shop, 'resume', hasPermission ? {} : buildInputsWithoutPodProxy(shop));

      expectStatus(resume, 'promoted', 'completed', 0);
      expect(resume.result.warnings).toEqual([]);
      expect(
        listPodScrapes(shop)
          .slice(scrapeCount)
          .some(({ path }) => path.includes('canary')),
      ).toBe(hasPermission);
    })(),
  );
});
