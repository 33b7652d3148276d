// The e2e suite `field-managers` applies the team's files afterwards, with the real kubectl and Helm.
import { describe, expect, test } from 'vitest';
import { asAppliedBy } from '../../sandbox/cluster/managed-fields.ts';
import type { JsonObject, KubeObject } from '../../sandbox/cluster/objects.ts';
import {
  buildDeploymentManifest,
  buildRoutedService,
  buildRouteManifest,
  buildServiceManifest,
} from '../../sandbox/manifests.ts';
import { NEW_DATA_OBJECTS } from '../../sandbox/released-app.ts';
import { buildShopObjects, ERRORS_METRIC } from '../../sandbox/shop.ts';
import { expectKsvcCleanedUp, inKnativeShop, KSVC_INPUTS } from '../harness/ksvc.ts';
import { buildCommandInputs, buildNumberedRun, LIFECYCLE_SHOP_OPTIONS, runUntilHalted } from '../harness/lifecycle.ts';
import { HOLDING_WEIGHT } from '../harness/log-lines.ts';
import {
  CHECKOUT_LOCK_NAME,
  expectStatus,
  readRouteWeights,
  runCommandJob,
  startShopRelease,
} from '../harness/rollout-control.ts';
import { inSelectorShop, SELECTOR_INPUTS } from '../harness/selector-shop.ts';
import {
  BAD_IMAGE,
  expectCleanedUp,
  GOOD_IMAGE,
  inShop,
  type Shop,
  type ShopOptions,
  STABLE_IMAGE,
} from '../harness/shop.ts';
import { inTeam } from '../harness/team.ts';
import { inWholeReleaseShop, WHOLE_RELEASE_MODES } from '../harness/whole-release-shop.ts';

const USER_KINDS = ['Deployment', 'Service', 'HTTPRoute', 'HorizontalPodAutoscaler', 'ConfigMap', 'Secret'];
const HPA = {
  apiVersion: 'autoscaling/v2',
  kind: 'HorizontalPodAutoscaler',
  metadata: { name: 'checkout', namespace: 'shop' },
  spec: {
    scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'checkout' },
    minReplicas: 2,
    maxReplicas: 10,
  },
};
const PAUSE_INPUTS = { weights: '20, 50', until: '20' } as const;
const FAILING_INPUTS = { image: BAD_IMAGE, metrics: ERRORS_METRIC, interval: '10s' } as const;

const applyAsTeam = (objects: readonly object[]): readonly KubeObject[] =>
  objects.map((object) => asAppliedBy('team', object as KubeObject));

const TEAM_SHOP: ShopOptions = { objects: applyAsTeam([...buildShopObjects(), HPA]) };

type Owners = Record<string, Record<string, unknown>>;

/** Returns each manager's fields by object. The sandbox's `kubectl` owns the defaults, which a real apply does not. */
const readOwners = ({ cluster }: Shop, objects = [...cluster.context.store.objects.values()]): Owners =>
  Object.fromEntries(
    objects
      .filter(({ kind, metadata }) => USER_KINDS.includes(kind) && !/canary|helm|rollback|-0/.test(metadata.name))
      .map(({ apiVersion, kind, metadata }) => {
        const entries = (metadata.managedFields as JsonObject[]).filter(({ subresource }) => !subresource);
        const fields = entries.map(({ manager, operation, fieldsV1 }) => [`${manager} ${operation}`, fieldsV1]);
        return [`${apiVersion} ${kind} ${metadata.name}`, Object.fromEntries(fields)];
      }),
  );

const ROUTE = 'gateway.networking.k8s.io/v1 HTTPRoute checkout';
const STABLE = 'apps/v1 Deployment checkout';
const AUTOSCALER = 'autoscaling/v2 HorizontalPodAutoscaler checkout';

const listObjectsManagedByAction = (shop: Shop): readonly string[] =>
  Object.entries(readOwners(shop))
    .filter(([, owners]) => Object.keys(owners).some((manager) => manager.startsWith('canary-rollout')))
    .map(([object]) => object);

