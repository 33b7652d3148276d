import { hasMatchStep } from '../../../../base/model/matched-users.ts';
import type { Rollout } from '../../../../base/model/rollout.ts';
import { isSplitByRouter } from '../../../../base/model/serving.ts';
import { toTrafficSplit } from '../../../../base/model/traffic.ts';
import type { Ms } from '../../../../base/util/units.ts';
import { buildDesiredTraffic, defineStage } from './stage-definition.ts';
import { describeCanaryPodsWait, describeWeightWait } from './waits.ts';

/** With `route: replicas`, the first ready pod gets users, so the analysis must not wait for the others. */
const countPodsToAwait = (rollout: Rollout): number =>
  isSplitByRouter(rollout) ? Math.max(1, rollout.observation?.canary?.replicas ?? 0) : 1;

/** A router counts the requests that found no pod as the canary's errors. They must be scraped before analysis resumes. */
const describeLostRequestsWait = (rollout: Rollout, now: Ms): string | null => {
  const { plan, stage } = rollout;
  if (stage.verifiedAt === null) return describeWeightWait(rollout, now) ?? 'the router';
  const isScraped = plan.metrics.length === 0 || now - stage.verifiedAt >= getScrapeWaitMs(plan);
  return isScraped ? null : 'the last scrape with the lost pods';
};

const getScrapeWaitMs = ({ timings }: Rollout['plan']): Ms => timings.settleMs + 2 * timings.counterIntervalMs;

/**
 * Takes the users off a canary that the cluster left without pods, and waits for new ones. With `route: replicas`, the
 * Service has already moved the users.
 */
export const disruptionStage = defineStage('disruption', 'canary-not-ready', {
  desiredTraffic: (rollout) => {
    if (!isSplitByRouter(rollout)) return null;
    return hasMatchStep(rollout.plan.target) ? toTrafficSplit(0) : buildDesiredTraffic(rollout, 0);
  },
  intent: (rollout) => (isSplitByRouter(rollout) ? { kind: 'traffic', desired: rollout.traffic.desired } : null),
  getPolledOperation: (rollout) => ({ kind: 'canary', replicas: countPodsToAwait(rollout) }),
  waitingFor: (rollout, now) =>
    describeCanaryPodsWait(rollout, countPodsToAwait(rollout)) ??
    (isSplitByRouter(rollout) ? describeLostRequestsWait(rollout, now) : null),
  deadlineMs: (plan) => Math.max(plan.timings.readyTimeoutMs, plan.timings.verifyTimeoutMs + getScrapeWaitMs(plan)),
});
