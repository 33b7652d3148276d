import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import {
  getWorkloadTemplate,
  hashWorkloadTemplate,
  patchClusterObject,
  withMergePatch,
} from '../../sandbox/controllers/mock-controller.ts';
import { buildShopObjects, ERRORS_METRIC } from '../../sandbox/shop.ts';
import {
  type ControllerShop,
  expectControllerRolloutEnded,
  inControllerShop,
  letTimePass,
} from '../harness/controller-shop.ts';
import { expectFinding, listFindingRuleIds } from '../harness/findings.ts';
import { REFUSED_OTHER_RELEASE } from '../harness/log-lines.ts';
import { expectStatus, getRolloutEntries, readShopStableImage } from '../harness/rollout-control.ts';
import {
  BAD_IMAGE,
  expectCleanedUp,
  expectRejected,
  findPatchedCanaryWeight,
  GOOD_IMAGE,
  STABLE_IMAGE,
} from '../harness/shop.ts';

describe('pre-flight checks under Flagger or Argo Rollouts', () => {
  test(
    'rejects inputs that the Flagger Canary owns and `engine: none`, and writes nothing',
    inControllerShop('Flagger', async (shop) => {
      const release = await shop.start({ weights: '10', route: 'httproute/checkout' }).ended;
      expectStatus(release, 'rejected', 'invalid-config', 1);
      expect(listFindingRuleIds(release)).toEqual(['input-owned-by-controller', 'input-owned-by-controller']);
      for (const input of ['`weights`', '`route`'])
        expectFinding(release, 'input-owned-by-controller', 'error', 'Canary shop/checkout', input);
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
    'reports missing RBAC permissions for Argo Rollouts with their Role',
    inControllerShop('Argo', async (shop) => {
      const buildRbacInputs = (apiGroups: string[], verbs: string[]) => ({
        kubeconfig: shop.cluster.kubeconfig(shop.cluster.token('deployer', [{ apiGroups, resources: ['*'], verbs }])),
      });
      const withoutArgoAccess = await shop.start(
        buildRbacInputs(['', 'apps', 'coordination.k8s.io', 'discovery.k8s.io', 'autoscaling', 'keda.sh'], ['*']),
      ).ended;
      expectFinding(withoutArgoAccess, 'rbac-missing', 'warning', 'Argo Rollouts');
      expect(withoutArgoAccess.summary).toContain('rollouts/status');
      const withReadOnlyAccess = await shop.start(buildRbacInputs(['*'], ['get', 'list'])).ended;
      expectFinding(withReadOnlyAccess, 'rbac-missing', 'error', 'rollouts: patch; rollouts/status: patch.');
    }),
  );

  test(
    'does not mistake a Deployment for the Argo Rollout of the same name',
    inControllerShop('Argo', async (shop) => {
      shop.cluster.apply(buildShopObjects({ replicas: 0 }));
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
    'rejects a metric whose selector matches both stable and the canary',
    inControllerShop('Argo', async (shop) => {
      await shop.users();
      const release = await shop.start({ metrics: ERRORS_METRIC.replaceAll('{{pods}}', '{{deployment}}-.*') }).ended;
      expectFinding(release, 'controller-query-selector', 'error');
      expect(shop.cluster.writes()).toEqual([]);
    }),
  );
});

describe('a release that Argo Rollouts runs', () => {
  test(
    "takes an Argo Rollout's pod template from `manifest`",
    inControllerShop('Argo', async (shop) => {
      const workspace = mkdtempSync(join(tmpdir(), 'followed-'));
      onTestFinished(() => rmSync(workspace, { recursive: true }));
      const [app = {}] = buildShopObjects({ replicas: 4, templateAnnotations: { colour: 'green' } });
      writeFileSync(
        join(workspace, 'app.json'),
        JSON.stringify(withMergePatch(app, { apiVersion: 'argoproj.io/v1alpha1', kind: 'Rollout' })),
      );
      const runRelease = () => shop.start({ image: '', manifest: 'app.json' }, { workspace }).ended;
      const release = await runRelease();
      expect(release.outputs).toMatchObject({ status: 'promoted', 'steps-completed': '2' });
      expect(release.summary).toContain('(config: `annotations.colour`)');
      expect(getWorkloadTemplate(shop.controller.holder()).metadata?.annotations).toMatchObject({ colour: 'green' });
      expectStatus(await runRelease(), 'unchanged', 'already-running', 0);
    }),
  );

  test(
    'an Argo release survives a cancellation and a `timeout`, and `resume` analyses it again',
    inControllerShop('Argo with workloadRef', async (shop) => {
      await shop.users();
      expectStatus(await (await shop.underWay({ 'on-cancel': 'keep' })).cancel(), 'paused', 'paused', 0);
      const hash = hashWorkloadTemplate(shop.controller.holder());
      expectStatus(await shop.start({ timeout: '3s', metrics: ERRORS_METRIC }).ended, 'paused', 'paused', 0);
      expect(hashWorkloadTemplate(shop.controller.holder())).toBe(hash);
      const resumed = await shop.give('resume');
      expectStatus(resumed, 'promoted', 'completed', 0);
      expect(resumed.result.steps[1]?.metrics).toMatchObject([{ name: 'errors', verdict: 'pass' }]);
      expectControllerRolloutEnded(shop, GOOD_IMAGE);
    }),
  );

  test(
    '`resume` reports the outcome of an Argo release that ended before the job started',
    inControllerShop('Argo', async (shop) => {
      await shop.start({ image: BAD_IMAGE, until: '20' }).ended;
      await letTimePass(40_000);
      expectStatus(await shop.give('resume'), 'rolled-back', 'metric-failed', 1);
      expect((await shop.start({ image: STABLE_IMAGE }).ended).outputs).toMatchObject({
        status: 'promoted',
        'steps-completed': '0',
      });
    }),
  );

  test(
    'obeys a command annotation on the Rollout, unless it names another release',
    inControllerShop('Argo', async (shop) => {
      const running = await shop.underWay();
      const annotate = (command: string): void =>
        patchClusterObject(shop.cluster, shop.controller.object(), {
          metadata: { annotations: { 'canary-rollout.github.io/command': command } },
        });
      annotate('promote@other');
      await running.waitForLogLine(REFUSED_OTHER_RELEASE);
      annotate(/command=(abort@\w+)/.exec(shop.comment())?.[1] ?? '');
      expectStatus(await running.ended, 'aborted', 'aborted-by-user', 1);
      expectControllerRolloutEnded(shop, STABLE_IMAGE);
    }),
  );

  test(
    'halts if the controller is down, and a later sweep reports the outcome once GitHub accepts it',
    inControllerShop('Argo', async (shop) => {
      shop.controller.isDown = true;
      expectStatus(await shop.start({ 'ready-timeout': '10s' }).ended, 'halted', 'engine-failed', 1);
      expectStatus(await shop.give('sweep'), 'accepted', 'sweep-failed', 1);
      shop.controller.isDown = false;
      await letTimePass(60_000);
      expect(getRolloutEntries(await shop.give('sweep', { 'github-token': 'ghs_revoked0000' }))[0]?.note).toContain(
        'tries again',
      );
      await shop.give('sweep');
      expect(shop.comment()).toContain('promoted by Argo Rollouts');
    }),
  );

  test(
    'rolls back an Argo release whose metrics have no data for `no-data-timeout`, across steps',
    inControllerShop('Argo', async (shop) => {
      await shop.users();
      const metrics = ERRORS_METRIC.replaceAll(
        'pod=~',
        `pod=~"checkout-${hashWorkloadTemplate(shop.controller.holder())}-.*", pod=~`,
      );
      expectStatus(await shop.start({ metrics, 'no-data-timeout': '30s' }).ended, 'rolled-back', 'metric-no-data', 1);
      const unanalysedRelease = await shop.start({ metrics }).ended;
      expect(unanalysedRelease.result.warnings).toContain(
        'The release was promoted before metric "errors" had enough data for an analysis',
      );
    }),
  );

  test(
    'aborts an Argo release that the action did not start, even if its release annotation is corrupt',
    inControllerShop('Argo', async (shop) => {
      patchClusterObject(shop.cluster, shop.controller.object(), {
        metadata: { annotations: { 'canary-rollout.github.io/release': '{"id":' } },
      });
      shop.setImage(GOOD_IMAGE);
      await letTimePass(8_000);
      expectStatus(await shop.give('abort'), 'accepted', 'handed-over', 0);
      expect(shop.controller.object().status).toMatchObject({ abort: true });
      expectControllerRolloutEnded(shop, STABLE_IMAGE);
    }),
  );
});

describe('a Canary and primary left by an uninstalled Flagger', () => {
  /**
   * Stops Flagger, scales the Deployment up again, and applies a route and a Service that selects the pods of `app`.
   */
  const simulateUninstalledFlagger = async (shop: ControllerShop, app: string): Promise<void> => {
    shop.controller.isDown = true;
    shop.cluster.delete('gateway.networking.k8s.io/v1', 'HTTPRoute', 'shop', 'checkout');
    shop.cluster.delete('v1', 'Service', 'shop', 'checkout-canary');
    const [, service = {}, route = {}] = buildShopObjects();
    patchClusterObject(shop.cluster, shop.controller.holder(), { spec: { replicas: 3 } });
    shop.cluster.apply([withMergePatch(service, { spec: { selector: { app } } }), route]);
    await shop.ready('shop', 'checkout');
    await shop.until('the gateway', () => (shop.cluster.dataPlane.endpoints.get('shop/checkout')?.length ?? 0) > 0);
    await shop.users();
  };
  const NATIVE_INPUTS = { weights: '20, 50', interval: '10s', metrics: ERRORS_METRIC };

  test(
    "ignores Flagger's leftovers and releases natively if the Service selects the Deployment again",
    inControllerShop('Flagger', async (shop) => {
      await simulateUninstalledFlagger(shop, 'checkout');
      const readLeftovers = () => [shop.controller.object(), shop.object('Deployment', 'checkout-primary')];
      const before = structuredClone(readLeftovers());
      const release = await shop.release(NATIVE_INPUTS, { timeoutMs: 600_000 });

      expectStatus(release, 'promoted', 'completed', 0);
      expect(release.result.steps).toMatchObject([
        { weight: 20, verdict: 'passed', metrics: [{ name: 'errors', verdict: 'pass' }] },
        { weight: 50, verdict: 'passed', metrics: [{ name: 'errors', verdict: 'pass' }] },
      ]);
      const weights = shop.cluster.writes().map(findPatchedCanaryWeight);
      expect(weights.filter((weight) => weight !== undefined).slice(0, 3)).toEqual([20, 50, 100]);
      expect(readShopStableImage(shop)).toBe(GOOD_IMAGE);
      expect(readLeftovers()).toEqual(before);
      expect(shop.traffic.report().lostBy).toEqual({});
      await expectCleanedUp(shop);
    }),
  );

  test(
    "treats the Deployment as Flagger's while the Service still selects the primary",
    inControllerShop('Flagger', async (shop) => {
      await simulateUninstalledFlagger(shop, 'checkout-primary');
      const release = await shop.release(NATIVE_INPUTS);

      expectRejected(shop, release, 'invalid-config');
      expectFinding(release, 'input-owned-by-controller', 'error', 'Canary shop/checkout');
    }),
  );
});
