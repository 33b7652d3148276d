import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import type { Cluster } from '../sandbox/cluster/index.ts';
import type { KubeObject } from '../sandbox/cluster/objects.ts';
import { ERRORS_METRIC, shopObjects } from '../sandbox/shop.ts';
import { expectFinding, rulesIn } from './findings.ts';
import { pass } from './lifecycle.ts';
import { AT_WEIGHT_0, AT_WEIGHT_100 } from './log-lines.ts';
import { behindService, SELECTOR, selectorOf, versionsMet } from './selector-shop.ts';
import { BAD, expectRejected, GOOD, type Inputs, inShop, of, operationsOf, type Shop, STABLE } from './shop.ts';
import { annotate, begin, deploy, expectStatus, give, imageOfStable, lastWord } from './steering.ts';
import { withWatchdog } from './watchdog-account.ts';

const ANALYSED: Inputs = { ...SELECTOR, metrics: ERRORS_METRIC };
const HELD: Inputs = { ...ANALYSED, 'keep-stable': '10m' };
const FOUND: Inputs = { ...ANALYSED, route: '', strategy: 'blue-green' };
const ON_CANARY = { app: 'checkout-canary' };
const [OLD, NEW] = ['1.4.1', '1.4.2'];
const LONG_MS = 900_000;

const switches = ({ cluster }: Shop): readonly unknown[] =>
  of(cluster.writes(), 'patch', 'services').flatMap((call) =>
    operationsOf(call).flatMap(({ op, path, value }) => (op === 'add' && path.startsWith('/spec/') ? [value] : [])),
  );

const setSelector = (shop: Shop, selector: object): void => {
  const service = shop.object('Service', 'checkout');
  shop.cluster.apply([{ ...service, spec: { ...(service.spec as object), selector } }]);
};

const isOnStable = (shop: Shop): boolean => JSON.stringify(selectorOf(shop)) === '{"app":"checkout"}';

/** The `with` of each example in the guide that needs no router. */
const guideExamples = (): readonly Inputs[] =>
  [...readFileSync('docs/guides/blue-green.md', 'utf8').matchAll(/```yaml\n(.*?)```/gs)]
    .map(([, text = '']) => (parse(text) as { with: Record<string, unknown> }).with)
    .filter((inputs) => inputs['route'] === 'selector')
    .map((inputs) => Object.fromEntries(Object.entries(inputs).map(([key, value]) => [key, String(value)])));