const patchAs = async (shop: Shop, manager: string, path: string, field: string, value: unknown): Promise<void> => {
  const response = await fetch(new URL(`${path}?fieldManager=${manager}`, shop.cluster.url), {
    method: 'PATCH',
    headers: { authorization: `Bearer ${shop.cluster.adminToken}`, 'content-type': 'application/json-patch+json' },
    body: JSON.stringify([{ op: 'add', path: field, value }]),
  });
  expect(response.status).toBe(200);
};
const ROUTE_PATH = '/apis/gateway.networking.k8s.io/v1/namespaces/shop/httproutes/checkout';
const STABLE_PATH = '/apis/apps/v1/namespaces/shop/deployments/checkout';

const inTeamShop = (body: (shop: Shop) => Promise<void>, options: ShopOptions = {}): (() => Promise<void>) =>
  inShop({ ...TEAM_SHOP, ...options }, async (shop) => {
    await shop.ready('shop', 'checkout');
    await shop.until('the gateway', () => shop.cluster.dataPlane.endpoints.get('shop/checkout')?.length === 3);
    shop.traffic.start({ rps: 50, target: 'httproute/checkout' });
    await shop.measured();
    await body(shop);
  });

/** Wraps a test body, and asserts that it leaves every field with its owner. */
const keepingOwners =
  (body: (shop: Shop) => Promise<void>) =>
  async (shop: Shop): Promise<void> => {
    const before = readOwners(shop);
    await body(shop);
    expect(readOwners(shop)).toEqual(before);
  };

const pauseAndAbort = async (shop: Shop, whilePaused: () => unknown = () => null): Promise<void> => {
  expectStatus(await shop.release(PAUSE_INPUTS), 'paused', 'paused', 0);
  expect(listObjectsManagedByAction(shop)).toEqual(expect.arrayContaining([ROUTE, AUTOSCALER]));
  await whilePaused();
  expectStatus(await runCommandJob(shop, 'abort'), 'aborted', 'aborted-by-user', 1);
};

const ENDINGS: Readonly<Record<string, (shop: Shop) => Promise<void>>> = {
  'is promoted': async (shop) => expectStatus(await shop.release(), 'promoted', 'completed', 0),
  'is rolled back': async (shop) => expectStatus(await shop.release(FAILING_INPUTS), 'rolled-back', 'metric-failed', 1),
  'loses its runner, is rolled back by the watchdog and is swept': async (shop) => {
    const run = startShopRelease(shop, { interval: '1m' });
    await run.waitForLogLine(HOLDING_WEIGHT);
    await run.die();
    await patchAs(shop, 'canary-rollout-watchdog', ROUTE_PATH, '/spec/rules/0/backendRefs/1/weight', 0);
    expectStatus(await runCommandJob(shop, 'sweep'), 'accepted', 'swept', 0);
    await expectCleanedUp(shop);
  },
};

