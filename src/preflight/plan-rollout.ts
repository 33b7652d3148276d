// Gathers the cluster state and metrics that the rollout plan is built from.

import { createFinding, type Finding, reportTo } from '../base/findings/finding.ts';
import { createFencingGuard } from '../base/kube/fencing-tokens.ts';
import { recordFieldOwners } from '../base/kube/field-owners.ts';
import { parseLastReleaseAnnotation } from '../base/kube/last-release.ts';
import type { KubeObject, ObjectCache } from '../base/kube/objects.ts';
import { getSelfHealWaitMs, listGitOpsOwnersOfRoutes } from '../base/kube/owner.ts';
import { createListRef, type ObjectRef } from '../base/kube/refs.ts';
import type { Plan, RunInfo } from '../base/model/plan.ts';
import type { Spec } from '../base/model/spec.ts';
import type { Target } from '../base/model/target.ts';
import type { TrafficRouter } from '../base/ports/traffic-router.ts';
import type { Workload } from '../base/ports/workload.ts';
import { asRecord } from '../base/util/shape.ts';
import { problem, type Result } from '../base/util/units.ts';
import { buildRolloutPlan, type PlanWithFindings } from '../core/rollout/plan.ts';
import { listBorrowedObjects, listObjectsToPoll } from '../core/rollout/rehearsal.ts';
import { planLoadTest } from './checks/load.ts';
import { planSmokeTests } from './checks/smoke.ts';
import type { PreflightContext } from './context.ts';
import { addDryRunCanaryPodToCache, DRY_RUN_TOKEN } from './dry-run.ts';
import { withAddedLogComparison } from './metrics/logs.ts';
import { type MetricsCheckResult, validateMetrics } from './metrics/validate-metrics.ts';
import { canUseSticky } from './routes/sticky.ts';
import { resolveWeightGranularity } from './routes/weight-granularity.ts';
import { findOwnerThatUpdatesStable } from './rules/gitops/ownership.ts';
import { isRouteOrAutoscalerInHelmChart } from './target/chart.ts';
import { findConfigChanges } from './target/config-changes.ts';

interface RolloutPlanning {
  /** The rollout's plan, or null if none could be made. `findings` then explains why. */
  readonly plan: Plan | null;
  readonly findings: readonly Finding[];
  /** The result of testing the metrics against stable, which has findings of its own. */
  readonly metrics: MetricsCheckResult;
  /** The cached objects, and the sample canary pod if the API server admitted it in a dry run. */
  readonly cacheWithSamplePod: ObjectCache;
}

/**
 * Tests the metrics, determines the router's smallest weight increment and dry-runs a canary pod, then makes the plan.
 */
export const planRollout = async (
  input: PreflightContext,
  router: TrafficRouter,
  target: Target,
  cache: ObjectCache,
): Promise<RolloutPlanning> => {
  const findings: Finding[] = [];
  const [metrics, capabilities, cacheWithSamplePod] = await Promise.all([
    validateMetrics({ ...input, dataPlanes: router.dataPlanes }, target, cache),
    resolveWeightGranularity(input, router, target, cache, reportTo(findings)),
    addDryRunCanaryPodToCache(input, target, cache),
  ]);
  const planResult = buildPlanFromCache(input, target, { ...router, capabilities }, cache, metrics);
  if (planResult.ok) findings.push(...planResult.value.findings);
  else findings.push(planResult.problem);
  const plan = planResult.ok ? await withAddedLogComparison(input, planResult.value.plan, cache) : null;
  return {
    plan: plan && (await withConfigChanges(input, plan, cache)),
    findings,
    metrics,
    cacheWithSamplePod,
  };
};

const withConfigChanges = async (input: PreflightContext, plan: Plan, cache: ObjectCache): Promise<Plan> => {
  const { namespace, deployment, template } = plan.target;
  if (template === null) return plan;
  const stable = cache.get(input.workload.getStableRef(namespace, deployment));
  const stableTemplate = asRecord(asRecord(stable?.['spec'])['template']);
  return { ...plan, configChanges: await findConfigChanges(input, stableTemplate, asRecord(template)) };
};

