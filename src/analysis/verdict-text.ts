import type { Evidence, Start } from '../rollout/model/metric.ts';
import type { Calibration, PlannedAnalysis } from '../rollout/model/plan.ts';
import type { MetricState, MetricVerdict, Stream, Tally } from '../rollout/model/rollout.ts';
import type { CountedSpec, LatencySpec, MetricSpec } from '../rollout/model/spec.ts';
import { formatCount, formatDuration, formatNumber, formatRate, formatRatio } from '../util/format.ts';
import type { Arm } from '../util/units.ts';
import { type EvidenceSettings, failuresBelow, loudestStart, oddsOf, upperBound } from './evidence.ts';
import { inForce } from './learning.ts';
import { shownBy } from './overdispersion.ts';
import { MATTERS, msPerUnit, type SlowdownState } from './slowdown.ts';

const other = (arm: Arm): Arm => (arm === 'stable' ? 'canary' : 'stable');

const NAMES: Readonly<Record<Arm, string>> = { canary: 'The canary', stable: 'Stable' };

export type EvidenceSpec = CountedSpec | LatencySpec;

/** One metric as the analysis sees it. */
export interface Case {
  readonly spec: EvidenceSpec;
  readonly state: Pick<MetricState, 'streams' | 'step' | 'failuresByPod' | 'latency'>;
  /** The step has too little traffic for `min-requests`, which holds for the whole rollout then. */
  readonly isQuiet?: boolean;
}

/** What is the same for all metrics of one poll. */
export interface Bench {
  readonly judgement: PlannedAnalysis;
  readonly subject: Arm;
  /** Steps of the plan, or of the return to stable. */
  readonly steps: number;
  /** Index of the current one; none: the one that was counted last. */
  readonly step?: number;
  /** Steps were held for evidence for the longest time allowed. */
  readonly isHeldLongEnough: boolean;
  /** The last step: what `require-evidence` asks for is needed now. */
  readonly isLast: boolean;
  /** Canary pods, to tell one bad pod from a bad version. */
  readonly canaryPods: number;
}

/** A metric's evidence in one number each: for the rollback, and for the hold, which needs no three failures. */
export interface Weighed extends Case {
  readonly calibration: Calibration;
  /** Of the loudest stream. */
  readonly settings: EvidenceSettings;
  readonly streams: readonly Stream[];
  /** The stream with the most evidence of a regression, and the one with the most data. */
  readonly loudest: Stream;
  readonly telling: Stream;
  readonly odds: number;
  readonly sure: number;
  /** The odds without the assumed overdispersion, where that assumption would excuse a large share of the requests. */
  readonly gross: number;
  /** Where both arms are above the ceiling, or may be: no reason to roll one of them back. */
  readonly shared: Stream | null;
  /** null: it is no latency, or only its buckets are known, as in a backtest. */
  readonly slowdown: SlowdownState | null;
}

// --- words ------------------------------------------------------------------------

/** `5.5`, `31`, `1,200`, `over a million` */
export const formatOdds = (odds: number): string => {
  if (odds >= 1e6) return 'over a million';
  return odds >= 10 ? formatCount(odds) : String(Number(odds.toPrecision(2)));
};

/** What a metric counts against a version. */
const faults = ({ spec }: Weighed): string => (spec.kind === 'latency' ? 'slow requests' : 'failures');

const rateOf = ({ requests, failures }: Tally): string =>
  requests === 0 ? 'without requests' : formatRate(failures, requests);

/** `canary 2.7% (4/150), stable 0% (0/3,238)` */
export const rates = ({ canary, stable }: Readonly<Record<Arm, Tally>>): string =>
  `canary ${rateOf(canary)}, stable ${rateOf(stable)}`;

/** `canary 2.4% (3/125), stable 0.08% (2/2,375)`; for a latency with `slower than 250 ms`. */
const comparison = ({ spec }: Weighed, { bound }: Stream, counts: Start | Evidence, { subject }: Bench): string => {
  const [canary, stable] =
    subject === 'canary' ? [counts.subject, counts.reference] : [counts.reference, counts.subject];
  const unit = spec.kind === 'latency' ? (spec.unit ?? '') : '';
  return `${rates({ canary, stable })}${bound === null ? '' : ` slower than ${formatNumber(bound, unit)}`}`;
};

/** The rates behind the evidence. If the regression began in a later step, they are counted from that step. */
const accusation = (one: Weighed, bench: Bench): string => {
  const { loudest } = one;
  const start = loudestStart(loudest.evidence, bench.steps, isCeilingAlone(one) ? 'ceiling' : 'reference');
  return ratesSince(one, start, bench);
};

