// Tests pre-flight rules that no scenario triggers. Most tests stop at pre-flight, with `command: plan` or a rejection.
import { describe, expect, test } from 'vitest';
import { withMergePatch } from '../../sandbox/controllers/mock-controller.ts';
import { buildShopObjects, ERRORS_METRIC } from '../../sandbox/shop.ts';
import { expectFinding } from '../harness/findings.ts';
import { expectRejected, GOOD_IMAGE, inShop, type Shop } from '../harness/shop.ts';
import { createWorkspaceWithObject } from '../harness/workspace.ts';

const PLAN = { command: 'plan' };
const PREVIEW = { preview: 'header x-canary=always' };

const buildService = (name: string, spec: object, annotations: object = {}): object => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name, namespace: 'shop', annotations },
  spec: { ports: [{ name: 'http', port: 80, targetPort: 8080 }], ...spec },
});

const buildCheckJob = (argument: string): object => ({
  apiVersion: 'batch/v1',
  kind: 'Job',
  metadata: { name: 'smoke' },
  spec: {
    template: { spec: { restartPolicy: 'Never', containers: [{ name: 'smoke', image: 'smoke:1', args: [argument] }] } },
  },
});

describe('inputs', () => {
  test(
    'rejects the route kind of an archived router, and explains why',
    inShop({}, async (shop) => {
      const run = await shop.release({ route: 'osm/checkout' });

      expectRejected(shop, run, 'invalid-config');
      expectFinding(run, 'invalid-route', 'error', 'Open Service Mesh', 'archived');
    }),
  );

  test(
    'warns about an `INPUT_*` variable that matches no input',
    inShop({}, async (shop) => {
      const run = await shop.release(PLAN, { env: { INPUT_COLOUR: 'green' } });

      expect(run.outputs['status']).toBe('planned');
      expect(run.stdout).toMatch(/^::warning::.*colour.*\[input-ignored\]/im);
    }),
  );

  test(
    'rejects `command: migrate` if `from` matches no file',
    inShop({ objects: [] }, async (shop) => {
      const inputs = { image: '', route: '', weights: '', interval: '', drain: '', prometheus: '' };
      const run = await shop.release({ ...inputs, command: 'migrate', from: 'nowhere' });

      expectRejected(shop, run, 'invalid-config');
      expectFinding(run, 'migrate-source-not-found', 'error', 'nowhere');
    }),
  );

  test(
    'warns about a misspelt placeholder in a check Job',
    inShop({}, async (shop) => {
      const workspace = createWorkspaceWithObject('smoke.json', buildCheckJob('{{servce}}'));
      const run = await shop.release({ ...PLAN, checks: '- job: smoke.json' }, workspace);

      expectFinding(run, 'job-placeholder-unknown', 'warning', '`{{service}}`');
    }),
  );

  test(
    'rejects `{{preview}}` in a check Job if the release has no preview',
    inShop({}, async (shop) => {
      const workspace = createWorkspaceWithObject('smoke.json', buildCheckJob('{{preview}}'));
      const run = await shop.release({ checks: '- job: smoke.json' }, workspace);

      expectRejected(shop, run, 'invalid-config');
      expectFinding(run, 'check-job-placeholder', 'error', '{{preview}}');
    }),
  );
});

describe('a Deployment without a Service or a container port', () => {
  const [deployment = {}] = buildShopObjects();
  const containers = [{ name: 'checkout', image: 'registry.example/checkout:1.4.1' }];
  const objects = [withMergePatch(deployment, { spec: { template: { spec: { containers } } } })];

  test.each([
    ['checks', 'check-no-port'],
    ['load', 'load-no-port'],
  ])('rejects a path without a port in `%s`', (input, rule) =>
    inShop({ objects }, async (shop) => {
      await shop.ready('shop', 'checkout');
      const run = await shop.release({ route: 'replicas', [input]: '/orders' });

      expectRejected(shop, run, 'invalid-config');
      expectFinding(run, rule, 'error');
    })(),
  );
});