describe('the field managers after a release of an image', () => {
  test.each(Object.entries(ENDINGS))('are as before if it %s', (_ending, end) => inTeamShop(keepingOwners(end))());

  test(
    'are as before if the promotion is undone',
    inTeamShop(
      keepingOwners(async (shop) => {
        await runUntilHalted(shop);
        const abort = await shop.release(buildCommandInputs('abort'), buildNumberedRun(43));
        expectStatus(abort, 'aborted', 'aborted-by-user', 1);
      }),
      { prometheus: LIFECYCLE_SHOP_OPTIONS.prometheus },
    ),
  );

  test(
    'are as before while a failed canary is held',
    inTeamShop(
      keepingOwners(async (shop) => {
        const release = await shop.release({ ...FAILING_INPUTS, 'on-failure': 'hold', hold: '2m' });
        expectStatus(release, 'rolled-back', 'metric-failed', 1);
        expect(shop.cluster.get('apps/v1', 'Deployment', 'shop', 'checkout-canary')).not.toBeNull();
      }),
    ),
  );

  test(
    'are as before on a Service whose selector was switched, with `route: selector`',
    inSelectorShop(
      keepingOwners(async (shop) => expectStatus(await shop.release(SELECTOR_INPUTS), 'promoted', 'completed', 0)),
      { objects: applyAsTeam(buildShopObjects({ route: null })) },
    ),
  );

  test("are as before on the user's own canary Deployment", () => {
    const [deployment] = buildShopObjects({ replicas: 0 });
    const canary = JSON.parse(JSON.stringify(deployment).replaceAll('"app":"checkout"', '"app":"preview"'));
    canary.metadata.name = 'preview';
    return inTeamShop(
      keepingOwners(async (shop) => {
        const release = await shop.release({ ...FAILING_INPUTS, 'canary-deployment': 'preview' });
        expectStatus(release, 'rolled-back', 'metric-failed', 1);
      }),
      { objects: applyAsTeam([...buildShopObjects(), canary]) },
    )();
  });

  test(
    'do not include the action on a Knative Service',
    inKnativeShop({}, async (shop) => {
      const service = 'serving.knative.dev/v1 Service checkout';
      const before = readOwners(shop)[service];
      expectStatus(await shop.release({ ...KSVC_INPUTS, ...FAILING_INPUTS }), 'rolled-back', 'metric-failed', 1);
      await expectKsvcCleanedUp(shop);

      expect(Object.keys(readOwners(shop)[service] ?? {})).toEqual(Object.keys(before ?? {}));
    }),
  );

  test(
    'keep a field with the client that wrote it during the rollout',
    inTeamShop(async (shop) => {
      await pauseAndAbort(shop, () => patchAs(shop, 'kubectl-edit', ROUTE_PATH, '/spec/hostnames', ['new.example']));

      const owners = readOwners(shop)[ROUTE];
      expect(owners?.['kubectl-edit Update']).toEqual({ 'f:spec': { 'f:hostnames': {} } });
      expect(owners?.['team Apply']).toEqual({ 'f:spec': { 'f:parentRefs': {}, 'f:rules': {} } });
    }),
  );

  test(
    'do not include the author of a hotfix whose image was replaced',
    inTeamShop(async (shop) => {
      await patchAs(shop, 'kubectl-set', STABLE_PATH, '/spec/template/spec/containers/0/image', `${STABLE_IMAGE}-fix`);
      await shop.ready('shop', 'checkout');
      expectStatus(await shop.release(), 'promoted', 'completed', 0);

      expect(JSON.stringify(readOwners(shop)[STABLE])).not.toContain('f:image"');
    }),
  );
});

describe('objects whose earlier field managers are unknown', () => {
  test(
    'lose the field manager that an earlier version of the action left',
    inTeamShop(async (shop) => {
      await patchAs(shop, 'canary-rollout', ROUTE_PATH, '/spec/rules/0/backendRefs/0/weight', 2);
      await pauseAndAbort(shop);

      expect(listObjectsManagedByAction(shop)).toEqual([]);
    }),
  );

  test(
    "lose the action's field manager if the saved state has no record",
    inTeamShop(async (shop) => {
      await pauseAndAbort(shop, () => {
        const stored = shop.object('ConfigMap', CHECKOUT_LOCK_NAME);
        const data = stored['data'] as Record<string, string>;
        const state = JSON.parse(data['state'] ?? '', (key, value) => (key === 'fieldOwners' ? {} : value));
        shop.cluster.apply([{ ...stored, data: { ...data, state: JSON.stringify(state) } }]);
      });

      expect(listObjectsManagedByAction(shop)).toEqual([]);
      expect(readOwners(shop)[ROUTE]?.['team Apply']).toEqual({ 'f:spec': { 'f:parentRefs': {}, 'f:hostnames': {} } });
    }),
  );
});

