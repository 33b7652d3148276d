import { describe, expect, test } from 'vitest';
import { ERRORS_METRIC } from '../../sandbox/shop.ts';
import {
  expectKsvcCleanedUp,
  inKnativeShop,
  isKsvcReady,
  KSVC_INPUTS,
  readCheckoutKsvc,
  readKsvcImage,
  readKsvcSpec,
} from '../harness/ksvc.ts';
import { HOLDING_WEIGHT } from '../harness/log-lines.ts';
import { expectStatus, runCommandJob } from '../harness/rollout-control.ts';
import { BAD_IMAGE, GOOD_IMAGE, onFirstMatchingLine, type Shop, STABLE_IMAGE } from '../harness/shop.ts';
import { setUpWatchdogAccount } from '../harness/watchdog-account.ts';

const LATENCY_METRIC = `- name: slow
  histogram: http_request_duration_seconds_bucket{namespace="{{namespace}}", pod=~"{{pods}}"}
  bound: 0.5
`;
const ANALYSED_INPUTS = { ...KSVC_INPUTS, metrics: ERRORS_METRIC };

/** Edits the Knative Service's spec, as a user would with kubectl. */
const editKsvcSpec = (shop: Shop, change: (spec: ReturnType<typeof readKsvcSpec>) => object): void => {
  const { apiVersion, kind, metadata } = readCheckoutKsvc(shop);
  const { name, namespace, annotations } = metadata;
  shop.cluster.apply([
    { apiVersion, kind, metadata: { name, namespace, annotations }, spec: change(readKsvcSpec(shop)) },
  ]);
};

