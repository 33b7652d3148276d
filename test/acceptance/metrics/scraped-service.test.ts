import { describe, expect, test } from 'vitest';
import type { SandboxCluster } from '../../sandbox/cluster/index.ts';
import type { KubeObject } from '../../sandbox/cluster/objects.ts';
import type { AuditEntry } from '../../sandbox/cluster/requests.ts';
import { ERRORS_METRIC } from '../../sandbox/shop.ts';
import { expectFinding } from '../harness/findings.ts';
import { HOLDING_WEIGHT } from '../harness/log-lines.ts';
import { expectStatus, runCommandJob, startShopRelease } from '../harness/rollout-control.ts';
import type { ReleaseRun, Shop, StepInputs } from '../harness/shop.ts';
import { BAD_IMAGE, expectCleanedUp, expectClusterUntouched, inShop } from '../harness/shop.ts';

const COPY_NAME = 'checkout-metrics-canary';
const METRICS_SERVICE_LABELS = { app: 'checkout', component: 'metrics' };

const buildMetricsService = (name: string, labels: object, app = 'checkout'): object => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name, namespace: 'shop', labels },
  spec: { selector: { app }, ports: [{ name: 'metrics', port: 9090, targetPort: 'http' }] },
});

const buildServiceMonitor = (matchLabels: object): object => ({
  apiVersion: 'monitoring.coreos.com/v1',
  kind: 'ServiceMonitor',
  metadata: { name: 'checkout', namespace: 'shop' },
  spec: { selector: { matchLabels }, endpoints: [{ port: 'metrics' }] },
});

const matchesLabels = (labels: KubeObject['metadata']['labels'], selector: object = { none: '' }): boolean =>
  Object.entries(selector).every(([key, value]) => labels?.[key] === value);

/** Discovers pods as the Prometheus Operator does, through the Services that a ServiceMonitor selects. */
const isScrapedByServiceMonitor = (cluster: SandboxCluster, pod: KubeObject): boolean =>
  cluster.list('monitoring.coreos.com/v1', 'ServiceMonitor', 'shop').some(({ spec }) => {
    const { matchLabels } = (spec as { selector: { matchLabels: object } }).selector;
    return cluster
      .list('v1', 'Service', 'shop')
      .filter(({ metadata }) => matchesLabels(metadata.labels, matchLabels))
      .some((service) => matchesLabels(pod.metadata.labels, (service.spec as { selector?: object }).selector));
  });

const inShopWithServiceMonitor = (body: (shop: Shop) => Promise<void>, labels: object = METRICS_SERVICE_LABELS) =>
  inShop({ isScraped: isScrapedByServiceMonitor }, async (shop) => {
    shop.cluster.apply([buildMetricsService('checkout-metrics', labels), buildServiceMonitor(labels)]);
    const before = structuredClone(shop.object('Service', 'checkout-metrics'));
    shop.traffic.start({ rps: 50, target: 'httproute/checkout' });
    await shop.measured();
    await body(shop);
    expect(shop.object('Service', 'checkout-metrics')).toEqual(before);
    expect(shop.traffic.report().lostBy).toEqual({});
  });

/** Direct scraping is off, because it would supply metrics for a canary that Prometheus does not discover. */
const ANALYSED_INPUTS: StepInputs = { metrics: ERRORS_METRIC, interval: '3s', scrape: 'off' };
const PLAN_INPUTS: StepInputs = { ...ANALYSED_INPUTS, command: 'plan' };
const UNSCRAPED_WARNING =
  "discovers stable's pods through Service checkout-metrics, which does not select the canary's";

const getObjectName = ({ name, body }: AuditEntry): string =>
  name || String((body as { metadata?: { name?: unknown } } | null)?.metadata?.name ?? '');

/** Lists the creates and deletes of the Service copy and of the canary's Deployment, in order. */
const listCreatesAndDeletes = ({ cluster }: Shop): readonly string[] =>
  cluster
    .writes()
    .filter((call) => !call.dryRun && ['create', 'delete'].includes(call.verb))
    .filter((call) => getObjectName(call) === COPY_NAME || call.resource === 'deployments')
    .map(({ verb, resource }) => `${verb} ${resource}`);

