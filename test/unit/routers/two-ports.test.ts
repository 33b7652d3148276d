import { describe, expect, test } from 'vitest';
import { toWeightOnlyTraffic } from '../../../src/model/traffic.ts';
import { gatewayApiRouter } from '../../../src/routers/gateway-api/gateway-api.ts';
import { sendAll, type World } from '../../conformance/world.ts';
import { change, entries, guard, read, requests, set, target, worldOfRules } from './claimed-route.ts';

describe('two ports of stable with different weights', () => {
  const buildBackendRef = (port: number, weight: number, name = 'checkout') => ({ name, port, weight });
  const start = worldOfRules([{ backendRefs: [buildBackendRef(80, 1), buildBackendRef(81, 3)] }]);
  const original = gatewayApiRouter.original(read(start), target);
  const shifted = set(start, 1000, original);
  const restoreBackends = (snapshot: World) =>
    entries(sendAll(snapshot, gatewayApiRouter.restore(read(snapshot), target, original, guard)));

  test("restores each port's own weight after the backends were reordered", () => {
    const swapped = change(shifted, ([rule]) => {
      (rule as { backendRefs: unknown[] }).backendRefs.reverse();
    });

    expect(gatewayApiRouter.current(read(swapped), target, original)).toEqual({
      ok: true,
      value: toWeightOnlyTraffic(1000),
    });
    expect(requests(swapped, 1000, original)).toEqual([]);
    expect(restoreBackends(swapped)).toEqual([buildBackendRef(81, 3), buildBackendRef(80, 1)]);
  });

  test("does not restore weight 0 to a port that has become the rule's only backend", () => {
    const idle = worldOfRules([{ backendRefs: [buildBackendRef(80, 0), buildBackendRef(81, 100)] }]);
    const idleOriginal = gatewayApiRouter.original(read(idle), target);
    const onlyIdlePortLeft = change(set(idle, 1000, idleOriginal), (rules) =>
      rules.splice(0, 1, { backendRefs: [buildBackendRef(80, 100)] }),
    );

    expect(gatewayApiRouter.restore(read(onlyIdlePortLeft), target, idleOriginal, guard)).toEqual([]);
  });
});