/** Builds the rollout plan from the discovered objects, or returns the finding that explains why none can be made. */
const buildPlanFromCache = (
  { spec, run, workload }: { readonly spec: Spec; readonly run: RunInfo; readonly workload: Workload },
  target: Target,
  router: TrafficRouter,
  cache: ObjectCache,
  { metrics, calibrations, scrapeIntervalMs, counterIntervalMs, minPollIntervalMs, directScrape }: MetricsCheckResult,
): Result<PlanWithFindings, Finding> => {
  const { stable } = workload.observe(cache, target);
  if (stable === null) {
    const message = 'The Deployment was deleted during the pre-flight checks.';
    return problem(createFinding('stable-deleted', { where: target.deployment, message }));
  }
  const lightReads = listObjectsToPoll(
    { router, workload, guard: createFencingGuard(target.namespace, target.deployment, DRY_RUN_TOKEN, '') },
    { target },
    'light',
  );
  return buildRolloutPlan(spec, {
    target,
    run,
    capabilities: router.narrowCapabilities?.(router.capabilities, cache, target) ?? router.capabilities,
    helmOwnsRoute: isRouteOrAutoscalerInHelmChart({
      spec,
      target,
      writtenFields: router.listWrittenFields(cache, target),
    }),
    settleMs: router.settleMs?.(cache, target) ?? router.capabilities.settleMs,
    revertWaitMs: getSelfHealWaitMs(
      listGitOpsOwnersOfRoutes(cache, target.routes, router.listWrittenFields(cache, target)).map(({ owner }) => owner),
    ),
    // Stable's replica count is capped at the `minReplicas` that the rollout sets on the autoscaler. Pods above that
    // number were added after the autoscaler was read, and it may remove them again.
    stableReplicas: Math.min(
      Math.max(stable.replicas, stable.ready),
      getPinnedMinReplicas(target) ?? Number.POSITIVE_INFINITY,
    ),
    stableTemplateHash: stable.restartFreeHash ?? stable.templateHash,
    fromImages: stable.images.filter(({ container }) => target.images.some((image) => image.container === container)),
    fieldOwners: recordFieldOwners(
      listBorrowedObjects(workload, target).map((ref) => ({ ref, live: findObjectOrListItem(cache, ref) })),
    ),
    originalRoutes: router.recordOriginal(cache, target),
    scrapeIntervalMs,
    counterIntervalMs,
    minPollIntervalMs,
    directScrape,
    metrics,
    calibrations,
    readsPerPoll: lightReads.length,
    smokeTests: planSmokeTests(spec, target, cache),
    stableOwner: findOwnerThatUpdatesStable({ cache, spec, target }),
    load: planLoadTest(spec, target, cache),
    checksNewLogErrors: spec.podLogs !== 'off' && (metrics.length > 0 || spec.load !== undefined),
    canUseSticky: canUseSticky(router, target, cache),
    splitsConnections: router.check(cache, target).some(({ rule }) => rule === 'route-splits-connections'),
    serviceProfile: parseLastReleaseAnnotation(cache.get(workload.getStableRef(target.namespace, target.deployment)))
      .profile,
  });
};

const getPinnedMinReplicas = ({ autoscaler }: Target): number | null => {
  const pinnedValue = autoscaler?.pinnedFields.find(({ path }) => path === '/spec/minReplicas')?.pinnedValue;
  return typeof pinnedValue === 'number' ? pinnedValue : null;
};

/** Pre-flight finds stable's autoscaler in a list, and does not always read it by name. */
const findObjectOrListItem = (cache: ObjectCache, ref: ObjectRef): KubeObject | null =>
  cache.get(ref) ??
  cache.list(createListRef(ref, ref.namespace)).find(({ metadata }) => metadata.name === ref.name) ??
  null;
