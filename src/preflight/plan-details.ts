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

type ObjectChange = PlanDetails['touches'][number];

type ReadyPreflight = Extract<Preflight, { kind: 'ready' }>;

/** The length of stable's history that the forecast uses. */
const FORECAST_HISTORY_MS: Ms = 3 * 3_600_000;

/**
 * Builds the report of `command: plan`: the plan, the forecast from stable's history, and every object that would
 * change. Reading the history takes at most 20s and never fails the plan.
 */
export const planDetails = async (preflight: ReadyPreflight, input: DetailParts): Promise<PlanDetails> => {
  const forecast = await readForecast(preflight, input);
  const { plan, findings, router, seen, permissions } = preflight;
  const guard = guardOf(plan.target.namespace, plan.target.deployment, 'plan', plan.target.rolloutId);
  const { requests } = plannedWrites({ ...input, router, guard, seen, plan });
  const routerFields = router.fields(seen, plan.target);
  return {
    plan,
    findings,
    durationMs: shortestDuration(plan),
    touches: [
      ...listStateObjectChanges(plan),
      ...mergeObjectChanges(requests.map((request) => toObjectChange(request, routerFields))),
      ...listCleanupDeletions(plan, input.watchdog),
    ],
    role: rolesYaml(permissions, plan.target.namespace),
    watchdogRole: input.watchdog?.role(plan) ?? null,
    peak: input.workload.peak(seen, plan),
    foresight: forecast,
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

const readForecast = async ({ plan, seen }: ReadyPreflight, input: DetailParts): Promise<Forecast | null> => {
  const { source, workload, now, signal } = input;
  const queries = bindQueries(plan.metrics, workload, seen, plan.target, {
    windowMs: FORECAST_HISTORY_MS,
    arms: ['stable'],
  });
  const samples = source === null ? [] : await readHistory(source, queries, now - FORECAST_HISTORY_MS, now, signal);
  return forecastOf(plan, samples, FORECAST_HISTORY_MS);
};

/**
 * Describes the change that a request makes. For a route, the `spec` fields are those that its router declares, not the
 * patch paths.
 */
const toObjectChange = (request: Request, routerFields: Readonly<Record<string, readonly string[]>>): ObjectChange => {
  const fields = fieldsOfRequest(request);
  const routeFields = routerFields[refKey(request.ref)];
  const otherFields = routeFields === undefined ? fields : fields.filter((field) => !field.startsWith('spec.'));
  return { object: refText(request.ref), action: request.verb, fields: [...(routeFields ?? []), ...otherFields] };
};

/** Merges the changes into one entry per object and action. */
const mergeObjectChanges = (changes: readonly ObjectChange[]): readonly ObjectChange[] => {
  const byObject = new Map<string, ObjectChange>();
  for (const change of changes) {
    const key = `${change.action} ${change.object}`;
    const previous = byObject.get(key);
    byObject.set(key, { ...change, fields: [...new Set([...(previous?.fields ?? []), ...change.fields])] });
  }
  return [...byObject.values()];
};

const listStateObjectChanges = ({ target }: Plan): readonly ObjectChange[] =>
  ['ConfigMap', 'Lease'].map((kind) => ({
    object: `${kind} ${target.namespace}/${stateName(target.deployment)}`,
    action: 'create',
    fields: [kind === 'Lease' ? 'spec' : 'data.state'],
  }));

const listCleanupDeletions = (
  { target, watchdog: watchdogSpec }: Plan,
  watchdog: Watchdog | null,
): readonly ObjectChange[] => {
  const refs = [
    ...(kindOf(target).canary === 'created' ? [objectRef(DEPLOYMENT, target.namespace, target.canaryDeployment)] : []),
    ...(target.canaryService === null ? [] : [objectRef(SERVICE, target.namespace, target.canaryService)]),
    ...madeRefs(target),
    ...target.companions.map(({ ref }) => ref),
    ...(watchdogSpec === null || watchdog === null ? [] : [watchdog.ref(target)]),
  ];
  return refs.map((ref) => ({ object: refText(ref), action: 'delete', fields: [] }));
};
