import { CLUSTER_BLAMED } from '../../acceptance/harness/log-lines.ts';
import type { SkippedChecks } from '../../audit/index.ts';
import { getImageTag } from '../../sandbox/cluster/behaviour.ts';
import {
  CLUSTER_CHANGES,
  hasBadVersion,
  type NewVersionBehaviour,
  type ReleaseShape,
  type Schedule,
} from '../schedule.ts';
import { getImageForBehaviour, SHOP_STABLE_IMAGE } from '../shop.ts';
import type { ScheduleTrace } from '../trace.ts';
import {
  formatElapsedSeconds,
  getObjectAtTime,
  getRunStatusOutput,
  getSnapshotImage,
  isClusterReachable,
  isEveryGateResumed,
  isRunPromotedOrPassed,
  listDisturbances,
  listFiredEvents,
  listObjectSnapshots,
  listWeightChanges,
  schedulesAnyChange,
} from '../trace-queries.ts';
import { findFirstViolation, type Invariant } from './invariant.ts';

/** The kinds of metrics that detect each bad version. A version that never becomes ready is detected without any. */
const DETECTING_METRICS: Readonly<Record<NewVersionBehaviour, readonly ReleaseShape['metrics'][]>> = {
  good: [],
  'fails half': ['counted', 'scrape', 'query'],
  // With so few requests this error rate may go undetected, so no invariant requires a rollback.
  'fails a fifth': [],
  slow: ['latency'],
  crashes: ['counted', 'scrape', 'query', 'latency', 'none'],
};

const isFaultDetectable = ({ schedule: { app, shape } }: ScheduleTrace): boolean =>
  DETECTING_METRICS[app].includes(shape.metrics);

/** Names the limit that lets this schedule promote a harmful version, if there is one. */
export const findHarmLimit = (schedule: Schedule): Pick<SkippedChecks, 'harm'> => {
  const { app, shape } = schedule;
  // An incident gives the pods of both versions one error rate, and can outlast these short releases.
  if (schedulesAnyChange(schedule, 'incident')) return { harm: 'nothing measurable differed' };
  if (app === 'good' || DETECTING_METRICS[app].includes(shape.metrics)) return {};
  if (app === 'fails a fifth' || shape.metrics === 'none') return { harm: 'too few requests' };
  // The list in `metrics` leaves out what this version gets wrong.
  return { harm: 'the team asked for it' };
};

const badVersionIsNeverPromoted: Invariant = {
  description: 'a version that fails far more than stable is never promoted',
  findViolation: (trace) => {
    if (!isFaultDetectable(trace) || schedulesAnyChange(trace.schedule, 'incident')) return null;
    const image = getImageForBehaviour(trace.schedule.app);
    if (trace.runs.some((run) => run.image === image && getRunStatusOutput(run) === 'passed')) return `${image} passed`;
    const version = listObjectSnapshots(trace, 'Deployment', 'checkout').find(
      ({ object }) => getSnapshotImage(object) === image,
    );
    return version === undefined ? null : `stable was updated to ${image}`;
  },
};

/** Allows for a scrape, a query, a few failures as evidence, and the rollback itself. */
const MAX_ROLLBACK_DELAY_MS = 7_000;

const badVersionLosesTrafficQuickly: Invariant = {
  description: 'a version that fails half of its requests is rolled back within seconds',
  findViolation: (trace) => {
    const { schedule, users } = trace;
    const hasOnlyCommands = listDisturbances(schedule).every(({ kind }) => kind === 'command');
    if (schedule.app !== 'fails half' || !isFaultDetectable(trace) || !hasOnlyCommands || !isClusterReachable(schedule))
      return null;
    const failures = users.filter(({ code, version }) => code >= 500 && version !== null && version.includes('bad'));
    const [firstFailureAt, lastFailureAt] = [failures[0]?.at ?? 0, failures.at(-1)?.at ?? 0];
    const minWeight = Math.min(...schedule.shape.weights.filter((weight) => weight > 0));
    const allowedMs = MAX_ROLLBACK_DELAY_MS * (minWeight < 20 ? 2 : 1);
    return lastFailureAt - firstFailureAt <= allowedMs
      ? null
      : `users got its errors for ${formatElapsedSeconds(lastFailureAt - firstFailureAt)}`;
  },
};

const goodVersionIsPromoted: Invariant = {
  description: 'a good version is promoted if nothing disturbs the release',
  findViolation: ({ schedule, runs }) => {
    if (hasBadVersion(schedule) || !isEveryGateResumed(schedule) || listDisturbances(schedule).length > 0) return null;
    const outcomes = runs.map((run) => `${getRunStatusOutput(run)} (${run.outputs['reason-code']})`);
    return runs.some(isRunPromotedOrPassed) ? null : `the runs ended as ${outcomes.join(', ')}`;
  },
};

