import { partsOf } from '../../analysis/calibration.ts';
import { bucketSlack } from '../../analysis/providers/planned-buckets.ts';
import { heldAtLeast } from '../../analysis/query-windows.ts';
import { MIN_FAILURES, ODDS } from '../../analysis/verdict.ts';
import { type Finding, finding } from '../../findings/finding.ts';
import { formatDuration, formatWeight } from '../../util/format.ts';
import { ALL_TRAFFIC, type BasisPoints, type Json, type Ms, ok, problem, type Result } from '../../util/units.ts';
import type {
  Calibration,
  Plan,
  PlannedAnalysis,
  PlannedCheck,
  PlannedStep,
  Run,
  Target,
  Timings,
} from '../model/plan.ts';
import { expressibleSteps, POD_WEIGHTS } from '../model/pod-share.ts';
import { helmOwnsRoute } from '../model/serving.ts';
import { type AnalysisSpec, isRelative, type MetricSpec, type Spec, type Step } from '../model/spec.ts';
import type { Capabilities } from '../model/traffic.ts';
import { loadStageMs } from './phases/load.ts';

/** What was seen of the cluster before the first write, as far as the plan needs it. */
export interface Facts {
  readonly target: Target;
  readonly run: Run;
  readonly abilities: Capabilities;
  /** True if Helm will overwrite the route or the autoscaler. */
  readonly yieldsToHelm?: boolean;
  readonly settleMs: Ms;
  /** How long somebody who owns a route may need to revert it; 0: nobody is known to. */
  readonly revertMs: Ms;
  readonly stableReplicas: number;
  readonly stableTemplate: string;
  readonly fromImages: Plan['fromImages'];
  readonly uids: Plan['uids'];
  readonly original: Json;
  /** null: no metrics, or it could not be seen. */
  readonly scrapeIntervalMs: Ms | null;
  /** That of counters alone, where they come from a quicker source. */
  readonly counterIntervalMs: Ms | null;
  /** How often the source may be asked for counters. */
  readonly paceMs: Ms;
  readonly ahead?: Plan['ahead'] | undefined;
  /** Those asked for, with presets resolved. */
  readonly metrics: readonly MetricSpec[];
  /** Stable's history, for each metric that uses the sequential test. */
  readonly calibrations: Readonly<Record<string, Omit<Calibration, 'part'>>>;
  /** Objects that a light look reads. */
  readonly readsPerLook: number;
  /** The user's own checks, with the ports that they ask. */
  readonly smoke: readonly PlannedCheck[];
  readonly load?: Plan['load'] | undefined;
}

/** Prometheus' own default, where no sample tells (prometheus.io, `global.scrape_interval` is usually set to this). */
const USUAL_SCRAPE_MS: Ms = 15_000;
/** Of the 60 requests a minute that a held weight may cost, what is left beside lease renewals and saves. */
const POLL_BUDGET = 36;
const POLL_MS: Ms = 5_000;
/** The weights of a spec that named none. */
export const DEFAULT_WEIGHTS = [500, 1_000, 2_000, 5_000, 8_000] as const;

export interface Planned {
  readonly plan: Plan;
  readonly findings: readonly Finding[];
}

/** The whole rollout as a value. The problem is a finding: pods that cannot express the weights asked for. */
export const makePlan = (spec: Spec, facts: Facts): Result<Planned, Finding> => {
  const steps =
    facts.abilities.unit === 'pods'
      ? podSteps(spec, facts)
      : ok({ steps: requestSteps(spec, facts).map((step) => resized(step, spec)), findings: [] });
  if (!steps.ok) return steps;
  const uncompared = comparedWithNobody(spec.steps, facts.metrics, facts.target.selectors !== undefined);
  if (uncompared !== null) return problem(uncompared);
  const plan: Plan = {
    target: facts.target,
    run: facts.run,
    abilities: facts.abilities,
    steps: steps.value.steps,
    metrics: facts.metrics,
    fromImages: facts.fromImages,
    stableReplicas: facts.stableReplicas,
    stableTemplate: facts.stableTemplate,
    uids: facts.uids,
    original: facts.original,
    timings: timingsOf(spec, facts),
    judgement: analysisOf(spec.judgement, facts),
    conduct: spec.conduct,
    watchdog: spec.watchdog,
    promoteAt: spec.surroundings.promoteAt,
    beside: [],
    ...(facts.yieldsToHelm === true && { yieldsToHelm: true }),
    ...(facts.ahead === undefined ? {} : { ahead: facts.ahead }),
    ...(facts.load === undefined ? {} : { load: facts.load }),
    ...(facts.smoke.length === 0 ? {} : { smoke: facts.smoke }),
  };
  const late = tooLate(plan);
  if (late !== null) return problem(late);
  return ok({ plan, findings: [...steps.value.findings, ...undersized(plan), ...slowScrape(facts)] });
};

