import { expect, test } from 'vitest';
import type { MetricState } from '../../../../src/base/model/metric.ts';
import { toTrafficSplit } from '../../../../src/base/model/traffic.ts';
import { ALL_TRAFFIC } from '../../../../src/base/util/units.ts';
import { checkResponsesAtFullLoad } from '../../../../src/core/analysis/comparison/full-load-responses.ts';
import { enterStageByName } from '../../../../src/core/rollout/machine/stage.ts';
import { buildTestPlan, buildTestRollout } from '../../../fakes/rollout.ts';

const FULL_LOAD_AT = 600_000;

test.each([
  { sessions: {}, cause: undefined },
  { sessions: { sticky: { name: 'canary', maxAge: 60 } }, cause: 'unanswered' },
  { sessions: { routeAffinity: 'until-weight-0' }, cause: 'unanswered' },
] as const)(
  'losing a third of the responses at full load gives the finding $cause with $sessions',
  ({ sessions, cause }) => {
    const plan = buildTestPlan();
    const promoting = buildTestRollout({
      plan: { ...plan, target: { ...plan.target, ...sessions } },
      phase: 'promoting',
    });
    const { stage } = enterStageByName(promoting, 'full-load', FULL_LOAD_AT);
    const rollout = {
      ...promoting,
      stage: { ...stage, verifiedAt: FULL_LOAD_AT },
      traffic: { ...promoting.traffic, desired: toTrafficSplit(ALL_TRAFFIC) },
    };
    const scrape = { pod: 'checkout-canary-1', from: FULL_LOAD_AT, to: FULL_LOAD_AT + 30_000, requests: 2_000 };
    const metric = {
      name: 'errors',
      cursors: {},
      traffic: { countsByStep: [{ step: 0, ms: 60_000, canary: 1_500, stable: 4_500 }] },
      recentScrapes: { readings: { canary: [scrape], stable: [] } },
    } as unknown as MetricState;

    expect(checkResponsesAtFullLoad(rollout, metric)?.cause).toBe(cause);
  },
);
