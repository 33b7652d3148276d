import { describe, expect, test } from 'vitest';
import type { KubeObject } from '../../sandbox/cluster/objects.ts';
import { expectFinding } from '../harness/findings.ts';
import {
  deployToStable,
  expectPausedAtWeight,
  expectStatus,
  readShopStableImage,
  runCommandJob,
} from '../harness/rollout-control.ts';
import type { Shop } from '../harness/shop.ts';
import {
  cloneSpec,
  expectCleanedUp,
  expectRejected,
  GOOD_IMAGE,
  inShop,
  STABLE_IMAGE,
  stripFencedBlocks,
} from '../harness/shop.ts';

type StringMap = Readonly<Record<string, string>>;

const buildArgoTrackingAnnotation = (application: string, type: string): StringMap => ({
  'argocd.argoproj.io/tracking-id': `${application}:${type}:shop/checkout`,
});
const ARGO_CD_APP = { annotations: buildArgoTrackingAnnotation('shop-prod', 'apps/Deployment') };

/** Sets the annotations that a GitOps tool would put on the route. */
const setRouteAnnotations = (shop: Shop, annotations: StringMap): void => {
  const route = shop.object('HTTPRoute', 'checkout');
  shop.cluster.apply([{ ...route, metadata: { ...route.metadata, annotations } }]);
};

const getLabelsAndAnnotations = ({ metadata }: KubeObject): StringMap => ({
  ...metadata.labels,
  ...metadata.annotations,
});

const joinWarnings = (release: { readonly result: { readonly warnings: readonly string[] } }): string =>
  release.result.warnings.join('\n');

describe.concurrent('a stable Deployment owned by Argo CD or Helm', () => {
  test(
    'rejects a Deployment that Argo CD owns, and suggests `until: verdict` or `allow: drift`',
    inShop({ app: ARGO_CD_APP }, async (shop) => {
      const release = await shop.release();

      expectRejected(shop, release, 'owned-by-controller');
      expectFinding(release, 'gitops-owns-stable', 'error', 'Argo CD Application shop-prod');
      expect(release.summary).toMatch(/`until: verdict`.*`allow: drift`/);
    }),
  );

  test(
    'promotes a Deployment that Argo CD owns with `allow: drift`, and warns',
    inShop({ app: ARGO_CD_APP, rps: 20 }, async (shop) => {
      const release = await shop.release({ allow: 'drift' });

      expectStatus(release, 'promoted', 'completed', 0);
      expectFinding(release, 'gitops-owns-stable', 'warning', 'shop-prod', '`allow: drift`');
      expect(readShopStableImage(shop)).toBe(GOOD_IMAGE);
      await expectCleanedUp(shop);
    }),
  );

  test(
    '`until: promotion` leaves stable to Argo CD, and the canary does not inherit its tracking id',
    inShop({ app: ARGO_CD_APP, rps: 20 }, async (shop) => {
      const release = await shop.release({ until: 'promotion' });
      expectPausedAtWeight(shop, release, 100);
      expect(joinWarnings(release)).not.toContain('Argo CD');
      expect(readShopStableImage(shop)).toBe(STABLE_IMAGE);
      const copies = [shop.object('Deployment', 'checkout-canary'), shop.object('Service', 'checkout-canary')];
      expect(
        copies.flatMap((copy) => Object.keys(getLabelsAndAnnotations(copy))).filter((key) => key.includes('argo')),
      ).toEqual([]);
      await deployToStable(shop, GOOD_IMAGE);
      const resume = await runCommandJob(shop, 'resume');

      expectStatus(resume, 'promoted', 'completed', 0);
      expect(readShopStableImage(shop)).toBe(GOOD_IMAGE);
      expect(getLabelsAndAnnotations(shop.object('Deployment', 'checkout'))).toMatchObject(ARGO_CD_APP.annotations);
      expect(shop.traffic.report().lostBy).toEqual({});
      await expectCleanedUp(shop);
    }),
  );

  test(
    'releases a Helm-managed Deployment, and warns about the next `helm upgrade`',
    inShop({ app: { annotations: { 'meta.helm.sh/release-name': 'checkout' } }, rps: 20 }, async (shop) => {
      const release = await shop.release();

      expectStatus(release, 'promoted', 'completed', 0);
      expectFinding(release, 'helm-managed', 'warning', '`helm upgrade`');
      expect(joinWarnings(release)).toContain('`image.tag`');
    }),
  );
});

describe.concurrent('a route owned by Argo CD', () => {
  test(
    'prints `ignoreDifferences` for a route that Argo CD owns, and waits to see if the change is reverted',
    inShop({ rps: 20 }, async (shop) => {
      const before = cloneSpec(shop.object('HTTPRoute', 'checkout'));
      setRouteAnnotations(shop, buildArgoTrackingAnnotation('shop-prod', 'gateway.networking.k8s.io/HTTPRoute'));
      const release = await shop.release();

      expectStatus(release, 'promoted', 'completed', 0);
      expect(release.summary).toContain(
        ['spec:', '  ignoreDifferences:', '    - group: gateway.networking.k8s.io', '      kind: HTTPRoute'].join('\n'),
      );
      expect(release.summary).toContain(`'.spec.rules[]?.backendRefs[]? | select(.name == "checkout-canary")'`);
      expect(stripFencedBlocks(release.summary)).not.toContain('ignoreDifferences');
      expect(release.stdout).toContain('Waiting 15s to check that the route change is not reverted');
      expect(cloneSpec(shop.object('HTTPRoute', 'checkout'))).toEqual(before);
    }),
  );

  test(
    'omits an Argo CD Application name that contains markup from the warning',
    inShop({}, async (shop) => {
      const hostileName = '</code><img src=x>\n```\n';
      setRouteAnnotations(shop, buildArgoTrackingAnnotation(hostileName, 'gateway.networking.k8s.io/HTTPRoute'));
      const plan = await shop.release({ command: 'plan' });

      expectStatus(plan, 'planned', 'planned', 0);
      expectFinding(plan, 'gitops-owns-route', 'warning', 'Argo CD');
      expect(plan.summary).toContain('kind: Application\nspec:\n');
      expect(plan.everything).not.toContain('<img');
    }),
  );
});

describe.concurrent('a first weight that is too small for the replica count', () => {
  const workerInputs = { route: 'replicas', weights: '5, 50' };

  test(
    'rejects a weight that the replica count cannot express, unless `allow: rounding` rounds it',
    inShop({}, async (shop) => {
      shop.cluster.delete('v1', 'Service', 'shop', 'checkout');
      const rejected = await shop.release(workerInputs);
      const planned = await shop.release({ ...workerInputs, command: 'plan', allow: 'rounding' });

      expectRejected(shop, rejected, 'route-unsupported');
      expectFinding(rejected, 'replicas-rounding', 'error');
      expect(rejected.summary).toMatch(/\b9 stable pods.*`allow: rounding`/);
      expectStatus(planned, 'planned', 'planned', 0);
      expect(planned.summary).toContain('The first weight is 5%');
      const promoted = await shop.release({ ...workerInputs, allow: 'rounding' });
      expectStatus(promoted, 'promoted', 'completed', 0);
      expect(promoted.result.steps.map(({ weight }) => weight)).toEqual([25, 50]);
    }),
  );
});
