import { describe, expect, test } from 'vitest';
import { gatewayApiRouter } from '../../../../src/adapters/routers/gateway-api/gateway-api.ts';
import { toTrafficSplit } from '../../../../src/base/model/traffic.ts';
import { applyRequestsOrThrow, type ClusterSnapshot } from '../../../conformance/world.ts';
import {
  buildClaimedRouteSnapshot,
  editClaimedRouteRules,
  gatewayGuard,
  gatewayTarget,
  getClaimedRouteBackends,
  planGatewayRequests,
  readGatewayCache,
  setGatewayWeight,
} from './claimed-route.ts';

describe('two ports of stable with different weights', () => {
  const buildBackendRef = (port: number, weight: number, name = 'checkout') => ({ name, port, weight });
  const start = buildClaimedRouteSnapshot([{ backendRefs: [buildBackendRef(80, 1), buildBackendRef(81, 3)] }]);
  const original = gatewayApiRouter.recordOriginal(readGatewayCache(start), gatewayTarget);
  const shifted = setGatewayWeight(start, 1000, original);
  const restoreBackends = (snapshot: ClusterSnapshot) =>
    getClaimedRouteBackends(
      applyRequestsOrThrow(
        snapshot,
        gatewayApiRouter.restore(readGatewayCache(snapshot), gatewayTarget, original, gatewayGuard),
      ),
    );

  test("restores each port's own weight after the backends were reordered", () => {
    const swapped = editClaimedRouteRules(shifted, ([rule]) => {
      (rule as { backendRefs: unknown[] }).backendRefs.reverse();
    });

    expect(gatewayApiRouter.readTraffic(readGatewayCache(swapped), gatewayTarget, original)).toEqual({
      ok: true,
      value: toTrafficSplit(1000),
    });
    expect(planGatewayRequests(swapped, 1000, original)).toEqual([]);
    expect(restoreBackends(swapped)).toEqual([buildBackendRef(81, 3), buildBackendRef(80, 1)]);
  });

  test("does not restore weight 0 to a port that has become the rule's only backend", () => {
    const idle = buildClaimedRouteSnapshot([{ backendRefs: [buildBackendRef(80, 0), buildBackendRef(81, 100)] }]);
    const idleOriginal = gatewayApiRouter.recordOriginal(readGatewayCache(idle), gatewayTarget);
    const onlyIdlePortLeft = editClaimedRouteRules(setGatewayWeight(idle, 1000, idleOriginal), (rules) =>
      rules.splice(0, 1, { backendRefs: [buildBackendRef(80, 100)] }),
    );

    expect(
      gatewayApiRouter.restore(readGatewayCache(onlyIdlePortLeft), gatewayTarget, idleOriginal, gatewayGuard),
    ).toEqual([]);
  });
});
