// The stages with which the first step of a busy service begins.

import { needsTrickle } from '../../../../base/model/trickle.ts';
import { getTrickleDeadlineMs, isTrickleOver } from '../../../analysis/verdicts.ts';
import { buildDesiredTraffic, defineStage, type StageDefinition } from './stage-definition.ts';
import { describeWeightWait } from './waits.ts';

export const trickleStages: readonly StageDefinition[] = [
  defineStage('start-trickle', 'weight-not-confirmed', {
    shouldRun: needsTrickle,
    desiredTraffic: (rollout) => buildDesiredTraffic(rollout, rollout.plan.trickle?.weight ?? 0),
    intent: ({ traffic }) => ({ kind: 'traffic', desired: traffic.desired }),
    waitingFor: describeWeightWait,
    deadlineMs: ({ timings }) => timings.verifyTimeoutMs,
  }),
  defineStage('trickle', 'metric-no-data', {
    shouldRun: needsTrickle,
    waitingFor: (rollout, now) => (isTrickleOver(rollout, now) ? null : "a scrape that shows the canary's responses"),
    deadlineMs: getTrickleDeadlineMs,
  }),
];
