import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import type { SandboxCluster } from '../../sandbox/cluster/index.ts';
import type { KubeObject } from '../../sandbox/cluster/objects.ts';
import { buildShopObjects, ERRORS_METRIC } from '../../sandbox/shop.ts';
import { expectFinding, listFindingRuleIds } from '../harness/findings.ts';
import { waitMs } from '../harness/lifecycle.ts';
import { AT_WEIGHT_0, AT_WEIGHT_100 } from '../harness/log-lines.ts';
import {
  deployToStable,
  expectStatus,
  getFinalStepOutcome,
  readShopStableImage,
  runCommandJob,
  sendCommandByAnnotation,
  startShopRelease,
} from '../harness/rollout-control.ts';
import { inSelectorShop, listServedVersions, readCheckoutSelector, SELECTOR_INPUTS } from '../harness/selector-shop.ts';
import {
  BAD_IMAGE,
  expectRejected,
  filterApiCalls,
  GOOD_IMAGE,
  getPatchOperations,
  inShop,
  type Shop,
  STABLE_IMAGE,
  type StepInputs,
} from '../harness/shop.ts';
import { setUpWatchdogAccount } from '../harness/watchdog-account.ts';

const ANALYSED_INPUTS: StepInputs = { ...SELECTOR_INPUTS, metrics: ERRORS_METRIC };
const LONG_HOLD_INPUTS: StepInputs = { ...ANALYSED_INPUTS, 'keep-stable': '10m' };
const AUTO_DETECT_INPUTS: StepInputs = { ...ANALYSED_INPUTS, route: '', strategy: 'blue-green' };
const CANARY_SELECTOR = { app: 'checkout-canary' };
const [OLD_VERSION, NEW_VERSION] = ['1.4.1', '1.4.2'];
const LONG_TIMEOUT_MS = 900_000;

const listSelectorSwitches = ({ cluster }: Shop): readonly unknown[] =>
  filterApiCalls(cluster.writes(), 'patch', 'services').flatMap((call) =>
    getPatchOperations(call).flatMap(({ op, path, value }) =>
      op === 'add' && path.startsWith('/spec/') ? [value] : [],
    ),
  );

const setSelector = (shop: Shop, selector: object): void => {
  const service = shop.object('Service', 'checkout');
  shop.cluster.apply([{ ...service, spec: { ...(service.spec as object), selector } }]);
};

const selectsStable = (shop: Shop): boolean => JSON.stringify(readCheckoutSelector(shop)) === '{"app":"checkout"}';

/** Returns the `with` block of each example in the blue-green guide that needs no router. */
const readGuideExamples = (): readonly StepInputs[] =>
  [...readFileSync('docs/guides/blue-green.md', 'utf8').matchAll(/```yaml\n(.*?)```/gs)]
    .map(([, text = '']) => (parse(text) as { with: Record<string, unknown> }).with)
    .filter((inputs) => inputs['route'] === 'selector')
    .map((inputs) => Object.fromEntries(Object.entries(inputs).map(([key, value]) => [key, String(value)])));

