import { tagOf } from '../../sandbox/cluster/behaviour.ts';
import {
  asOf,
  disturbances,
  happenedOf,
  has,
  imageIn,
  isAnswered,
  reachesCluster,
  secondsText,
  shiftsOf,
  statusOf,
  versionsOf,
} from '../reading.ts';
import { type App, isBad, type Shape } from '../schedule.ts';
import { imageOf, STABLE } from '../shop.ts';
import type { Story } from '../story.ts';
import { first, type Promised } from './promise.ts';

/** The kinds of metrics that detect each bad version. A version that never becomes ready is detected without any. */
const DETECTING_METRICS: Readonly<Record<App, readonly Shape['metrics'][]>> = {
  good: [],
  'fails half': ['counted', 'scrape', 'query'],
  // With so few requests this error rate may go undetected, so no invariant requires a rollback.
  'fails a fifth': [],
  slow: ['latency'],
  crashes: ['counted', 'scrape', 'query', 'latency', 'none'],
};

const isFaultDetectable = ({ schedule: { app, shape } }: Story): boolean =>
  DETECTING_METRICS[app].includes(shape.metrics);

const badVersionIsNeverPromoted: Promised = {
  says: 'a version that fails far more than stable is never promoted',
  brokenBy: (trace) => {
    if (!isFaultDetectable(trace) || has(trace.schedule, 'incident')) return null;
    const image = imageOf(trace.schedule.app);
    const version = versionsOf(trace, 'Deployment', 'checkout').find(({ object }) => imageIn(object) === image);
    return version === undefined ? null : `stable was updated to ${image}`;
  },
};

/** Allows for a scrape, a query, a few failures as evidence, and the rollback itself. */
const MAX_ROLLBACK_DELAY_MS = 7_000;

const badVersionLosesTrafficQuickly: Promised = {
  says: 'a version that fails half of its requests loses its traffic within seconds',
  brokenBy: (trace) => {
    const { schedule, users } = trace;
    const hasOnlyCommands = disturbances(schedule).every(({ kind }) => kind === 'command');
    if (schedule.app !== 'fails half' || !isFaultDetectable(trace) || !hasOnlyCommands || !reachesCluster(schedule))
      return null;
    const failures = users.filter(({ code, version }) => code >= 500 && version !== null && version.includes('bad'));
    const [firstFailureAt, lastFailureAt] = [failures[0]?.at ?? 0, failures.at(-1)?.at ?? 0];
    const minWeight = Math.min(...schedule.shape.weights.filter((weight) => weight > 0));
    const allowedMs = MAX_ROLLBACK_DELAY_MS * (minWeight < 20 ? 2 : 1);
    return lastFailureAt - firstFailureAt <= allowedMs
      ? null
      : `users met its failures for ${secondsText(lastFailureAt - firstFailureAt)}`;
  },
};

const goodVersionIsPromoted: Promised = {
  says: 'a good version without any trouble is promoted',
  brokenBy: ({ schedule, runs }) => {
    if (isBad(schedule) || !isAnswered(schedule) || disturbances(schedule).length > 0) return null;
    const outcomes = runs.map((run) => `${statusOf(run)} (${run.outputs['reason-code']})`);
    return runs.some((run) => statusOf(run) === 'promoted') ? null : `it ended as ${outcomes.join(', ')}`;
  },
};

/** These faults may end a release. A 422 is permanent, and a token that keeps getting 401 is as good as none. */
const FATAL_FAULTS: readonly string[] = ['422', '401'];
const MAX_SHORT_FAULT_MS = 5_000;

const goodVersionSurvivesShortFaults: Promised = {
  says: 'a good version is promoted through short trouble with servers, and any with GitHub',
  brokenBy: ({ schedule, runs }) => {
    const acts = disturbances(schedule);
    const isShort = acts.every(
      (act) =>
        act.kind === 'trouble' &&
        (act.side === 'github' || (act.forMs <= MAX_SHORT_FAULT_MS && !FATAL_FAULTS.includes(act.fault))),
    );
    if (isBad(schedule) || !isAnswered(schedule) || acts.length !== 1 || !isShort) return null;
    const [run] = runs;
    const isDone = runs.some((candidate) => statusOf(candidate) === 'promoted');
    return isDone || run === undefined ? null : `it ended as ${statusOf(run)}: ${run.outputs['reason']}`;
  },
};

const goodVersionIsNotBlamed: Promised = {
  says: 'a version that fails no more than stable is not blamed for its failures',
  brokenBy: ({ schedule, runs, users }) => {
    if (isBad(schedule)) return null;
    return first(runs, (run) => {
      if (run.outputs['reason-code'] !== 'metric-failed') return null;
      const requestsDuringRun = users.filter(({ at }) => at >= run.startedAt && at <= run.endedAt);
      const computeErrorRate = (isStable: boolean): number => {
        const requests = requestsDuringRun.filter(
          ({ service, version }) =>
            (schedule.shape.route === 'selector' ? version === tagOf(STABLE) : service === 'shop/checkout') ===
            isStable,
        );
        return requests.filter(({ code }) => code >= 500).length / Math.max(1, requests.length);
      };
      return computeErrorRate(false) > computeErrorRate(true) ? null : `${run.name}: ${run.outputs['reason']}`;
    });
  },
};

const NO_DATA_FAULTS: readonly string[] = ['down', 'stall', '401', '429', 'broken JSON', 'NaN', 'missing arm'];

const noWeightIncreaseWithoutMetrics: Promised = {
  says: 'no weight grows while nothing can be judged',
  brokenBy: (trace) => {
    const { schedule } = trace;
    const usesMetricsProvider = schedule.shape.metrics === 'counted' || schedule.shape.metrics === 'query';
    if (!usesMetricsProvider || happenedOf(trace, 'command').length > 0 || happenedOf(trace, 'run').length > 0)
      return null;
    const changes = shiftsOf(trace).filter(({ byHand }) => !byHand);
    const outages = happenedOf(trace, 'trouble').filter(
      ({ act }) => act.side === 'metrics' && NO_DATA_FAULTS.includes(act.fault),
    );
    return first(changes, ({ at, from, to }) => {
      const since = changes.findLast((change) => change.at < at)?.at ?? 0;
      const isBeforePromotion = imageIn(asOf(trace, 'Deployment', 'checkout', at)) === STABLE;
      if (!(to > from && from > 0) || !isBeforePromotion) return null;
      const coveringOutage = outages.find((outage) => outage.at <= since && outage.at + outage.act.forMs >= at);
      return coveringOutage === undefined
        ? null
        : `from ${from * 100} % to ${to * 100} % while the store was ${coveringOutage.act.fault}`;
    });
  },
};

export const judgement: readonly Promised[] = [
  badVersionIsNeverPromoted,
  badVersionLosesTrafficQuickly,
  goodVersionIsPromoted,
  goodVersionSurvivesShortFaults,
  goodVersionIsNotBlamed,
  noWeightIncreaseWithoutMetrics,
];
