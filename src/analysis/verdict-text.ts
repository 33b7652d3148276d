import type { Evidence, Start } from '../rollout/model/metric.ts';
import type { Calibration, PlannedAnalysis } from '../rollout/model/plan.ts';
import type { MetricState, MetricVerdict, Stream, Tally } from '../rollout/model/rollout.ts';
import type { CountedSpec, LatencySpec, MetricSpec } from '../rollout/model/spec.ts';
import { formatCount, formatDuration, formatNumber, formatRatio } from '../util/format.ts';
import type { Arm } from '../util/units.ts';
import { type EvidenceSettings, failuresBelow, loudestStart, oddsOf, upperBound } from './evidence.ts';
import { inForce } from './learning.ts';
import { shownBy } from './overdispersion.ts';
import { MATTERS, msPerUnit, type SlowdownState } from './slowdown.ts';

const other = (arm: Arm): Arm => (arm === 'stable' ? 'canary' : 'stable');

export type EvidenceSpec = CountedSpec | LatencySpec;

/** One metric as the judge sees it. */
export interface Case {
  readonly spec: EvidenceSpec;
  readonly state: Pick<MetricState, 'streams' | 'step' | 'failuresByPod' | 'latency'>;
  /** The step has too little traffic for `min-requests`, which holds for the whole rollout then. */
  readonly isQuiet?: boolean;
}

/** What is the same for all metrics of one look. */
export interface Bench {
  readonly judgement: PlannedAnalysis;
  readonly subject: Arm;
  /** Steps of the plan, or of the return to stable. */
  readonly steps: number;
  /** Index of the current one; none: the one that was counted last. */
  readonly step?: number;
  /** Steps stood for evidence as long as they may. */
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
  /** The stream that accuses most, and the one that most is known from. */
  readonly loudest: Stream;
  readonly telling: Stream;
  readonly odds: number;
  readonly sure: number;
  /** The odds without the guess at clumps, as far as that guess excuses a large part of the requests. */
  readonly gross: number;
  /** Where both arms are above the ceiling, or may be: no reason to roll one of them back. */
  readonly shared: Stream | null;
  /** null: it is no latency, or only its buckets are known, as in a backtest. */
  readonly slowdown: SlowdownState | null;
}

// --- words ------------------------------------------------------------------------

/** `5.5`, `31`, `1 200`, `over a million` */
export const formatOdds = (odds: number): string => {
  if (odds >= 1e6) return 'over a million';
  return odds >= 10 ? formatCount(odds) : String(Number(odds.toPrecision(2)));
};

/** What a metric counts against a version. */
const faults = ({ spec }: Weighed): string => (spec.kind === 'latency' ? 'slow requests' : 'failures');

const someOf = ({ requests, failures }: Tally, unit: string): string =>
  `${failures < 0.5 ? 'none' : formatCount(failures)} of ${formatCount(requests)}${unit}`;

const ratioOf = ({ requests, failures }: Tally): string =>
  failures < 0.5 || requests === 0 ? '' : ` (${formatRatio(failures / requests)})`;

/** `the canary failed 3 of 125 requests (2.4 %), stable 2 of 2 375 (0.08 %)` */
const comparison = ({ spec }: Weighed, { bound }: Stream, counts: Start | Evidence, { subject }: Bench): string => {
  const unit = spec.kind === 'latency' ? (spec.unit ?? '') : '';
  const slower = bound === null ? '' : ` slower than ${formatNumber(bound, unit)}`;
  const verb = bound === null ? 'failed' : 'answered';
  const mine = `${someOf(counts.subject, ' requests')}${ratioOf(counts.subject)}${slower}`;
  const theirs = `${someOf(counts.reference, '')}${ratioOf(counts.reference)}`;
  const reference = counts.reference.requests === 0 ? 'had no requests' : theirs;
  return `${called(subject)} ${verb} ${mine}, ${called(other(subject))} ${reference}`;
};

/** What speaks against the subject, with the counts that it comes from: those since a later step where it began there. */
const accusation = (one: Weighed, bench: Bench): string => {
  const { loudest } = one;
  const start = loudestStart(loudest.evidence, bench.steps, isCeilingAlone(one) ? 'ceiling' : 'reference');
  if (start === null || start === loudest.evidence.starts[0]) return comparison(one, loudest, loudest.evidence, bench);
  const since = bench.subject === 'canary' ? `since step ${start.step + 1}` : 'with all traffic';
  const known = start.reference.requests > 0 ? start : { ...start, reference: loudest.evidence.reference };
  const before = known === start ? '' : ' before';
  return `${since} ${comparison(one, loudest, known, bench)}${before}`;
};

