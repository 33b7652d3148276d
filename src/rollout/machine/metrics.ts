import { isBaselineStep, withBaselineVerdict } from '../../analysis/baseline.ts';
import { analyseCohort } from '../../analysis/cohort.ts';
import { evidenceStep, stepsOf } from '../../analysis/comparing.ts';
import { type Folded, foldCounted, isQuietStep } from '../../analysis/counted.ts';
import { countedPods, withLives } from '../../analysis/counting.ts';
import { aheadPace } from '../../analysis/direct-scrape.ts';
import { excludeEarlierCanary } from '../../analysis/earlier-canary.ts';
import { inForce } from '../../analysis/learning.ts';
import { type Answers, noData, other, subjectOf, unusable } from '../../analysis/metric-state.ts';
import { ofOwnPods } from '../../analysis/pod-filter.ts';
import { withSignals } from '../../analysis/preset-verdicts.ts';
import { makesUpMin, withoutEarlier } from '../../analysis/query-range.ts';
import { analyseMeasured, inherited, measure } from '../../analysis/threshold.ts';
import { withUncounted, withUncountedVerdict } from '../../analysis/uncounted-errors.ts';
import { type Case, calibrationOf, judge } from '../../analysis/verdict.ts';
import { POD_NAME } from '../../analysis/verdict-text.ts';
import { formatCount } from '../../util/format.ts';
import type { Arm, Ms } from '../../util/units.ts';
import { countsCohort } from '../model/cohort.ts';
import type { MetricState, Observation, Rollout, StageName } from '../model/rollout.ts';
import type { Sample } from '../model/sample.ts';
import type { MeasuredSpec, MetricSpec } from '../model/spec.ts';
import { foldLate, withUnreportedHarm } from './lateness.ts';

/** Folds one query's samples into its metrics, and analyses them. */
export const foldSamples = (
  rollout: Rollout,
  names: readonly string[],
  samples: readonly Sample[],
  now: Ms,
  askedAt: Ms = now,
): Rollout => {
  const own = samples.map((sample) => ofOwnPods(sample, rollout.plan.target));
  const folded = rollout.metrics.map((metric): Folded => {
    const spec = rollout.plan.metrics.find(({ name }) => name === metric.name);
    if (spec === undefined || !names.includes(metric.name)) return { metric, dropped: [] };
    const { metric: current, answers: of } = excludeEarlierCanary(rollout, metric, spec, (arm) =>
      own.find((sample) => sample.metric === metric.name && sample.arm === arm),
    );
    const asked: MetricState = { ...current, nextAt: nextAt(pace(rollout, spec, now), askedAt, now) };
    const fold = (of: Answers): Folded =>
      spec.kind === 'measured'
        ? { metric: foldMeasured(rollout, asked, spec, of, now), dropped: [] }
        : foldCounted(rollout, asked, spec, of, now);
    if (spec.store !== undefined) return foldLate(rollout, asked, spec.store, { of, askedAt, now, fold });
    const { metric: next, dropped } = fold(of);
    return {
      metric: { ...withUncounted(rollout, next, spec, of), nextAt: Math.max(next.nextAt, now + askedToWait(samples)) },
      dropped,
    };
  });
  const counted = withWarning(
    sooner(
      { ...withAssumed(withUnreportedHarm(rollout), samples, now), metrics: folded.map(({ metric }) => metric) },
      samples,
      askedAt,
      now,
    ),
    folded.flatMap(({ dropped }) => dropped),
  );
  const metrics = withVerdicts(counted).map((metric) => remembered(counted, metric, now));
  return warnOfLargeBursts({ ...counted, metrics });
};

/** From this burst size on, a regression needs ten times as many failures to be detected. */
const MIN_LARGE_BURST = 10;

/** Warns once for each metric. The burst size may come from stable's history or be learnt during the steps. */
const warnOfLargeBursts = (rollout: Rollout): Rollout => {
  const added: string[] = [];
  for (const { name, streams } of rollout.metrics) {
    const errors = streams.find(({ bound }) => bound === null);
    if (errors === undefined) continue;
    const { phi } = inForce(calibrationOf(rollout.plan.judgement, name), errors);
    const subject = `Metric "${name}": stable's failures come in bursts`;
    if (phi < MIN_LARGE_BURST || rollout.warnings.some((text) => text.startsWith(subject))) continue;
    added.push(
      `${subject} of about ${formatCount(phi)}, so a small regression needs that many times more failures to be detected. An obvious failure is still rolled back. Lengthen \`interval\` to detect smaller regressions`,
    );
  }
  return added.length === 0 ? rollout : { ...rollout, warnings: [...rollout.warnings, ...added] };
};

const CUT = 'its range overlaps an earlier canary, so only data since the start of this rollout is used';

