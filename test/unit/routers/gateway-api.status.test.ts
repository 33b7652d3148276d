import { describe, expect, test } from 'vitest';
import { type KubeObject, toCacheKey } from '../../../src/kube/objects/objects.ts';
import { toWeightOnlyTraffic } from '../../../src/model/traffic.ts';
import { gatewayApiRouter } from '../../../src/routers/gateway-api/gateway-api.ts';
import { lineOf } from '../../conformance/router-fixture.ts';
import { read, ref, set, simple, target, worldOfRules } from './claimed-route.ts';
import { accepted, grpcRoute, httpRoute, mapRoutes, routeOf, routesWorld, targetOf } from './routes.ts';

describe('what the gateways say', () => {
  const start = worldOfRules(simple);
  const original = gatewayApiRouter.original(read(start), target);
  const written = set(start, 1000, original);
  const verify = (edit: (route: KubeObject) => KubeObject) =>
    gatewayApiRouter.verify(read(mapRoutes(written, edit)), target, toWeightOnlyTraffic(1000), original);
  type Parent = { parentRef: object; controllerName: string; conditions: Record<string, unknown>[] };
  const parents = (edit: (parents: Parent[]) => Parent[]) => (route: KubeObject) => {
    const done = accepted(route);
    const { parents: list } = done['status'] as { parents: Parent[] };
    return { ...done, status: { parents: edit(structuredClone(list)) } };
  };

  test('a controller that sets no observedGeneration is believed, and proves no more than that it was written', () => {
    const linkerd = parents((list) =>
      list.map((one) => ({ ...one, conditions: one.conditions.map(({ observedGeneration: _none, ...rest }) => rest) })),
    );

    expect(verify(linkerd)).toEqual({ kind: 'reached', rung: 'V0' });
  });

  test.each([
    [
      'a parent without a status',
      parents(() => []),
      /Gateway infra\/gateway to report a status for HTTPRoute shop\/checkout/,
    ],
    [
      'backends that are not resolved',
      (route: KubeObject) => accepted(route, { ResolvedRefs: 'False' }),
      /to resolve the backends of .* \(ResolvedRefs: ResolvedRefs is False\)/,
    ],
    [
      'rules that are left out',
      (route: KubeObject) => accepted(route, { PartiallyInvalid: 'True' }),
      /to accept all rules/,
    ],
    ['a verdict that is not made', (route: KubeObject) => accepted(route, { Accepted: 'Unknown' }), /to accept/],
    [
      'a status of another parent only',
      parents((list) => list.map((one) => ({ ...one, parentRef: { name: 'other' } }))),
      /to report a status/,
    ],
  ])('%s is waited for', (_name, edit, text) => {
    expect(verify(edit)).toMatchObject({ kind: 'pending', waitingFor: expect.stringMatching(text) });
  });

  test('a controller that has read the weights and misses a backend says so', () => {
    expect(verify((route) => accepted(route, { ResolvedRefs: 'False' }))).toMatchObject({ taken: true });
    expect(verify((route) => accepted(route, { Accepted: 'Unknown' }))).not.toHaveProperty('taken');
  });

  test('a controller that misses a backend is not covered by another that proves no more than the writing', () => {
    const mixed = parents((list) => [
      ...list.map((one) => ({
        ...one,
        conditions: one.conditions.map(({ observedGeneration: _none, ...rest }) => rest),
      })),
      ...list.map((one) => ({
        ...one,
        conditions: one.conditions.map((condition) =>
          condition['type'] === 'ResolvedRefs' ? { ...condition, status: 'False' } : condition,
        ),
      })),
    ]);

    expect(verify(mixed)).toMatchObject({ kind: 'pending', taken: true });
  });

  test('an old refusal is waited out, and a refusal by one of two controllers counts', () => {
    const old = parents((list) =>
      list.map((one) => ({ ...one, conditions: [{ type: 'Accepted', status: 'False', observedGeneration: 3 }] })),
    );
    const second = parents((list) => [
      ...list,
      ...list.map((one) => ({
        ...one,
        conditions: [{ type: 'Accepted', status: 'False', reason: 'NotAllowed', observedGeneration: 4 }],
      })),
    ]);

    expect(verify(old).kind).toBe('pending');
    expect(verify(second)).toEqual({
      kind: 'refused',
      code: 'route-not-accepted',
      reason: 'Gateway infra/gateway rejected HTTPRoute shop/checkout: NotAllowed',
    });
  });

  test('a backend that is not known yet refuses a start, and not a rollout under way', () => {
    const unresolved = (world: typeof start) =>
      gatewayApiRouter
        .check(read(mapRoutes(world, (route) => accepted(route, { ResolvedRefs: 'False' }))), target, original)
        .map(({ code }) => code);

    expect(unresolved(routesWorld({ ref, object: routeOf(ref, simple) }))).toEqual(['route-not-accepted']);
    expect(unresolved(written)).toEqual([]);
  });

  test('rules that are left out refuse a start: no weight could ever be confirmed', () => {
    const start = mapRoutes(routesWorld({ ref, object: routeOf(ref, simple) }), (route) =>
      accepted(route, { PartiallyInvalid: 'True' }),
    );

    expect(gatewayApiRouter.check(read(start), target)).toMatchObject([
      {
        severity: 'error',
        code: 'route-not-accepted',
        rule: 'route-not-accepted',
        message: expect.stringMatching(/HTTPRoute shop\/checkout.*PartiallyInvalid/),
      },
    ]);
  });

  test('a long message of a controller is cut', () => {
    const long = parents((list) =>
      list.map((one) => ({
        ...one,
        conditions: [{ type: 'Accepted', status: 'False', message: 'x'.repeat(5000), observedGeneration: 4 }],
      })),
    );

    const verdict = verify(long);

    expect(verdict.kind === 'refused' && verdict.reason.length < 300).toBe(true);
  });

  test('the settle time is that of the slowest implementation, and a careful one where none is known', () => {
    const settle = (...names: string[]) =>
      gatewayApiRouter.settleMs?.(
        read(
          mapRoutes(
            start,
            parents((list) => names.flatMap((controllerName) => list.map((one) => ({ ...one, controllerName })))),
          ),
        ),
        target,
      );

    expect(settle('traefik.io/gateway-controller')).toBe(2000);
    expect(settle('istio.io/gateway-controller', 'networking.gke.io/gateway')).toBe(120_000);
    expect(settle('linkerd.io/policy-controller')).toBe(10_000);
    expect(settle('io.cilium/gateway-controller', 'linkerd.io/policy-controller')).toBe(15_000);
    expect(settle('unheard.of/controller', 'constructor')).toBe(5000);
    expect(settle()).toBe(5000);
  });
});

