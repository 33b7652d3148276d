import { type Finding, finding } from '../findings/finding.ts';
import { DEPLOYMENT, type Permission, refText } from '../kube/objects/objects.ts';
import { checkMetrics } from '../preflight/validate-metrics.ts';
import { makePlan } from '../rollout/machine/make-plan.ts';
import type { Note } from '../rollout/model/external-note.ts';
import { placeholdersIn } from '../rollout/model/placeholders.ts';
import type { Target } from '../rollout/model/plan.ts';
import type { MetricSpec, Spec } from '../rollout/model/spec.ts';
import { formatWeight } from '../util/format.ts';
import type { Following, PollResult } from './context.ts';
import { isCompared } from './machine/analysis.ts';
import { asWorkload, namedByController } from './observe.ts';
import { planOf } from './track.ts';

/** Everything that following one release works with. */
export interface FollowedRelease extends Following {
  readonly spec: Spec;
  readonly rolloutId: string;
  readonly sourcePermissions: readonly Permission[];
}

/** `starts`: this job writes the template. `steers`: it has to be able to abort. */
export const permissionsOf = (
  snapshot: PollResult,
  needs: { readonly starts: boolean; readonly steers: boolean },
): readonly Permission[] => {
  const own = snapshot.controller.permissions.map((one) =>
    needs.steers || !one.verbs.includes('patch')
      ? one
      : { ...one, verbs: one.verbs.filter((verb) => verb !== 'patch'), optional: ['patch'] },
  );
  const verbs = needs.starts ? ['get', 'patch'] : ['get'];
  return [
    ...own,
    ...(snapshot.controller.holder(snapshot).kind === DEPLOYMENT.kind
      ? [{ group: 'apps', resource: DEPLOYMENT.plural, verbs, why: 'access the pod template' }]
      : []),
    { group: '', resource: 'pods', verbs: ['list'], why: 'distinguish canary pods from stable pods' },
    {
      group: '',
      resource: 'pods/log',
      verbs: [],
      optional: ['get'],
      why: 'show the logs of failing canary pods',
    },
  ];
};

/** Why a job cannot end where `until` says; null: it can. */
export const unreachedUntil = (snapshot: PollResult, until: Spec['conduct']['until']): string | null => {
  const weights = snapshot.controller.steps(snapshot).map(({ weight }) => weight);
  if (until?.kind !== 'weight' || weights.includes(until.weight)) return null;
  return `${formatWeight(until.weight)} is not a weight of ${refText(snapshot.ref)}. Its weights are: ${weights.map(formatWeight).join(', ') || 'none'}`;
};

/** Under a controller, canary and stable may share a Deployment name or a Service. */
const distinguishes = (query: string, target: Target): boolean =>
  placeholdersIn(query).some(
    ({ name }) =>
      name === 'pods' ||
      name === 'arm' ||
      (name === 'service' && target.canaryService !== null) ||
      (name === 'deployment' && target.canaryDeployment !== target.deployment),
  );

const blended = (metric: MetricSpec, target: Target, snapshot: PollResult): readonly Finding[] => {
  const query =
    metric.kind === 'counted' ? metric.requests : metric.kind === 'latency' ? metric.histogram : metric.query;
  const isByName = placeholdersIn(query).some(({ name }) => name === 'deployment' || name === 'service');
  if (!isByName || distinguishes(query, target)) return [];
  const message = `The query would count canary and stable together, because they share that name under ${refText(snapshot.ref)}`;
  return [finding('controller-query-selector', `metric "${metric.name}"`, message, 'Select by `{{pods}}`')];
};

/** The note with what our own metrics need to analyse, after they have answered for stable. */
export const withAnalysis = async (
  input: FollowedRelease,
  snapshot: PollResult,
  note: Note,
): Promise<{ readonly note: Note; readonly findings: readonly Finding[] }> => {
  const bare = planOf(snapshot, note);
  const steps = bare.steps.filter(isCompared);
  if (steps.length === 0 && input.spec.metrics.length > 0) {
    const message = `${refText(snapshot.ref)} has no weight between 0% and 100%, so there is no traffic to compare`;
    return { note, findings: [finding('controller-no-split', 'metrics', message, 'Remove `metrics`')] };
  }
  const spec = steps.length === 0 ? input.spec : { ...input.spec, steps };
  const target = namedByController(bare.target, snapshot);
  const presets = input.presets.map((preset) => ({
    ...preset,
    variants: preset.variants.filter(({ requests }) => distinguishes(requests, target)),
  }));
  const request = { ...input, spec, presets, workload: asWorkload(input.workload, snapshot) };
  const checked = await checkMetrics(
    { ...request, now: input.clock.now(), signal: input.cancelled },
    target,
    snapshot.seen,
  );
  const planned = makePlan(spec, { ...bare, ...checked, settleMs: 0, revertMs: 0, readsPerLook: 1, smoke: [] });
  if (!planned.ok) return { note, findings: [planned.problem] };
  const { metrics, judgement, timings, conduct, ahead } = planned.value.plan;
  return {
    note: { ...note, metrics, judgement, timings, conduct, ...(ahead && { ahead }) },
    findings: [
      ...checked.findings,
      ...metrics.flatMap((one) => blended(one, target, snapshot)),
      ...planned.value.findings,
    ],
  };
};