const assumedIn = (sample: Sample): readonly string[] => {
  const read = sample.arm === 'canary' ? withoutEarlier(sample) : sample;
  if (read?.kind !== 'value') return [];
  return [...(read === sample ? [] : [CUT]), ...(read.assumed === undefined ? [] : [read.assumed])];
};

const PRORATED = 'the canary has had traffic for only part of the `rate` range, so `min` is prorated';

const prorated = (rollout: Rollout, sample: Sample, now: Ms): readonly string[] => {
  const spec = rollout.plan.metrics.find(({ name }) => name === sample.metric);
  const read = withoutEarlier(sample);
  if (sample.arm !== 'canary' || spec?.kind !== 'measured' || read?.kind !== 'value') return [];
  return makesUpMin(rollout, spec, read.value, read !== sample, now) ? [PRORATED] : [];
};

/** What a verdict rests on beside its number, once for each metric. */
const withAssumed = (rollout: Rollout, samples: readonly Sample[], now: Ms): Rollout => {
  const texts = samples
    .filter(({ arm }) => arm === subjectOf(rollout))
    .flatMap((sample) =>
      [...assumedIn(sample), ...prorated(rollout, sample, now)].map((text) => `Metric "${sample.metric}": ${text}`),
    );
  const fresh = texts.filter((text) => !rollout.warnings.includes(text));
  return fresh.length === 0 ? rollout : { ...rollout, warnings: [...rollout.warnings, ...fresh] };
};

/** Once: the next pods would say the same. */
const withWarning = (rollout: Rollout, [pod]: readonly string[]): Rollout => {
  if (pod === undefined || rollout.countersFell) return rollout;
  const whose = POD_NAME.test(pod) ? `pod ${pod}` : 'series without a known pod';
  const text = `Counters decreased without a container restart (${whose}). Several worker processes may share one metrics port, two Prometheus replicas may disagree, or a process in the pod restarted. Only increases above the highest value are analysed, so the counts are too low`;
  return { ...rollout, countersFell: true, warnings: [...rollout.warnings, text] };
};

/** Uses a poll of the pods to detect whose counters were reset. */
export const foldLives = (metrics: readonly MetricState[], { stable, canary }: Observation): readonly MetricState[] =>
  metrics.map((metric) =>
    withLives(withLives(metric, 'stable', stable?.lives ?? null), 'canary', canary?.lives ?? null),
  );

/** The pace is that of the questions, however long answers take; who answers slowly is left half of it in peace. */
const nextAt = (every: Ms, askedAt: Ms, now: Ms): Ms => Math.max(askedAt + every, now + every / 2);

/** A weight that is new harms most while it is not yet seen: for so long it is looked at with each scrape. */
const EAGER_MS: Ms = 10_000;
/** Where scrapes are seldom, what one brought must not lie there until the next. */
const THROTTLE_MS: Ms = 5_000;

/** Few seconds in all, which end with what a scrape brings. */
const WAITED_FOR: readonly StageName[] = ['end-cohort', 'return-some', 'return-all', 'drain'];

const pace = (rollout: Rollout, spec: MetricSpec, now: Ms): Ms => {
  if (spec.kind === 'measured') return spec.everyMs;
  const { counterMs } = rollout.plan.timings;
  const sampleMs = Math.min(rollout.plan.timings.sampleMs, THROTTLE_MS);
  const isNew = isNewWeight(rollout, now);
  if (WAITED_FOR.includes(rollout.stage.name)) return Math.min(sampleMs, Math.max(500, counterMs / 2));
  return rollout.phase === 'progressing' && !isNew ? sampleMs : Math.min(sampleMs, Math.max(1_000, counterMs));
};

/** Not taken from the plan: pods may stop responding, and another job may have other RBAC permissions. */
const sooner = (rollout: Rollout, samples: readonly Sample[], askedAt: Ms, now: Ms): Rollout => {
  const names = samples.flatMap(({ metric, isAhead }) => (isAhead === true ? [metric] : []));
  if (names.length === 0 || askedToWait(samples) > 0) return rollout;
  const next = nextAt(aheadPace(rollout, isNewWeight(rollout, now)), askedAt, now);
  const metrics = rollout.metrics.map((one) =>
    names.includes(one.name) ? { ...one, nextAt: Math.min(one.nextAt, next) } : one,
  );
  return { ...rollout, metrics };
};

const isNewWeight = ({ steps }: Rollout, now: Ms): boolean => now - (steps.at(-1)?.startedAt ?? 0) < EAGER_MS;

/** A store that is asked too often says when to come back. */
const askedToWait = (samples: readonly Sample[]): Ms =>
  Math.max(0, ...samples.map((sample) => (sample.kind === 'error' ? (sample.retryAfterMs ?? 0) : 0)));