const ratesSince = (one: Weighed, start: Start | null, bench: Bench): string => {
  const { loudest } = one;
  if (start === null || start === loudest.evidence.starts[0]) return comparison(one, loudest, loudest.evidence, bench);
  const since = bench.subject === 'canary' ? `since step ${start.step + 1}` : 'since stable took all traffic';
  const known = start.reference.requests > 0 ? start : { ...start, reference: loudest.evidence.reference };
  const before = known === start ? '' : ` (${other(bench.subject)} measured earlier)`;
  return `${comparison(one, loudest, known, bench)} ${since}${before}`;
};

const accused = ({ subject }: Bench): string => (subject === 'canary' ? 'the new version' : 'the updated stable');

/** `Evidence score 385; rollback threshold 30`. The score is a likelihood ratio: docs/concepts/canary-analysis.md. */
const score = (one: Weighed, odds: number, others: number, bench: Bench): string => {
  const { tolerance } = one.calibration;
  const tolerated =
    tolerance < 1.15
      ? ''
      : ` for more than ${Number(tolerance.toPrecision(2))}x ${called(other(bench.subject))}'s rate`;
  const of = isCeilingAlone(one) ? ` for exceeding the ceiling of ${ceilingText(one)}` : tolerated;
  return `Evidence score ${formatOdds(odds)}${of}${others === 0 ? '' : ' (all metrics combined)'}; rollback threshold ${bench.judgement.rollbackOdds}`;
};

/** Without the ceiling it would not have been enough. */
const isCeilingAlone = ({ settings, loudest }: Weighed): boolean =>
  settings.ceiling !== null &&
  oddsOf(loudest.evidence, { ...settings, ceiling: null }) < oddsOf(loudest.evidence, settings) / 2;

const ceilingText = ({ spec }: Weighed): string => {
  const ceiling = formatRatio(spec.ceiling ?? 1);
  if (spec.slo === null) return ceiling;
  const objective = `${Number((spec.slo.objective * 100).toPrecision(6))}%`;
  return `${ceiling} (${spec.slo.burnRate}x burn rate of the ${objective} SLO)`;
};

const clumps = (one: Weighed): string => {
  const { calibration, loudest } = one;
  const { phi } = inForce(calibration, loudest);
  const size = Number(phi.toPrecision(2));
  if (phi < 1.05) return '';
  return loudest.clumps !== undefined && shownBy(loudest.clumps, calibration).phi < phi
    ? `. The score allows for possible bursts of ${size} ${faults(one)}`
    : `. The score allows for bursts of about ${size} ${faults(one)}`;
};

const onlyReports = ({ spec }: Weighed, { judgement }: Bench): boolean => spec.dryRun || judgement.mode === 'dry-run';

const stands = (one: Weighed, bench: Bench): string =>
  onlyReports(one, bench) ? 'The weight would be held' : 'The weight is held';

/** A route is untrusted text from a label. */
export const quotedRoute = (route: string): string => `\`${route.replace(/[^\w/{}:*.()<>-]/g, '_')}\``;

/** `. Mean latency on `/cart`: canary 80 ms, stable 40 ms` */
const meanLatency = ({ spec, slowdown }: Weighed, { subject }: Bench): string => {
  const found = slowdown === null || slowdown.kind === 'none' ? null : slowdown.slowdown;
  if (spec.kind !== 'latency' || found?.kind !== 'mean') return '';
  const ms = msPerUnit(spec);
  const time = (value: number): string =>
    ms === null ? formatNumber(value, spec.unit ?? '') : formatNumber(value * ms, 'ms');
  const where = found.route === '' ? '' : ` on ${quotedRoute(found.route)}`;
  const [canary, stable] = subject === 'canary' ? [found.subject, found.reference] : [found.reference, found.subject];
  return `. Mean latency${where}: canary ${time(canary)}, stable ${time(stable)}`;
};

// --- verdicts ---------------------------------------------------------------------

export const failed = (one: Weighed, odds: number, others: number, bench: Bench): MetricVerdict => ({
  kind: 'failed',
  odds,
  explanation: `${accusation(one, bench)}. ${score(one, odds, others, bench)}${onePod(one, bench)}${clumps(one)}${meanLatency(one, bench)}`,
});

export const failedObviously = (one: Weighed, start: Start, bench: Bench): MetricVerdict => ({
  kind: 'failed',
  odds: one.odds,
  explanation: `${ratesSince(one, start, bench)}. A difference this large fails the analysis at any evidence score${onePod(one, bench)}`,
});

