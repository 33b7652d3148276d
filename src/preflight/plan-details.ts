import { forecastOf } from '../analysis/forecast.ts';
import { guardOf } from '../kube/objects/fencing-tokens.ts';
import { DEPLOYMENT, objectRef, type Request, refKey, refText, SERVICE } from '../kube/objects/objects.ts';
import { rolesYaml } from '../kube/objects/rbac.ts';
import { stateName } from '../kube/objects/state-name.ts';
import type { Cluster } from '../ports/cluster.ts';
import type { MetricsProvider } from '../ports/metrics-provider.ts';
import type { Watchdog } from '../ports/watchdog.ts';
import type { Workload } from '../ports/workload.ts';
import { shortestDuration } from '../rollout/machine/make-plan.ts';
import type { Forecast } from '../rollout/model/forecast.ts';
import type { PlanDetails } from '../rollout/model/outcome.ts';
import type { Plan } from '../rollout/model/plan.ts';
import { kindOf } from '../rollout/model/workload-kind.ts';
import { madeRefs } from '../rollout/reconciler/router-objects.ts';
import { bindQueries } from '../rollout/reconciler/sampling.ts';
import type { Ms } from '../util/units.ts';
import { fieldsOfRequest, plannedWrites } from './dry-run.ts';
import { readHistory } from './history.ts';
import type { Preflight } from './preflight.ts';

type Touch = PlanDetails['touches'][number];

type Ready = Extract<Preflight, { kind: 'ready' }>;

/** How much of stable's history the forecast uses. */
const PAST_MS: Ms = 3 * 3_600_000;

/**
 * What `command: plan` reports: the plan, the forecast from stable's history, and every object that it would change.
 * Reading the history takes at most 20s and never fails the plan.
 */
export const planDetails = async (ready: Ready, parts: DetailParts): Promise<PlanDetails> => {
  const foresight = await readForecast(ready, parts);
  const { plan, findings, router, seen, permissions } = ready;
  const guard = guardOf(plan.target.namespace, plan.target.deployment, 'plan', plan.target.rolloutId);
  const { requests } = plannedWrites({ ...parts, router, guard, seen, plan });
  const declared = router.fields(seen, plan.target);
  return {
    plan,
    findings,
    durationMs: shortestDuration(plan),
    touches: [
      ...ownTouches(plan),
      ...merged(requests.map((request) => touchOf(request, declared))),
      ...removed(plan, parts.watchdog),
    ],
    role: rolesYaml(permissions, plan.target.namespace),
    watchdogRole: parts.watchdog?.role(plan) ?? null,
    peak: parts.workload.peak(seen, plan),
    foresight,
  };
};

export interface DetailParts {
  readonly cluster: Cluster;
  readonly workload: Workload;
  readonly watchdog: Watchdog | null;
  readonly source: MetricsProvider | null;
  readonly now: Ms;
  readonly signal: AbortSignal;
}

const readForecast = async ({ plan, seen }: Ready, parts: DetailParts): Promise<Forecast | null> => {
  const { source, workload, now, signal } = parts;
  const queries = bindQueries(plan.metrics, workload, seen, plan.target, { windowMs: PAST_MS, arms: ['stable'] });
  const samples = source === null ? [] : await readHistory(source, queries, now - PAST_MS, now, signal);
  return forecastOf(plan, samples, PAST_MS);
};

/** Of a route, its adapter says in the route's own words which fields of the spec it owns. */
const touchOf = (request: Request, declared: Readonly<Record<string, readonly string[]>>): Touch => {
  const fields = fieldsOfRequest(request);
  const known = declared[refKey(request.ref)];
  const rest = known === undefined ? fields : fields.filter((field) => !field.startsWith('spec.'));
  return { object: refText(request.ref), action: request.verb, fields: [...(known ?? []), ...rest] };
};

/** One line an object and action. */
const merged = (touches: readonly Touch[]): readonly Touch[] => {
  const byObject = new Map<string, Touch>();
  for (const touch of touches) {
    const key = `${touch.action} ${touch.object}`;
    const before = byObject.get(key);
    byObject.set(key, { ...touch, fields: [...new Set([...(before?.fields ?? []), ...touch.fields])] });
  }
  return [...byObject.values()];
};

const ownTouches = ({ target }: Plan): readonly Touch[] =>
  ['ConfigMap', 'Lease'].map((kind) => ({
    object: `${kind} ${target.namespace}/${stateName(target.deployment)}`,
    action: 'create',
    fields: [kind === 'Lease' ? 'spec' : 'data.state'],
  }));

const removed = ({ target, watchdog: asked }: Plan, watchdog: Watchdog | null): readonly Touch[] => {
  const refs = [
    ...(kindOf(target).canary === 'created' ? [objectRef(DEPLOYMENT, target.namespace, target.canaryDeployment)] : []),
    ...(target.canaryService === null ? [] : [objectRef(SERVICE, target.namespace, target.canaryService)]),
    ...madeRefs(target),
    ...target.companions.map(({ ref }) => ref),
    ...(asked === null || watchdog === null ? [] : [watchdog.ref(target)]),
  ];
  return refs.map((ref) => ({ object: refText(ref), action: 'delete', fields: [] }));
};