/** All metrics are analysed again, because new data for one changes their combined evidence. */
const withVerdicts = (rollout: Rollout): readonly MetricState[] => {
  const { plan, metrics, suspectedMs, step } = rollout;
  const specOf = (state: MetricState): MetricSpec | undefined => plan.metrics.find(({ name }) => name === state.name);
  if (countsCohort(rollout)) return metrics.map((state) => analyseCohort(specOf(state), state));
  if (isBaselineStep(rollout)) return metrics.map(withBaselineVerdict);
  const subject = subjectOf(rollout);
  const cases = metrics.flatMap((state): readonly Case[] => {
    const spec = specOf(state);
    return spec === undefined || spec.kind === 'measured' || state.subject !== subject
      ? []
      : [{ spec, state, isQuiet: isQuietStep(rollout, state) }];
  });
  const verdicts = judge(cases, {
    judgement: plan.judgement,
    subject,
    steps: stepsOf(rollout, subject),
    step: evidenceStep(rollout, subject),
    isHeldLongEnough: suspectedMs >= plan.timings.noDataMs,
    isLast: step === plan.steps.length - 1,
    canaryPods: Math.min(rollout.observation?.canary?.ready ?? 1, Math.max(1, ...metrics.map(countedPods))),
  });
  const byName = new Map(cases.map(({ spec }, index) => [spec.name, verdicts[index]]));
  return metrics.map((metric) => {
    const [spec, verdict] = [specOf(metric), byName.get(metric.name)];
    if (spec === undefined || spec.kind === 'measured' || verdict === undefined) return metric;
    const withErrors = withUncountedVerdict(rollout, spec, metric, verdict);
    return { ...metric, verdict: withSignals(rollout, spec, metric, withErrors) };
  });
};

/** What a metric that may not decide would have done, the first time. */
const remembered = (rollout: Rollout, metric: MetricState, now: Ms): MetricState => {
  const spec = rollout.plan.metrics.find(({ name }) => name === metric.name);
  const onlyReports = spec?.dryRun === true || rollout.plan.judgement.mode === 'dry-run';
  if (!onlyReports || metric.wouldHave !== null || metric.verdict.kind !== 'failed') return metric;
  return { ...metric, wouldHave: { at: now, step: rollout.step, explanation: metric.verdict.explanation } };
};

/**
 * The updated stable has had its users for seconds, in which a good version may miss a limit that is meant for minutes: they
 * count alone only where the whole range, with the old version in it, is beyond the limit.
 */
const toAnalyse = (spec: MeasuredSpec, answer: Sample | undefined, reference: number | null): Sample | undefined =>
  answer?.arm === 'stable' && answer.kind === 'value' && measure(spec, answer.value, reference).kind !== 'failed'
    ? answer
    : withoutEarlier(answer);

const foldMeasured = (rollout: Rollout, metric: MetricState, spec: MeasuredSpec, of: Answers, now: Ms): MetricState => {
  const subject = subjectOf(rollout);
  const reference = withoutEarlier(of(other(subject)));
  const referenceValue = reference?.kind === 'value' ? reference.value : null;
  const answer = toAnalyse(spec, of(subject), referenceValue);
  const why = unusable(answer, subject);
  if (why !== null || answer?.kind !== 'value') return noData(rollout, metric, why ?? `no value for ${subject}`, now);
  const isCut = answer !== of(subject);
  const limits = makesUpMin(rollout, spec, answer.value, isCut, now) ? { ...spec, min: null } : spec;
  const result = measure(limits, answer.value, referenceValue, subject);
  const value = { [subject]: answer.value, [other(subject)]: referenceValue } as Record<Arm, number | null>;
  // With all traffic back on stable there is no canary left to compare with; its other limits still hold.
  if (result.kind === 'unknown' && subject === 'canary')
    return noData(
      rollout,
      { ...metric, value },
      spec.maxDecrease === undefined
        ? `\`max-increase\` needs a value above zero for ${other(subject)}; add \`max\``
        : `\`max-decrease\` needs a value above zero for ${other(subject)}`,
      now,
    );
  const isFailed = result.kind === 'failed';
  const excuse = isFailed && subject === 'stable' && !isCut ? inherited(rollout, spec, now) : null;
  if (excuse !== null) return noData(rollout, { ...metric, value }, excuse, now);
  const more = Number(isFailed);
  const [measurements, failed, failedInAll] = [
    metric.measurements + 1,
    metric.failed + more,
    metric.failedInAll + more,
  ];
  const verdict = analyseMeasured(spec, {
    measurements,
    failed,
    failedInAll,
    why: isFailed ? result.why : null,
    subject,
  });
  const counts = { value, measurements, failed, failedInAll, verdict };
  return { ...metric, ...counts, noDataSince: null, noDataWhy: null, sampledAt: now };
};