/** The pod comes from a metric label, which is untrusted: only a valid pod name is reported. */
export const POD_NAME = /^[a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?$/;

/** Failures on only one of several pods may be a problem of that pod or its node. */
const onePod = (one: Weighed, { subject, canaryPods }: Bench): string => {
  const pods = Object.keys(one.state.failuresByPod);
  const [only] = pods;
  return subject === 'canary' && pods.length === 1 && only !== undefined && POD_NAME.test(only) && canaryPods > 1
    ? `. All ${faults(one)} were on ${only}, one of ${canaryPods} pods`
    : '';
};

export const held = (one: Weighed, odds: number, others: number, bench: Bench): MetricVerdict => {
  if (one.slowdown?.kind === 'warming') {
    const wait = `The pods may still be warming up. ${stands(one, bench)} until they get faster or the warm-up ends`;
    return { kind: 'held', odds, explanation: `${accusation(one, bench)}${meanLatency(one, bench)}. ${wait}` };
  }
  const { rollbackOdds, minFailures } = bench.judgement;
  const until =
    odds < rollbackOdds
      ? `${stands(one, bench)} while the evidence is inconclusive`
      : `${stands(one, bench)}, because a rollback needs at least ${minFailures} ${faults(one)}`;
  const explanation = `${accusation(one, bench)}. ${score(one, odds, others, bench)}${clumps(one)}. ${until}`;
  return { kind: 'held', odds, explanation };
};

export const bothUnhealthy = (one: Weighed, shared: Stream, bench: Bench): MetricVerdict => {
  const explanation = `${ceilingComparison(one, shared, bench)}. ${stands(one, bench)}`;
  return { kind: 'held', odds: one.odds, explanation };
};

const ceilingComparison = (one: Weighed, shared: Stream, bench: Bench): string => {
  const start = loudestStart(shared.evidence, bench.steps, 'ceiling') ?? shared.evidence;
  const { requests, failures } = start.reference;
  const said =
    failures > (one.spec.ceiling ?? 1) * requests
      ? `Both exceed the ceiling of ${ceilingText(one)}, so ${accused(bench)} is not the likely cause`
      : `The rate exceeds the ceiling of ${ceilingText(one)}, but is not significantly worse than ${called(other(bench.subject))}`;
  return `${comparison(one, shared, start, bench)}. ${said}`;
};

/** No reason to roll back or hold: the metric passes, or is pending for lack of data. */
export const going = (one: Weighed, others: number, bench: Bench): MetricVerdict => {
  const lack = lackOfRequests({ ...one, evidence: one.telling.evidence }, bench);
  if (lack !== null) return lack;
  const isSuspect = one.odds >= bench.judgement.holdOdds;
  const told = isSuspect ? accusation(one, bench) : comparison(one, one.telling, one.telling.evidence, bench);
  const lacks = bench.isLast ? lacking(one, bench) : null;
  if (lacks !== null) return { kind: 'pending', odds: null, explanation: `${told}. ${lacks}` };
  if (one.shared !== null && !isSuspect)
    return { kind: 'pass', odds: one.odds, explanation: ceilingComparison(one, one.shared, bench) };
  const rest = isSuspect
    ? `. ${score(one, one.odds, 0, bench)}. ${isolated(others, bench)}`
    : `. ${assurance(one, bench)}`;
  return { kind: 'pass', odds: one.odds, explanation: `${told}${rest}` };
};

/** Why a metric that is suspicious does not hold the weight by itself. */
const isolated = (others: number, { isHeldLongEnough }: Bench): string => {
  if (isHeldLongEnough) return 'The maximum hold time has elapsed';
  return `Combined with the other ${others === 1 ? 'metric' : 'metrics'}, it does not hold the weight`;
};

/** What `require-evidence` still asks for; null when it is there. */
const lacking = (one: Weighed, { judgement, subject }: Bench): string | null => {
  const { requireEvidence } = judgement;
  if (requireEvidence === null || one.spec.dryRun || subject === 'stable') return null;
  const { evidence } = one.telling;
  const { floor } = one.spec;
  const bound = upperBound(evidence);
  if (bound !== null && bound <= requireEvidence) return null;
  const hasNone = evidence.subject.failures === 0;
  // How many times worse "none" is cannot be known, but that it stays below what matters can.
  if (hasNone && floor !== null && failuresBelow(evidence, inForce(one.calibration, one.telling).phi) <= floor)
    return null;
  const known = bound === null ? tooFew(one) : lessThan(bound, subject);
  const hint = bound === null && hasNone && floor === null ? '. Set `floor` to the rate that you can ignore' : '';
  return `${known}, but \`require-evidence\` needs less than ${requireEvidence}x${hint}`;
};

const tooFew = (one: Weighed): string => `Too few ${faults(one)} for a confidence bound`;

const lessThan = (bound: number, subject: Arm): string =>
  `Less than ${bound}x ${called(other(subject))}'s rate (95% confidence)`;

/** How sure it is that nothing is wrong, or that too little was seen to tell. */
const assurance = (one: Weighed, bench: Bench): string => {
  const { telling, calibration, spec, settings, loudest } = one;
  const { subject, judgement } = bench;
  const { evidence } = telling;
  if (one.slowdown?.kind === 'none' && oddsOf(loudest.evidence, settings) >= judgement.holdOdds)
    return spec.kind === 'latency' && spec.bound !== null
      ? 'Requests no longer exceed `bound` more often'
      : `No lasting slowdown of at least ${formatRatio(MATTERS.factor - 1)} and ${MATTERS.ms} ms`;
  const isGated =
    settings.floor !== null && oddsOf(loudest.evidence, { ...settings, floor: null }) >= judgement.holdOdds;
  if (isGated)
    return `Worse than ${called(other(subject))}, but not significantly above the floor of ${formatRatio(spec.floor ?? 0)}`;
  if (evidence.subject.failures === 0)
    return `${NAMES[subject]} is below ${formatRatio(failuresBelow(evidence, inForce(calibration, telling).phi))} (95% confidence)`;
  if (isBetter(evidence)) return `${NAMES[subject]} does better than ${called(other(subject))}`;
  const bound = upperBound(evidence);
  return bound === null ? tooFew(one) : lessThan(bound, subject);
};

/** The reference fails twice as often, and not by two or three failures. */
const isBetter = ({ subject, reference }: Evidence): boolean =>
  reference.failures >= 20 &&
  subject.requests > 0 &&
  (2 * subject.failures) / subject.requests <= reference.failures / reference.requests &&
  (subject.requests * reference.failures) / reference.requests >= 10;

// Whether a step has had enough requests to pass.

const called = (arm: 'stable' | 'canary'): string => (arm === 'canary' ? 'the canary' : 'stable');

interface Counted {
  readonly spec: Pick<MetricSpec, 'kind'>;
  readonly state: Pick<MetricState, 'step'>;
  readonly evidence: Evidence;
  readonly isQuiet?: boolean;
}

interface Step {
  readonly judgement: PlannedAnalysis;
  readonly subject: Arm;
  readonly step?: number;
  readonly isLast: boolean;
}

const pending = (explanation: string): MetricVerdict => ({ kind: 'pending', odds: null, explanation });

/** A step needs requests of both arms that were compared. */
const lackInStep = ({ state, evidence }: Counted, { subject, judgement, step }: Step): string | null => {
  const { minRequests, ignoreFirstMs } = judgement;
  const reference = called(subject === 'canary' ? 'stable' : 'canary');
  const had = state.step[subject].requests;
  const needed = (some: number): string =>
    `${called(subject)} had ${formatCount(some)} of the ${formatCount(minRequests)} requests that a step needs`;
  if (had < minRequests) return needed(had);
  if (evidence.reference.requests === 0) return `${reference} had no requests to compare with`;
  const current = step === undefined ? evidence.starts.at(-1) : evidence.starts.find((start) => start.step === step);
  const analysed = current?.subject.requests ?? 0;
  if (analysed >= minRequests) return null;
  if (ignoreFirstMs > 0)
    return `${needed(analysed)}, not counting the first ${formatDuration(ignoreFirstMs)} of each pod`;
  const some = analysed === 0 ? 'none' : `only ${formatCount(analysed)}`;
  return `${some} of the ${formatCount(had)} requests that ${called(subject)} had in this step could be compared with ${reference} yet`;
};

/** From this share of failures on, a few requests are no pass, although they are too few for a rollback. */
const FAILS_ALL = 0.9;

const lackInRollout = ({ spec, state, evidence }: Counted, { judgement: { minRequests } }: Step): string | null => {
  const { subject, reference } = evidence;
  if (subject.requests === 0 && reference.requests === 0 && state.step.canary.requests === 0)
    return 'neither version had a user request';
  if (subject.requests < minRequests || reference.requests === 0)
    return `only ${formatCount(subject.requests)} canary requests could be compared with stable in the whole rollout, and the analysis needs ${formatCount(minRequests)}`;
  const failsAll = subject.failures >= FAILS_ALL * subject.requests && 2 * reference.failures < reference.requests;
  return spec.kind === 'counted' && failsAll
    ? `canary ${rateOf(subject)}, but stable had too few requests for a comparison`
    : null;
};

/** The verdict of a step without enough requests; null: it has them. */
const lackOfRequests = (counted: Counted, step: Step): MetricVerdict | null => {
  const lack = lackInStep(counted, step);
  if (lack === null) return null;
  if (counted.isQuiet !== true) return pending(lack);
  if (step.isLast) {
    const total = lackInRollout(counted, step);
    return total === null ? null : pending(total);
  }
  const had = formatCount(counted.state.step.canary.requests);
  const explanation = `too little traffic to analyse this step (${had} canary requests). The whole rollout needs ${formatCount(step.judgement.minRequests)}`;
  return { kind: 'ignored', odds: null, explanation };
};