describe.concurrent('blue-green without a router', () => {
  test(
    "`strategy: blue-green` switches the Service's selector if no route points to the Service",
    inSelectorShop(async (shop) => {
      const run = startShopRelease(shop, AUTO_DETECT_INPUTS);
      await run.waitForLogLine(AT_WEIGHT_0);
      expect(listServedVersions(shop)).toEqual([OLD_VERSION]);
      await run.waitForLogLine(AT_WEIGHT_100);
      expect(readCheckoutSelector(shop)).toEqual(CANARY_SELECTOR);
      expect(shop.object('Deployment', 'checkout-canary')['status']).toMatchObject({ readyReplicas: 3 });
      expect(shop.object('Deployment', 'checkout')['status']).toMatchObject({ readyReplicas: 3 });
      expect(readShopStableImage(shop)).toBe(STABLE_IMAGE);
      const release = await run.ended;

      expectStatus(release, 'promoted', 'completed', 0);
      expectFinding(release, 'selector-chosen', 'note', 'checkout');
      expect(release.result.warnings).toEqual([]);
      expect(release.result.steps.map(({ weight }) => weight)).toEqual([0, 100]);
      expect(listSelectorSwitches(shop)).toEqual(['checkout-canary', 'checkout']);
      expect(listServedVersions(shop)).toEqual([OLD_VERSION, NEW_VERSION]);
      expect(readShopStableImage(shop)).toBe(GOOD_IMAGE);
    }),
  );

  test.each([
    ['weights', { weights: '10' }],
    ['a weight to pause at', { until: '5' }],
  ])('does not fall back to a selector switch if the user set %s', (_, inputs) =>
    inSelectorShop(async (shop) => {
      const release = await shop.release({ ...AUTO_DETECT_INPUTS, ...inputs });

      expectRejected(shop, release, 'route-not-found');
      expectFinding(release, 'route-none-found', 'error', 'checkout');
    })(),
  );

  test(
    'does not fall back to a selector switch if missing RBAC permissions may hide a route',
    inSelectorShop(async (shop) => {
      const groups = ['', 'apps', 'autoscaling', 'coordination.k8s.io', 'discovery.k8s.io', 'keda.sh'];
      const token = shop.cluster.token('narrow', [{ apiGroups: groups, resources: ['*'], verbs: ['*'] }]);
      const release = await shop.release({ ...AUTO_DETECT_INPUTS, kubeconfig: shop.cluster.kubeconfig(token) });

      expectRejected(shop, release, 'forbidden');
      expect(listFindingRuleIds(release)).toContain('route-none-found');
    }),
  );

  test(
    '`route: selector` works behind an HTTPRoute, without patching it or warning of a bypass',
    inShop({ rps: 50 }, async (shop) => {
      const release = await shop.release(ANALYSED_INPUTS);

      expectStatus(release, 'promoted', 'completed', 0);
      expect(release.result.warnings).toEqual([]);
      expect(filterApiCalls(shop.cluster.writes(), 'patch', 'httproutes')).toEqual([]);
      expect(listServedVersions(shop)).toEqual([OLD_VERSION, NEW_VERSION]);
    }),
  );

  test.each(readGuideExamples())(
    "promotes with the blue-green guide's `route: selector` example %#, with shorter waits",
    (inputs) =>
      inSelectorShop(async (shop) => {
        shop.cluster.podPages.unshift((_pod, _port, path) => (path === '/healthz' ? 'ok' : null));
        const release = await shop.release({ ...inputs, ...SELECTOR_INPUTS }, { timeoutMs: LONG_TIMEOUT_MS });
        if (inputs['until'] !== undefined) {
          expectStatus(release, 'paused', 'paused', 0);
          expect(listServedVersions(shop)).toEqual([OLD_VERSION]);
        }
        const ended = inputs['until'] === undefined ? release : await runCommandJob(shop, 'resume');

        expectStatus(ended, 'promoted', 'completed', 0);
        expect(listServedVersions(shop)).toEqual([OLD_VERSION, NEW_VERSION]);
      })(),
    LONG_TIMEOUT_MS,
  );

  test(
    'a selector switch with `skip-analysis` takes a single step',
    inSelectorShop(async (shop) => {
      const release = await shop.release({ ...AUTO_DETECT_INPUTS, 'skip-analysis': 'true' });

      expectStatus(release, 'promoted', 'completed', 0);
      expect(release.result.steps.map(({ weight }) => weight)).toEqual([100]);
      expect(listServedVersions(shop)).toEqual([OLD_VERSION, NEW_VERSION]);
    }),
  );

  test(
    'warns that `on-failure: hold` keeps open connections on a failed canary',
    inSelectorShop(async (shop) => {
      const plan = await shop.release({ ...ANALYSED_INPUTS, 'on-failure': 'hold', command: 'plan' });

      expectFinding(plan, 'selector-hold-keeps-connections', 'warning');
    }),
  );

  test.each([
    ['a weight between 0 and 100', { weights: '5' }, 'invalid-steps'],
    ['`strategy: canary`', { strategy: 'canary', 'keep-stable': '' }, 'invalid-steps'],
    ['an object name after the kind', { route: 'selector/checkout', 'keep-stable': '' }, 'invalid-route'],
    ['`preview`', { preview: 'header x-canary=always' }, 'preview-unsupported'],
  ])('rejects `route: selector` with %s', (_, inputs, rule) =>
    inSelectorShop(async (shop) => {
      expectFinding(await shop.release({ ...SELECTOR_INPUTS, ...inputs }), rule, 'error');
      expect(shop.cluster.writes()).toEqual([]);
    })(),
  );

  test(
    '`plan` sends the selector switch as a dry run',
    inSelectorShop(async (shop) => {
      const plan = await shop.release({ ...ANALYSED_INPUTS, command: 'plan' });

      expectStatus(plan, 'planned', 'planned', 0);
      const dryRunOperations = shop.cluster.calls
        .filter(({ dryRun, name }) => dryRun && name === 'checkout')
        .flatMap(getPatchOperations);
      expect(dryRunOperations).toContainEqual({ op: 'add', path: '/spec/selector/app', value: 'checkout-canary' });
    }),
  );

  test(
    '`until: promotion` keeps the selector on the canary until a deploy step has updated stable',
    inSelectorShop(async (shop) => {
      expectStatus(await shop.release({ ...ANALYSED_INPUTS, until: 'promotion' }), 'paused', 'paused', 0);
      expect(readCheckoutSelector(shop)).toEqual(CANARY_SELECTOR);
      await deployToStable(shop, GOOD_IMAGE);

      expectStatus(await runCommandJob(shop, 'resume'), 'promoted', 'completed', 0);
      expect(listServedVersions(shop)).toEqual([OLD_VERSION, NEW_VERSION]);
    }),
  );
});

