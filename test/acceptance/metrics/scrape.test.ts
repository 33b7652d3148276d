import { describe, expect, test } from 'vitest';
import { buildShopObjects, ERRORS_METRIC } from '../../sandbox/shop.ts';
import { expectFinding } from '../harness/findings.ts';
import {
  BAD_IMAGE,
  expectCleanedUp,
  expectRejected,
  GOOD_IMAGE,
  inShop,
  type Shop,
  type StepInputs,
} from '../harness/shop.ts';

const SCRAPE_INPUTS: StepInputs = { prometheus: '', scrape: ':9102/metrics', metrics: ERRORS_METRIC };

/** The sandbox's pod IPs are not real. A proxy on a closed local port keeps requests to them on this machine. */
const NO_DIRECT_ACCESS = { env: { http_proxy: 'http://127.0.0.1:9' } } as const;

const listPodScrapes = ({ cluster }: Shop) => cluster.calls.filter(({ resource }) => resource === 'pods/proxy');

const buildAnnotatedShop = (annotations: Readonly<Record<string, string>>) => ({
  rps: 100,
  app: { templateAnnotations: annotations },
});

describe.concurrent('scraping the pods directly', () => {
  test(
    "rolls back a bad release without a metrics provider, using only GETs of the pods' metrics endpoint",
    inShop({ rps: 200 }, async (shop) => {
      const release = await shop.release({ ...SCRAPE_INPUTS, image: BAD_IMAGE, interval: '20s' }, NO_DIRECT_ACCESS);

      expect(release.outputs, release.stdout).toMatchObject({ status: 'rolled-back', 'reason-code': 'metric-failed' });
      expect(release.result.harm.canaryFailures).toBeGreaterThan(0);
      expect(shop.prometheus.requests).toEqual([]);
      const paths = listPodScrapes(shop).map(
        ({ method, path }) => `${method} ${path.replace(/pods\/[^/:]+/, 'pods/POD')}`,
      );
      expect(new Set(paths)).toEqual(new Set(['GET /api/v1/namespaces/shop/pods/POD:9102/proxy/metrics']));
      await expectCleanedUp(shop);
    }),
  );

  test(
    'promotes a good release with scraped counters and with queries that Prometheus evaluates',
    inShop({ rps: 200 }, async (shop) => {
      const query = '- name: load\n  query: sum(rate(http_requests_total{pod=~"{{pods}}"}[{{window}}]))\n  max: 1000\n';
      const release = await shop.release(
        { ...SCRAPE_INPUTS, prometheus: shop.prometheus.url, metrics: `${ERRORS_METRIC}${query}`, interval: '3s' },
        NO_DIRECT_ACCESS,
      );

      expect(release.outputs, release.stdout).toMatchObject({ status: 'promoted' });
      expect(listPodScrapes(shop).length).toBeGreaterThan(0);
      const queries = shop.prometheus.requests.map((request) => request.query);
      expect(queries.some((text) => text.startsWith('sum(rate('))).toBe(true);
      expect(shop.object('Deployment', 'checkout').spec).toMatchObject({
        template: { spec: { containers: [{ image: GOOD_IMAGE }] } },
      });
    }),
  );

  test(
    '`scrape: auto` finds the metrics endpoint from the `prometheus.io` annotations',
    inShop(buildAnnotatedShop({ 'prometheus.io/scrape': 'true', 'prometheus.io/port': '9102' }), async (shop) => {
      const release = await shop.release({ ...SCRAPE_INPUTS, scrape: 'auto', command: 'plan' }, NO_DIRECT_ACCESS);

      expect(release.outputs, release.stdout).toMatchObject({ status: 'planned' });
    }),
  );

  test(
    'a scraped label cannot inject markup or workflow commands into the report',
    inShop({ objects: buildShopObjects() }, async (shop) => {
      await shop.ready('shop', 'checkout');
      const label = '<img src=x onerror=alert(1)>\\n::set-output name=a::b @octocat [x](http://evil.example)';
      shop.cluster.podPages.unshift(() => `http_requests_total{code="${label}"} 1\n`);
      const metrics =
        '- name: errors\n  requests: http_requests_total{job="x"}\n  failures: http_requests_total{job="y"}\n';
      const release = await shop.release({ ...SCRAPE_INPUTS, metrics }, NO_DIRECT_ACCESS);

      expectRejected(shop, release, 'metric-not-found');
      expectFinding(release, 'query-no-data', 'error', ': job.');
      expect(release.summary).not.toContain('<img');
      expect(release.summary).not.toMatch(/\]\(http:\/\/evil/);
      expect(release.stdout).not.toMatch(/^::set-output/m);
    }),
  );
});
