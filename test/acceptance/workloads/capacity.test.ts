import { describe, expect, test } from 'vitest';
import { buildShopObjects } from '../../sandbox/shop.ts';
import { expectFinding } from '../harness/findings.ts';
import { expectStatus, readShopStableImage } from '../harness/rollout-control.ts';
import type { Shop } from '../harness/shop.ts';
import { cloneSpec, expectCleanedUp, expectRejected, GOOD_IMAGE, inShop } from '../harness/shop.ts';

type Spec = Readonly<Record<string, unknown>>;

/** Changes stable's spec before the first release, as its owner would. */
const updateStableSpec = async (shop: Shop, spec: Spec): Promise<void> => {
  const stable = shop.object('Deployment', 'checkout');
  shop.cluster.apply([{ ...stable, spec: { ...(stable.spec as Spec), ...spec } } as never]);
  await shop.ready('shop', 'checkout');
};

const buildSpecWithPodFields = (shop: Shop, fields: Spec): Spec => {
  const { template } = cloneSpec(shop.object('Deployment', 'checkout')) as { template: { metadata: Spec; spec: Spec } };
  return { template: { ...template, spec: { ...template.spec, ...fields } } };
};

const buildQuota = (hard: Spec, used: Spec): object => ({
  apiVersion: 'v1',
  kind: 'ResourceQuota',
  metadata: { name: 'team', namespace: 'shop' },
  spec: { hard },
  status: { hard, used },
});

const buildNode = (name: string): object => ({
  apiVersion: 'v1',
  kind: 'Node',
  metadata: { name },
  status: { conditions: [{ type: 'Ready', status: 'True' }], allocatable: { cpu: '1', memory: '1Gi', pods: '4' } },
});

describe.concurrent("stable's update strategy", () => {
  test(
    'rejects the Recreate strategy, and suggests `allow: Recreate`',
    inShop({}, async (shop) => {
      await updateStableSpec(shop, { strategy: { type: 'Recreate' }, minReadySeconds: 0 });
      const release = await shop.release();

      expectRejected(shop, release, 'unsafe-strategy');
      expectFinding(release, 'strategy-recreate', 'error');
      expect(release.summary).toContain('`allow: Recreate`');
    }),
  );

  test(
    'promotes with `allow: Recreate` and loses no request, because the canary has all traffic by then',
    inShop({}, async (shop) => {
      await updateStableSpec(shop, { strategy: { type: 'Recreate' } });
      shop.traffic.start({ rps: 30, target: 'httproute/checkout' });
      await shop.measured();
      const release = await shop.release({ allow: 'Recreate' });

      expectStatus(release, 'promoted', 'completed', 0);
      expectFinding(release, 'strategy-recreate', 'warning', '`allow: Recreate`');
      expect(release.stdout).toMatch(/Warning: .*\[strategy-recreate\]/);
      expect(readShopStableImage(shop)).toBe(GOOD_IMAGE);
      expect(shop.traffic.report().lostBy).toEqual({});
      await expectCleanedUp(shop);
    }),
  );

  test(
    'ignores `allow: Recreate` if stable serves traffic during its update',
    inShop({}, async (shop) => {
      await updateStableSpec(shop, { strategy: { type: 'Recreate' } });
      const release = await shop.release({ 'promote-at': 'last-step', allow: 'Recreate' });

      expectRejected(shop, release, 'unsafe-strategy');
      expectFinding(release, 'strategy-recreate', 'error');
      expect(release.summary).not.toContain('`allow: Recreate`');
    }),
  );
});

describe.concurrent('cluster capacity', () => {
  test(
    'rejects a release whose peak pod count exceeds a ResourceQuota, and shows the numbers',
    inShop({}, async (shop) => {
      shop.cluster.apply([buildQuota({ pods: '6' }, { pods: '3' })]);
      const release = await shop.release();

      expectRejected(shop, release, 'policy-mismatch');
      expectFinding(release, 'quota-exceeded', 'error', /pods: 4\D+3\D+6\b/);
      expect(release.summary).toContain('`allow: ResourceQuota/team`');
    }),
  );

  test(
    '`plan` reports peak resource requests, an allowed quota overrun and insufficient node capacity',
    inShop({}, async (shop) => {
      shop.cluster.apply([buildQuota({ pods: '6' }, { pods: '3' }), buildNode('node-1')]);
      const release = await shop.release({ command: 'plan', allow: 'ResourceQuota/team' });

      expectStatus(release, 'planned', 'planned', 0);
      expect(release.summary).toMatch(/up to 7 canary and stable pods at a time$/m);
      expectFinding(release, 'quota-exceeded', 'warning', '`allow: ResourceQuota/team`');
      expectFinding(release, 'node-capacity', 'warning', /\b4 (\w+ )?pods/);
    }),
  );
});

test(
  'rejects a ReadWriteOnce claim, and names it in the suggested `allow`',
  inShop({}, async (shop) => {
    shop.cluster.apply([
      {
        apiVersion: 'v1',
        kind: 'PersistentVolumeClaim',
        metadata: { name: 'data', namespace: 'shop' },
        spec: { accessModes: ['ReadWriteOnce'] },
      },
    ]);
    await updateStableSpec(
      shop,
      buildSpecWithPodFields(shop, { volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }] }),
    );
    const release = await shop.release();

    expectRejected(shop, release, 'unsafe-strategy');
    expectFinding(release, 'pvc-read-write-once', 'error', 'data');
    expect(release.summary).toContain('`allow: PersistentVolumeClaim/data`');
  }),
);

test(
  'reports that `deployment` names a StatefulSet',
  inShop(
    {
      objects: [
        ...buildShopObjects().slice(1),
        { apiVersion: 'apps/v1', kind: 'StatefulSet', metadata: { name: 'checkout', namespace: 'shop' } },
      ],
    },
    async (shop) => {
      const release = await shop.release();

      expectRejected(shop, release, 'deployment-not-found');
      expectFinding(release, 'workload-kind-unsupported', 'error', 'checkout', 'StatefulSet');
    },
  ),
);

// Builds the objects that Knative generates for a Service. Few ServiceAccounts may read the Knative Service itself.
const buildKnativeRevisionObjects = (service: string) => {
  const [deployment, ...others] = buildShopObjects({ name: `${service}-00007-deployment` }) as [{ metadata: Spec }];
  const labels = { 'serving.knative.dev/service': service, 'serving.knative.dev/revision': `${service}-00007` };
  return [{ ...deployment, metadata: { ...deployment.metadata, labels } }, ...others];
};

test(
  'suggests `ksvc/NAME` if `deployment` names a Knative Service without its kind',
  inShop({ objects: buildKnativeRevisionObjects('checkout') }, async (shop) => {
    const release = await shop.release();

    expectRejected(shop, release, 'deployment-not-found');
    expectFinding(release, 'workload-kind-unsupported', 'error', 'checkout', 'Knative Service');
    expect(release.summary).toContain('deployment: ksvc/NAME');
  }),
);