const accused = ({ subject }: Bench): string => (subject === 'canary' ? 'the new version' : 'the updated stable');

const likelier = (one: Weighed, odds: number, bench: Bench): string => {
  const { tolerance } = one.calibration;
  const worse = tolerance < 1.15 ? 'is worse' : `is more than ${Number(tolerance.toPrecision(2))} times worse`;
  const what = isCeilingAlone(one) ? `is above the ceiling of ${ceilingText(one)}` : worse;
  return `${formatOdds(odds)} times likelier if ${accused(bench)} ${what}`;
};

/** Without the ceiling it would not have been enough. */
const isCeilingAlone = ({ settings, loudest }: Weighed): boolean =>
  settings.ceiling !== null &&
  oddsOf(loudest.evidence, { ...settings, ceiling: null }) < oddsOf(loudest.evidence, settings) / 2;

const ceilingText = ({ spec }: Weighed): string => {
  const ceiling = formatRatio(spec.ceiling ?? 1);
  if (spec.slo === null) return ceiling;
  const objective = `${Number((spec.slo.objective * 100).toPrecision(6))} %`;
  return `${ceiling}, ${spec.slo.burnRate} times what ${objective} allows`;
};

const clumps = (one: Weighed): string => {
  const { calibration, loudest } = one;
  const { phi } = inForce(calibration, loudest);
  const size = Number(phi.toPrecision(2));
  if (phi < 1.05) return '';
  return loudest.clumps !== undefined && shownBy(loudest.clumps, calibration).phi < phi
    ? `; ${faults(one)} may come in clumps of ${size}, which is allowed for`
    : `; ${faults(one)} come in clumps of about ${size}, which is allowed for`;
};

/** `others`: how many more metrics decide with it. */
const withOthers = (others: number): string =>
  others === 0 ? '' : `together with the other ${others === 1 ? 'metric' : 'metrics'} `;

const onlyReports = ({ spec }: Weighed, { judgement }: Bench): boolean => spec.dryRun || judgement.mode === 'dry-run';

const stands = (one: Weighed, bench: Bench): string =>
  onlyReports(one, bench) ? 'the weight would stand' : 'the weight stands';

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
  return `. Mean latency${where}: ${subject} ${time(found.subject)}, ${other(subject)} ${time(found.reference)}`;
};

// --- verdicts ---------------------------------------------------------------------

export const failed = (one: Weighed, odds: number, others: number, bench: Bench): MetricVerdict => ({
  kind: 'failed',
  odds,
  explanation: `${accusation(one, bench)}: ${withOthers(others)}${likelier(one, odds, bench)} (limit ${bench.judgement.rollbackOdds})${onePod(one, bench)}${clumps(one)}${meanLatency(one, bench)}`,
});

