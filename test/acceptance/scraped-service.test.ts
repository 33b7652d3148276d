import { describe, expect, test } from 'vitest';
import type { Cluster } from '../sandbox/cluster/index.ts';
import type { KubeObject } from '../sandbox/cluster/objects.ts';
import type { Call } from '../sandbox/cluster/requests.ts';
import { ERRORS_METRIC } from '../sandbox/shop.ts';
import { expectFinding } from './findings.ts';
import { HOLDING_50_S } from './log-lines.ts';
import type { Inputs, Release, Shop } from './shop.ts';
import { BAD, expectClean, expectUntouched, inShop } from './shop.ts';
import { begin, expectStatus, give } from './steering.ts';

const COPY = 'checkout-metrics-canary';
const OF_METRICS = { app: 'checkout', component: 'metrics' };

const second = (name: string, labels: object, app = 'checkout'): object => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name, namespace: 'shop', labels },
  spec: { selector: { app }, ports: [{ name: 'metrics', port: 9090, targetPort: 'http' }] },
});

const monitor = (matchLabels: object): object => ({
  apiVersion: 'monitoring.coreos.com/v1',
  kind: 'ServiceMonitor',
  metadata: { name: 'checkout', namespace: 'shop' },
  spec: { selector: { matchLabels }, endpoints: [{ port: 'metrics' }] },
});

const has = (labels: KubeObject['metadata']['labels'], wanted: object = { none: '' }): boolean =>
  Object.entries(wanted).every(([key, value]) => labels?.[key] === value);

/** As a Prometheus of the operator finds pods: through the Services that a monitor selects. */
const byMonitors = (cluster: Cluster, pod: KubeObject): boolean =>
  cluster.list('monitoring.coreos.com/v1', 'ServiceMonitor', 'shop').some(({ spec }) => {
    const { matchLabels } = (spec as { selector: { matchLabels: object } }).selector;
    return cluster
      .list('v1', 'Service', 'shop')
      .filter(({ metadata }) => has(metadata.labels, matchLabels))
      .some((service) => has(pod.metadata.labels, (service.spec as { selector?: object }).selector));
  });

const charted = (body: (shop: Shop) => Promise<void>, labels: object = OF_METRICS) =>
  inShop({ isScraped: byMonitors }, async (shop) => {
    shop.cluster.apply([second('checkout-metrics', labels), monitor(labels)]);
    const before = structuredClone(shop.object('Service', 'checkout-metrics'));
    shop.traffic.start({ rps: 50, target: 'httproute/checkout' });
    await shop.measured();
    await body(shop);
    expect(shop.object('Service', 'checkout-metrics')).toEqual(before);
    expect(shop.traffic.report().lostBy).toEqual({});
  });

/** By the store alone: pods that are read beside it would answer for a canary that it does not find. */
const JUDGED: Inputs = { metrics: ERRORS_METRIC, interval: '3s', scrape: 'off' };
const PLAN: Inputs = { ...JUDGED, command: 'plan' };
const UNSCRAPED = "discovers stable's pods through Service checkout-metrics, which does not select the canary's";

const nameOf = ({ name, body }: Call): string =>
  name || String((body as { metadata?: { name?: unknown } } | null)?.metadata?.name ?? '');

/** Of the copy, and of the canary's Deployment. */
const lives = ({ cluster }: Shop): readonly string[] =>
  cluster
    .writes()
    .filter((call) => !call.dryRun && ['create', 'delete'].includes(call.verb))
    .filter((call) => nameOf(call) === COPY || call.resource === 'deployments')
    .map(({ verb, resource }) => `${verb} ${resource}`);

const ONE_LIFE = ['create services', 'create deployments', 'delete deployments', 'delete services'];

const expectGone = async (shop: Shop, release: Release, status: string): Promise<void> => {
  expect(release.outputs['status'], release.stdout).toBe(status);
  expect(lives(shop)).toEqual(ONE_LIFE);
  await expectClean(shop);
};

const expectWarned = (release: Release, text: string): void => {
  expectStatus(release, 'planned', 'planned', 0);
  expect(release.result.warnings.join('\n')).toContain(UNSCRAPED);
  expect(release.everything).toContain(text);
};

/** The Role of a release; `reads`: further groups in which it may list. */
const narrow = ({ cluster }: Shop, reads: readonly string[]): string => {
  const groups = ['', 'apps', 'autoscaling', 'coordination.k8s.io', 'discovery.k8s.io', 'gateway.networking.k8s.io'];
  const rules = [
    { apiGroups: groups, resources: ['*'], verbs: ['*'] },
    { apiGroups: ['keda.sh', ...reads], resources: ['*'], verbs: ['list'] },
  ];
  return cluster.kubeconfig(cluster.token('narrow', rules));
};

const quota = (services: number): object => ({
  apiVersion: 'v1',
  kind: 'ResourceQuota',
  metadata: { name: 'team', namespace: 'shop' },
  spec: { hard: { services: String(services) } },
});