describe('a Knative Service', () => {
  test(
    'promotes a Knative Service step by step, and routes to its latest revision again',
    inKnativeShop({ post: true }, async (shop) => {
      const { traffic } = readKsvcSpec(shop);

      const release = await shop.release(ANALYSED_INPUTS);

      expectStatus(release, 'promoted', 'completed', 0);
      expect(readKsvcImage(shop)).toBe(GOOD_IMAGE);
      expect(readKsvcSpec(shop).traffic).toEqual(traffic);
      expect(shop.traffic.records.slice(-50).map(({ version }) => version)).toEqual(Array(50).fill('1.4.2'));
      // The template changed only once, so there is only one new Revision.
      expect(shop.cluster.list('serving.knative.dev/v1', 'Revision', 'shop')).toHaveLength(2);
      await expectKsvcCleanedUp(shop);
    }),
  );

  test(
    "restores a Knative Service's spec when the new version is bad",
    inKnativeShop({}, async (shop) => {
      const before = readKsvcSpec(shop);

      const release = await shop.release({ ...ANALYSED_INPUTS, image: BAD_IMAGE });

      expectStatus(release, 'rolled-back', 'metric-failed', 1);
      expect(readKsvcSpec(shop)).toEqual(before);
      expect(readKsvcImage(shop)).toBe(STABLE_IMAGE);
      await expectKsvcCleanedUp(shop);
    }),
  );

  test(
    "keeps the user's Knative traffic tags, and moves a pinned revision name to the new revision",
    inKnativeShop({ rps: 50 }, async (shop) => {
      const taggedTraffic = [
        { revisionName: 'checkout-00001', percent: 100, tag: 'current' },
        { latestRevision: true, percent: 0, tag: 'next' },
      ];
      editKsvcSpec(shop, (spec) => ({ ...spec, traffic: taggedTraffic }));
      await shop.until('the tags', () => isKsvcReady(shop));

      expectStatus(await shop.release({ ...KSVC_INPUTS, weights: '50' }), 'promoted', 'completed', 0);

      expect(readKsvcSpec(shop).traffic).toMatchObject([
        { ...taggedTraffic[0], revisionName: 'checkout-00002' },
        taggedTraffic[1],
      ]);
      await expectKsvcCleanedUp(shop);
    }),
  );

  test(
    'restores a Knative Service whose new revision never becomes ready',
    inKnativeShop({ rps: 50 }, async (shop) => {
      const before = readKsvcSpec(shop);
      const image = 'registry.example/checkout:1.5.0-crash';

      const release = await shop.release({ ...KSVC_INPUTS, image, 'ready-timeout': '20s' });

      expectStatus(release, 'rolled-back', 'canary-not-ready', 1);
      expect(release.everything).toMatch(/CrashLoopBackOff|ExitCode1/);
      expect(readKsvcSpec(shop)).toEqual(before);
      expect(Object.keys(shop.traffic.report().versions)).toEqual(['1.4.1']);
      await expectKsvcCleanedUp(shop);
    }),
  );

  test(
    "rolls back when another writer changes the Knative Service's traffic",
    inKnativeShop({ rps: 50 }, async (shop) => {
      const onLine = onFirstMatchingLine(HOLDING_WEIGHT, () =>
        editKsvcSpec(shop, (spec) => ({ ...spec, traffic: [{ latestRevision: true, percent: 100 }] })),
      );

      const release = await shop.release({ ...KSVC_INPUTS, interval: '60s' }, { onLine });

      expectStatus(release, 'rolled-back', 'route-changed', 1);
      expect([readKsvcImage(shop), readKsvcSpec(shop).traffic]).toEqual([
        STABLE_IMAGE,
        [{ latestRevision: true, percent: 100 }],
      ]);
      await expectKsvcCleanedUp(shop);
    }),
  );

  test(
    'rolls back and keeps the template that another writer deploys to the Knative Service',
    inKnativeShop({ rps: 50 }, async (shop) => {
      const [otherImage] = ['registry.example/checkout:1.4.9'];
      const containers = [{ name: 'user-container', image: otherImage, ports: [{ containerPort: 8080 }] }];
      const onLine = onFirstMatchingLine(HOLDING_WEIGHT, () =>
        editKsvcSpec(shop, (spec) => ({ ...spec, template: { spec: { containers } } })),
      );

      const release = await shop.release({ ...KSVC_INPUTS, interval: '60s' }, { onLine });

      expectStatus(release, 'rolled-back', 'stable-changed', 1);
      expect([readKsvcImage(shop), readKsvcSpec(shop).traffic]).toEqual([
        otherImage,
        [{ latestRevision: true, percent: 100 }],
      ]);
      await expectKsvcCleanedUp(shop);
    }),
  );

  test(
    'promotes a Knative canary that scales to zero, and loses no request on a cold start',
    inKnativeShop(
      { rps: 2, annotations: { 'autoscaling.knative.dev/window': '8s', 'sandbox/start-delay': '3s' } },
      async (shop) => {
        const metrics = `${ERRORS_METRIC}${LATENCY_METRIC}`;
        const inputs = { ...KSVC_INPUTS, metrics, weights: '5', interval: '60s', 'min-requests': '1' };
        const release = await shop.release(inputs, { timeoutMs: 600_000 });

        expectStatus(release, 'promoted', 'completed', 0);
        const canary = shop.traffic.records.filter(({ version }) => version === '1.4.2');
        expect(new Set(canary.map(({ pod }) => pod)).size).toBeGreaterThan(1);
        // Some requests waited for a cold start, which the pods' own latency metric does not include.
        expect(Math.max(...canary.map(({ latencyMs }) => latencyMs))).toBeGreaterThan(2_000);
        await expectKsvcCleanedUp(shop);
      },
    ),
  );

  test(
    'releases an idle Knative Service that is scaled to zero',
    inKnativeShop({ rps: 50, annotations: { 'autoscaling.knative.dev/window': '2s' } }, async (shop) => {
      shop.traffic.stop();
      const countPods = () => shop.cluster.list('v1', 'Pod', 'shop').length;
      await shop.until('no pods', () => countPods() === 0);
      shop.cluster.podPages.unshift((_pod, _port, path) => (path === '/healthz' ? 'ok' : null));
      const metricsIgnoringNoData = ERRORS_METRIC.replace(/\n$/, '\n  on-no-data: ignore\n');

      const release = await shop.release({
        ...KSVC_INPUTS,
        metrics: metricsIgnoringNoData,
        interval: '10s',
        checks: '/healthz',
      });

      expectStatus(release, 'promoted', 'completed', 0);
      expect([readKsvcImage(shop), countPods()]).toEqual([GOOD_IMAGE, 0]);
      await expectKsvcCleanedUp(shop);
    }),
  );

  test(
    'pauses a Knative release at a weight, and a later job aborts or resumes it by name alone',
    inKnativeShop({ rps: 50 }, async (shop) => {
      const before = readKsvcSpec(shop);
      const PAUSING_INPUTS = { ...KSVC_INPUTS, until: '20' };

      expectStatus(await shop.release(PAUSING_INPUTS), 'paused', 'paused', 0);
      expect(readKsvcSpec(shop).traffic).toMatchObject([{ percent: 80 }, { percent: 20 }]);
      expectStatus(
        await runCommandJob(shop, 'abort', { deployment: 'ksvc/checkout' }),
        'aborted',
        'aborted-by-user',
        1,
      );
      expect(readKsvcSpec(shop)).toEqual(before);

      expectStatus(await shop.release(PAUSING_INPUTS), 'paused', 'paused', 0);
      expectStatus(await runCommandJob(shop, 'resume', { deployment: 'ksvc/checkout' }), 'promoted', 'completed', 0);
      expect([readKsvcImage(shop), readKsvcSpec(shop).traffic]).toEqual([GOOD_IMAGE, before.traffic]);
      await expectKsvcCleanedUp(shop);
    }),
  );

  test(
    "creates a watchdog Job that can restore a Knative Service's traffic",
    inKnativeShop({ rps: 50 }, async (shop) => {
      const release = await shop.release({ ...KSVC_INPUTS, ...setUpWatchdogAccount(shop) });

      expectStatus(release, 'promoted', 'completed', 0);
      const [job] = shop.cluster.writes().filter(({ verb, resource }) => verb === 'create' && resource === 'jobs');
      const text = JSON.stringify(job?.body);
      expect(text).toContain('services.v1.serving.knative.dev');
      expect(text).toContain('/spec/traffic/0/percent');
      await expectKsvcCleanedUp(shop);
    }),
  );

  test(
    'a Knative release needs no RBAC permissions on Deployments, and reports those that it lacks',
    inKnativeShop({ rps: 50 }, async (shop) => {
      const buildPolicyRules = (verbs: readonly string[]) => [
        { apiGroups: [''], resources: ['configmaps', 'pods', 'pods/log'], verbs: ['*'] },
        { apiGroups: ['coordination.k8s.io'], resources: ['leases'], verbs: ['*'] },
        { apiGroups: ['serving.knative.dev'], resources: ['services'], verbs },
        { apiGroups: ['serving.knative.dev'], resources: ['revisions'], verbs: ['get', 'list'] },
      ];
      const buildKubeconfig = (verbs: readonly string[]) =>
        shop.cluster.kubeconfig(shop.cluster.token('deployer', buildPolicyRules(verbs)));

      const rejected = await shop.release({ ...KSVC_INPUTS, kubeconfig: buildKubeconfig(['get']) });
      expectStatus(rejected, 'rejected', 'forbidden', 1);
      expect(rejected.everything).toContain('services: patch');
      expectStatus(
        await shop.release({ ...KSVC_INPUTS, kubeconfig: buildKubeconfig(['get', 'patch']) }),
        'promoted',
        'completed',
        0,
      );
      await expectKsvcCleanedUp(shop);
    }),
  );

  test(
    "`plan` lists a Knative release's writes and RBAC permissions, and changes nothing",
    inKnativeShop({ rps: 50 }, async (shop) => {
      const plan = await shop.release({ ...KSVC_INPUTS, ...setUpWatchdogAccount(shop), command: 'plan' });

      expectStatus(plan, 'planned', 'planned', 0);
      for (const text of [
        '`Service shop/checkout` | patch | `spec.traffic`',
        'resources: ["revisions"], verbs: [get, list] }',
        'resources: ["revisions"], verbs: [watch] } # optional',
        'apiGroups: ["serving.knative.dev"], resources: ["services"], resourceNames: ["checkout"], verbs: [get, patch]',
      ])
        expect(plan.summary).toContain(text);
      expect(plan.summary).not.toMatch(/deployments|horizontalpodautoscalers/);
      expect(shop.cluster.writes()).toEqual([]);
    }),
  );
});
