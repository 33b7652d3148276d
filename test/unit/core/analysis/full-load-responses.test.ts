import { expect, test } from 'vitest';
import type { MetricState } from '../../../../src/base/model/metric.ts';
import { toTrafficSplit } from '../../../../src/base/model/traffic.ts';
import { ALL_TRAFFIC } from '../../../../src/base/util/units.ts';
import { askShareAtFullLoad } from '../../../../src/core/analysis/verdict/full-load.ts';
import { enterStageByName } from '../../../../src/core/rollout/machine/stage.ts';
import { buildTestPlan, buildTestRollout } from '../../../fakes/rollout.ts';

import { COUNTED_ERROR_METRIC } from '../rollout/stable-history.ts';

const FULL_LOAD_AT = 600_000;

const findCause = (sessions: object, canary: object[], stable: object[] = []) => {
  const plan = buildTestPlan();
  const promoting = buildTestRollout({
    plan: { ...plan, target: { ...plan.target, ...sessions }, timings: { ...plan.timings, counterIntervalMs: 15_000 } },
    phase: 'promoting',
  });
  const { stage } = enterStageByName(promoting, 'full-load', FULL_LOAD_AT);
  const rollout = {
    ...promoting,
    stage: { ...stage, verifiedAt: FULL_LOAD_AT },
    traffic: { ...promoting.traffic, desired: toTrafficSplit(ALL_TRAFFIC) },
  };
  const metric = {
    name: 'errors',
    cursors: {},
    quality: { canary: 'complete', stable: 'complete' },
    traffic: { countsByStep: [{ step: 0, ms: 60_000, canary: 1_500, stable: 4_500 }] },
    recentScrapes: { readings: { canary, stable } },
  } as unknown as MetricState;
  return askShareAtFullLoad(rollout, { ...COUNTED_ERROR_METRIC, work: 'requests', questions: ['share'] }, metric)
    ?.cause;
};

const scrape = (pod: string, fromSecond: number, toSecond: number, requests: number) => ({
  pod,
  from: FULL_LOAD_AT + 1_000 * fromSecond,
  to: FULL_LOAD_AT + 1_000 * toSecond,
  requests,
});

test.each([
  { sessions: {}, cause: undefined },
  { sessions: { sticky: { name: 'canary', maxAge: 60 } }, cause: 'unanswered' },
  { sessions: { routeAffinity: 'until-weight-0' }, cause: 'unanswered' },
])('losing a third of the responses at full load gives the finding $cause with $sessions', ({ sessions, cause }) =>
  expect(findCause(sessions, [scrape('checkout-canary-1', 0, 30, 2_000)])).toBe(cause),
);

test("an idle stable is no finding while the canary's scrapes come from a lagging Prometheus replica", () =>
  expect(findCause({}, [scrape('checkout-canary-1', -20, 0, 500)], [scrape('checkout-1', 5, 20, 0)])).toBeUndefined());