describe('a patch of the field managers that fails', () => {
  const failPatches = (shop: Shop, code: number, reason: string, times: number): void => {
    let remaining = times;
    shop.cluster.faults.push({
      matches: ({ resource, body }) =>
        resource === 'httproutes' && JSON.stringify(body ?? '').includes('managedFields') && remaining-- > 0,
      answer: { kind: 'status', code, reason, message: 'denied by the test' },
    });
  };

  test(
    'is retried after a server error',
    inTeamShop(
      keepingOwners(async (shop) => {
        failPatches(shop, 500, 'InternalError', 2);
        await pauseAndAbort(shop);
      }),
    ),
  );

  test(
    'only adds a warning to the rollback if it is forbidden',
    inTeamShop(async (shop) => {
      failPatches(shop, 403, 'Forbidden', Number.POSITIVE_INFINITY);
      const release = await shop.release(FAILING_INPUTS);

      expectStatus(release, 'rolled-back', 'metric-failed', 1);
      expect(release.result.warnings.filter((text) => text.includes('denied by the test'))).toHaveLength(1);
      expect(readRouteWeights(shop)).toEqual([1, null]);
      await expectCleanedUp(shop);
    }),
  );
});

describe('the field managers after a whole release', () => {
  test.each(['apply', 'helm'] as const)('with `%s` are as before if the promotion is undone', (mode) =>
    inWholeReleaseShop(mode, async (shop) => {
      const before = readOwners(shop);
      const run = startShopRelease(shop, { ...shop.app.inputs(GOOD_IMAGE), 'ready-timeout': '20s' }, shop.app.run);
      await shop.until('all traffic on the canary', () => readRouteWeights(shop)[1] === 100, 600_000);
      shop.cluster.pace.startDelayMs = 3_600_000;
      expectStatus(await run.ended, 'halted', 'promote-failed', 1);
      shop.cluster.pace.startDelayMs = 100;
      expectStatus(await shop.deploy(GOOD_IMAGE, { command: 'abort' }), 'aborted', 'aborted-by-user', 1);

      expect(readOwners(shop)).toEqual(before);
    }),
  );

  test.each(WHOLE_RELEASE_MODES)(
    'with `%s` do not include the action after a promotion, and are as before on the route',
    (mode) =>
      inWholeReleaseShop(mode, async (shop) => {
        const before = readOwners(shop)[ROUTE];
        expectStatus(await shop.deploy(GOOD_IMAGE), 'promoted', 'completed', 0);

        expect(listObjectsManagedByAction(shop)).toEqual([]);
        expect(readOwners(shop)[ROUTE]).toEqual(before);
      }),
  );
});

test('kubectl owns the new fields of every service in a group, so that its next apply can remove them', () => {
  const services = ['web', 'api'];
  const buildRelease = (tag: string, container = {}) =>
    services.flatMap((name) => [
      buildDeploymentManifest(name, tag, { container }),
      buildServiceManifest(name),
      buildRouteManifest(name),
    ]);
  const others = buildRelease('1').map((object) => asAppliedBy('kubectl', object));
  return inTeam({ tool: 'apply', installed: [], others, inputs: { deployment: 'web, api' } }, async (team) => {
    const release = await team.deploy(buildRelease('2', { env: [{ name: 'REGION', value: 'eu' }] }));

    expectStatus(release, 'promoted', 'completed', 0);
    const ownedFields = services.map((name) => readOwners(team)[`apps/v1 Deployment ${name}`]?.['kubectl Apply']);
    expect(ownedFields.map((fields) => JSON.stringify(fields).includes('REGION'))).toEqual([true, true]);
  });
});

test('kubectl owns the data that a rejected release leaves, so that its next apply has no conflict', () => {
  const others = buildRoutedService('web', '1').map((object) => asAppliedBy('kubectl', object));
  return inTeam({ tool: 'apply', installed: [], others, inputs: { deployment: 'web' } }, async (team) => {
    const container = { envFrom: [{ secretRef: { name: 'db' } }] };
    await team.deploy([...NEW_DATA_OBJECTS, ...buildRoutedService('web', '2', { container })], PAUSE_INPUTS);
    await team.release({ command: 'abort' });

    expect(Object.keys(readOwners(team)['v1 Secret db'] ?? {})).toEqual(['kubectl Apply']);
  });
});
