// Finds update strategies that leave stable without a ready pod, and decides whether `allow` may accept them.
import { isAllowed } from '../../findings/allow.ts';
import type { RuleId } from '../../findings/catalog/index.ts';
import { type Finding, finding } from '../../findings/finding.ts';
import type { KubeObject } from '../../kube/objects/objects.ts';
import type { Situation } from '../../ports/rule.ts';
import type { Plan } from '../../rollout/model/plan.ts';
import {
  describeStableRequirement,
  findStableRequirement,
  findStableTrafficCause,
  type StableTrafficCause,
} from '../../rollout/model/serving.ts';
import { fieldsOf } from '../../util/shape.ts';
import { ALL_TRAFFIC } from '../../util/units.ts';
import { type Deployment, deploymentOf, fenceposts, isRecreate } from '../../workloads/deployment/read/shape.ts';

/** The `allow` entry of a team that accepts failed requests during promotion. */
const DOWNTIME = 'downtime';

type Update = Pick<Deployment, 'strategy' | 'replicas'>;

interface Gap {
  readonly rule: RuleId;
  /** The `allow` entry that accepts this strategy where the canary serves alone. */
  readonly allow: string;
  /** The predicate of a sentence about the Deployment. */
  readonly problem: string;
  readonly fix: string;
}

const describeUnavailable = ({ replicas }: Update): string =>
  `allows ${replicas === 1 ? 'its only pod' : `all ${replicas} pods`} to be unavailable during an update (maxUnavailable and maxSurge)`;

/** Returns null if a ready pod remains throughout the update. */
const findGap = (update: Update): Gap | null => {
  if (isRecreate(update))
    return {
      rule: 'strategy-recreate',
      allow: 'Recreate',
      problem: 'uses the Recreate strategy, so promotion would stop every stable pod before a new one starts',
      fix: 'Use RollingUpdate',
    };
  if (update.replicas === 0 || fenceposts(update).unavailable < update.replicas) return null;
  return {
    rule: 'strategy-max-unavailable',
    allow: 'maxUnavailable',
    problem: `${describeUnavailable(update)}, so promotion could leave stable without a ready pod`,
    fix: 'Set maxUnavailable: 0 and maxSurge: 1',
  };
};

/** Helm writes the strategy together with the pod template. Every other release writes the pod template alone. */
const getEffectiveUpdate = ({ spec }: Situation, stable: Deployment): Update =>
  spec.chart?.deployment === undefined ? stable : deploymentOf(spec.chart.deployment);

const isFixedInFile = ({ spec }: Situation, stable: Deployment): boolean => {
  const written = spec.manifest?.deployment;
  if (written === undefined || fieldsOf(written['spec'])['strategy'] === undefined) return false;
  const { strategy } = deploymentOf({ ...written, metadata: stable.object.metadata } as KubeObject);
  return findGap({ strategy, replicas: stable.replicas }) === null;
};

const adviseFix = (situation: Situation, stable: Deployment, { fix }: Gap): string => {
  const { spec, target } = situation;
  if (spec.chart !== undefined) return `${fix} in the chart or its values. Helm applies that in the same release.`;
  const strategy = { type: 'RollingUpdate', rollingUpdate: { maxSurge: 1, maxUnavailable: 0 } };
  const command = `\`kubectl -n ${target.namespace} patch deployment ${target.deployment} -p '${JSON.stringify({ spec: { strategy } })}'\``;
  if (isFixedInFile(situation, stable))
    return `The manifest has a safe strategy, but promotion replaces the pods under the cluster's. Change that once, which restarts no pod: ${command}.`;
  return `${fix}: ${command}, and make the same change in your chart or manifest.`;
};

const TRAFFIC_CAUSES: Readonly<Record<StableTrafficCause, string>> = {
  replicas: 'With `route: replicas`, stable serves users during its update',
  'last-step': 'With `promote-at: last-step`, stable serves users during its update',
  helm: 'The chart has the route or the autoscaler, so all traffic returns to stable before Helm updates it',
};

