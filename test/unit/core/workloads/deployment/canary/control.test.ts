import { expect, test } from 'vitest';
import { planCanaryPodReplacement } from '../../../../../../src/core/workloads/deployment/canary/control.ts';
import {
  buildCacheForTarget,
  buildClusterIpService,
  buildHealthyDeployment,
  createPlannedCanaryObject,
  resolveTargetOrThrow,
  workloadGuard,
} from '../world.ts';

const STABLE = buildHealthyDeployment();
const SERVICE = buildClusterIpService('checkout', { app: 'checkout' });
const TARGET = resolveTargetOrThrow([STABLE, SERVICE]);
const CANARY = createPlannedCanaryObject(buildCacheForTarget(TARGET, [STABLE, SERVICE]), TARGET, 'canary');
const FOREIGN_CANARY = buildHealthyDeployment({ name: 'checkout-canary' });

test.each([
  ['patches only the canary', 'old', [STABLE, CANARY], { value: [{ ref: { name: 'checkout-canary' } }] }],
  ['writes nothing if the canary has that version', 'new', [STABLE, CANARY], { value: [] }],
  ['fails without stable', 'old', [CANARY], { ok: false }],
  ['fails without the canary', 'old', [STABLE], { ok: false }],
  ['fails if this run does not own the canary', 'old', [STABLE, FOREIGN_CANARY], { ok: false }],
])("replacing the canary's pods %s", (_, version, objects, expected) => {
  const stage = { version } as Parameters<typeof planCanaryPodReplacement>[2];

  expect(planCanaryPodReplacement(buildCacheForTarget(TARGET, objects), TARGET, stage, workloadGuard)).toMatchObject(
    expected,
  );
});
