import { describe, expect, test } from 'vitest';
import { toWeightOnlyTraffic } from '../../../src/model/traffic.ts';
import { gatewayApiRouter } from '../../../src/routers/gateway-api/gateway-api.ts';
import { sendAll, type World } from '../../conformance/world.ts';
import { change, entries, guard, read, requests, set, target, worldOfRules } from './claimed-route.ts';

describe('two ports of stable with weights of their own', () => {
  const at = (port: number, weight: number, name = 'checkout') => ({ name, port, weight });
  const start = worldOfRules([{ backendRefs: [at(80, 1), at(81, 3)] }]);
  const original = gatewayApiRouter.original(read(start), target);
  const shifted = set(start, 1000, original);
  const restored = (world: World) =>
    entries(sendAll(world, gatewayApiRouter.restore(read(world), target, original, guard)));

  test('keep them when somebody puts them in another order', () => {
    const swapped = change(shifted, ([rule]) => {
      (rule as { backendRefs: unknown[] }).backendRefs.reverse();
    });

    expect(gatewayApiRouter.current(read(swapped), target, original)).toEqual({
      ok: true,
      value: toWeightOnlyTraffic(1000),
    });
    expect(requests(swapped, 1000, original)).toEqual([]);
    expect(restored(swapped)).toEqual([at(81, 3), at(80, 1)]);
  });

  test('are not given to another: a port that had nothing and is all that somebody has left keeps the rule', () => {
    const idle = worldOfRules([{ backendRefs: [at(80, 0), at(81, 100)] }]);
    const before = gatewayApiRouter.original(read(idle), target);
    const left = change(set(idle, 1000, before), (rules) => rules.splice(0, 1, { backendRefs: [at(80, 100)] }));

    expect(gatewayApiRouter.restore(read(left), target, before, guard)).toEqual([]);
  });
});