/** The intervals fit into `timeout`, and with the store's delay a good release might not. */
const tooLate = (plan: Plan): Finding | null => {
  const slack = bucketSlack(plan);
  const needed = plan.steps.reduce((total, _, index) => total + heldAtLeast(plan, index) + slack, 0);
  if (slack === 0 || needed < plan.timings.timeoutMs) return null;
  const message = `Each step waits for the metrics provider, so the steps can take ${formatDuration(needed)}. \`timeout\` is ${formatDuration(plan.timings.timeoutMs)}`;
  return finding('timeout-too-short-for-provider', 'timeout', message, 'Raise `timeout`, or use fewer weights');
};

/** At 100% stable gets no traffic, so neither a relative threshold nor counts that start there can be analysed. */
const comparedWithNobody = (
  steps: readonly Step[],
  metrics: readonly MetricSpec[],
  hasBaseline: boolean,
): Finding | null => {
  const uncompared = (message: string, advice: string): Finding =>
    finding('weights-without-baseline', 'weights', message, advice);
  const relative = metrics.find((one) => one.kind === 'measured' && isRelative(one) && !one.dryRun);
  if (relative !== undefined && steps.some(({ weight }) => weight === ALL_TRAFFIC)) {
    return uncompared(
      `Metric ${relative.name} has a threshold relative to stable, but stable gets no traffic at 100%`,
      hasBaseline ? 'Use an absolute threshold (`min` or `max`)' : 'Keep the weights below 100, or use `max`',
    );
  }
  const counted = metrics.find((one) => one.kind !== 'measured' && !one.dryRun);
  // With `route: selector`, the step at weight 0 measures stable's baseline.
  if (counted !== undefined && !hasBaseline && steps.find(({ weight }) => weight > 0)?.weight === ALL_TRAFFIC) {
    return uncompared(
      `The first weight is 100%, so metric ${counted.name} has no stable traffic to compare with`,
      'Start with a small weight',
    );
  }
  return null;
};

/** The nearest weight that can be written: neither nothing nor all traffic where that was not asked for. */
export const writableWeight = (asked: BasisPoints, granularity: BasisPoints): BasisPoints => {
  if (asked === 0) return 0;
  const nearest = Math.round(asked / granularity) * granularity;
  return asked >= ALL_TRAFFIC ? ALL_TRAFFIC : Math.min(Math.max(nearest, granularity), ALL_TRAFFIC - granularity);
};

const requestSteps = (spec: Spec, { stableReplicas, abilities }: Facts): readonly PlannedStep[] => {
  const podsFor = (share: BasisPoints): number => Math.max(1, Math.ceil((share / ALL_TRAFFIC) * stableReplicas));
  const hasCohort = spec.match !== undefined;
  // Nobody knows how large a cohort is: it gets all pods that the rollout needs room for anyway.
  const most = spec.surroundings.promoteAt === 'last-step' ? (spec.steps.at(-1)?.weight ?? 0) : ALL_TRAFFIC;
  const steps = spec.steps.map(({ weight: asked, intervalMs, approval }): PlannedStep => {
    const weight = writableWeight(asked, abilities.granularity);
    const step = {
      asked,
      weight,
      intervalMs,
      canaryReplicas: podsFor(hasCohort ? Math.max(most, weight) : weight),
      approval,
    };
    return hasCohort && weight === 0 ? { ...step, match: true } : step;
  });
  const { mirror } = spec;
  const first = steps.findIndex(({ weight }) => weight > 0);
  const { intervalMs } = steps[first] ?? { intervalMs: POLL_MS };
  return mirror === undefined
    ? steps
    : steps.toSpliced(hasCohort ? 0 : first, 0, {
        asked: 0,
        weight: 0,
        intervalMs,
        canaryReplicas: podsFor(mirror),
        approval: false,
        mirror,
      });
};

/** A canary with all traffic needs stable's size, whatever was fixed for the steps before. */
const resized = (step: PlannedStep, { canarySize }: Spec): PlannedStep => {
  if (canarySize === undefined) return step;
  return canarySize.isFixed && step.weight < ALL_TRAFFIC
    ? { ...step, canaryReplicas: canarySize.replicas, isFixedSize: true }
    : { ...step, canaryReplicas: Math.max(step.canaryReplicas, canarySize.replicas) };
};

const undersized = ({ steps, stableReplicas }: Plan): readonly Finding[] => {
  const last = steps.findLast(({ isFixedSize }) => isFixedSize);
  const needed = Math.ceil(((last?.weight ?? 0) / ALL_TRAFFIC) * stableReplicas);
  if (last === undefined || needed <= last.canaryReplicas) return [];
  const message = `At ${formatWeight(last.weight)} the canary needs ${needed} pods to match the load on stable's pods, and \`canary-replicas\` is ${last.canaryReplicas}`;
  return [finding('canary-undersized', 'canary-replicas', message, 'Raise it, or use `min-canary-replicas`')];
};