describe.concurrent('blue-green without a router', () => {
  test(
    'is what `strategy: blue-green` does where no route points to the Service',
    behindService(async (shop) => {
      const run = begin(shop, FOUND);
      await run.said(AT_WEIGHT_0);
      expect(versionsMet(shop)).toEqual([OLD]);
      await run.said(AT_WEIGHT_100);
      expect(selectorOf(shop)).toEqual(ON_CANARY);
      expect(shop.object('Deployment', 'checkout-canary')['status']).toMatchObject({ readyReplicas: 3 });
      expect(shop.object('Deployment', 'checkout')['status']).toMatchObject({ readyReplicas: 3 });
      expect(imageOfStable(shop)).toBe(STABLE);
      const release = await run.ended;

      expectStatus(release, 'promoted', 'completed', 0);
      expectFinding(release, 'selector-chosen', 'note', 'checkout');
      expect(release.result.warnings).toEqual([]);
      expect(release.result.steps.map(({ weight }) => weight)).toEqual([0, 100]);
      expect(switches(shop)).toEqual(['checkout-canary', 'checkout']);
      expect(versionsMet(shop)).toEqual([OLD, NEW]);
      expect(imageOfStable(shop)).toBe(GOOD);
    }),
  );

  test.each([
    ['weights', { weights: '10' }],
    ['a weight to pause at', { until: '5' }],
  ])('is not chosen when the user set %s', (_, inputs) =>
    behindService(async (shop) => {
      const release = await shop.release({ ...FOUND, ...inputs });

      expectRejected(shop, release, 'route-not-found');
      expectFinding(release, 'route-none-found', 'error', 'checkout');
    })(),
  );

  test(
    'is not chosen when RBAC may hide a route',
    behindService(async (shop) => {
      const groups = ['', 'apps', 'autoscaling', 'coordination.k8s.io', 'discovery.k8s.io', 'keda.sh'];
      const token = shop.cluster.token('narrow', [{ apiGroups: groups, resources: ['*'], verbs: ['*'] }]);
      const release = await shop.release({ ...FOUND, kubeconfig: shop.cluster.kubeconfig(token) });

      expectRejected(shop, release, 'forbidden');
      expect(rulesIn(release)).toContain('route-none-found');
    }),
  );

  test(
    'can be asked for behind a route, which stays untouched and is no bypass',
    inShop({ rps: 50 }, async (shop) => {
      const release = await shop.release(ANALYSED);

      expectStatus(release, 'promoted', 'completed', 0);
      expect(release.result.warnings).toEqual([]);
      expect(of(shop.cluster.writes(), 'patch', 'httproutes')).toEqual([]);
      expect(versionsMet(shop)).toEqual([OLD, NEW]);
    }),
  );

  test.each(guideExamples())(
    'runs as the guide has it (%#)',
    (inputs) =>
      behindService(async (shop) => {
        shop.cluster.podPages.unshift((_pod, _port, path) => (path === '/healthz' ? 'ok' : null));
        const release = await shop.release({ weights: '', interval: '', ...inputs }, { timeoutMs: LONG_MS });
        if (inputs['until'] !== undefined) {
          expectStatus(release, 'paused', 'paused', 0);
          expect(versionsMet(shop)).toEqual([OLD]);
        }
        const ended = inputs['until'] === undefined ? release : await give(shop, 'resume');

        expectStatus(ended, 'promoted', 'completed', 0);
        expect(versionsMet(shop)).toEqual([OLD, NEW]);
      })(),
    LONG_MS,
  );

  test(
    'also serves `skip-analysis`, in one step',
    behindService(async (shop) => {
      const release = await shop.release({ ...FOUND, 'skip-analysis': 'true' });

      expectStatus(release, 'promoted', 'completed', 0);
      expect(release.result.steps.map(({ weight }) => weight)).toEqual([100]);
      expect(versionsMet(shop)).toEqual([OLD, NEW]);
    }),
  );

  test(
    'warns that `on-failure: hold` keeps open connections on a failed canary',
    behindService(async (shop) => {
      const plan = await shop.release({ ...ANALYSED, 'on-failure': 'hold', command: 'plan' });

      expectFinding(plan, 'selector-hold-keeps-connections', 'warning');
    }),
  );

  test.each([
    ['a weight in between', { weights: '5' }, 'invalid-steps'],
    ['`strategy: canary`', { strategy: 'canary', 'keep-stable': '' }, 'invalid-steps'],
    ['a name', { route: 'selector/checkout', 'keep-stable': '' }, 'invalid-route'],
    ['`preview`', { preview: 'header x-canary=always' }, 'preview-unsupported'],
  ])('rejects %s', (_, inputs, rule) =>
    behindService(async (shop) => {
      expectFinding(await shop.release({ ...SELECTOR, ...inputs }), rule, 'error');
      expect(shop.cluster.writes()).toEqual([]);
    })(),
  );

  test(
    'dry-runs the switch in a plan',
    behindService(async (shop) => {
      const plan = await shop.release({ ...ANALYSED, command: 'plan' });

      expectStatus(plan, 'planned', 'planned', 0);
      const dry = shop.cluster.calls.filter(({ dryRun, name }) => dryRun && name === 'checkout').flatMap(operationsOf);
      expect(dry).toContainEqual({ op: 'add', path: '/spec/selector/app', value: 'checkout-canary' });
    }),
  );

  test(
    'keeps the users on the canary until a deploy step has updated stable',
    behindService(async (shop) => {
      expectStatus(await shop.release({ ...ANALYSED, until: 'promotion' }), 'paused', 'paused', 0);
      expect(selectorOf(shop)).toEqual(ON_CANARY);
      await deploy(shop, GOOD);

      expectStatus(await give(shop, 'resume'), 'promoted', 'completed', 0);
      expect(versionsMet(shop)).toEqual([OLD, NEW]);
    }),
  );
});

describe.concurrent('a selector switch with `load` and no users', () => {
  const LOAD: Inputs = { ...SELECTOR, interval: '10s', 'keep-stable': '10s', load: '/orders' };

  test.each([
    [200, 'promoted', ['checkout-canary', 'checkout']],
    [404, 'rolled-back', []],
  ])('of a version that answers %i is %s', (code, status, expected) =>
    behindService(async (shop) => {
      shop.traffic.stop();
      shop.cluster.podPages.unshift(({ metadata }, _port, path) =>
        path !== '/orders' ? null : code !== 200 && metadata.name.includes('canary') ? code : 'orders',
      );
      const release = await shop.release(LOAD);

      expect(release.outputs['status'], release.stdout).toBe(status);
      expect(switches(shop)).toEqual(expected);
    })(),
  );
});