/** Says why users would lose requests. Returns null if the canary serves them alone. */
const explainOutage = (plan: Plan): string | null => {
  const cause = findStableTrafficCause(plan);
  if (cause !== null) return TRAFFIC_CAUSES[cause];
  const requirement = findStableRequirement(plan);
  return requirement === null ? null : describeStableRequirement(requirement);
};

/** Elsewhere the canary is too small to take over, and the rollout would halt when stable loses its pods. */
const canAcceptDowntime = (plan: Plan): boolean => plan.abilities.allTraffic && plan.promoteAt === 'all-traffic';

type Consequence = Pick<Finding, 'allow'> & { readonly text: string; readonly advice?: string };

/** A finding that has `allow` offers it. So an entry that may cost requests is set only if the workflow has it already. */
const assessConsequence = (plan: Plan, gap: Gap, allow: readonly string[]): Consequence => {
  const given = [gap.allow, gap.rule].find((entry) => isAllowed(entry, allow));
  const acceptsDowntime = isAllowed(DOWNTIME, allow) && canAcceptDowntime(plan);
  const outage = explainOutage(plan);
  if (outage !== null) {
    const text = `${outage}. Users would lose requests until a new pod is ready.`;
    if (acceptsDowntime) return { text, allow: DOWNTIME };
    if (given === undefined) return { text };
    const advice = canAcceptDowntime(plan) && `To accept an outage in every release, set \`allow: ${DOWNTIME}\`.`;
    return { text: `${text} The \`allow\` entry \`${given}\` does not apply here.`, ...(advice && { advice }) };
  }
  const entry = given === undefined && acceptsDowntime ? DOWNTIME : gap.allow;
  const doubt = plan.abilities.needsReadyStable;
  if (doubt != null)
    return {
      text: `${describeStableRequirement(doubt)}. Pre-flight cannot read that setting.`,
      ...((given !== undefined || acceptsDowntime) && { allow: entry }),
    };
  return {
    text: 'The canary has all routed traffic by then, but requests that bypass the route or reuse an open connection to stable would fail.',
    allow: entry,
  };
};

/**
 * With `route: replicas` the canary's pods stay until stable is updated, and from half of the traffic on they are as many.
 * A strategy without a surge says what Recreate says: the two versions must not run together.
 */
const isCoveredByCanary = ({ abilities, steps }: Plan, update: Update): boolean =>
  abilities.unit === 'pods' && (steps.at(-1)?.weight ?? 0) >= ALL_TRAFFIC / 2 && fenceposts(update).surge > 0;

export const findUpdateGap = (situation: Situation, stable: Deployment, where: string): readonly Finding[] => {
  const { plan, spec } = situation;
  const { allow } = spec.surroundings;
  const update = getEffectiveUpdate(situation, stable);
  const gap = findGap(update);
  if (gap === null) return [];
  const fix = adviseFix(situation, stable, gap);
  if (plan === null) {
    // Without a plan, only Recreate is certain to be an error, and only if `allow` does not name it.
    const isCertain = isRecreate(update) && ![gap.allow, gap.rule, DOWNTIME].some((entry) => isAllowed(entry, allow));
    return isCertain ? [finding(gap.rule, where, `${where} ${gap.problem}.`, fix)] : [];
  }
  if (isCoveredByCanary(plan, update)) {
    const message = `${where} ${describeUnavailable(update)}, so the canary's pods may be the only ones serving during promotion.`;
    return [finding('strategy-canary-serves-alone', where, message, fix)];
  }
  const { text, advice, ...allowance } = assessConsequence(plan, gap, allow);
  const next = advice === undefined ? fix : `${fix} ${advice}`;
  return [finding(gap.rule, where, `${where} ${gap.problem}. ${text}`, next, allowance)];
};
