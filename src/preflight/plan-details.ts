import { createFencingGuard } from '../base/kube/fencing-tokens.ts';
import { DEPLOYMENT, SERVICE, type WriteRequest } from '../base/kube/objects.ts';
import { formatRolesPerNamespace } from '../base/kube/rbac.ts';
import { createObjectRef, formatObjectRef, type ObjectRef, toCacheKey } from '../base/kube/refs.ts';
import { buildStateObjectName } from '../base/kube/state-name.ts';
import type { Forecast } from '../base/model/forecast.ts';
import { getStateOwner, mergeMemberMessages, prefixFindingWithDeployment } from '../base/model/group.ts';
import type { PlanDetails } from '../base/model/outcome.ts';
import type { Plan } from '../base/model/plan.ts';
import { findQueryGate } from '../base/model/planned-metric.ts';
import { getWorkloadKind } from '../base/model/workload-kind.ts';
import type { Cluster } from '../base/ports/cluster.ts';
import type { MetricsProvider } from '../base/ports/metrics-provider.ts';
import type { Watchdog } from '../base/ports/watchdog.ts';
import type { Workload } from '../base/ports/workload.ts';
import type { Ms } from '../base/util/units.ts';
import { buildPlanForecast } from '../core/analysis/history.ts';
import { estimateMinRolloutDuration } from '../core/rollout/plan.ts';
import { bindMetricQueries, listRouterCreatedRefs } from '../core/rollout/rehearsal.ts';
import { buildPlannedWrites, listWrittenFields } from './dry-run.ts';
import { readMetricHistory } from './metrics/history.ts';
import type { ReadyPreflight } from './preflight.ts';

type ObjectChange = PlanDetails['writtenObjects'][number];

/** How far back stable's metrics are read for the forecast of false alarms and detectable regressions. */
const FORECAST_HISTORY_MS: Ms = 3 * 3_600_000;

/**
 * Builds the report of `command: plan`: the plan, the forecast of false alarms and detectable regressions, and every
 * object that would change. Reading stable's past metrics for the forecast takes at most 20s and never fails the plan.
 */
export const buildPlanDetails = async (preflight: ReadyPreflight, input: PlanDetailsInput): Promise<PlanDetails> => {
  const forecast = await buildForecastFromStableHistory(preflight, input);
  const { plan, findings, router, cache, permissions } = preflight;
  const guard = createFencingGuard(plan.target.namespace, plan.target.deployment, 'plan', plan.target.rolloutId);
  const { requests } = buildPlannedWrites({ ...input, router, guard, cache, plan });
  const routerFields = router.listWrittenFields(cache, plan.target);
  return {
    plan,
    findings,
    minDurationMs: estimateMinRolloutDuration(plan),
    writtenObjects: [
      ...listStateObjectChanges(plan),
      ...mergeObjectChanges(requests.map((request) => toObjectChange(request, routerFields))),
      ...listCleanupDeletions(plan, input.watchdog),
    ],
    rbacRoleYaml: formatRolesPerNamespace(permissions, plan.target.namespace),
    watchdogRbacYaml: input.watchdog?.formatRole(plan) ?? null,
    peakResources: input.workload.computePeakResources(cache, plan),
    forecast,
  };
};

/** Combines the plans of several Deployments. Apart from the findings and the duration, the fields are the lead's. */
export const combinePlanDetails = (members: readonly PlanDetails[]): PlanDetails => {
  const [lead] = members;
  if (lead === undefined) throw new Error('a plan needs at least one Deployment');
  if (lead.plan.target.groupDeployments === undefined) return lead;
  const findings = mergeMemberMessages(
    members.map((member) => ({ name: member.plan.target.deployment, messages: member.findings })),
    prefixFindingWithDeployment,
  );
  return { ...lead, members, findings, minDurationMs: Math.max(...members.map(({ minDurationMs }) => minDurationMs)) };
};

export interface PlanDetailsInput {
  readonly cluster: Cluster;
  readonly workload: Workload;
  readonly watchdog: Watchdog | null;
  readonly provider: MetricsProvider | null;
  readonly now: Ms;
  readonly signal: AbortSignal;
}

const buildForecastFromStableHistory = async (
  { plan, cache }: ReadyPreflight,
  input: PlanDetailsInput,
): Promise<Forecast | null> => {
  const { provider, workload, now, signal } = input;
  const queries = bindMetricQueries(
    plan.metrics.filter((metric) => findQueryGate(metric) === null),
    workload,
    cache,
    plan.target,
    {
      windowMs: FORECAST_HISTORY_MS,
      versions: ['stable'],
    },
  );
  const samples =
    provider === null ? [] : await readMetricHistory(provider, queries, now - FORECAST_HISTORY_MS, now, signal);
  return buildPlanForecast(plan, samples, FORECAST_HISTORY_MS);
};

/**
 * Describes the change that a request makes. For a route, the `spec` fields are those that its router declares, not the
 * patch paths.
 */
const toObjectChange = (
  request: WriteRequest,
  routerFields: Readonly<Record<string, readonly string[]>>,
): ObjectChange => {
  const fields = listWrittenFields(request);
  const routeFields = routerFields[toCacheKey(request.ref)];
  const otherFields = routeFields === undefined ? fields : fields.filter((field) => !field.startsWith('spec.'));
  return {
    object: formatObjectRef(request.ref),
    action: request.verb,
    writtenPaths: [...(routeFields ?? []), ...otherFields],
  };
};

/** Merges the changes into one entry per object and action. */
const mergeObjectChanges = (changes: readonly ObjectChange[]): readonly ObjectChange[] => {
  const byObject = new Map<string, ObjectChange>();
  for (const change of changes) {
    const key = `${change.action} ${change.object}`;
    const previous = byObject.get(key);
    byObject.set(key, {
      ...change,
      writtenPaths: [...new Set([...(previous?.writtenPaths ?? []), ...change.writtenPaths])],
    });
  }
  return [...byObject.values()];
};

const listStateObjectChanges = ({ target }: Plan): readonly ObjectChange[] =>
  ['ConfigMap', 'Lease'].map((kind) => ({
    object: `${kind} ${target.namespace}/${buildStateObjectName(getStateOwner(target))}`,
    action: 'create',
    writtenPaths: [kind === 'Lease' ? 'spec' : 'data.state'],
  }));

const listCleanupDeletions = (
  { target, watchdog: watchdogSpec }: Plan,
  watchdog: Watchdog | null,
): readonly ObjectChange[] => {
  const { namespace, canaryDeployment, canaryService, copiedResources } = target;
  const refs: ObjectRef[] = [];
  if (getWorkloadKind(target).canarySource === 'created')
    refs.push(createObjectRef(DEPLOYMENT, namespace, canaryDeployment));
  if (canaryService !== null) refs.push(createObjectRef(SERVICE, namespace, canaryService));
  refs.push(...listRouterCreatedRefs(target), ...copiedResources.map(({ ref }) => ref));
  if (watchdogSpec !== null && watchdog !== null) refs.push(watchdog.getJobRef(target));
  return refs.map((ref) => ({ object: formatObjectRef(ref), action: 'delete', writtenPaths: [] }));
};