describe.concurrent('a selector switch with `load` and no users', () => {
  const LOAD: StepInputs = { ...SELECTOR_INPUTS, interval: '10s', 'keep-stable': '10s', load: '/orders' };

  test.each([
    [200, 'promoted', ['checkout-canary', 'checkout']],
    [404, 'rolled-back', []],
  ])('under `load`, a selector switch to a version that responds with %i is %s', (code, status, expected) =>
    inSelectorShop(async (shop) => {
      shop.traffic.stop();
      shop.cluster.podPages.unshift(({ metadata }, _port, path) => {
        if (path !== '/orders') return null;
        return code !== 200 && metadata.name.includes('canary') ? code : 'orders';
      });
      const release = await shop.release(LOAD);

      expect(release.outputs['status'], release.stdout).toBe(status);
      expect(listSelectorSwitches(shop)).toEqual(expected);
    })(),
  );
});

describe.concurrent('cases in which the selector is never switched', () => {
  test(
    'does not switch the selector after a failed check',
    inSelectorShop(async (shop) => {
      shop.cluster.podPages.unshift(({ metadata }, _port, path) => {
        if (path !== '/healthz') return null;
        return metadata.name.includes('canary') ? 500 : 'ok';
      });
      expectStatus(await shop.release({ ...ANALYSED_INPUTS, checks: '/healthz' }), 'rolled-back', 'check-failed', 1);
      expect(listSelectorSwitches(shop)).toEqual([]);
    }),
  );

  test(
    'does not switch the selector without baseline metrics from stable',
    inSelectorShop(async (shop) => {
      shop.traffic.stop();
      const release = await shop.release({ ...ANALYSED_INPUTS, 'no-data-timeout': '20s' });

      expectStatus(release, 'rolled-back', 'metric-no-data', 1);
      expect(listSelectorSwitches(shop)).toEqual([]);
    }),
  );

  test(
    'rejects a selector switch with a threshold that is relative to stable',
    inSelectorShop(async (shop) => {
      const metrics = `- { name: rate, query: 'sum(rate(http_requests_total{pod=~"{{pods}}"}[{{window}}]))', max-increase: 20% }`;
      const release = await shop.release({ ...SELECTOR_INPUTS, metrics });

      expectFinding(release, 'weights-without-baseline', 'error', 'rate');
      expect(shop.cluster.writes()).toEqual([]);
    }),
  );
});