const EXPECTED_WRITE_ORDER = ['create services', 'create deployments', 'delete deployments', 'delete services'];

const expectCopyRemoved = async (shop: Shop, release: ReleaseRun, status: string): Promise<void> => {
  expect(release.outputs['status'], release.stdout).toBe(status);
  expect(listCreatesAndDeletes(shop)).toEqual(EXPECTED_WRITE_ORDER);
  await expectCleanedUp(shop);
};

const expectUnscrapedWarning = (release: ReleaseRun, text: string): void => {
  expectStatus(release, 'planned', 'planned', 0);
  expect(release.result.warnings.join('\n')).toContain(UNSCRAPED_WARNING);
  expect(release.everything).toContain(text);
};

/** Returns a kubeconfig with a release's Role. `listableGroups` are further API groups in which it may list. */
const buildNarrowKubeconfig = ({ cluster }: Shop, listableGroups: readonly string[]): string => {
  const groups = ['', 'apps', 'autoscaling', 'coordination.k8s.io', 'discovery.k8s.io', 'gateway.networking.k8s.io'];
  const rules = [
    { apiGroups: groups, resources: ['*'], verbs: ['*'] },
    { apiGroups: ['keda.sh', ...listableGroups], resources: ['*'], verbs: ['list'] },
  ];
  return cluster.kubeconfig(cluster.token('narrow', rules));
};

const buildServiceQuota = (services: number): object => ({
  apiVersion: 'v1',
  kind: 'ResourceQuota',
  metadata: { name: 'team', namespace: 'shop' },
  spec: { hard: { services: String(services) } },
});

describe.concurrent("the canary's copy of the Service through which Prometheus discovers stable", () => {
  test(
    'copies the metrics Service and promotes, with only the extra permission to list ServiceMonitors',
    inShopWithServiceMonitor(async (shop) => {
      const release = await shop.release({
        ...ANALYSED_INPUTS,
        kubeconfig: buildNarrowKubeconfig(shop, ['monitoring.coreos.com']),
      });

      await expectCopyRemoved(shop, release, 'promoted');
      expect(release.everything).not.toContain(UNSCRAPED_WARNING);
    }),
  );

  test(
    'rolls back a bad canary that is scraped through the Service copy, and counts no failure for stable',
    inShopWithServiceMonitor(async (shop) => {
      const release = await shop.release({ ...ANALYSED_INPUTS, image: BAD_IMAGE, interval: '20s' });

      await expectCopyRemoved(shop, release, 'rolled-back');
      expect(release.outputs['reason-code']).toBe('metric-failed');
      expect(release.result.steps.at(-1)?.metrics).toMatchObject([{ name: 'errors', stable: 0 }]);
    }),
  );

  test(
    '`plan` lists the copy of the metrics Service, and does not create it',
    inShopWithServiceMonitor(async (shop) => {
      shop.cluster.apply([buildServiceQuota(4)]);
      const release = await shop.release(PLAN_INPUTS);

      expect(release.summary).toContain(`Service shop/${COPY_NAME}`);
      expect(release.everything).not.toContain(UNSCRAPED_WARNING);
      expectClusterUntouched(shop);
    }),
  );

  test(
    'keeps the copy of the metrics Service while paused, and deletes it on `abort`',
    inShopWithServiceMonitor(async (shop) => {
      const paused = await shop.release({ ...ANALYSED_INPUTS, weights: '20, 60', until: '20' });
      expect([paused.outputs['status'], listCreatesAndDeletes(shop)], paused.stdout).toEqual([
        'paused',
        EXPECTED_WRITE_ORDER.slice(0, 2),
      ]);

      await expectCopyRemoved(shop, await runCommandJob(shop, 'abort'), 'aborted');
    }),
  );

  test(
    'a sweep deletes the metrics Service copy of a killed run',
    inShopWithServiceMonitor(async (shop) => {
      const run = startShopRelease(shop, { ...ANALYSED_INPUTS, interval: '50s' });
      await run.waitForLogLine(HOLDING_WEIGHT);
      await run.die();
      expect(shop.listLeftovers()).toContain(`Service ${COPY_NAME}`);

      await expectCopyRemoved(shop, await runCommandJob(shop, 'sweep', { deployment: '' }), 'accepted');
    }),
  );

  test(
    'does not copy the metrics Service for a release without Prometheus',
    inShopWithServiceMonitor(async (shop) => {
      const release = await shop.release({ command: 'plan', prometheus: '' });

      expect(release.outputs['status'], release.stdout).toBe('planned');
      expect(release.everything).not.toContain(COPY_NAME);
    }),
  );
});

