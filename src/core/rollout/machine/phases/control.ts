// The stages of a control: the canary loses its traffic, fresh pods of the old version take its place at the same
// weight, and then new canary pods return. machine/control.ts moves from one to the next.

import { findRunningControl, type Recheck } from '../../../../base/model/recheck.ts';
import type { Rollout, WorkloadStage } from '../../../../base/model/rollout.ts';
import { isSplitByRouter } from '../../../../base/model/serving.ts';
import type { Ms } from '../../../../base/util/units.ts';
import { CONTROL_TESTS, type RunningControl } from '../../../analysis/control.ts';
import { MAX_RECHECK_MS } from '../../../analysis/recheck.ts';
import { buildDesiredTraffic, defineStage, type StageDefinition } from './stage-definition.ts';
import { describeWeightWait, describeWriteOrWorkloadWait, findFreshObservation } from './waits.ts';

/** The running control, with the metric whose finding it tests. */
export interface ControlledMetric extends RunningControl {
  readonly recheck: Recheck;
}

export const findControlledMetric = (rollout: Rollout): ControlledMetric | null => {
  const recheck = rollout.analysis.rechecks?.at(-1);
  const control = findRunningControl(rollout.analysis);
  const metric = rollout.analysis.metrics.find(({ name }) => name === recheck?.rollbackReason.metric);
  const spec = rollout.plan.metrics.find(({ name }) => name === metric?.name);
  if (spec === undefined || spec.kind === 'measured') return null;
  return recheck === undefined || control === null || metric === undefined ? null : { recheck, control, spec, metric };
};

/** If the control could not run, the canary gets its template back unchanged, so that its pods can stay. */
export const buildPodReplacement = (rollout: Rollout, version: 'old' | 'new'): WorkloadStage => {
  const { node, problem } = findRunningControl(rollout.analysis) ?? {};
  return {
    kind: 'replace-canary-pods',
    version,
    ...(node !== undefined && problem === undefined && { avoidedNode: node }),
  };
};

/** The pods are replaced only after one more scrape, because their last requests would never be counted otherwise. */
const describeLastScrapeWait = (rollout: Rollout, now: Ms): string | null => {
  const { verifiedAt } = rollout.stage;
  if (verifiedAt === null) return describeWeightWait(rollout, now) ?? 'the router';
  const { settleMs, counterIntervalMs } = rollout.plan.timings;
  const settledAt = verifiedAt + settleMs;
  const isScraped = (findControlledMetric(rollout)?.metric.scrapedUntil ?? 0) >= settledAt;
  // With `route: replicas`, the pods are already gone.
  const isTimeUp = !isSplitByRouter(rollout) || now - settledAt >= 2 * counterIntervalMs;
  return isScraped || isTimeUp ? null : 'the last scrape of the pods';
};

/** A replaced pod may serve open connections until it exits. A long grace period is not waited out. */
const describePodReplacementWait = (rollout: Rollout, now: Ms): string | null => {
  const wait = describeWriteOrWorkloadWait(rollout);
  const { canaryPods = 0, canary } = findFreshObservation(rollout) ?? {};
  const mayWait = now - rollout.stage.since < Math.min(MAX_RECHECK_MS, rollout.plan.timings.readyTimeoutMs / 2);
  return wait ?? (mayWait && canaryPods > (canary?.replicas ?? 0) ? 'the replaced pods to terminate' : null);
};

const getMaxControlMs = ({ timings }: Rollout['plan']): Ms => Math.max(MAX_RECHECK_MS, 3 * timings.counterIntervalMs);

/** The last control must serve as many requests as the canary did in its steps, and in a hold of `no-data-timeout`. */
const getMaxLastControlMs = (plan: Rollout['plan']): Ms => getMaxControlMs(plan) + 1.5 * plan.timings.noDataTimeoutMs;

const describeControlWait = (rollout: Rollout, now: Ms): string | null => {
  const { verifiedAt } = rollout.stage;
  if (verifiedAt === null) return describeWeightWait(rollout, now) ?? 'the router';
  const running = findControlledMetric(rollout);
  if (running === null) return null;
  const { symptom, laterHalf } = running.control;
  const maxMs = laterHalf === undefined ? getMaxControlMs(rollout.plan) : getMaxLastControlMs(rollout.plan);
  const isOver = now - verifiedAt >= maxMs || CONTROL_TESTS[symptom].measureControl(rollout, running)?.isComplete;
  return isOver ? null : 'the metrics of the old version';
};

const getWeightTimeoutMs = ({ capabilities, timings }: Rollout['plan']): Ms =>
  capabilities.splitUnit === 'pods' ? timings.readyTimeoutMs : timings.verifyTimeoutMs;

const definePodReplacementStage = (name: 'control-start' | 'control-end', version: 'old' | 'new'): StageDefinition =>
  defineStage(name, 'canary-not-ready', {
    intent: (rollout) => ({ kind: 'workload', stage: buildPodReplacement(rollout, version) }),
    getPolledOperation: (rollout) => buildPodReplacement(rollout, version),
    waitingFor: describePodReplacementWait,
    deadlineMs: ({ timings }) => timings.readyTimeoutMs,
  });

export const controlStages: readonly StageDefinition[] = [
  defineStage('control-drain', 'weight-not-confirmed', {
    desiredTraffic: (rollout) => buildDesiredTraffic(rollout, 0),
    intent: ({ traffic }) => ({ kind: 'traffic', desired: traffic.desired }),
    waitingFor: describeLastScrapeWait,
    deadlineMs: (plan) => getWeightTimeoutMs(plan) + getMaxControlMs(plan),
  }),
  definePodReplacementStage('control-start', 'old'),
  defineStage('control', 'canary-not-ready', {
    desiredTraffic: (rollout) => buildDesiredTraffic(rollout, findRunningControl(rollout.analysis)?.weight ?? 0),
    intent: ({ traffic }) => ({ kind: 'traffic', desired: traffic.desired }),
    // With `route: replicas`, the pods start here.
    getPolledOperation: (rollout) => (isSplitByRouter(rollout) ? null : buildPodReplacement(rollout, 'old')),
    waitingFor: describeControlWait,
    deadlineMs: (plan) => getWeightTimeoutMs(plan) + getMaxLastControlMs(plan),
  }),
  definePodReplacementStage('control-end', 'new'),
];
