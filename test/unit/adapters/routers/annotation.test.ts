import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { albRouter } from '../../../../src/adapters/routers/alb/alb.ts';
import { skipperRouter } from '../../../../src/adapters/routers/skipper/skipper.ts';
import { createFencingGuard } from '../../../../src/base/kube/fencing-tokens.ts';
import type { KubeObject } from '../../../../src/base/kube/objects.ts';
import { toCacheKey } from '../../../../src/base/kube/refs.ts';
import { toTrafficSplit } from '../../../../src/base/model/traffic.ts';
import type { TrafficRouter } from '../../../../src/base/ports/traffic-router.ts';
import type { Json } from '../../../../src/base/util/units.ts';
import { createClusterSnapshot, readSnapshotIntoCache } from '../../../conformance/world.ts';
import { buildIngressPath, buildIngressRef, buildIngressWithRules, withIngressAnnotations } from './ingresses.ts';
import { buildRouterTarget } from './routes.ts';

// Tests the routers that keep weights in an annotation, whose text the API server does not validate.

const guard = createFencingGuard('shop', 'checkout', 'token-1', 'r-1');
const FENCING_TOKENS = { [guard.holder.key]: guard.holder.value, [guard.rollbackToken.key]: guard.rollbackToken.value };
const target = buildRouterTarget([buildIngressRef()]);

const buildAlbIngress = (text: string): KubeObject => {
  const path = {
    path: '/',
    pathType: 'Prefix',
    backend: { service: { name: 'pay', port: { name: 'use-annotation' } } },
  };
  return withIngressAnnotations(buildIngressWithRules([{ paths: [path] }]), {
    ...FENCING_TOKENS,
    'alb.ingress.kubernetes.io/actions.pay': text,
  });
};
const buildSkipperIngress = (text: string): KubeObject =>
  withIngressAnnotations(
    buildIngressWithRules([{ paths: [buildIngressPath('checkout'), buildIngressPath('checkout-canary')] }]),
    {
      ...FENCING_TOKENS,
      'zalando.org/backend-weights': text,
    },
  );
const buildActionJson = (list: string): string => `{"type":"forward","forwardConfig":{"targetGroups":${list}}}`;
const buildTargetGroupJson = (weight: string, extraFields = ''): string =>
  `{"serviceName":"checkout","servicePort":80,"weight":${weight}${extraFields}}`;

/** Calls the router's methods on the object, and returns all findings and planned writes as JSON. */
const runRouterMethods = (router: TrafficRouter, object: KubeObject, saved?: Json): string => {
  const cache = readSnapshotIntoCache(
    createClusterSnapshot([{ ref: buildIngressRef(), object }]),
    router.listReads(target),
  );
  const original = saved ?? router.recordOriginal(cache, target);
  return JSON.stringify([
    router.check(cache, target),
    router.check(cache, target, original),
    router.selectRoutes([object], { namespace: 'shop', name: 'checkout' }),
    router.readTraffic(cache, target, original),
    [0, 500, 10_000].map((weight) => router.planTraffic(cache, target, toTrafficSplit(weight), guard, original)),
    router.planRollback(cache, target, guard, original),
    router.planDeferredRollback(cache, target, guard),
    router.restore(cache, target, original, guard),
    router.listUnreadableRoutes?.(cache, target),
    router.verify(cache, target, toTrafficSplit(500), original),
    router.listWrittenFields(cache, target),
  ]);
};

const BAD_WEIGHTS = ['"5"', '-1', '1e308', '1e999', '0.5', '[]', '{}', 'true', '9007199254740993', '"__proto__"'];