describe.concurrent('switching the selector back', () => {
  test.each([
    ['abort', 'aborted-by-user'],
    ['cancel', 'cancelled'],
  ])('switches the selector back within a second of %s', (trigger, code) =>
    inSelectorShop(async (shop) => {
      const run = startShopRelease(shop, LONG_HOLD_INPUTS);
      await run.waitForLogLine(AT_WEIGHT_100);
      await waitMs(1_000);
      const requestTime = Date.now();
      void (trigger === 'abort' ? sendCommandByAnnotation(shop, 'abort') : run.cancel());
      await shop.until('the switch back', () => selectsStable(shop));

      expect(Date.now() - requestTime).toBeLessThan(1_000);
      expect(getFinalStepOutcome(await run.ended).outputs['reason-code']).toBe(code);
      expect(listServedVersions(shop)).toEqual([OLD_VERSION, NEW_VERSION, OLD_VERSION]);
    })(),
  );

  const ERROR_RATIO_QUERY = `sum(rate(http_requests_total{pod=~"{{pods}}", code=~"5.."}[{{window}}])) / sum(rate(http_requests_total{pod=~"{{pods}}"}[{{window}}]))`;

  test.each([
    ["a high error rate compared with stable's baseline", BAD_IMAGE, ERRORS_METRIC, 10_000],
    ['a slightly higher error rate', 'registry.example/checkout:1.5.0-bad10', '- preset: auto', 30_000],
    [
      'an exceeded threshold',
      BAD_IMAGE,
      `- { name: errors, query: '${ERROR_RATIO_QUERY}', max: 0.05, every: 2s }`,
      30_000,
    ],
    ["higher latency than stable's baseline", 'registry.example/checkout:1.5.0-slow400', '- preset: auto', 90_000],
  ])(
    'switches the selector back for %s, long before `keep-stable` ends',
    (_, image, metrics, withinMs) =>
      inSelectorShop(async (shop) => {
        const run = startShopRelease(
          shop,
          { ...LONG_HOLD_INPUTS, interval: '20s', image, metrics },
          { timeoutMs: LONG_TIMEOUT_MS },
        );
        await shop.until('the switch', () => !selectsStable(shop), 60_000);
        await shop.until('the switch back', () => selectsStable(shop), withinMs);
        const release = await run.ended;

        expectStatus(release, 'rolled-back', 'metric-failed', 1);
        expect(readShopStableImage(shop)).toBe(STABLE_IMAGE);
      })(),
    LONG_TIMEOUT_MS,
  );

  test(
    'switches the selector back if the canary gets no requests, long before `keep-stable` ends',
    inSelectorShop(async (shop) => {
      const run = startShopRelease(shop, LONG_HOLD_INPUTS, { timeoutMs: LONG_TIMEOUT_MS });
      await shop.until('the switch', () => !selectsStable(shop), 60_000);
      shop.traffic.stop();
      await shop.until('the switch back', () => selectsStable(shop), 90_000);

      expectStatus(await run.ended, 'rolled-back', 'metric-no-data', 1);
    }),
    LONG_TIMEOUT_MS,
  );

  test(
    "the watchdog's patch switches the selector back, and touches no other Service",
    inSelectorShop(async (shop) => {
      const run = startShopRelease(shop, { ...LONG_HOLD_INPUTS, ...setUpWatchdogAccount(shop) });
      await run.waitForLogLine(AT_WEIGHT_100);
      await run.die();
      const [job] = shop.cluster.list('batch/v1', 'Job', 'shop');
      type Pod = { template: { spec: { containers: [{ args: string[]; env: object[] }] } } };
      const [{ args, env }] = (job as unknown as { spec: Pod }).spec.template.spec.containers;
      const [, resource, name, , body = '', ...others] = args;
      const response = await fetch(new URL(`/api/v1/namespaces/shop/${resource}/${name}`, shop.cluster.url), {
        method: 'PATCH',
        headers: { authorization: `Bearer ${shop.cluster.adminToken}`, 'content-type': 'application/json-patch+json' },
        body,
      });

      expect([response.status, selectsStable(shop), others]).toEqual([200, true, []]);
      expect(env).toContainEqual({ name: 'LAST_NAME', value: '' });
      expectStatus(await runCommandJob(shop, 'sweep'), 'accepted', 'swept', 0);
      expect(readShopStableImage(shop)).toBe(STABLE_IMAGE);
    }),
    180_000,
  );

  test(
    'retries switching the selector back after the API server rejects it several times',
    inSelectorShop(async (shop) => {
      const run = startShopRelease(shop, LONG_HOLD_INPUTS);
      await run.waitForLogLine(AT_WEIGHT_100);
      const refusals = { left: 5 };
      shop.cluster.faults.push({
        matches: ({ verb, resource, name }) =>
          verb === 'patch' && resource === 'services' && name === 'checkout' && refusals.left-- > 0,
        answer: { kind: 'status', code: 403, reason: 'Forbidden', message: 'denied by an admission webhook' },
      });
      await sendCommandByAnnotation(shop, 'abort');

      expectStatus(await run.ended, 'aborted', 'aborted-by-user', 1);
      expect(listSelectorSwitches(shop).at(-1)).toBe('checkout');
    }),
    180_000,
  );

  test(
    'rolls back without a second switch if Helm or GitOps resets the selector',
    inSelectorShop(async (shop) => {
      const run = startShopRelease(shop, LONG_HOLD_INPUTS);
      await run.waitForLogLine(AT_WEIGHT_100);
      setSelector(shop, { app: 'checkout' });

      expectStatus(await run.ended, 'rolled-back', 'route-changed', 1);
      expect(listSelectorSwitches(shop)).toEqual(['checkout-canary']);
    }),
  );
});

