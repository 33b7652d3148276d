import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { change, hashOf, merged, templateIn } from '../sandbox/engines/player.ts';
import { ERRORS_METRIC, shopObjects } from '../sandbox/shop.ts';
import { expectFinding, rulesIn } from './findings.ts';
import { expectOver, type Followed, pass, under } from './followed.ts';
import { REFUSED_OTHER_RELEASE } from './log-lines.ts';
import { BAD, canaryWeight, expectClean, expectRejected, GOOD, STABLE } from './shop.ts';
import { entriesOf, expectStatus, imageOfStable } from './steering.ts';

describe('before anything is written', () => {
  test(
    "the engine's inputs are mistakes that name its object, and `engine: none` refuses",
    under('Flagger', async (shop) => {
      const given = await shop.start({ weights: '10', route: 'httproute/checkout' }).ended;
      expectStatus(given, 'rejected', 'invalid-config', 1);
      expect(rulesIn(given)).toEqual(['input-owned-by-controller', 'input-owned-by-controller']);
      for (const input of ['`weights`', '`route`'])
        expectFinding(given, 'input-owned-by-controller', 'error', 'Canary shop/checkout', input);
      expectFinding(
        await shop.start({ until: '25' }).ended,
        'controller-until-weight',
        'error',
        'Canary shop/checkout',
      );
      expectStatus(await shop.start({ engine: 'none' }).ended, 'rejected', 'stable-not-healthy', 1);
      expectStatus(await shop.give('abort'), 'rejected', 'no-rollout', 1);
      const plan = await shop.start({ command: 'plan' }).ended;
      expect(plan.summary).toMatch(/🟢.*2 steps[\s\S]*Flagger runs the steps[\s\S]*canaries\/status/);
      expect(shop.cluster.writes()).toEqual([]);
    }),
  );

  test(
    'missing rights are named with their Role',
    under('Argo', async (shop) => {
      const as = (apiGroups: string[], verbs: string[]) => ({
        kubeconfig: shop.cluster.kubeconfig(shop.cluster.token('deployer', [{ apiGroups, resources: ['*'], verbs }])),
      });
      const blind = await shop.start(
        as(['', 'apps', 'coordination.k8s.io', 'discovery.k8s.io', 'autoscaling', 'keda.sh'], ['*']),
      ).ended;
      expectFinding(blind, 'rbac-missing', 'warning', 'Argo Rollouts');
      expect(blind.summary).toContain('rollouts/status');
      const reader = await shop.start(as(['*'], ['get', 'list'])).ended;
      expectFinding(reader, 'rbac-missing', 'error', 'rollouts: patch; rollouts/status: patch.');
    }),
  );

  test(
    "a Deployment that shares a Rollout's name is not taken for it",
    under('Argo', async (shop) => {
      shop.cluster.apply(shopObjects({ replicas: 0 }));
      expectStatus(await shop.start().ended, 'rejected', 'stable-not-healthy', 1);
      expectStatus(
        await shop.start({ command: 'plan', deployment: 'rollout/checkout' }).ended,
        'planned',
        'planned',
        0,
      );
    }),
  );

  test(
    'a metric that would count both versions as one is refused',
    under('Argo', async (shop) => {
      await shop.users();
      const release = await shop.start({ metrics: ERRORS_METRIC.replaceAll('{{pods}}', '{{deployment}}-.*') }).ended;
      expectFinding(release, 'controller-query-selector', 'error');
      expect(shop.cluster.writes()).toEqual([]);
    }),
  );
});