type PodPlan = { readonly steps: readonly PlannedStep[]; readonly findings: readonly Finding[] };

/** Steps that ask for as many pods are one; what the default plan cannot reach is left out of it. */
const podSteps = (spec: Spec, { stableReplicas }: Facts): Result<PodPlan, Finding> => {
  const isDefault = JSON.stringify(spec.steps.map(({ weight }) => weight)) === JSON.stringify(DEFAULT_WEIGHTS);
  const asked: readonly Step[] = isDefault
    ? spec.steps.filter(({ weight }) => POD_WEIGHTS.includes(weight))
    : spec.steps;
  const expressed = expressibleSteps(
    asked.map(({ weight }) => weight),
    stableReplicas,
  );
  if (!expressed.ok) {
    const advice =
      'Choose weights that fit the stable replica count, run more stable pods, or use a router that splits requests';
    return problem(finding('weights-need-more-replicas', 'weights', expressed.problem, advice));
  }
  const steps = expressed.value.map(({ asked: wanted, weight, canaryReplicas, merged }) => {
    const step = asked.find((one) => one.weight === wanted);
    const intervalMs = step?.intervalMs ?? 60_000;
    // A step that others were merged into asks for whatever any of them did.
    const approval = asked.some((one) => one.approval && [wanted, ...merged].includes(one.weight));
    return { asked: wanted, weight, intervalMs, canaryReplicas, approval };
  });
  const joined = expressed.value
    .filter(({ merged }) => merged.length > 0)
    .map((step) => {
      const message = `Weights ${[...step.merged, step.asked].map(formatWeight).join(' and ')} need the same number of canary pods (${step.canaryReplicas}), so they are merged into one step of ${formatWeight(step.weight)}`;
      return finding('weights-merged', 'weights', message);
    });
  return ok({ steps, findings: joined });
};

const slowScrape = ({ scrapeIntervalMs, ahead, metrics }: Facts): readonly Finding[] => {
  // Scrapes come a few milliseconds late.
  const seconds = Math.round((scrapeIntervalMs ?? 0) / 1000);
  if (ahead?.metrics.length === metrics.length || seconds <= USUAL_SCRAPE_MS / 1000) return [];
  const message = `The scrape interval is ${seconds}s, which delays the detection of a bad release by as much`;
  return [finding('scrape-interval-slow', 'metrics', message, 'Use a scrape interval of 15s or less')];
};

const analysisOf = (asked: AnalysisSpec, { metrics, calibrations }: Facts): PlannedAnalysis => {
  const { odds, requireEvidence, ignoreFirstMs, minRequests, mode } = asked;
  const parts = partsOf(metrics);
  const byName = Object.entries(calibrations).map(([name, found]) => [name, { ...found, part: parts[name] ?? 0 }]);
  return {
    ...ODDS[odds],
    minFailures: MIN_FAILURES,
    minRequests,
    ...(asked.isPerStep !== true && { carriesOver: true }),
    requireEvidence,
    ignoreFirstMs,
    mode,
    pods: asked.pods === 'dry-run' ? 'dry-run' : mode,
    metrics: Object.fromEntries(byName),
  };
};

const timingsOf = (spec: Spec, facts: Facts): Timings => {
  const scrape = facts.scrapeIntervalMs ?? (spec.metrics.length === 0 ? 1_000 : USUAL_SCRAPE_MS);
  const counterMs = facts.counterIntervalMs ?? scrape;
  const shortest = Math.min(...spec.steps.map(({ intervalMs }) => intervalMs));
  const counts = facts.metrics.some(({ kind, store }) => kind !== 'measured' && store === undefined);
  return {
    timeoutMs: spec.timeoutMs,
    readyMs: spec.readyTimeoutMs,
    drainMs: spec.drainMs,
    noDataMs: spec.noDataTimeoutMs,
    verifyMs: Math.max(60_000, 4 * facts.settleMs),
    settleMs: facts.settleMs,
    standMs: Math.max(facts.settleMs, facts.revertMs),
    observeMs: Math.max(POLL_MS, Math.ceil((facts.readsPerLook * 60_000) / POLL_BUDGET)),
    counterMs,
    sampleMs: Math.max(facts.paceMs, Math.min(counterMs, USUAL_SCRAPE_MS)),
    minWindowMs: 4 * scrape,
    // A measured metric is waited for until it has a value.
    returnMs: Math.max(2_000, counts ? 2 * counterMs : 0, Math.min(shortest / 4, 15_000)),
  };
};

/** Shortest time a plan takes when all is well: what is held, and what is known to be waited for. */
export const shortestDuration = (plan: Plan): Ms => {
  const held = plan.steps.reduce((total, _, index) => total + heldAtLeast(plan, index), loadStageMs(plan));
  const returnsTraffic = plan.abilities.allTraffic && !helmOwnsRoute(plan);
  return held + plan.timings.standMs + (returnsTraffic ? 2 * heldAtLeast(plan, 'return') : 0);
};