describe.concurrent('the selector is never switched', () => {
  test(
    'after a failed check',
    behindService(async (shop) => {
      shop.cluster.podPages.unshift(({ metadata }, _port, path) =>
        path !== '/healthz' ? null : metadata.name.includes('canary') ? 500 : 'ok',
      );
      expectStatus(await shop.release({ ...ANALYSED, checks: '/healthz' }), 'rolled-back', 'check-failed', 1);
      expect(switches(shop)).toEqual([]);
    }),
  );

  test(
    'without a baseline',
    behindService(async (shop) => {
      shop.traffic.stop();
      const release = await shop.release({ ...ANALYSED, 'no-data-timeout': '20s' });

      expectStatus(release, 'rolled-back', 'metric-no-data', 1);
      expect(switches(shop)).toEqual([]);
    }),
  );

  test(
    'with a threshold that is relative to stable',
    behindService(async (shop) => {
      const metrics = `- { name: rate, query: 'sum(rate(http_requests_total{pod=~"{{pods}}"}[{{window}}]))', max-increase: 20% }`;
      const release = await shop.release({ ...SELECTOR, metrics });

      expectFinding(release, 'weights-without-baseline', 'error', 'rate');
      expect(shop.cluster.writes()).toEqual([]);
    }),
  );
});

describe.concurrent('the selector is switched back', () => {
  test.each([
    ['abort', 'aborted-by-user'],
    ['cancel', 'cancelled'],
  ])('within a second of %s', (how, code) =>
    behindService(async (shop) => {
      const run = begin(shop, HELD);
      await run.said(AT_WEIGHT_100);
      await pass(1_000);
      const asked = Date.now();
      void (how === 'abort' ? annotate(shop, 'abort') : run.cancel());
      await shop.until('the switch back', () => isOnStable(shop));

      expect(Date.now() - asked).toBeLessThan(1_000);
      expect(lastWord(await run.ended).outputs['reason-code']).toBe(code);
      expect(versionsMet(shop)).toEqual([OLD, NEW, OLD]);
    })(),
  );

  const RATIO = `sum(rate(http_requests_total{pod=~"{{pods}}", code=~"5.."}[{{window}}])) / sum(rate(http_requests_total{pod=~"{{pods}}"}[{{window}}]))`;

  test.each([
    ['errors against the baseline', BAD, ERRORS_METRIC, 10_000],
    ['a few more errors', 'registry.example/checkout:1.5.0-bad10', '- preset: auto', 30_000],
    ['a threshold', BAD, `- { name: errors, query: '${RATIO}', max: 0.05, every: 2s }`, 30_000],
    ['latency against the baseline', 'registry.example/checkout:1.5.0-slow400', '- preset: auto', 90_000],
  ])(
    'for %s, long before `keep-stable` ends',
    (_, image, metrics, withinMs) =>
      behindService(async (shop) => {
        const run = begin(shop, { ...HELD, interval: '20s', image, metrics }, { timeoutMs: LONG_MS });
        await shop.until('the switch', () => !isOnStable(shop), 60_000);
        await shop.until('the switch back', () => isOnStable(shop), withinMs);
        const release = await run.ended;

        expectStatus(release, 'rolled-back', 'metric-failed', 1);
        expect(imageOfStable(shop)).toBe(STABLE);
      })(),
    LONG_MS,
  );

  test(
    'when the canary serves nobody, long before `keep-stable` ends',
    behindService(async (shop) => {
      const run = begin(shop, HELD, { timeoutMs: LONG_MS });
      await shop.until('the switch', () => !isOnStable(shop), 60_000);
      shop.traffic.stop();
      await shop.until('the switch back', () => isOnStable(shop), 90_000);

      expectStatus(await run.ended, 'rolled-back', 'metric-no-data', 1);
    }),
    LONG_MS,
  );

  test(
    "by the watchdog's patch, which touches no other Service",
    behindService(async (shop) => {
      const run = begin(shop, { ...HELD, ...withWatchdog(shop) });
      await run.said(AT_WEIGHT_100);
      await run.die();
      const [job] = shop.cluster.list('batch/v1', 'Job', 'shop');
      type Pod = { template: { spec: { containers: [{ args: string[]; env: object[] }] } } };
      const [{ args, env }] = (job as unknown as { spec: Pod }).spec.template.spec.containers;
      const [, resource, name, , body = '', ...others] = args;
      const answer = await fetch(new URL(`/api/v1/namespaces/shop/${resource}/${name}`, shop.cluster.url), {
        method: 'PATCH',
        headers: { authorization: `Bearer ${shop.cluster.adminToken}`, 'content-type': 'application/json-patch+json' },
        body,
      });

      expect([answer.status, isOnStable(shop), others]).toEqual([200, true, []]);
      expect(env).toContainEqual({ name: 'LAST_NAME', value: '' });
      expectStatus(await give(shop, 'sweep'), 'accepted', 'swept', 0);
      expect(imageOfStable(shop)).toBe(STABLE);
    }),
    180_000,
  );

  test(
    'also after the API server refused it several times, and the canary stays until then',
    behindService(async (shop) => {
      const run = begin(shop, HELD);
      await run.said(AT_WEIGHT_100);
      const refusals = { left: 5 };
      shop.cluster.faults.push({
        matches: ({ verb, resource, name }) =>
          verb === 'patch' && resource === 'services' && name === 'checkout' && refusals.left-- > 0,
        answer: { kind: 'status', code: 403, reason: 'Forbidden', message: 'denied by an admission webhook' },
      });
      await annotate(shop, 'abort');

      expectStatus(await run.ended, 'aborted', 'aborted-by-user', 1);
      expect(switches(shop).at(-1)).toBe('checkout');
    }),
    180_000,
  );

  test(
    'and not again when Helm or GitOps resets it',
    behindService(async (shop) => {
      const run = begin(shop, HELD);
      await run.said(AT_WEIGHT_100);
      setSelector(shop, { app: 'checkout' });

      expectStatus(await run.ended, 'rolled-back', 'route-changed', 1);
      expect(switches(shop)).toEqual(['checkout-canary']);
    }),
  );
});

