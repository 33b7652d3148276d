import { gatewayApiRouter } from '../../../../src/adapters/routers/gateway-api/gateway-api.ts';
import { createFencingGuard } from '../../../../src/base/kube/fencing-tokens.ts';
import type { KubeObject } from '../../../../src/base/kube/objects.ts';
import type { Target } from '../../../../src/base/model/target.ts';
import { toTrafficSplit } from '../../../../src/base/model/traffic.ts';
import {
  applyRequestsOrThrow,
  type ClusterSnapshot,
  getSnapshotObject,
  readSnapshotIntoCache,
  withUpdatedObject,
} from '../../../conformance/world.ts';
import {
  buildAcceptedRoutesSnapshot,
  buildGatewayRoute,
  buildHttpRouteRef,
  buildRouterTarget,
  getGatewayRouteRules,
  getRuleBackendRefs,
  mapGatewayRoutes,
} from './routes.ts';

// An HTTPRoute that carries a rollout's fencing tokens, and helpers that run the Gateway API router on it.

export const checkoutRouteRef = buildHttpRouteRef();
export const gatewayTarget = buildRouterTarget([checkoutRouteRef]);
export const gatewayGuard = createFencingGuard('shop', 'checkout', 'token-1', 'r-1');
export const withRouteFencingTokens = (snapshot: ClusterSnapshot): ClusterSnapshot =>
  mapGatewayRoutes(snapshot, (route) => ({
    ...route,
    metadata: {
      ...route.metadata,
      annotations: { [gatewayGuard.holder.key]: 'token-1', [gatewayGuard.rollbackToken.key]: 'r-1' },
    },
  }));
export const buildClaimedRouteSnapshot = (rules: readonly unknown[]): ClusterSnapshot =>
  withRouteFencingTokens(
    buildAcceptedRoutesSnapshot({ ref: checkoutRouteRef, object: buildGatewayRoute(checkoutRouteRef, rules) }),
  );
export const readGatewayCache = (snapshot: ClusterSnapshot, rolloutTarget: Target = gatewayTarget) =>
  readSnapshotIntoCache(snapshot, gatewayApiRouter.listReads(rolloutTarget));
export const planGatewayWeight = (
  snapshot: ClusterSnapshot,
  weight: number,
  original = gatewayApiRouter.recordOriginal(readGatewayCache(snapshot), gatewayTarget),
) =>
  gatewayApiRouter.planTraffic(
    readGatewayCache(snapshot),
    gatewayTarget,
    toTrafficSplit(weight),
    gatewayGuard,
    original,
  );
export const planGatewayRequests = (
  snapshot: ClusterSnapshot,
  weight: number,
  original = gatewayApiRouter.recordOriginal(readGatewayCache(snapshot), gatewayTarget),
) => {
  const result = planGatewayWeight(snapshot, weight, original);
  if (!result.ok) throw new Error(result.problem);
  return result.value;
};
export const setGatewayWeight = (
  snapshot: ClusterSnapshot,
  weight: number,
  original = gatewayApiRouter.recordOriginal(readGatewayCache(snapshot), gatewayTarget),
): ClusterSnapshot => applyRequestsOrThrow(snapshot, planGatewayRequests(snapshot, weight, original));
export const getClaimedRouteBackends = (snapshot: ClusterSnapshot, ruleIndex = 0) =>
  getRuleBackendRefs(getGatewayRouteRules(getSnapshotObject(snapshot, checkoutRouteRef))[ruleIndex]);
export const editClaimedRouteRules = (
  snapshot: ClusterSnapshot,
  edit: (rules: unknown[]) => unknown,
): ClusterSnapshot => {
  const route: KubeObject = structuredClone(getSnapshotObject(snapshot, checkoutRouteRef));
  const rules = structuredClone(getGatewayRouteRules(route)) as unknown[];
  edit(rules);
  return withUpdatedObject(snapshot, checkoutRouteRef, { ...route, spec: { ...(route['spec'] as object), rules } });
};
export const SINGLE_BACKEND_RULES = [
  { matches: [{ path: { type: 'PathPrefix', value: '/' } }], backendRefs: [{ name: 'checkout', port: 80 }] },
];