describe('finding routes', () => {
  const service = { namespace: 'shop', name: 'checkout' };
  const found = (...objects: readonly KubeObject[]) => gatewayApiRouter.candidates(objects, service).map(toCacheKey);

  test('finds every route with a rule that leads to the Service', () => {
    const grpc = grpcRoute('rpc');

    expect(
      found(
        routeOf(ref, simple),
        routeOf(grpc, [
          { backendRefs: [{ name: 'other' }] },
          { backendRefs: [{ group: '', kind: 'Service', name: 'checkout', namespace: 'shop' }] },
        ]),
        routeOf(httpRoute('elsewhere'), [{ backendRefs: [{ name: 'checkout', namespace: 'other' }] }]),
        routeOf(httpRoute('import'), [
          { backendRefs: [{ group: 'multicluster.x-k8s.io', kind: 'ServiceImport', name: 'checkout' }] },
        ]),
        routeOf(httpRoute('none'), [{}]),
        { ...routeOf(httpRoute('foreign-group'), simple), apiVersion: 'example.com/v1' },
      ),
    ).toEqual([toCacheKey(ref), toCacheKey(grpc)]);
  });

  test('warns of sessions that outlive weight 0, of grants, and of multiplied weights', () => {
    const far = { ...ref, namespace: 'edge' };
    const object = routeOf(far, [
      { sessionPersistence: {}, backendRefs: [{ name: 'checkout', namespace: 'shop' }, { name: 'b' }] },
    ]);
    const to = targetOf([far]);

    const findings = gatewayApiRouter.check(read(routesWorld({ ref: far, object }), to), to);

    expect(findings.map(lineOf)).toEqual([
      expect.stringMatching(
        /warning route-version-affinity .*HTTPRoute edge\/checkout.*spec\.rules\[0\].*sessionPersistence.*0/,
      ),
      expect.stringMatching(/warning route-weights-scaled .*HTTPRoute edge\/checkout.*spec\.rules\[0\].*1000/),
    ]);
  });

  test('names the fields that it will write', () => {
    const world = worldOfRules([...simple, { backendRefs: [{ name: 'checkout' }, { name: 'b' }] }]);

    expect(gatewayApiRouter.fields(read(world), target)).toEqual({
      [toCacheKey(ref)]: [
        'spec.rules[0].backendRefs[checkout-canary]',
        'spec.rules[0].backendRefs[checkout].weight',
        'spec.rules[1].backendRefs[checkout-canary]',
        'spec.rules[1].backendRefs[].weight',
      ],
    });
  });
});
