import { describe, expect, test } from 'vitest';
import { routers } from '../../../../../src/adapters/routers/index.ts';
import { nginxRouter } from '../../../../../src/adapters/routers/nginx/nginx.ts';
import { ObjectCache } from '../../../../../src/base/kube/objects.ts';
import { toCacheKey } from '../../../../../src/base/kube/refs.ts';
import type { RolloutPolicy, Until } from '../../../../../src/base/model/spec.ts';
import { strategyCheck } from '../../../../../src/preflight/rules/workload/strategy.ts';
import { buildTestSpec } from '../../../../fakes/spec.ts';
import { buildThreeStepPlan, POD_SPLIT_CAPABILITIES } from '../../../core/rollout/plan.ts';
import { buildHealthyDeployment, buildRuleMatcher } from '../../../core/workloads/deployment/world.ts';
import { type ClusterCheckSetup, runClusterCheck } from '../run-cluster-check.ts';

const runStrategyCheck = (stable: ReturnType<typeof buildHealthyDeployment>, setup: ClusterCheckSetup = {}) =>
  runClusterCheck(strategyCheck, { stable, spec: { readyTimeoutMs: 60_000 }, ...setup });

const buildRollingDeployment = (maxUnavailable: unknown, maxSurge: unknown, replicas: number) =>
  buildHealthyDeployment({
    replicas,
    spec: { strategy: { type: 'RollingUpdate', rollingUpdate: { maxUnavailable, maxSurge } } },
  });

const RECREATE_DEPLOYMENT = buildHealthyDeployment({ spec: { strategy: { type: 'Recreate' } } });
const buildDeploymentWithSpec = (spec: Record<string, unknown>) => buildHealthyDeployment({ spec });

describe("stable's update strategy", () => {
  test.each([
    ['Recreate', RECREATE_DEPLOYMENT, 'Recreate'],
    ['all pods at once', buildRollingDeployment('100%', 1, 3), 'maxUnavailable'],
    ['a number as large as the replicas', buildRollingDeployment(3, 1, 3), 'maxUnavailable'],
    ['the only pod, because nothing may surge', buildRollingDeployment('25%', 0, 1), 'maxUnavailable'],
  ])("rejects a strategy that stops all of stable's pods, and offers `allow`: %s", (_, stable, name) => {
    const rule = name === 'Recreate' ? 'strategy-recreate' : 'strategy-max-unavailable';

    expect(runStrategyCheck(stable)).toMatchObject([{ rule, severity: 'error', code: 'unsafe-strategy', allow: name }]);
  });

  test.each([
    ['the router cannot give the canary all traffic', { capabilities: POD_SPLIT_CAPABILITIES }],
    ['stable is updated at the last weight', { promoteAt: 'last-step' }],
  ] as const)('offers no `allow` for a strategy that stops all pods if %s', (_, plan) => {
    for (const stable of [RECREATE_DEPLOYMENT, buildRollingDeployment('100%', 0, 3)]) {
      const [finding] = runStrategyCheck(stable, { plan });

      expect(finding).toMatchObject({ severity: 'error', code: 'unsafe-strategy' });
      expect(finding?.allow).toBeUndefined();
    }
  });

  test.each([
    [4_990, 'error'],
    [5_000, 'warning'],
  ])('with pod-based weights up to %i, reports a strategy that stops the only pod as: %s', (weight, severity) => {
    const steps = [{ weight }] as never;

    expect(
      runStrategyCheck(buildRollingDeployment(1, 1, 1), { plan: { capabilities: POD_SPLIT_CAPABILITIES, steps } }),
    ).toMatchObject([{ severity }]);
  });

  test.each([
    ['25% of one pod, which rounds down to 0', buildRollingDeployment('25%', '25%', 1)],
    ['all but one', buildRollingDeployment(2, 0, 3)],
    ['the defaults', buildHealthyDeployment({ replicas: 1, spec: { strategy: {} } })],
  ])('accepts a rolling update that keeps a pod available: %s', (_, stable) => {
    expect(runStrategyCheck(stable)).toEqual([]);
  });
});

