// When the cluster is polled, and how much of it is read.

import type { Ms } from '../../util/units.ts';
import type { Effect, Rollout, StageName } from '../model/rollout.ts';
import { isReturning } from './phases/promoting.ts';
import { freshObservation, isSettling, splitsRequests } from './phases/rule.ts';
import { arePodsDue, missesPods } from './pods.ts';
import { ruleOf } from './stage.ts';

export const needsPoll = (rollout: Rollout): boolean => {
  const writes = ruleOf(rollout)?.intent(rollout) !== null;
  return !writes || rollout.stage.write.kind === 'done' || rollout.stage.name === 'bake';
};

const WITH_PODS: readonly StageName[] = [
  'canary',
  'scale',
  'capacity',
  'read-stable',
  'await-stable',
  'stable-ready',
  'revert-stable',
  'keep-capacity',
];

/** Most routers take a weight within a tenth of a second, and a release has many. */
const CONFIRMED: readonly StageName[] = ['route-entry', 'shift', 'all-traffic', 'return-some', 'return-all'];

/** Quick at first, when an answer is near, then patient. Held weights are looked at as often as the request budget allows. */
const pollInterval = (rollout: Rollout, now: Ms): Ms => {
  const { name, since } = rollout.stage;
  if (isInDoubt(rollout)) return 200;
  if (hasDoubts(rollout)) return 1_000;
  if (name === 'settle' || isSettling(rollout, now)) return whileSettling(rollout);
  if (name === 'bake' || (name === 'drain' && splitsRequests(rollout))) return rollout.plan.timings.observeMs;
  const age = now - since;
  if (age < 30_000 && isReturning(name) && rollout.stage.verifiedAt !== null) return 500;
  if (age < 1_000 && CONFIRMED.includes(name)) return 100;
  return age < 5_000 ? 200 : age < 30_000 ? 500 : age < 60_000 ? 2_000 : 5_000;
};

/**
 * No look can end this wait, which is minutes on some routers. Whoever reverts a write does it soon, as a rule, and what follows
 * the wait must rest on a look of its last second.
 */
const whileSettling = ({ stage, lookedAt, plan: { timings } }: Rollout): Ms => {
  const from = stage.write.kind === 'done' ? stage.write.at : stage.since;
  const leftMs = from + (stage.name === 'settle' ? timings.standMs : timings.settleMs) - lookedAt;
  return lookedAt - from < 1_000 ? 1_000 : Math.max(1_000, Math.min(timings.observeMs, leftMs - 900));
};

/** The router misses something behind the route, and a light look does not tell what. */
const isInDoubt = ({ stage, observation }: Rollout): boolean =>
  stage.name === 'bake' &&
  observation?.verification?.kind === 'pending' &&
  observation.verification.taken === true &&
  observation.canary?.endpoints === null;

/** A counter went down, and whether its pod began anew has to be seen. */
const hasDoubts = ({ metrics }: Rollout): boolean => metrics.some(({ doubts }) => doubts.length > 0);

export const pollDue = (rollout: Rollout, now: Ms): Ms => {
  const changedAt = rollout.stage.write.kind === 'done' ? rollout.stage.write.at : rollout.stage.since;
  const changes = rollout.stage.name !== 'bake' || rollout.stage.write.kind === 'done';
  const isNews = freshObservation(rollout) === null && rollout.lookedAt <= changedAt && changes;
  const stoodAt = rollout.stage.since + rollout.plan.timings.standMs;
  // The look that ends this wait is the first one after it.
  const isLast = rollout.stage.name === 'settle' && now >= stoodAt && rollout.lookedAt <= stoodAt;
  return isNews || isLast || missesPods(rollout) ? now : rollout.lookedAt + pollInterval(rollout, now);
};

export const depthOf = (rollout: Rollout, now: Ms): Extract<Effect, { kind: 'observe' }>['depth'] => {
  const { name } = rollout.stage;
  const needsPods =
    hasDoubts(rollout) ||
    arePodsDue(rollout, now) ||
    WITH_PODS.includes(name) ||
    ((name === 'shift' || name === 'way-back') && rollout.plan.abilities.unit === 'pods');
  return needsPods ? 'pods' : name === 'bake' && !isInDoubt(rollout) ? 'light' : 'full';
};