describe('malformed weight annotations of ALB and Skipper', () => {
  test.each(BAD_WEIGHTS)('rejects the weight %s, and does not overwrite the annotation', (weight) => {
    for (const [router, object] of [
      [albRouter, buildAlbIngress(buildActionJson(`[${buildTargetGroupJson(weight)}]`))],
      [skipperRouter, buildSkipperIngress(`{"checkout":${weight},"checkout-canary":1}`)],
    ] as const) {
      const cache = readSnapshotIntoCache(
        createClusterSnapshot([{ ref: buildIngressRef(), object }]),
        router.listReads(target),
      );

      expect(router.check(cache, target)).toMatchObject([{ severity: 'error', code: 'route-unsupported' }]);
      expect(
        router.planTraffic(cache, target, toTrafficSplit(500), guard, router.recordOriginal(cache, target)).ok,
      ).toBe(false);
      expect(router.planRollback(cache, target, guard, {})).toEqual([]);
    }
  });

  test.each([
    ['an empty string', ''],
    ['invalid JSON', '{"checkout": 1,}'],
    ['null', 'null'],
    ['a list', '[1]'],
    ['a number', '1e308'],
    ['too deep', `{"a":${'['.repeat(30_000)}${']'.repeat(30_000)}}`],
    ['deep objects', `${'{"a":'.repeat(9_000)}1${'}'.repeat(9_000)}`],
    ['too long', `{"checkout":1,"a":"${'x'.repeat(200_000)}"}`],
  ])('keeps the output under 20,000 characters for a malformed annotation: %s', (_name, text) => {
    for (const [router, object] of [
      [albRouter, buildAlbIngress(text)],
      [skipperRouter, buildSkipperIngress(text)],
    ] as const)
      expect(runRouterMethods(router, object).length).toBeLessThan(20_000);
  });

  test('treats keys such as `__proto__` as ordinary keys, without prototype pollution', () => {
    for (const name of ['__proto__', 'constructor', 'toString', 'hasOwnProperty']) {
      const inList = buildAlbIngress(buildActionJson(`[${buildTargetGroupJson('1', `,"${name}":{"weight":7}`)}]`));
      const inMap = buildSkipperIngress(`{"checkout":1,"checkout-canary":0,"${name}":{"polluted":1}}`);

      expect(runRouterMethods(albRouter, inList)).toContain(`\\"${name}\\"`);
      expect(runRouterMethods(skipperRouter, inMap)).toContain(`\\"${name}\\"`);
    }
    expect(Object(Object.prototype).polluted).toBeUndefined();
    expect(Object(Object.prototype).weight).toBeUndefined();
  });

  test('no router method throws on random annotation text', async () => {
    const fragmentArbitrary = fc.oneof(
      fc.json({ maxDepth: 6 }),
      fc.constantFrom(
        ...BAD_WEIGHTS,
        '{"checkout":1,"checkout":2}',
        buildActionJson('[{}]'),
        buildActionJson('null'),
        buildActionJson('[[]]'),
      ),
      fc.string(),
    );
    await fc.assert(
      fc.property(fragmentArbitrary, fragmentArbitrary, (first, second) => {
        for (const text of [
          first,
          `{"checkout":${first},"checkout-canary":${second}}`,
          buildActionJson(`[${buildTargetGroupJson(first)},${second}]`),
        ]) {
          runRouterMethods(albRouter, buildAlbIngress(text));
          runRouterMethods(skipperRouter, buildSkipperIngress(text));
        }
      }),
      { seed: 20_261_122, numRuns: 200 },
    );
  });

  test('no router method throws on a random saved state', async () => {
    const key = toCacheKey(buildIngressRef());
    const member = fc.constantFrom(
      'index',
      'text',
      'signature',
      'factor',
      'stable',
      'foreign',
      'form',
      'key',
      'counts',
    );
    const record = fc.dictionary(member, fc.oneof(fc.jsonValue(), fc.integer(), fc.constant(0), fc.constant(null)));
    const stateArbitrary = fc
      .array(fc.oneof(record, fc.jsonValue()), { maxLength: 3 })
      .map((list) => ({ [key]: list }));
    await fc.assert(
      fc.property(fc.oneof(stateArbitrary, fc.jsonValue()), (state) => {
        const saved: Json = JSON.parse(JSON.stringify(state));
        runRouterMethods(albRouter, buildAlbIngress(buildActionJson(`[${buildTargetGroupJson('1')}]`)), saved);
        runRouterMethods(skipperRouter, buildSkipperIngress('{"checkout":1,"checkout-canary":1}'), saved);
      }),
      { seed: 20_261_122, numRuns: 300 },
    );
  });
});
