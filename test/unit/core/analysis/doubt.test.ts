import { expect, test } from 'vitest';
import { ALL_TRAFFIC } from '../../../../src/base/util/units.ts';
import { assessSymptom } from '../../../../src/core/analysis/recheck/doubt.ts';
import { toStreamCountName } from '../../../../src/core/analysis/recheck/symptom.ts';
import { buildRolloutAtFirstWeight, getFirstMetricState } from '../rollout/metric-polls.ts';

test('a finding at full load is not excused while no recent scrape has a request', () => {
  const started = buildRolloutAtFirstWeight();
  const rollout = {
    ...started,
    traffic: { ...started.traffic, desired: { ...started.traffic.desired, canary: ALL_TRAFFIC } },
  };
  const errors = { signal: 'errors', countKind: toStreamCountName(0), route: null } as const;

  expect(assessSymptom(rollout, getFirstMetricState(rollout), errors)).toEqual({ kind: 'unmeasured' });
});