describe.concurrent('the Service of a selector switch', () => {
  const withService = (change: (service: KubeObject) => object): readonly object[] => {
    const [deployment = {}, service] = buildShopObjects({ route: null });
    return [deployment, change(service as KubeObject)];
  };

  test(
    'warns about a selector switch on a Service that Argo CD manages',
    inSelectorShop(
      async (shop) => {
        const plan = await shop.release({ ...ANALYSED_INPUTS, command: 'plan' });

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
    "adds no new key to the Service's selector, because a re-apply would leave it behind",
    inSelectorShop(
      async (shop) => {
        const run = startShopRelease(shop, { ...ANALYSED_INPUTS, service: 'checkout' });
        await run.waitForLogLine(AT_WEIGHT_100);
        expect(shop.object('Service', 'checkout-canary').spec).toMatchObject({ selector: { tier: 'web-canary' } });
        expect(readCheckoutSelector(shop)).toEqual(CANARY_SELECTOR);
        expectStatus(await run.ended, 'promoted', 'completed', 0);
      },
      {
        objects: JSON.parse(
          JSON.stringify([
            ...buildShopObjects({ route: null }),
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
    "promotes although the switch removes stable from Prometheus's service discovery",
    inSelectorShop(
      async (shop) => {
        const inputs = { ...ANALYSED_INPUTS, scrape: 'off', 'keep-stable': '40s', 'no-data-timeout': '15s' };
        const release = await shop.release(inputs, { timeoutMs: LONG_TIMEOUT_MS });

        expectStatus(release, 'promoted', 'completed', 0);
        expect(release.result.warnings).toEqual([]);
      },
      {
        prometheus: { scrapeIntervalMs: 3_000 },
        isScraped: (cluster: SandboxCluster, pod: KubeObject) =>
          cluster
            .list('v1', 'Service', 'shop')
            .some(({ spec }) => (spec as { selector: { app: string } }).selector.app === pod.metadata.labels?.['app']),
      },
    ),
    LONG_TIMEOUT_MS,
  );

  test(
    "warns about a selector switch if a metric selects by the Service's name",
    inSelectorShop(async (shop) => {
      const metrics = ERRORS_METRIC.replaceAll('pod=~"{{pods}}"', 'app="{{service}}"');

      expectFinding(
        await shop.release({ ...SELECTOR_INPUTS, metrics, command: 'plan' }),
        'selector-metric-by-service',
        'warning',
      );
    }),
  );
});
