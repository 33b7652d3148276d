import { describe, expect, test } from 'vitest';
import { ERRORS_METRIC } from '../sandbox/shop.ts';
import { expectUnharmed, INPUTS, imageIn, inKsvc, isReady, serviceIn, specIn } from './ksvc.ts';
import { HOLDING } from './log-lines.ts';
import { BAD, GOOD, type Shop, STABLE, when } from './shop.ts';
import { expectStatus, give } from './steering.ts';
import { withWatchdog } from './watchdog-account.ts';

const SLOW_METRIC = `- name: slow
  histogram: http_request_duration_seconds_bucket{namespace="{{namespace}}", pod=~"{{pods}}"}
  bound: 0.5
`;
const JUDGED = { ...INPUTS, metrics: ERRORS_METRIC };

/** As somebody would with kubectl. */
const apply = (shop: Shop, change: (spec: ReturnType<typeof specIn>) => object): void => {
  const { apiVersion, kind, metadata } = serviceIn(shop);
  const { name, namespace, annotations } = metadata;
  shop.cluster.apply([{ apiVersion, kind, metadata: { name, namespace, annotations }, spec: change(specIn(shop)) }]);
};

describe('a Service of Knative', () => {
  test(
    'gets a good version step by step, and follows its latest revision again',
    inKsvc({ post: true }, async (shop) => {
      const { traffic } = specIn(shop);

      const release = await shop.release(JUDGED);

      expectStatus(release, 'promoted', 'completed', 0);
      expect(imageIn(shop)).toBe(GOOD);
      expect(specIn(shop).traffic).toEqual(traffic);
      expect(shop.traffic.records.slice(-50).map(({ version }) => version)).toEqual(Array(50).fill('1.4.2'));
      // One template, one revision: nothing was updated twice.
      expect(shop.cluster.list('serving.knative.dev/v1', 'Revision', 'shop')).toHaveLength(2);
      await expectUnharmed(shop);
    }),
  );

  test(
    'gets its old version back when the new one is bad',
    inKsvc({}, async (shop) => {
      const before = specIn(shop);

      const release = await shop.release({ ...JUDGED, image: BAD });

      expectStatus(release, 'rolled-back', 'metric-failed', 1);
      expect(specIn(shop)).toEqual(before);
      expect(imageIn(shop)).toBe(STABLE);
      await expectUnharmed(shop);
    }),
  );

  test(
    'keeps tags and entries of the user, and a name where one was pinned',
    inKsvc({ rps: 50 }, async (shop) => {
      const tagged = [
        { revisionName: 'checkout-00001', percent: 100, tag: 'current' },
        { latestRevision: true, percent: 0, tag: 'next' },
      ];
      apply(shop, (spec) => ({ ...spec, traffic: tagged }));
      await shop.until('the tags', () => isReady(shop));

      expectStatus(await shop.release({ ...INPUTS, weights: '50' }), 'promoted', 'completed', 0);

      expect(specIn(shop).traffic).toMatchObject([{ ...tagged[0], revisionName: 'checkout-00002' }, tagged[1]]);
      await expectUnharmed(shop);
    }),
  );

  test(
    'is as it was after a new version that never becomes ready',
    inKsvc({ rps: 50 }, async (shop) => {
      const before = specIn(shop);
      const image = 'registry.example/checkout:1.5.0-crash';

      const release = await shop.release({ ...INPUTS, image, 'ready-timeout': '20s' });

      expectStatus(release, 'rolled-back', 'canary-not-ready', 1);
      expect(release.everything).toMatch(/CrashLoopBackOff|ExitCode1/);
      expect(specIn(shop)).toEqual(before);
      expect(Object.keys(shop.traffic.report().versions)).toEqual(['1.4.1']);
      await expectUnharmed(shop);
    }),
  );

  test(
    'gets its traffic back when the run is cancelled',
    inKsvc({ post: true, rps: 50 }, async (shop) => {
      const before = specIn(shop);
      const cancel = new AbortController();
      const onLine = when(HOLDING, () => cancel.abort());

      const release = await shop.release({ ...INPUTS, interval: '60s' }, { onLine, cancel: cancel.signal });

      expectStatus(release, 'aborted', 'cancelled', 1);
      expect(specIn(shop)).toEqual(before);
      await expectUnharmed(shop);
    }),
  );

  test(
    'is given back when somebody else changes its traffic',
    inKsvc({ rps: 50 }, async (shop) => {
      const onLine = when(HOLDING, () =>
        apply(shop, (spec) => ({ ...spec, traffic: [{ latestRevision: true, percent: 100 }] })),
      );

      const release = await shop.release({ ...INPUTS, interval: '60s' }, { onLine });

      expectStatus(release, 'rolled-back', 'route-changed', 1);
      expect([imageIn(shop), specIn(shop).traffic]).toEqual([STABLE, [{ latestRevision: true, percent: 100 }]]);
      await expectUnharmed(shop);
    }),
  );

  test(
    'keeps what somebody else deploys meanwhile, and makes way for it',
    inKsvc({ rps: 50 }, async (shop) => {
      const [other] = ['registry.example/checkout:1.4.9'];
      const containers = [{ name: 'user-container', image: other, ports: [{ containerPort: 8080 }] }];
      const onLine = when(HOLDING, () => apply(shop, (spec) => ({ ...spec, template: { spec: { containers } } })));

      const release = await shop.release({ ...INPUTS, interval: '60s' }, { onLine });

      expectStatus(release, 'rolled-back', 'stable-changed', 1);
      expect([imageIn(shop), specIn(shop).traffic]).toEqual([other, [{ latestRevision: true, percent: 100 }]]);
      await expectUnharmed(shop);
    }),
  );

  test(
    'may have no pods while nobody asks for it, and loses nobody when it wakes',
    inKsvc(
      { rps: 2, annotations: { 'autoscaling.knative.dev/window': '8s', 'sandbox/start-delay': '3s' } },
      async (shop) => {
        const metrics = `${ERRORS_METRIC}${SLOW_METRIC}`;
        const inputs = { ...INPUTS, metrics, weights: '5', interval: '60s', 'min-requests': '1' };
        const release = await shop.release(inputs, { timeoutMs: 600_000 });

        expectStatus(release, 'promoted', 'completed', 0);
        const canary = shop.traffic.records.filter(({ version }) => version === '1.4.2');
        expect(new Set(canary.map(({ pod }) => pod)).size).toBeGreaterThan(1);
        // Users waited for a pod, and no pod was slow.
        expect(Math.max(...canary.map(({ latencyMs }) => latencyMs))).toBeGreaterThan(2_000);
        await expectUnharmed(shop);
      },
    ),
  );

  test(
    'can be released while nobody uses it, and nothing has pods',
    inKsvc({ rps: 50, annotations: { 'autoscaling.knative.dev/window': '2s' } }, async (shop) => {
      shop.traffic.stop();
      const pods = () => shop.cluster.list('v1', 'Pod', 'shop').length;
      await shop.until('no pods', () => pods() === 0);
      shop.cluster.podPages.unshift((_pod, _port, path) => (path === '/healthz' ? 'ok' : null));
      const ignoring = ERRORS_METRIC.replace(/\n$/, '\n  on-no-data: ignore\n');

      const release = await shop.release({ ...INPUTS, metrics: ignoring, interval: '10s', checks: '/healthz' });

      expectStatus(release, 'promoted', 'completed', 0);
      expect([imageIn(shop), pods()]).toEqual([GOOD, 0]);
      await expectUnharmed(shop);
    }),
  );

  test(
    'is left at a weight, and promoted or returned by a later job that only names it',
    inKsvc({ rps: 50 }, async (shop) => {
      const before = specIn(shop);
      const LEFT = { ...INPUTS, until: '20' };

      expectStatus(await shop.release(LEFT), 'paused', 'paused', 0);
      expect(specIn(shop).traffic).toMatchObject([{ percent: 80 }, { percent: 20 }]);
      expectStatus(await give(shop, 'abort', { deployment: 'ksvc/checkout' }), 'aborted', 'aborted-by-user', 1);
      expect(specIn(shop)).toEqual(before);

      expectStatus(await shop.release(LEFT), 'paused', 'paused', 0);
      expectStatus(await give(shop, 'resume', { deployment: 'ksvc/checkout' }), 'promoted', 'completed', 0);
      expect([imageIn(shop), specIn(shop).traffic]).toEqual([GOOD, before.traffic]);
      await expectUnharmed(shop);
    }),
  );

  test(
    'is watched by a Job that could return its traffic',
    inKsvc({ rps: 50 }, async (shop) => {
      const release = await shop.release({ ...INPUTS, ...withWatchdog(shop) });

      expectStatus(release, 'promoted', 'completed', 0);
      const [job] = shop.cluster.writes().filter(({ verb, resource }) => verb === 'create' && resource === 'jobs');
      const text = JSON.stringify(job?.body);
      expect(text).toContain('services.v1.serving.knative.dev');
      expect(text).toContain('/spec/traffic/0/percent');
      await expectUnharmed(shop);
    }),
  );

  test(
    'needs no right on Deployments, and says which it lacks',
    inKsvc({ rps: 50 }, async (shop) => {
      const rules = (verbs: readonly string[]) => [
        { apiGroups: [''], resources: ['configmaps', 'pods', 'pods/log'], verbs: ['*'] },
        { apiGroups: ['coordination.k8s.io'], resources: ['leases'], verbs: ['*'] },
        { apiGroups: ['serving.knative.dev'], resources: ['services'], verbs },
        { apiGroups: ['serving.knative.dev'], resources: ['revisions'], verbs: ['get', 'list'] },
      ];
      const as = (verbs: readonly string[]) => shop.cluster.kubeconfig(shop.cluster.token('deployer', rules(verbs)));

      const refused = await shop.release({ ...INPUTS, kubeconfig: as(['get']) });
      expectStatus(refused, 'rejected', 'forbidden', 1);
      expect(refused.everything).toContain('services: patch');
      expectStatus(await shop.release({ ...INPUTS, kubeconfig: as(['get', 'patch']) }), 'promoted', 'completed', 0);
      await expectUnharmed(shop);
    }),
  );

  test(
    'is planned without being touched, with its rights and what would be written',
    inKsvc({ rps: 50 }, async (shop) => {
      const plan = await shop.release({ ...INPUTS, ...withWatchdog(shop), command: 'plan' });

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
