import { createFinding, type Finding, type ReportFinding, reportTo } from '../../base/findings/finding.ts';
import { DEPLOYMENT, type Permission } from '../../base/kube/objects.ts';
import { formatObjectRef } from '../../base/kube/refs.ts';
import type { ReleaseNote } from '../../base/model/controller-note.ts';
import { formatMetricLocation } from '../../base/model/metric-label.ts';
import { canQuerySeparateVersions, findPlaceholders } from '../../base/model/placeholders.ts';
import type { PlannedMetric } from '../../base/model/planned-metric.ts';
import type { Spec } from '../../base/model/spec.ts';
import type { Target } from '../../base/model/target.ts';
import { formatWeight } from '../../base/util/format.ts';
import { buildRolloutPlan } from '../../core/rollout/plan.ts';
import { validateMetrics } from '../../preflight/metrics/validate-metrics.ts';
import type { ControllerContext, ControllerPoll } from './context.ts';
import { hasSplitTraffic } from './machine/analysis.ts';
import { createWorkloadFromControllerPods, withControllerObjectNames } from './observe.ts';
import { buildControllerPlan } from './track.ts';

/** The inputs and dependencies for starting and following one release through an external controller. */
export interface ControllerReleaseInput extends ControllerContext {
  readonly spec: Spec;
  readonly rolloutId: string;
  readonly providerPermissions: readonly Permission[];
}

/**
 * Lists the RBAC permissions needed to monitor a Flagger or Argo Rollouts release. `starts` adds the permissions to
 * write the pod template, and `steers` those to send commands such as `abort`.
 */
export const listControllerPermissions = (
  snapshot: ControllerPoll,
  needs: { readonly starts: boolean; readonly steers: boolean },
): readonly Permission[] => {
  const permissions = snapshot.controller.permissions.map((permission): Permission => {
    if (needs.steers || !permission.verbs.includes('patch')) return permission;
    return { ...permission, verbs: permission.verbs.filter((verb) => verb !== 'patch'), optional: ['patch'] };
  });
  if (snapshot.controller.getTemplateOwner(snapshot).kind === DEPLOYMENT.kind) {
    const verbs = needs.starts ? ['get', 'patch'] : ['get'];
    permissions.push({ group: 'apps', resource: DEPLOYMENT.plural, verbs, why: 'access the pod template' });
  }
  permissions.push(
    { group: '', resource: 'pods', verbs: ['list'], why: 'distinguish canary pods from stable pods' },
    { group: '', resource: 'pods/log', verbs: [], optional: ['get'], why: 'show the logs of failing canary pods' },
  );
  return permissions;
};

/** Explains why the `until` weight is never reached in the controller's steps. Returns null if it is. */
export const explainUnreachableUntilWeight = (
  snapshot: ControllerPoll,
  until: Spec['policy']['until'],
): string | null => {
  const weights = snapshot.controller.listSteps(snapshot).map(({ weight }) => weight);
  if (until?.kind !== 'weight' || weights.includes(until.weight)) return null;
  return `${formatWeight(until.weight)} is not a weight of ${formatObjectRef(snapshot.ref)}. Its weights are: ${weights.map(formatWeight).join(', ') || 'none'}`;
};

const getMainMetricQuery = (metric: PlannedMetric): string => {
  if (metric.kind === 'counted') return metric.requests;
  if (metric.kind === 'latency') return metric.histogram;
  return metric.query;
};

const checkMetricSeparatesVersions = (
  metric: PlannedMetric,
  target: Target,
  snapshot: ControllerPoll,
  report: ReportFinding,
): void => {
  const query = getMainMetricQuery(metric);
  const selectsByName = findPlaceholders(query).some(({ name }) => name === 'deployment' || name === 'service');
  if (!selectsByName || canQuerySeparateVersions(query, target)) return;
  const message = `The query would count canary and stable together, because they share that name under ${formatObjectRef(snapshot.ref)}`;
  report('controller-query-selector', {
    where: formatMetricLocation(metric.name),
    message,
    advice: 'Select by `{{pods}}`',
  });
};

/**
 * Validates this action's own metrics against stable's data, for a release that Flagger or Argo Rollouts runs. Adds
 * their analysis settings to `note`, which is saved as an annotation on the Canary or Rollout.
 */
export const prepareMetricAnalysis = async (
  input: ControllerReleaseInput,
  snapshot: ControllerPoll,
  note: ReleaseNote,
): Promise<{ readonly note: ReleaseNote; readonly findings: readonly Finding[] }> => {
  const basePlan = buildControllerPlan(snapshot, note);
  const steps = basePlan.steps.filter(hasSplitTraffic);
  if (steps.length === 0 && input.spec.metrics.length > 0) {
    const message = `${formatObjectRef(snapshot.ref)} has no weight between 0% and 100%, so there is no traffic to compare`;
    return {
      note,
      findings: [createFinding('controller-no-split', { where: 'metrics', message, advice: 'Remove `metrics`' })],
    };
  }
  const spec = steps.length === 0 ? input.spec : { ...input.spec, steps };
  const target = withControllerObjectNames(basePlan.target, snapshot);
  const presets = input.presets.map((preset) => ({
    ...preset,
    variants: preset.variants.filter(({ requests }) => canQuerySeparateVersions(requests, target)),
  }));
  const { provider, clock, log, cancelSignal: signal } = input;
  const workload = createWorkloadFromControllerPods(input.workload, snapshot);
  const metricsResult = await validateMetrics(
    { spec, provider, presets, workload, clock, log, now: clock.now(), signal, hasController: true },
    target,
    snapshot.cache,
  );
  const planResult = buildRolloutPlan(spec, {
    ...basePlan,
    ...metricsResult,
    settleMs: 0,
    revertWaitMs: 0,
    readsPerPoll: 1,
    smokeTests: [],
  });
  if (!planResult.ok) return { note, findings: [planResult.problem] };
  const { metrics, analysis, timings, policy, directScrape } = planResult.value.plan;
  const findings = [...metricsResult.findings];
  for (const metric of metrics) checkMetricSeparatesVersions(metric, target, snapshot, reportTo(findings));
  return {
    note: { ...note, metrics, analysis, timings, policy, ...(directScrape && { directScrape }) },
    findings: [...findings, ...planResult.value.findings],
  };
};