/** These faults may end a release. A 422 is permanent, and a token that keeps getting 401 is as good as none. */
const FATAL_FAULTS: readonly string[] = ['422', '401'];
const MAX_SHORT_FAULT_MS = 5_000;

const goodVersionSurvivesShortFaults: Invariant = {
  description: 'a good version is promoted despite a short API server or metrics fault, or any GitHub fault',
  findViolation: ({ schedule, runs }) => {
    const acts = listDisturbances(schedule);
    const isShort = acts.every(
      (action) =>
        action.kind === 'trouble' &&
        (action.side === 'github' || (action.forMs <= MAX_SHORT_FAULT_MS && !FATAL_FAULTS.includes(action.fault))),
    );
    if (hasBadVersion(schedule) || !isEveryGateResumed(schedule) || acts.length !== 1 || !isShort) return null;
    const [run] = runs;
    const isDone = runs.some(isRunPromotedOrPassed);
    return isDone || run === undefined ? null : `the run ended as ${getRunStatusOutput(run)}: ${run.outputs['reason']}`;
  },
};

const goodVersionSurvivesBusyCluster: Invariant = {
  description: 'on a busy cluster, a good version is promoted, or the cluster is named as the cause',
  findViolation: ({ schedule, runs }) => {
    const isOnlyBusy = listDisturbances(schedule).every(
      (action) => action.kind === 'change' && CLUSTER_CHANGES.includes(action.change),
    );
    // An approval is scheduled for a fixed time, which a delayed release misses.
    if (hasBadVersion(schedule) || !isEveryGateResumed(schedule) || schedule.shape.approval || !isOnlyBusy) return null;
    const isRight = runs.some((run) => isRunPromotedOrPassed(run) || CLUSTER_BLAMED.test(run.everything));
    return isRight ? null : `the release ended with: ${runs.at(-1)?.outputs['reason']}`;
  },
};

const goodVersionIsNotBlamed: Invariant = {
  description: "a version whose error rate is no higher than stable's never fails canary analysis",
  findViolation: ({ schedule, runs, users }) => {
    if (hasBadVersion(schedule)) return null;
    return findFirstViolation(runs, (run) => {
      if (run.outputs['reason-code'] !== 'metric-failed') return null;
      const requestsDuringRun = users.filter(({ at }) => at >= run.startedAt && at <= run.endedAt);
      const computeErrorRate = (isStable: boolean): number => {
        const requests = requestsDuringRun.filter(
          ({ service, version }) =>
            (schedule.shape.route === 'selector'
              ? version === getImageTag(SHOP_STABLE_IMAGE)
              : service === 'shop/checkout') === isStable,
        );
        return requests.filter(({ code }) => code >= 500).length / Math.max(1, requests.length);
      };
      return computeErrorRate(false) > computeErrorRate(true) ? null : `${run.name}: ${run.outputs['reason']}`;
    });
  },
};

const NO_DATA_FAULTS: readonly string[] = ['down', 'stall', '401', '429', 'broken JSON', 'NaN', 'missing arm'];

const noWeightIncreaseWithoutMetrics: Invariant = {
  description: 'the weight never increases while metrics are unavailable',
  findViolation: (trace) => {
    const { schedule } = trace;
    const usesMetricsProvider = schedule.shape.metrics === 'counted' || schedule.shape.metrics === 'query';
    if (
      !usesMetricsProvider ||
      listFiredEvents(trace, 'command').length > 0 ||
      listFiredEvents(trace, 'run').length > 0
    )
      return null;
    const changes = listWeightChanges(trace).filter(({ byHand }) => !byHand);
    const outages = listFiredEvents(trace, 'trouble').filter(
      ({ action }) => action.side === 'metrics' && NO_DATA_FAULTS.includes(action.fault),
    );
    return findFirstViolation(changes, ({ at, from, to }) => {
      const since = changes.findLast((change) => change.at < at)?.at ?? 0;
      const isBeforePromotion =
        getSnapshotImage(getObjectAtTime(trace, 'Deployment', 'checkout', at)) === SHOP_STABLE_IMAGE;
      if (!(to > from && from > 0) || !isBeforePromotion) return null;
      const coveringOutage = outages.find((outage) => outage.at <= since && outage.at + outage.action.forMs >= at);
      return coveringOutage === undefined
        ? null
        : `the weight rose from ${from * 100}% to ${to * 100}% during the metrics fault "${coveringOutage.action.fault}"`;
    });
  },
};

export const ANALYSIS_INVARIANTS: readonly Invariant[] = [
  badVersionIsNeverPromoted,
  badVersionLosesTrafficQuickly,
  goodVersionIsPromoted,
  goodVersionSurvivesShortFaults,
  goodVersionSurvivesBusyCluster,
  goodVersionIsNotBlamed,
  noWeightIncreaseWithoutMetrics,
];
