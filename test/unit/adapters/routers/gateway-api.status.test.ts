import { describe, expect, test } from 'vitest';
import { gatewayApiRouter } from '../../../../src/adapters/routers/gateway-api/gateway-api.ts';
import type { KubeObject } from '../../../../src/base/kube/objects.ts';
import { toCacheKey } from '../../../../src/base/kube/refs.ts';
import { toTrafficSplit } from '../../../../src/base/model/traffic.ts';
import { formatRouteFindingLine } from '../../../conformance/router-fixture.ts';
import {
  buildClaimedRouteSnapshot,
  checkoutRouteRef,
  gatewayTarget,
  readGatewayCache,
  SINGLE_BACKEND_RULES,
  setGatewayWeight,
} from './claimed-route.ts';
import {
  buildAcceptedRoutesSnapshot,
  buildGatewayRoute,
  buildGrpcRouteRef,
  buildHttpRouteRef,
  buildRouterTarget,
  mapGatewayRoutes,
  withAcceptedParents,
} from './routes.ts';

describe("weight verification by an HTTPRoute's parent statuses", () => {
  const start = buildClaimedRouteSnapshot(SINGLE_BACKEND_RULES);
  const original = gatewayApiRouter.recordOriginal(readGatewayCache(start), gatewayTarget);
  const written = setGatewayWeight(start, 1000, original);
  const verify = (edit: (route: KubeObject) => KubeObject) =>
    gatewayApiRouter.verify(
      readGatewayCache(mapGatewayRoutes(written, edit)),
      gatewayTarget,
      toTrafficSplit(1000),
      original,
    );
  type Parent = { parentRef: object; controllerName: string; conditions: Record<string, unknown>[] };
  const editParents = (edit: (editParents: Parent[]) => Parent[]) => (route: KubeObject) => {
    const acceptedRoute = withAcceptedParents(route);
    const { parents: list } = acceptedRoute['status'] as { parents: Parent[] };
    return { ...acceptedRoute, status: { parents: edit(structuredClone(list)) } };
  };

  test('accepts a status without observedGeneration, but only at the level V0 (written)', () => {
    const linkerd = editParents((list) =>
      list.map((parent) => ({
        ...parent,
        conditions: parent.conditions.map(({ observedGeneration: _none, ...rest }) => rest),
      })),
    );

    expect(verify(linkerd)).toEqual({ kind: 'reached', level: 'V0' });
  });

  test.each([
    [
      'a parent without a status',
      editParents(() => []),
      /Gateway infra\/gateway to report a status for HTTPRoute shop\/checkout/,
    ],
    [
      'backends that are not resolved',
      (route: KubeObject) => withAcceptedParents(route, { ResolvedRefs: 'False' }),
      /to resolve the backends of .* \(ResolvedRefs: ResolvedRefs is False\)/,
    ],
    [
      'a PartiallyInvalid condition',
      (route: KubeObject) => withAcceptedParents(route, { PartiallyInvalid: 'True' }),
      /to accept all rules/,
    ],
    [
      'an Accepted condition that is Unknown',
      (route: KubeObject) => withAcceptedParents(route, { Accepted: 'Unknown' }),
      /to accept/,
    ],
    [
      'only another parent',
      editParents((list) => list.map((parent) => ({ ...parent, parentRef: { name: 'other' } }))),
      /to report a status/,
    ],
  ])("keeps waiting if the route's status shows %s", (_name, edit, text) => {
    expect(verify(edit)).toMatchObject({ kind: 'pending', waitingFor: expect.stringMatching(text) });
  });

  test('reports the weights as taken if the gateway accepted them but cannot resolve a backend', () => {
    expect(verify((route) => withAcceptedParents(route, { ResolvedRefs: 'False' }))).toMatchObject({
      areWeightsApplied: true,
    });
    expect(verify((route) => withAcceptedParents(route, { Accepted: 'Unknown' }))).not.toHaveProperty(
      'areWeightsApplied',
    );
  });

  test('keeps waiting for an unresolved backend even if another controller has reached V0', () => {
    const mixed = editParents((list) => [
      ...list.map((parent) => ({
        ...parent,
        conditions: parent.conditions.map(({ observedGeneration: _none, ...rest }) => rest),
      })),
      ...list.map((parent) => ({
        ...parent,
        conditions: parent.conditions.map((condition) =>
          condition['type'] === 'ResolvedRefs' ? { ...condition, status: 'False' } : condition,
        ),
      })),
    ]);

    expect(verify(mixed)).toMatchObject({ kind: 'pending', areWeightsApplied: true });
  });

  test('waits on a stale rejection, and reports a current rejection by either of two controllers', () => {
    const old = editParents((list) =>
      list.map((parent) => ({ ...parent, conditions: [{ type: 'Accepted', status: 'False', observedGeneration: 3 }] })),
    );
    const second = editParents((list) => [
      ...list,
      ...list.map((parent) => ({
        ...parent,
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

  test('an unresolved backend rejects a new rollout, but not one that has started', () => {
    const checkUnresolvedRoute = (snapshot: typeof start) =>
      gatewayApiRouter
        .check(
          readGatewayCache(
            mapGatewayRoutes(snapshot, (route) => withAcceptedParents(route, { ResolvedRefs: 'False' })),
          ),
          gatewayTarget,
          original,
        )
        .map(({ code }) => code);

    expect(
      checkUnresolvedRoute(
        buildAcceptedRoutesSnapshot({
          ref: checkoutRouteRef,
          object: buildGatewayRoute(checkoutRouteRef, SINGLE_BACKEND_RULES),
        }),
      ),
    ).toEqual(['route-not-accepted']);
    expect(checkUnresolvedRoute(written)).toEqual([]);
  });

  test('rejects a PartiallyInvalid route before the start, because no weight could be confirmed', () => {
    const start = mapGatewayRoutes(
      buildAcceptedRoutesSnapshot({
        ref: checkoutRouteRef,
        object: buildGatewayRoute(checkoutRouteRef, SINGLE_BACKEND_RULES),
      }),
      (route) => withAcceptedParents(route, { PartiallyInvalid: 'True' }),
    );

    expect(gatewayApiRouter.check(readGatewayCache(start), gatewayTarget)).toMatchObject([
      {
        severity: 'error',
        code: 'route-not-accepted',
        rule: 'route-not-accepted',
        message: expect.stringMatching(/HTTPRoute shop\/checkout.*PartiallyInvalid/),
      },
    ]);
  });

  test('truncates a long rejection message from the gateway controller', () => {
    const long = editParents((list) =>
      list.map((parent) => ({
        ...parent,
        conditions: [{ type: 'Accepted', status: 'False', message: 'x'.repeat(5000), observedGeneration: 4 }],
      })),
    );

    const verdict = verify(long);

    expect(verdict.kind === 'refused' && verdict.reason.length < 300).toBe(true);
  });

  test('uses the settle time of the slowest gateway, or 5s if none is known', () => {
    const getSettleMs = (...names: string[]) =>
      gatewayApiRouter.settleMs?.(
        readGatewayCache(
          mapGatewayRoutes(
            start,
            editParents((list) =>
              names.flatMap((controllerName) => list.map((parent) => ({ ...parent, controllerName }))),
            ),
          ),
        ),
        gatewayTarget,
      );

    expect(getSettleMs('traefik.io/gateway-controller')).toBe(2000);
    expect(getSettleMs('istio.io/gateway-controller', 'networking.gke.io/gateway')).toBe(120_000);
    expect(getSettleMs('linkerd.io/policy-controller')).toBe(10_000);
    expect(getSettleMs('io.cilium/gateway-controller', 'linkerd.io/policy-controller')).toBe(15_000);
    expect(getSettleMs('unheard.of/controller', 'constructor')).toBe(5000);
    expect(getSettleMs()).toBe(5000);
  });
});

describe('Gateway API route detection and findings', () => {
  const service = { namespace: 'shop', name: 'checkout' };
  const listCandidateKeys = (...objects: readonly KubeObject[]) =>
    gatewayApiRouter.selectRoutes(objects, service).map(toCacheKey);

  test('detects every route with a rule that routes to the Service', () => {
    const grpc = buildGrpcRouteRef('rpc');

    expect(
      listCandidateKeys(
        buildGatewayRoute(checkoutRouteRef, SINGLE_BACKEND_RULES),
        buildGatewayRoute(grpc, [
          { backendRefs: [{ name: 'other' }] },
          { backendRefs: [{ group: '', kind: 'Service', name: 'checkout', namespace: 'shop' }] },
        ]),
        buildGatewayRoute(buildHttpRouteRef('elsewhere'), [
          { backendRefs: [{ name: 'checkout', namespace: 'other' }] },
        ]),
        buildGatewayRoute(buildHttpRouteRef('import'), [
          { backendRefs: [{ group: 'multicluster.x-k8s.io', kind: 'ServiceImport', name: 'checkout' }] },
        ]),
        buildGatewayRoute(buildHttpRouteRef('none'), [{}]),
        {
          ...buildGatewayRoute(buildHttpRouteRef('foreign-group'), SINGLE_BACKEND_RULES),
          apiVersion: 'example.com/v1',
        },
      ),
    ).toEqual([toCacheKey(checkoutRouteRef), toCacheKey(grpc)]);
  });

  test('reports sessionPersistence and rescaled weights on a route in another namespace', () => {
    const edgeRef = { ...checkoutRouteRef, namespace: 'edge' };
    const object = buildGatewayRoute(edgeRef, [
      { sessionPersistence: {}, backendRefs: [{ name: 'checkout', namespace: 'shop' }, { name: 'b' }] },
    ]);
    const edgeTarget = buildRouterTarget([edgeRef]);

    const findings = gatewayApiRouter.check(
      readGatewayCache(buildAcceptedRoutesSnapshot({ ref: edgeRef, object }), edgeTarget),
      edgeTarget,
    );

    expect(findings.map(formatRouteFindingLine)).toEqual([
      expect.stringMatching(
        /warning route-version-affinity .*HTTPRoute edge\/checkout.*spec\.rules\[0\].*sessionPersistence.*0/,
      ),
      expect.stringMatching(/note route-weights-scaled .*HTTPRoute edge\/checkout.*spec\.rules\[0\].*1000/),
    ]);
  });

  test('lists the backendRefs fields that it will write', () => {
    const snapshot = buildClaimedRouteSnapshot([
      ...SINGLE_BACKEND_RULES,
      { backendRefs: [{ name: 'checkout' }, { name: 'b' }] },
    ]);

    expect(gatewayApiRouter.listWrittenFields(readGatewayCache(snapshot), gatewayTarget)).toEqual({
      [toCacheKey(checkoutRouteRef)]: [
        'spec.rules[0].backendRefs[checkout-canary]',
        'spec.rules[0].backendRefs[checkout].weight',
        'spec.rules[1].backendRefs[checkout-canary]',
        'spec.rules[1].backendRefs[].weight',
      ],
    });
  });
});