describe.concurrent('the copy of the Service through which alone stable is scraped', () => {
  test(
    'has a good version judged and promoted, with no right but to list monitors',
    charted(async (shop) => {
      const release = await shop.release({ ...JUDGED, kubeconfig: narrow(shop, ['monitoring.coreos.com']) });

      await expectGone(shop, release, 'promoted');
      expect(release.everything).not.toContain(UNSCRAPED);
    }),
  );

  test(
    'has a bad version rolled back for its failures, none of which count as stable’s',
    charted(async (shop) => {
      const release = await shop.release({ ...JUDGED, image: BAD, interval: '20s' });

      await expectGone(shop, release, 'rolled-back');
      expect(release.outputs['reason-code']).toBe('metric-failed');
      expect(release.result.steps.at(-1)?.metrics).toMatchObject([{ name: 'errors', stable: 0 }]);
    }),
  );

  test(
    'is listed by a plan, which makes nothing',
    charted(async (shop) => {
      shop.cluster.apply([quota(4)]);
      const release = await shop.release(PLAN);

      expect(release.summary).toContain(`Service shop/${COPY}`);
      expect(release.everything).not.toContain(UNSCRAPED);
      expectUntouched(shop);
    }),
  );

  test(
    'stays while the rollout is paused, and goes when it is aborted',
    charted(async (shop) => {
      const paused = await shop.release({ ...JUDGED, weights: '20, 60', until: '20' });
      expect([paused.outputs['status'], lives(shop)], paused.stdout).toEqual(['paused', ONE_LIFE.slice(0, 2)]);

      await expectGone(shop, await give(shop, 'abort'), 'aborted');
    }),
  );

  test.each([
    ['a sweep', (shop: Shop) => give(shop, 'sweep', { deployment: '' }), 'accepted'],
    ['the next run, which goes on', (shop: Shop) => shop.release({ ...JUDGED, interval: '50s' }), 'promoted'],
  ])('is left by a killed run, and removed by %s', (_who, next, status) =>
    charted(async (shop) => {
      const run = begin(shop, { ...JUDGED, interval: '50s' });
      await run.said(HOLDING_50_S);
      await run.die();
      expect(shop.remains()).toContain(`Service ${COPY}`);

      await expectGone(shop, await next(shop), status);
    })(),
  );

  test(
    'is not made for a release without metrics',
    charted(async (shop) => {
      const release = await shop.release({ command: 'plan' });

      expect(release.outputs['status'], release.stdout).toBe('planned');
      expect(release.everything).not.toContain(COPY);
    }),
  );
});

describe.concurrent('what is in the way of that copy is warned of, and refuses nothing:', () => {
  test(
    'a Service of somebody else with its name, which stays as it is',
    charted(async (shop) => {
      shop.cluster.apply([second(COPY, {}, 'cart')]);
      const foreign = structuredClone(shop.object('Service', COPY));
      const release = await shop.release({ ...JUDGED, 'no-data-timeout': '30s' });

      expectStatus(release, 'rolled-back', 'metric-no-data', 1);
      expect(release.everything).toContain(`Rename or delete Service shop/${COPY}`);
      expect(shop.object('Service', COPY)).toEqual(foreign);
    }),
  );

  test(
    'an API server that refuses its dry run',
    charted(async (shop) => {
      const answer = { kind: 'status', code: 403, reason: 'Forbidden', message: 'exceeded quota: team' } as const;
      shop.cluster.faults.push({ matches: (call) => call.verb === 'create' && nameOf(call) === COPY, answer });

      expectWarned(await shop.release(PLAN), 'exceeded quota: team');
    }),
  );

  test(
    'an API server that takes its dry run and refuses the copy itself',
    charted(async (shop) => {
      const answer = { kind: 'status', code: 403, reason: 'Forbidden', message: 'exceeded quota: team' } as const;
      const matches = (call: Call): boolean => call.verb === 'create' && !call.dryRun && nameOf(call) === COPY;
      shop.cluster.faults.push({ matches, answer });
      const release = await shop.release({ ...JUDGED, scrape: '' });

      expectStatus(release, 'promoted', 'completed', 0);
      expect(release.result.warnings.join('\n')).toMatch(
        /create Service shop\/checkout-metrics-canary.*exceeded quota/,
      );
      await expectClean(shop);
    }),
  );

  test(
    'a quota with room for the canary’s Service alone',
    charted(async (shop) => {
      shop.cluster.apply([quota(3)]);

      expectWarned(await shop.release(PLAN), 'ResourceQuota team does not allow 2 more Services');
    }),
  );

  test(
    'monitors that may not be listed',
    charted(async (shop) => {
      const release = await shop.release({ ...PLAN, kubeconfig: narrow(shop, []) });

      expectStatus(release, 'planned', 'planned', 0);
      expectFinding(release, 'rbac-unreadable', 'warning', 'ServiceMonitor');
    }),
  );

  test(
    'a monitor that needs a copy too, until the rights for that are given',
    charted(
      async (shop) => {
        const kubeconfig = narrow(shop, ['monitoring.coreos.com']);
        expectWarned(await shop.release({ ...PLAN, kubeconfig }), '`copy: ServiceMonitor` prints the Role');

        await expectGone(shop, await shop.release(JUDGED), 'promoted');
        expect(shop.cluster.list('monitoring.coreos.com/v1', 'ServiceMonitor', 'shop')).toHaveLength(1);
      },
      { ...OF_METRICS, 'app.kubernetes.io/managed-by': 'Helm' },
    ),
  );
});