describe.concurrent('the Service of a selector switch', () => {
  const withService = (change: (service: KubeObject) => object): readonly object[] => {
    const [deployment = {}, service] = shopObjects({ route: null });
    return [deployment, change(service as KubeObject)];
  };

  test(
    'gets a warning if Argo CD manages it',
    behindService(
      async (shop) => {
        const plan = await shop.release({ ...ANALYSED, command: 'plan' });

        expectFinding(plan, 'gitops-owns-route', 'warning', 'Service shop/checkout');
        expect(plan.summary).toContain('.spec.selector');
      },
      {
        objects: withService((service) => ({
          ...service,
          metadata: {
            ...service.metadata,
            annotations: { 'argocd.argoproj.io/tracking-id': 'shop:/Service:shop/checkout' },
          },
        })),
      },
    ),
  );

  test(
    'gets no new selector key, which a re-apply would leave behind',
    behindService(
      async (shop) => {
        const run = begin(shop, { ...ANALYSED, service: 'checkout' });
        await run.said(AT_WEIGHT_100);
        expect(shop.object('Service', 'checkout-canary').spec).toMatchObject({ selector: { tier: 'web-canary' } });
        expect(selectorOf(shop)).toEqual(ON_CANARY);
        expectStatus(await run.ended, 'promoted', 'completed', 0);
      },
      {
        objects: JSON.parse(
          JSON.stringify([
            ...shopObjects({ route: null }),
            {
              apiVersion: 'v1',
              kind: 'Service',
              metadata: { name: 'all-web', namespace: 'shop' },
              spec: { selector: { tier: 'web' }, ports: [{ port: 80, targetPort: 'http' }] },
            },
          ]).replace('"template":{"metadata":{"labels":{', '$&"tier":"web",'),
        ) as object[],
      },
    ),
  );

  test(
    'may be what Prometheus scrapes through: stable vanishes with the switch',
    behindService(
      async (shop) => {
        const inputs = { ...ANALYSED, scrape: 'off', 'keep-stable': '40s', 'no-data-timeout': '15s' };
        const release = await shop.release(inputs, { timeoutMs: LONG_MS });

        expectStatus(release, 'promoted', 'completed', 0);
        expect(release.result.warnings).toEqual([]);
      },
      {
        prometheus: { scrapeIntervalMs: 3_000 },
        isScraped: (cluster: Cluster, pod: KubeObject) =>
          cluster
            .list('v1', 'Service', 'shop')
            .some(({ spec }) => (spec as { selector: { app: string } }).selector.app === pod.metadata.labels?.['app']),
      },
    ),
    LONG_MS,
  );

  test(
    "gets a warning if a metric selects by the Service's name",
    behindService(async (shop) => {
      const metrics = ERRORS_METRIC.replaceAll('pod=~"{{pods}}"', 'app="{{service}}"');

      expectFinding(
        await shop.release({ ...SELECTOR, metrics, command: 'plan' }),
        'selector-metric-by-service',
        'warning',
      );
    }),
  );
});
