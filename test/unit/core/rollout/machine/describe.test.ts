import { expect, test } from 'vitest';
import { toTrafficSplit } from '../../../../../src/base/model/traffic.ts';
import { buildHeartbeatEntry } from '../../../../../src/core/rollout/machine/describe-waits.ts';
import { buildTestRollout } from '../../../../fakes/rollout.ts';

const describeHeartbeat = (wanted: number, verified: number | null): string => {
  const rollout = buildTestRollout();
  const traffic = {
    ...rollout.traffic,
    desired: toTrafficSplit(wanted),
    verified: verified === null ? null : toTrafficSplit(verified),
  };
  return buildHeartbeatEntry({ ...rollout, traffic }, rollout.record.startedAt).text;
};

test.each([
  [2_000, 2_000, 'Canary at 20%'],
  [0, null, 'Canary at 0%'],
  [0, 2_000, 'Canary last confirmed at 20% (target 0%)'],
  [5_000, 2_000, 'Canary last confirmed at 20% (target 50%)'],
])('the heartbeat with the desired weight %s and the confirmed weight %s says "%s"', (wanted, verified, text) => {
  expect(describeHeartbeat(wanted, verified).split(',')[0]).toBe(text);
});