describe('the time that pods have to become available', () => {
  test('rejects a minReadySeconds that uses all of `ready-timeout`, and offers no `allow`', () => {
    const [finding] = runStrategyCheck(buildDeploymentWithSpec({ minReadySeconds: 60, progressDeadlineSeconds: 600 }));

    expect(finding).toMatchObject({ severity: 'error', code: 'unsafe-strategy' });
    expect(finding).toMatchObject(buildRuleMatcher('min-ready-exceeds-timeout', '1m', '1m'));
    expect(finding?.allow).toBeUndefined();
  });

  test('reports a minReadySeconds of more than half of `ready-timeout`', () => {
    expect(runStrategyCheck(buildDeploymentWithSpec({ minReadySeconds: 40 }))[0]).toMatchObject(
      buildRuleMatcher('min-ready-near-timeout', '20s'),
    );
    expect(runStrategyCheck(buildDeploymentWithSpec({ minReadySeconds: 30 }))).toEqual([]);
  });

  test('reports a progressDeadlineSeconds that is shorter than `ready-timeout`', () => {
    expect(runStrategyCheck(buildDeploymentWithSpec({ progressDeadlineSeconds: 45 }))).toMatchObject([
      buildRuleMatcher('progress-deadline-short', '45s'),
    ]);
    expect(runStrategyCheck(buildDeploymentWithSpec({ progressDeadlineSeconds: 60 }))).toEqual([]);
  });

  test('accepts the default progress deadline with a long `ready-timeout` and `until: promotion`', () => {
    const buildSpecWithUntil = (until: Until | null) => ({
      readyTimeoutMs: 900_000,
      policy: { until } as RolloutPolicy,
    });
    const spec = buildSpecWithUntil({ kind: 'promotion' });

    expect(runStrategyCheck(buildDeploymentWithSpec({ progressDeadlineSeconds: 600 }), { spec })).toEqual([]);
    expect(runStrategyCheck(buildDeploymentWithSpec({ progressDeadlineSeconds: 120 }), { spec })).toHaveLength(1);
    expect(
      runStrategyCheck(buildDeploymentWithSpec({ progressDeadlineSeconds: 600 }), { spec: buildSpecWithUntil(null) }),
    ).toHaveLength(1);
  });
});

test('warns about `revisionHistoryLimit: 0`, because a rollback needs an earlier revision', () => {
  expect(runStrategyCheck(buildDeploymentWithSpec({ revisionHistoryLimit: 0 }))).toMatchObject([
    { rule: 'revision-history-zero', severity: 'warning', code: 'unsafe-strategy' },
  ]);
  expect(runStrategyCheck(buildDeploymentWithSpec({ revisionHistoryLimit: 1 }))).toEqual([]);
});

describe('`allow: Recreate` on each router', () => {
  const buildPlanForRouter = (name: string) => ({
    capabilities: routers.find((router) => router.name === name)?.capabilities ?? POD_SPLIT_CAPABILITIES,
  });
  const SPEC_ALLOWING_RECREATE = { clusterOptions: { ...buildTestSpec().clusterOptions, allow: ['Recreate'] } };

  test('offers `allow: Recreate` on every router except nginx, replicas and Traefik', () => {
    const offersAllow = (name: string): boolean =>
      runStrategyCheck(RECREATE_DEPLOYMENT, { plan: buildPlanForRouter(name) })[0]?.allow === 'Recreate';

    expect(routers.flatMap(({ name }) => (offersAllow(name) ? [] : [name])).sort()).toEqual([
      'nginx',
      'replicas',
      'traefik',
    ]);
  });

  test('accepts an explicit `allow: Recreate` on Traefik, and mentions allowEmptyServices', () => {
    expect(
      runStrategyCheck(RECREATE_DEPLOYMENT, { plan: buildPlanForRouter('traefik'), spec: SPEC_ALLOWING_RECREATE }),
    ).toMatchObject([{ ...buildRuleMatcher('strategy-recreate', 'allowEmptyServices'), allow: 'Recreate' }]);
  });

  test.each([
    ['traefik', 'Recreate'],
    ['nginx-ingress-controller', undefined],
  ])('for Recreate on an Ingress whose status is written by %s, the `allow` value is %s', (manager, allow) => {
    const ref = {
      apiVersion: 'networking.k8s.io/v1',
      kind: 'Ingress',
      plural: 'ingresses',
      namespace: 'shop',
      name: 'web',
    };
    const managedFields = [{ manager, operation: 'Update', fieldsV1: { 'f:status': { 'f:loadBalancer': {} } } }];
    const ingress = { apiVersion: ref.apiVersion, kind: ref.kind, metadata: { name: 'web', managedFields } };
    const cache = new ObjectCache({ objects: new Map([[toCacheKey(ref), ingress]]), lists: new Map() });
    const capabilities =
      nginxRouter.narrowCapabilities?.(nginxRouter.capabilities, cache, {
        ...buildThreeStepPlan().target,
        routes: [ref],
      }) ?? POD_SPLIT_CAPABILITIES;

    expect(
      runStrategyCheck(RECREATE_DEPLOYMENT, { plan: { capabilities }, spec: SPEC_ALLOWING_RECREATE })[0]?.allow,
    ).toBe(allow);
  });
});