describe('a followed release', () => {
  test(
    'takes the template of a Rollout from a manifest',
    under('Argo', async (shop) => {
      const workspace = mkdtempSync(join(tmpdir(), 'followed-'));
      onTestFinished(() => rmSync(workspace, { recursive: true }));
      const [app = {}] = shopObjects({ replicas: 4, templateAnnotations: { colour: 'green' } });
      writeFileSync(
        join(workspace, 'app.json'),
        JSON.stringify(merged(app, { apiVersion: 'argoproj.io/v1alpha1', kind: 'Rollout' })),
      );
      const release = () => shop.start({ image: '', manifest: 'app.json' }, { workspace }).ended;
      expect((await release()).outputs).toMatchObject({ status: 'promoted', 'steps-completed': '2' });
      expect(templateIn(shop.engine.holder()).metadata?.annotations).toMatchObject({ colour: 'green' });
      expectStatus(await release(), 'unchanged', 'already-running', 0);
    }),
  );

  test(
    'is kept by a cancel, joined by the next run, left at `timeout` and judged again by `resume`',
    under('Argo with workloadRef', async (shop) => {
      await shop.users();
      expectStatus(await (await shop.underWay({ 'on-cancel': 'keep' })).cancel(), 'paused', 'paused', 0);
      const hash = hashOf(shop.engine.holder());
      expectStatus(await shop.start({ timeout: '3s', metrics: ERRORS_METRIC }).ended, 'paused', 'paused', 0);
      expect(hashOf(shop.engine.holder())).toBe(hash);
      const resumed = await shop.give('resume');
      expectStatus(resumed, 'promoted', 'completed', 0);
      expect(resumed.result.steps[1]?.metrics).toMatchObject([{ name: 'errors', verdict: 'pass' }]);
      expectOver(shop, GOOD);
    }),
  );

  test(
    'that ended before the job with `resume` gives that job its outcome',
    under('Argo', async (shop) => {
      await shop.start({ image: BAD, until: '20' }).ended;
      await pass(40_000);
      expectStatus(await shop.give('resume'), 'rolled-back', 'metric-failed', 1);
      expect((await shop.start({ image: STABLE }).ended).outputs).toMatchObject({
        status: 'promoted',
        'steps-completed': '0',
      });
    }),
  );

  test(
    'hears kubectl, but no line that was meant for another release',
    under('Argo', async (shop) => {
      const running = await shop.underWay();
      const annotate = (command: string): void =>
        change(shop.cluster, shop.engine.object(), {
          metadata: { annotations: { 'canary-rollout.github.io/command': command } },
        });
      annotate('promote@other');
      await running.said(REFUSED_OTHER_RELEASE);
      annotate(/command=(abort@\w+)/.exec(shop.comment())?.[1] ?? '');
      expectStatus(await running.ended, 'aborted', 'aborted-by-user', 1);
      expectOver(shop, STABLE);
    }),
  );

  test(
    'halts where no controller takes it up, and a sweep tells what came of it when GitHub can be told',
    under('Argo', async (shop) => {
      shop.engine.isDown = true;
      expectStatus(await shop.start({ 'ready-timeout': '10s' }).ended, 'halted', 'engine-failed', 1);
      expectStatus(await shop.give('sweep'), 'accepted', 'sweep-failed', 1);
      shop.engine.isDown = false;
      await pass(60_000);
      expect(entriesOf(await shop.give('sweep', { 'github-token': 'ghs_revoked0000' }))[0]?.note).toContain(
        'tries again',
      );
      await shop.give('sweep');
      expect(shop.comment()).toContain('promoted by Argo Rollouts');
    }),
  );

  test(
    'is aborted when our metrics have no data for `no-data-timeout`, across steps',
    under('Argo', async (shop) => {
      await shop.users();
      const metrics = ERRORS_METRIC.replaceAll('pod=~', `pod=~"checkout-${hashOf(shop.engine.holder())}-.*", pod=~`);
      expectStatus(await shop.start({ metrics, 'no-data-timeout': '30s' }).ended, 'rolled-back', 'metric-no-data', 1);
      const unjudged = await shop.start({ metrics }).ended;
      expect(unjudged.result.warnings).toContain(
        'The release was promoted before metric "errors" had enough data for an analysis',
      );
    }),
  );

  test(
    'that no job of ours began can be aborted, whatever stands in the place of a note',
    under('Argo', async (shop) => {
      change(shop.cluster, shop.engine.object(), {
        metadata: { annotations: { 'canary-rollout.github.io/release': '{"id":' } },
      });
      shop.setImage(GOOD);
      await pass(8_000);
      expectStatus(await shop.give('abort'), 'accepted', 'handed-over', 0);
      expect(shop.engine.object().status).toMatchObject({ abort: true });
      expectOver(shop, STABLE);
    }),
  );
});

describe('a Canary and its primary that an uninstalled Flagger has left', () => {
  /** The user has scaled the Deployment up again, and applied a route and a Service that selects the pods of `app`. */
  const leaveBehind = async (shop: Followed, app: string): Promise<void> => {
    shop.engine.isDown = true;
    shop.cluster.delete('gateway.networking.k8s.io/v1', 'HTTPRoute', 'shop', 'checkout');
    shop.cluster.delete('v1', 'Service', 'shop', 'checkout-canary');
    const [, service = {}, route = {}] = shopObjects();
    change(shop.cluster, shop.engine.holder(), { spec: { replicas: 3 } });
    shop.cluster.apply([merged(service, { spec: { selector: { app } } }), route]);
    await shop.ready('shop', 'checkout');
    await shop.until('the gateway', () => (shop.cluster.dataPlane.endpoints.get('shop/checkout')?.length ?? 0) > 0);
    await shop.users();
  };
  const NATIVE = { weights: '20, 50', interval: '10s', metrics: ERRORS_METRIC };

  test(
    'are ignored where the Service selects the Deployment again: it is released natively, step by step',
    under('Flagger', async (shop) => {
      await leaveBehind(shop, 'checkout');
      const leftovers = () => [shop.engine.object(), shop.object('Deployment', 'checkout-primary')];
      const before = structuredClone(leftovers());
      const release = await shop.release(NATIVE, { timeoutMs: 600_000 });

      expectStatus(release, 'promoted', 'completed', 0);
      expect(release.result.steps).toMatchObject([
        { weight: 20, verdict: 'passed', metrics: [{ name: 'errors', verdict: 'pass' }] },
        { weight: 50, verdict: 'passed', metrics: [{ name: 'errors', verdict: 'pass' }] },
      ]);
      const weights = shop.cluster.writes().map(canaryWeight);
      expect(weights.filter((weight) => weight !== undefined).slice(0, 3)).toEqual([20, 50, 100]);
      expect(imageOfStable(shop)).toBe(GOOD);
      expect(leftovers()).toEqual(before);
      expect(shop.traffic.report().lostBy).toEqual({});
      await expectClean(shop);
    }),
  );

  test(
    'still own the Deployment where the Service selects the primary',
    under('Flagger', async (shop) => {
      await leaveBehind(shop, 'checkout-primary');
      const release = await shop.release(NATIVE);

      expectRejected(shop, release, 'invalid-config');
      expectFinding(release, 'input-owned-by-controller', 'error', 'Canary shop/checkout');
    }),
  );
});
