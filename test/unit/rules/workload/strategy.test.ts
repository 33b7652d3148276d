import { describe, expect, test } from 'vitest';
import { toCacheKey } from '../../../../src/kube/objects/objects.ts';
import type { RolloutPolicy, Until } from '../../../../src/model/spec.ts';
import { routers } from '../../../../src/routers/index.ts';
import { nginxRouter } from '../../../../src/routers/nginx/nginx.ts';
import { strategyCheck } from '../../../../src/rules/workload/strategy.ts';
import { aSpec } from '../../../fakes/spec.ts';
import { aPlan, PODS } from '../../rollout/plan.ts';
import { deployment, ofRule } from '../../workloads/deployment/world.ts';
import { type Around, findAround, marksOf } from '../around.ts';

const found = (stable: ReturnType<typeof deployment>, around: Around = {}) =>
  findAround(strategyCheck, { stable, spec: { readyTimeoutMs: 60_000 }, ...around });

const rolling = (maxUnavailable: unknown, maxSurge: unknown, replicas: number) =>
  deployment({ replicas, spec: { strategy: { type: 'RollingUpdate', rollingUpdate: { maxUnavailable, maxSurge } } } });

const RECREATE = deployment({ spec: { strategy: { type: 'Recreate' } } });
const seconds = (spec: Record<string, unknown>) => deployment({ spec });

describe('the strategy of stable', () => {
  test.each([
    ['Recreate', RECREATE, 'Recreate'],
    ['all pods at once', rolling('100%', 1, 3), 'maxUnavailable'],
    ['a number as large as the replicas', rolling(3, 1, 3), 'maxUnavailable'],
    ['the only pod, because nothing may surge', rolling('25%', 0, 1), 'maxUnavailable'],
  ])('is refused when it takes %s, and may be allowed while the canary has all traffic', (_, stable, name) => {
    const rule = name === 'Recreate' ? 'strategy-recreate' : 'strategy-max-unavailable';

    expect(found(stable)).toMatchObject([{ rule, severity: 'error', code: 'unsafe-strategy', allow: name }]);
  });

  test.each([
    ['the router cannot give the canary all traffic', { abilities: PODS }],
    ['stable is updated at the last weight', { promoteAt: 'last-step' }],
  ] as const)('may not be allowed where %s', (_, plan) => {
    for (const stable of [RECREATE, rolling('100%', 0, 3)]) {
      const [finding] = found(stable, { plan });

      expect(finding).toMatchObject({ severity: 'error', code: 'unsafe-strategy' });
      expect(finding?.allow).toBeUndefined();
    }
  });

  test.each([
    [4_990, 'error'],
    [5_000, 'warning'],
  ])('may take every pod only where the canary has as many: at a last weight of %i, %s', (weight, severity) => {
    const steps = [{ weight }] as never;

    expect(found(rolling(1, 1, 1), { plan: { abilities: PODS, steps } })).toMatchObject([{ severity }]);
  });

  test.each([
    ['a quarter of one, rounded down', rolling('25%', '25%', 1)],
    ['all but one', rolling(2, 0, 3)],
    ['the defaults', deployment({ replicas: 1, spec: { strategy: {} } })],
  ])('is accepted when it takes %s', (_, stable) => {
    expect(found(stable)).toEqual([]);
  });
});

describe('the time that pods have to become available', () => {
  test('is refused where minReadySeconds takes all of it', () => {
    const [finding] = found(seconds({ minReadySeconds: 60, progressDeadlineSeconds: 600 }));

    expect(finding).toMatchObject({ severity: 'error', code: 'unsafe-strategy' });
    expect(finding).toMatchObject(ofRule('min-ready-exceeds-timeout', '1m', '1m'));
    expect(finding?.allow).toBeUndefined();
  });

  test('is warned of where minReadySeconds takes more than half of it', () => {
    expect(found(seconds({ minReadySeconds: 40 }))[0]).toMatchObject(ofRule('min-ready-near-timeout', '20s'));
    expect(found(seconds({ minReadySeconds: 30 }))).toEqual([]);
  });

  test('is the shorter of progressDeadlineSeconds and `ready-timeout`, and that is told', () => {
    expect(found(seconds({ progressDeadlineSeconds: 45 }))).toMatchObject([ofRule('progress-deadline-short', '45s')]);
    expect(found(seconds({ progressDeadlineSeconds: 60 }))).toEqual([]);
  });

  test('is not told of the usual deadline where a long `ready-timeout` is for somebody else to update stable', () => {
    const ending = (until: Until | null) => ({ readyTimeoutMs: 900_000, conduct: { until } as RolloutPolicy });
    const spec = ending({ kind: 'promotion' });

    expect(found(seconds({ progressDeadlineSeconds: 600 }), { spec })).toEqual([]);
    expect(found(seconds({ progressDeadlineSeconds: 120 }), { spec })).toHaveLength(1);
    expect(found(seconds({ progressDeadlineSeconds: 600 }), { spec: ending(null) })).toHaveLength(1);
  });
});

test('a history of no earlier version is told, since a rollback needs one', () => {
  expect(marksOf(found(seconds({ revisionHistoryLimit: 0 })))).toEqual(['warning unsafe-strategy']);
  expect(found(seconds({ revisionHistoryLimit: 1 }))).toEqual([]);
});

describe('`allow: Recreate` on each router', () => {
  const planOn = (name: string) => ({ abilities: routers.find((router) => router.name === name)?.abilities ?? PODS });
  const ALLOWED = { surroundings: { ...aSpec().surroundings, allow: ['Recreate'] } };

  test('is offered wherever the canary serves alone', () => {
    const offers = (name: string): boolean => found(RECREATE, { plan: planOn(name) })[0]?.allow === 'Recreate';

    expect(routers.flatMap(({ name }) => (offers(name) ? [] : [name])).sort()).toEqual([
      'nginx',
      'replicas',
      'traefik',
    ]);
  });

  test('is accepted on Traefik, with the setting that it depends on', () => {
    expect(found(RECREATE, { plan: planOn('traefik'), spec: ALLOWED })).toMatchObject([
      { ...ofRule('strategy-recreate', 'allowEmptyServices'), allow: 'Recreate' },
    ]);
  });

  test.each([
    ['traefik', 'Recreate'],
    ['nginx-ingress-controller', undefined],
  ])('on an Ingress whose status is written by %s is %s', (manager, allow) => {
    const ref = {
      apiVersion: 'networking.k8s.io/v1',
      kind: 'Ingress',
      plural: 'ingresses',
      namespace: 'shop',
      name: 'web',
    };
    const managedFields = [{ manager, operation: 'Update', fieldsV1: { 'f:status': { 'f:loadBalancer': {} } } }];
    const ingress = { apiVersion: ref.apiVersion, kind: ref.kind, metadata: { name: 'web', managedFields } };
    const cache = { objects: new Map([[toCacheKey(ref), ingress]]), lists: new Map() };
    const abilities =
      nginxRouter.narrowAbilities?.(nginxRouter.abilities, cache, { ...aPlan().target, routes: [ref] }) ?? PODS;

    expect(found(RECREATE, { plan: { abilities }, spec: ALLOWED })[0]?.allow).toBe(allow);
  });
});