describe('the Deployment', () => {
  test(
    'warns if a first release has the image of a Deployment that already runs',
    inShop({}, async (shop) => {
      const [renamed = {}] = buildShopObjects({ name: 'checkout-v2', image: GOOD_IMAGE });
      const inputs = { ...PLAN, image: '', deployment: '', route: '', manifest: 'app.json' };
      const run = await shop.release(inputs, createWorkspaceWithObject('app.json', renamed));

      expectFinding(run, 'app-already-running', 'warning', 'checkout-v2', 'runs as checkout');
    }),
  );

  test(
    "rejects a release while a Service with the canary's name is still being deleted",
    inShop({}, async (shop) => {
      const service = buildService('checkout-canary', { selector: { app: 'checkout-canary' } });
      shop.cluster.apply([withMergePatch(service, { metadata: { finalizers: ['example.com/hold'] } })]);
      shop.cluster.delete('v1', 'Service', 'shop', 'checkout-canary');
      const run = await shop.release({}, { timeoutMs: 600_000 });

      expectFinding(run, 'canary-name-terminating', 'error', 'Service shop/checkout-canary');
    }),
  );

  test(
    "rejects `command: rollback` with `canary-deployment` if the previous version's template differs beyond images",
    inShop({}, async (shop) => {
      const [deployment = {}] = buildShopObjects({ image: GOOD_IMAGE });
      const [canary = {}] = buildShopObjects({ name: 'checkout-b', replicas: 0 });
      shop.cluster.apply([withMergePatch(deployment, { spec: { template: { spec: { hostname: 'shop' } } } }), canary]);
      await shop.ready('shop', 'checkout');
      const run = await shop.release({ command: 'rollback', image: '', 'canary-deployment': 'checkout-b' });

      expectFinding(run, 'pair-rollback-template', 'error', 'hostname');
    }),
  );
});

describe('the preview pod', () => {
  test(
    "rejects `preview` if a Service already has the preview's name",
    inShop({}, async (shop) => {
      shop.cluster.apply([buildService('preview-checkout', { selector: { app: 'other' } })]);
      const run = await shop.release({ ...PREVIEW, metrics: ERRORS_METRIC });

      expectFinding(run, 'preview-name-taken', 'error', 'Service shop/preview-checkout');
    }),
  );

  test(
    'rejects `preview` if another Service would select the preview pod',
    inShop({}, async (shop) => {
      shop.cluster.apply([buildService('staging', { selector: { app: 'preview-checkout' } })]);
      const run = await shop.release({ ...PREVIEW, metrics: ERRORS_METRIC });

      expectFinding(run, 'preview-pod-selected', 'error', 'Service staging');
    }),
  );
});

describe('scraping', () => {
  const planWithMetrics = (shop: Shop) => shop.release({ ...PLAN, metrics: ERRORS_METRIC, scrape: 'off' });

  test(
    "warns if a ResourceQuota has no room for the copy of stable's metrics Service",
    inShop({ rps: 20 }, async (shop) => {
      shop.cluster.apply([
        buildService('checkout-metrics', { selector: { app: 'checkout' } }, { 'prometheus.io/scrape': 'true' }),
        {
          apiVersion: 'v1',
          kind: 'ResourceQuota',
          metadata: { name: 'services', namespace: 'shop' },
          spec: { hard: { services: '3' } },
        },
      ]);

      expectFinding(await planWithMetrics(shop), 'scrape-copy-refused', 'warning', 'ResourceQuota services');
    }),
  );

  test(
    'warns if Prometheus scrapes only once a minute',
    inShop({ prometheus: { scrapeIntervalMs: 60_000 } }, async (shop) => {
      shop.traffic.start({ rps: 1, target: 'httproute/checkout' });
      await new Promise((resolve) => setTimeout(resolve, 200_000));

      expectFinding(await planWithMetrics(shop), 'scrape-interval-slow', 'warning', '60s');
    }),
  );
});