describe.concurrent('obstacles to copying the metrics Service', () => {
  test(
    'warns if another Service has the name of the metrics Service copy, and leaves it unchanged',
    inShopWithServiceMonitor(async (shop) => {
      shop.cluster.apply([buildMetricsService(COPY_NAME, {}, 'cart')]);
      const foreignService = structuredClone(shop.object('Service', COPY_NAME));
      const release = await shop.release({ ...ANALYSED_INPUTS, 'no-data-timeout': '30s' });

      expectStatus(release, 'rolled-back', 'metric-no-data', 1);
      expect(release.everything).toContain(`Rename or delete Service shop/${COPY_NAME}`);
      expect(shop.object('Service', COPY_NAME)).toEqual(foreignService);
    }),
  );

  test(
    'only warns if the API server rejects the dry run of the metrics Service copy',
    inShopWithServiceMonitor(async (shop) => {
      const answer = { kind: 'status', code: 403, reason: 'Forbidden', message: 'exceeded quota: team' } as const;
      shop.cluster.faults.push({
        matches: (call) => call.verb === 'create' && getObjectName(call) === COPY_NAME,
        answer,
      });

      expectUnscrapedWarning(await shop.release(PLAN_INPUTS), 'exceeded quota: team');
    }),
  );

  test(
    'warns and still promotes if creating the metrics Service copy fails after its dry run',
    inShopWithServiceMonitor(async (shop) => {
      const answer = { kind: 'status', code: 403, reason: 'Forbidden', message: 'exceeded quota: team' } as const;
      const matches = (call: AuditEntry): boolean =>
        call.verb === 'create' && !call.dryRun && getObjectName(call) === COPY_NAME;
      shop.cluster.faults.push({ matches, answer });
      const release = await shop.release({ ...ANALYSED_INPUTS, scrape: '' });

      expectStatus(release, 'promoted', 'completed', 0);
      expect(release.result.warnings.join('\n')).toMatch(
        /create Service shop\/checkout-metrics-canary.*exceeded quota/,
      );
      await expectCleanedUp(shop);
    }),
  );

  test(
    'only warns if a ResourceQuota has no room for the metrics Service copy',
    inShopWithServiceMonitor(async (shop) => {
      shop.cluster.apply([buildServiceQuota(3)]);

      expectUnscrapedWarning(await shop.release(PLAN_INPUTS), 'ResourceQuota team does not allow 2 more Services');
    }),
  );

  test(
    'only warns if it may not list ServiceMonitors',
    inShopWithServiceMonitor(async (shop) => {
      const release = await shop.release({ ...PLAN_INPUTS, kubeconfig: buildNarrowKubeconfig(shop, []) });

      expectStatus(release, 'planned', 'planned', 0);
      expectFinding(release, 'rbac-unreadable', 'warning', 'ServiceMonitor');
    }),
  );

  test(
    'warns if the ServiceMonitor needs a copy too, and promotes once the permissions are granted',
    inShopWithServiceMonitor(
      async (shop) => {
        const kubeconfig = buildNarrowKubeconfig(shop, ['monitoring.coreos.com']);
        expectUnscrapedWarning(
          await shop.release({ ...PLAN_INPUTS, kubeconfig }),
          '`copy: ServiceMonitor` prints the Role',
        );

        await expectCopyRemoved(shop, await shop.release(ANALYSED_INPUTS), 'promoted');
        expect(shop.cluster.list('monitoring.coreos.com/v1', 'ServiceMonitor', 'shop')).toHaveLength(1);
      },
      { ...METRICS_SERVICE_LABELS, 'app.kubernetes.io/managed-by': 'Helm' },
    ),
  );
});