/** A label of a metric says which pod it was, and anybody can write one: only what can be a name is reported. */
export const POD_NAME = /^[a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?$/;

/** All failures on one of several pods may be that pod's own trouble: who reads it looks there first. */
const onePod = (one: Weighed, { subject, canaryPods }: Bench): string => {
  const pods = Object.keys(one.state.failuresByPod);
  const [only] = pods;
  return subject === 'canary' && pods.length === 1 && only !== undefined && POD_NAME.test(only) && canaryPods > 1
    ? `; all ${faults(one)} were on ${only}, one of ${canaryPods} pods`
    : '';
};

export const held = (one: Weighed, odds: number, others: number, bench: Bench): MetricVerdict => {
  if (one.slowdown?.kind === 'warming') {
    const wait = `The pods may still be cold, so ${stands(one, bench)} until they are faster or have warmed up`;
    return { kind: 'held', odds, explanation: `${accusation(one, bench)}${meanLatency(one, bench)}. ${wait}` };
  }
  const { rollbackOdds, minFailures } = bench.judgement;
  const until =
    odds < rollbackOdds
      ? `; ${stands(one, bench)} until it is ${rollbackOdds} times, or fades`
      : `, but a rollback needs ${minFailures} ${faults(one)}; ${stands(one, bench)} until there are so many, or it fades`;
  const explanation = `${accusation(one, bench)}: ${withOthers(others)}${likelier(one, odds, bench)}${until}${clumps(one)}`;
  return { kind: 'held', odds, explanation };
};

export const bothUnhealthy = (one: Weighed, shared: Stream, bench: Bench): MetricVerdict => {
  const explanation = `${ceilingComparison(one, shared, bench)}; ${stands(one, bench)}`;
  return { kind: 'held', odds: one.odds, explanation };
};

const ceilingComparison = (one: Weighed, shared: Stream, bench: Bench): string => {
  const start = loudestStart(shared.evidence, bench.steps, 'ceiling') ?? shared.evidence;
  const { requests, failures } = start.reference;
  const said =
    failures > (one.spec.ceiling ?? 1) * requests
      ? `both are above the ceiling of ${ceilingText(one)}, which does not speak against ${accused(bench)}`
      : `above the ceiling of ${ceilingText(one)}, but hardly worse than ${called(other(bench.subject))}`;
  return `${comparison(one, shared, start, bench)}: ${said}`;
};

/** Nothing speaks for a rollback or a hold: it passes, or there is too little to say so. */
export const going = (one: Weighed, others: number, bench: Bench): MetricVerdict => {
  const lack = lackOfRequests({ ...one, evidence: one.telling.evidence }, bench);
  if (lack !== null) return lack;
  const isSuspect = one.odds >= bench.judgement.holdOdds;
  const told = isSuspect ? accusation(one, bench) : comparison(one, one.telling, one.telling.evidence, bench);
  const lacks = bench.isLast ? lacking(one, bench) : null;
  if (lacks !== null) return { kind: 'pending', odds: null, explanation: `${told}; ${lacks}` };
  if (one.shared !== null && !isSuspect)
    return { kind: 'pass', odds: one.odds, explanation: ceilingComparison(one, one.shared, bench) };
  const rest = isSuspect
    ? `: ${likelier(one, one.odds, bench)}, ${isolated(others, bench)}`
    : `; ${assurance(one, bench)}`;
  return { kind: 'pass', odds: one.odds, explanation: `${told}${rest}` };
};

/** Why a metric that is suspicious does not hold the weight by itself. */
const isolated = (others: number, { isHeldLongEnough }: Bench): string => {
  if (isHeldLongEnough) return 'but the weight has stood for it as long as it may';
  return `counted together with the other ${others === 1 ? 'metric' : 'metrics'}`;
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
  const known = bound === null ? tooFew(one) : lessThan(one, bound);
  const hint = bound === null && hasNone && floor === null ? '; a `floor` says what does not matter' : '';
  return `${known}, but \`require-evidence\` asks for ${requireEvidence} times${hint}`;
};

const tooFew = (one: Weighed): string => `too few ${faults(one)} to tell how much worse it could be`;

const lessThan = ({ spec }: Weighed, bound: number): string =>
  `95 % sure that it ${spec.kind === 'counted' ? 'fails' : 'is that slow'} less than ${bound} times as often`;

/** How sure it is that nothing is wrong, or that too little was seen to tell. */
const assurance = (one: Weighed, bench: Bench): string => {
  const { telling, calibration, spec, settings, loudest } = one;
  const { subject, judgement } = bench;
  const { evidence } = telling;
  if (one.slowdown?.kind === 'none' && oddsOf(loudest.evidence, settings) >= judgement.holdOdds)
    return spec.kind === 'latency' && spec.bound !== null
      ? 'it no longer exceeds the bound more often'
      : `no lasting slowdown of at least ${formatRatio(MATTERS.factor - 1)} and ${MATTERS.ms} ms`;
  const isGated =
    settings.floor !== null && oddsOf(loudest.evidence, { ...settings, floor: null }) >= judgement.holdOdds;
  if (isGated)
    return `worse than ${called(other(subject))}, but not surely above the floor of ${formatRatio(spec.floor ?? 0)}`;
  if (evidence.subject.failures === 0)
    return `95 % sure that fewer than ${formatRatio(failuresBelow(evidence, inForce(calibration, telling).phi))} ${spec.kind === 'counted' ? 'fail' : 'are slower'}`;
  if (isBetter(evidence)) return `${called(other(subject))} is the worse one`;
  const bound = upperBound(evidence);
  return bound === null ? tooFew(one) : lessThan(one, bound);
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
    return `only ${formatCount(subject.requests)} user requests of the canary could be compared with stable in the whole rollout, of the ${formatCount(minRequests)} that it needs`;
  const failsAll = subject.failures >= FAILS_ALL * subject.requests && 2 * reference.failures < reference.requests;
  return spec.kind === 'counted' && failsAll
    ? `the canary failed ${formatCount(subject.failures)} of ${formatCount(subject.requests)} requests, and stable had too few to compare with`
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
  const explanation = `too little traffic for this step: the canary had ${had} requests. The rollout as a whole needs ${formatCount(step.judgement.minRequests)}`;
  return { kind: 'ignored', odds: null, explanation };
};
