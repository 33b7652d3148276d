import { describe, expect, test } from 'vitest';
import { listOpenRollouts } from '../../../../src/adapters/state/open-rollouts.ts';
import { createStateStore } from '../../../../src/adapters/state/state-store.ts';
import { CONFIG_MAP } from '../../../../src/base/kube/objects.ts';
import { createObjectRef } from '../../../../src/base/kube/refs.ts';
import { buildStateObjectName } from '../../../../src/base/kube/state-name.ts';
import { createFakeClock } from '../../../fakes/clock.ts';
import { createFakeCluster } from '../../../fakes/cluster.ts';
import { buildTestPlan, buildTestRollout } from '../../../fakes/rollout.ts';
import { firstRunHolder, SAVED_HTTP_ROUTE_KIND } from './store-fixture.ts';

const { signal } = new AbortController();
const LABELS = { 'app.kubernetes.io/managed-by': 'canary-rollout' };

const buildStateJson = (namespace: string, deployment: string): string => {
  const plan = buildTestPlan();
  return JSON.stringify(buildTestRollout({ plan: { ...plan, target: { ...plan.target, namespace, deployment } } }));
};

const buildStateConfigMap = (
  namespace: string,
  name: string,
  state: string | null,
  labels: Readonly<Record<string, string>> = LABELS,
) => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name, namespace, labels },
  ...(state === null ? {} : { data: { state } }),
});

const LONG_NAME = 'x'.repeat(250);

describe('listOpenRollouts', () => {
  test('lists the open rollouts of one namespace or of all, sorted by name', async () => {
    const cluster = createFakeCluster({
      objects: [
        buildStateConfigMap('shop', 'canary-rollout-web', buildStateJson('shop', 'web')),
        buildStateConfigMap('shop', 'canary-rollout-api', buildStateJson('shop', 'api')),
        buildStateConfigMap('bank', 'canary-rollout-web', buildStateJson('bank', 'web')),
      ],
    });

    const [api, web] = ['api', 'web'].map((deployment) => ({ namespace: 'shop', deployment }));
    expect(await listOpenRollouts(cluster, 'shop', signal)).toEqual({ kind: 'ok', value: [api, web] });
    expect(await listOpenRollouts(cluster, null, signal)).toEqual({
      kind: 'ok',
      value: [{ namespace: 'bank', deployment: 'web' }, api, web],
    });
  });

  test('lists the full Deployment name of a rollout whose ConfigMap name was shortened', async () => {
    const cluster = createFakeCluster();
    const store = createStateStore({
      cluster,
      namespace: 'shop',
      deployment: LONG_NAME,
      clock: createFakeClock(),
      randomToken: () => 't',
      routeKinds: [SAVED_HTTP_ROUTE_KIND],
    });
    const plan = buildTestPlan();
    await store.acquire(firstRunHolder, signal);
    await store.save(
      buildTestRollout({ plan: { ...plan, target: { ...plan.target, deployment: LONG_NAME } } }),
      signal,
    );

    expect(cluster.get(createObjectRef(CONFIG_MAP, 'shop', buildStateObjectName(LONG_NAME)))).not.toBeNull();
    expect(await listOpenRollouts(cluster, 'shop', signal)).toEqual({
      kind: 'ok',
      value: [{ namespace: 'shop', deployment: LONG_NAME }],
    });
  });

  test.each([
    ['that is not JSON', '{'],
    ['that is missing', null],
    ['of a newer version', '{"schemaVersion":99}'],
    ['that names another Deployment', buildStateJson('shop', 'billing')],
    ['that names no Deployment', '{"plan":{"target":{"deployment":"../x"}}}'],
    ['that is a list', '[]'],
  ])('lists a rollout by its ConfigMap’s name if it has a state %s', async (_what, state) => {
    const cluster = createFakeCluster({ objects: [buildStateConfigMap('shop', 'canary-rollout-web', state)] });

    expect(await listOpenRollouts(cluster, 'shop', signal)).toEqual({
      kind: 'ok',
      value: [{ namespace: 'shop', deployment: 'web' }],
    });
  });

  test('lists an unreadable state with a shortened name under a name that maps to the same ConfigMap', async () => {
    const cluster = createFakeCluster({ objects: [buildStateConfigMap('shop', buildStateObjectName(LONG_NAME), '{')] });

    const result = await listOpenRollouts(cluster, 'shop', signal);

    const [openRollout] = result.kind === 'ok' ? result.value : [];
    expect(buildStateObjectName(openRollout?.deployment ?? '')).toBe(buildStateObjectName(LONG_NAME));
  });

  test('lists a Lease whose run died before it saved any state', async () => {
    const buildLease = (name: string) => ({
      apiVersion: 'coordination.k8s.io/v1',
      kind: 'Lease',
      metadata: { name, namespace: 'shop', labels: { 'app.kubernetes.io/managed-by': 'canary-rollout' } },
      spec: {},
    });
    const objects = [
      buildLease('canary-rollout-web'),
      buildLease('canary-rollout-api'),
      buildLease('leader-of-others'),
    ];
    const cluster = createFakeCluster({
      objects: [buildStateConfigMap('shop', 'canary-rollout-web', buildStateJson('shop', 'web')), ...objects],
    });

    expect(await listOpenRollouts(cluster, 'shop', signal)).toEqual({
      kind: 'ok',
      value: [
        { namespace: 'shop', deployment: 'api', hasOnlyLease: true },
        { namespace: 'shop', deployment: 'web' },
      ],
    });
  });

  test('ignores ConfigMaps without the action’s label or a valid state name', async () => {
    const cluster = createFakeCluster({
      objects: [
        buildStateConfigMap('shop', 'canary-rollout-web', buildStateJson('shop', 'web'), {}),
        buildStateConfigMap('shop', 'settings', buildStateJson('shop', 'web')),
        buildStateConfigMap('shop', 'canary-rollout-', '{}'),
        buildStateConfigMap('shop', 'canary-rollout--x', '{}'),
      ],
    });

    expect(await listOpenRollouts(cluster, 'shop', signal)).toEqual({ kind: 'ok', value: [] });
  });

  test('returns `forbidden` without the RBAC permission to list', async () => {
    const cluster = createFakeCluster();
    cluster.interfere(() => ({ kind: 'forbidden', message: 'no' }));

    expect(await listOpenRollouts(cluster, null, signal)).toEqual({ kind: 'forbidden', message: 'no' });
  });
});
