import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { createFencingGuard } from '../../../src/kube/objects/fencing-tokens.ts';
import { type KubeObject, toCacheKey } from '../../../src/kube/objects/objects.ts';
import { toWeightOnlyTraffic } from '../../../src/model/traffic.ts';
import type { TrafficRouter } from '../../../src/ports/traffic-router.ts';
import { albRouter } from '../../../src/routers/alb/alb.ts';
import { skipperRouter } from '../../../src/routers/skipper/skipper.ts';
import type { Json } from '../../../src/util/units.ts';
import { seenOf, worldOf } from '../../conformance/world.ts';
import { annotated, ingressOf, ingressRef, pathTo } from './ingresses.ts';
import { targetOf } from './routes.ts';

// Weights that are the text of an annotation, which anybody may have written.

const guard = createFencingGuard('shop', 'checkout', 'token-1', 'r-1');
const MARKS = { [guard.holder.key]: guard.holder.value, [guard.wayBack.key]: guard.wayBack.value };
const target = targetOf([ingressRef()]);

const action = (text: string): KubeObject => {
  const use = {
    path: '/',
    pathType: 'Prefix',
    backend: { service: { name: 'pay', port: { name: 'use-annotation' } } },
  };
  return annotated(ingressOf([{ paths: [use] }]), { ...MARKS, 'alb.ingress.kubernetes.io/actions.pay': text });
};
const weights = (text: string): KubeObject =>
  annotated(ingressOf([{ paths: [pathTo('checkout'), pathTo('checkout-canary')] }]), {
    ...MARKS,
    'zalando.org/backend-weights': text,
  });
const groups = (list: string): string => `{"type":"forward","forwardConfig":{"targetGroups":${list}}}`;
const group = (weight: string, more = ''): string =>
  `{"serviceName":"checkout","servicePort":80,"weight":${weight}${more}}`;

/** Calls everything; the text of whatever it says and would write. */
const said = (router: TrafficRouter, object: KubeObject, saved?: Json): string => {
  const seen = seenOf(worldOf([{ ref: ingressRef(), object }]), router.reads(target));
  const original = saved ?? router.original(seen, target);
  return JSON.stringify([
    router.check(seen, target),
    router.check(seen, target, original),
    router.candidates([object], { namespace: 'shop', name: 'checkout' }),
    router.current(seen, target, original),
    [0, 500, 10_000].map((weight) => router.plan(seen, target, toWeightOnlyTraffic(weight), guard, original)),
    router.planRollback(seen, target, guard, original),
    router.planDeferredRollback(seen, target, guard),
    router.restore(seen, target, original, guard),
    router.listUnreadableRoutes?.(seen, target),
    router.verify(seen, target, toWeightOnlyTraffic(500), original),
    router.fields(seen, target),
  ]);
};

const BAD_WEIGHTS = ['"5"', '-1', '1e308', '1e999', '0.5', '[]', '{}', 'true', '9007199254740993', '"__proto__"'];

describe('hostile text', () => {
  test.each(BAD_WEIGHTS)('a weight of %s is refused, and nothing is written over it', (weight) => {
    for (const [router, object] of [
      [albRouter, action(groups(`[${group(weight)}]`))],
      [skipperRouter, weights(`{"checkout":${weight},"checkout-canary":1}`)],
    ] as const) {
      const seen = seenOf(worldOf([{ ref: ingressRef(), object }]), router.reads(target));

      expect(router.check(seen, target)).toMatchObject([{ severity: 'error', code: 'route-unsupported' }]);
      expect(router.plan(seen, target, toWeightOnlyTraffic(500), guard, router.original(seen, target)).ok).toBe(false);
      expect(router.planRollback(seen, target, guard, {})).toEqual([]);
    }
  });

  test.each([
    ['nothing', ''],
    ['no JSON', '{"checkout": 1,}'],
    ['null', 'null'],
    ['a list', '[1]'],
    ['a number', '1e308'],
    ['too deep', `{"a":${'['.repeat(30_000)}${']'.repeat(30_000)}}`],
    ['deep objects', `${'{"a":'.repeat(9_000)}1${'}'.repeat(9_000)}`],
    ['too long', `{"checkout":1,"a":"${'x'.repeat(200_000)}"}`],
  ])('%s is refused in few words', (_name, text) => {
    for (const [router, object] of [
      [albRouter, action(text)],
      [skipperRouter, weights(text)],
    ] as const)
      expect(said(router, object).length).toBeLessThan(20_000);
  });

  test('names of prototypes are names like any', () => {
    for (const name of ['__proto__', 'constructor', 'toString', 'hasOwnProperty']) {
      const inList = action(groups(`[${group('1', `,"${name}":{"weight":7}`)}]`));
      const inMap = weights(`{"checkout":1,"checkout-canary":0,"${name}":{"polluted":1}}`);

      expect(said(albRouter, inList)).toContain(`\\"${name}\\"`);
      expect(said(skipperRouter, inMap)).toContain(`\\"${name}\\"`);
    }
    expect(Object(Object.prototype).polluted).toBeUndefined();
    expect(Object(Object.prototype).weight).toBeUndefined();
  });

  test('no method throws', () => {
    const part = fc.oneof(
      fc.json({ maxDepth: 6 }),
      fc.constantFrom(...BAD_WEIGHTS, '{"checkout":1,"checkout":2}', groups('[{}]'), groups('null'), groups('[[]]')),
      fc.string(),
    );
    fc.assert(
      fc.property(part, part, (one, other) => {
        for (const text of [
          one,
          `{"checkout":${one},"checkout-canary":${other}}`,
          groups(`[${group(one)},${other}]`),
        ]) {
          said(albRouter, action(text));
          said(skipperRouter, weights(text));
        }
      }),
      { seed: 20_261_122, numRuns: 200 },
    );
  });

  test('no method throws at a state that somebody wrote', () => {
    const key = toCacheKey(ingressRef());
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
    const listed = fc.array(fc.oneof(record, fc.jsonValue()), { maxLength: 3 }).map((list) => ({ [key]: list }));
    fc.assert(
      fc.property(fc.oneof(listed, fc.jsonValue()), (state) => {
        const saved: Json = JSON.parse(JSON.stringify(state));
        said(albRouter, action(groups(`[${group('1')}]`)), saved);
        said(skipperRouter, weights('{"checkout":1,"checkout-canary":1}'), saved);
      }),
      { seed: 20_261_122, numRuns: 300 },
    );
  });
});
