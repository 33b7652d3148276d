// Resolves the rollout's target: the workload, its Service, the route, and the objects that the canary gets copies of.

import { readObjects } from '../../base/calls/read-objects.ts';
import { downgradeAllowedErrors } from '../../base/findings/allow.ts';
import { type Finding, hasErrors, reportTo } from '../../base/findings/finding.ts';
import type { ObjectCache, Permission } from '../../base/kube/objects.ts';
import { formatObjectRef, type ObjectRef } from '../../base/kube/refs.ts';
import type { Spec } from '../../base/model/spec.ts';
import type { Target } from '../../base/model/target.ts';
import type { Workload, WorkloadRequest } from '../../base/ports/workload.ts';
import { ok, problem, type Result } from '../../base/util/units.ts';
import type { PreflightContext, PreflightInput } from '../context.ts';
import { withScrapedCopies } from '../metrics/scraped-copies.ts';
import { checkRouteAndAutoscalerRbac } from '../permissions/rbac.ts';
import { chooseRouteForWorkload, withChosenRoutes } from '../routes/choose-route.ts';
import type { RouteSelection } from '../routes/find-route.ts';
import {
  checkRouteToConflictingService,
  explainWhyNoRouteWasChosen,
  findRouteIndependentErrors,
} from '../routes/follow-up-findings.ts';
import { applyPreviewMirrorAndStickyInputs } from '../routes/preview.ts';
import { fallBackToSelectorSwitch } from '../routes/selector.ts';

type WorkloadResolution = ReturnType<Workload['resolve']>;

/**
 * Resolves the workload. If the Deployment does not exist, also reads other workload kinds that may have the same name.
 */
export const resolveWorkload = async (
  { cluster, workload, signal }: PreflightInput,
  request: WorkloadRequest,
  cache: ObjectCache,
): Promise<WorkloadResolution> => {
  const resolution = workload.resolve(cache, request);
  if (!resolution.findings.some(({ code }) => code === 'deployment-not-found')) return resolution;
  const readResults = await Promise.all(
    workload.sameNameWorkloads(request).map((ref) => readObjects(cluster, [ref], signal)),
  );
  let mergedCache = cache;
  for (const readResult of readResults) {
    if (readResult.kind === 'read') mergedCache = mergedCache.merge(readResult.cache);
  }
  return workload.resolve(mergedCache, request);
};

/**
 * Reports a workload of another kind that has the same name as the Deployment being created. Findings about the missing
 * Deployment itself are dropped, because the release creates it.
 */
export const checkWorkloadNameIsFree = async (
  input: PreflightInput,
  request: WorkloadRequest,
  cache: ObjectCache,
  deploymentRef: ObjectRef,
): Promise<readonly Finding[]> => {
  const { findings } = await resolveWorkload(input, request, cache);
  return findings.filter(({ where }) => where !== formatObjectRef(deploymentRef));
};

/**
 * If the `service` input is set, true if that Service is missing. Otherwise true if the workload could not be resolved.
 */
export const isWorkloadOrServiceMissing = ({ service }: Spec, { target, findings }: WorkloadResolution): boolean =>
  service === null ? target === null : findings.some(({ code }) => code === 'service-not-found');

interface WorkloadDiscovery {
  readonly request: WorkloadRequest;
  readonly cache: ObjectCache;
  /** The workload as resolved before the router was known. */
  readonly initialResolution: WorkloadResolution;
  readonly manifestFindings: readonly Finding[];
}

interface RoutedTarget {
  /** The release's spec, which has `route: selector` if a blue-green release found no route. */
  readonly spec: Spec;
  readonly target: Target;
  readonly selection: RouteSelection;
  /**
   * The findings so far, including those about the manifest. They contain no errors, except possibly about the `image`
   * input.
   */
  readonly findings: readonly Finding[];
  /**
   * The RBAC permissions that the configuration needs, plus those for the route, the autoscaler and the canary's copies
   * of policies.
   */
  readonly permissions: readonly Permission[];
}

/**
 * Chooses the route, and adds it to the rollout's target. A rejection also lists the errors of the cluster checks that
 * need no route, so that the user can fix them all at once.
 */
export const resolveTargetWithRoute = async (
  initialInput: PreflightContext,
  { request, cache, initialResolution, manifestFindings }: WorkloadDiscovery,
  declaredPermissions: readonly Permission[],
): Promise<Result<RoutedTarget, readonly Finding[]>> => {
  const serviceName = initialResolution.target?.service ?? initialInput.spec.service;
  const findings = [...manifestFindings];
  const report = reportTo(findings);
  let input = initialInput;
  let route = await chooseRouteForWorkload(input, serviceName, request, cache);
  const fallbackSpec = route.ok ? null : fallBackToSelectorSwitch(input.spec, route.problem, report);
  if (fallbackSpec !== null) {
    input = { ...input, spec: fallbackSpec };
    route = await chooseRouteForWorkload(input, serviceName, request, cache);
  }
  const { spec } = input;
  const { allow } = spec.clusterOptions;

  const supportsSubsets = route.ok && route.value.router.supportsSubsets === true;
  const resolution = supportsSubsets
    ? await resolveWorkload(input, { ...request, supportsSubsets }, cache)
    : initialResolution;
  findings.push(...resolution.findings);
  const reject = async (reasons: readonly Finding[]) =>
    problem([...reasons, ...(await findRouteIndependentErrors(input, resolution.target, cache))]);
  if (!route.ok) {
    findings.push(...explainWhyNoRouteWasChosen(route.problem, input, serviceName, resolution.findings, cache));
    return reject(downgradeAllowedErrors(findings, allow));
  }
  const selection = route.value;
  findings.push(...selection.findings);
  if (resolution.target === null) return reject(downgradeAllowedErrors(findings, allow));

  const target = applyPreviewMirrorAndStickyInputs(resolution.target, spec, selection.router, input.routers, report);
  const targetFindings = downgradeAllowedErrors(findings, allow);
  // An error about the `image` input does not end pre-flight here, because the remaining checks do not depend on it.
  if (hasErrors(targetFindings.filter(({ where }) => where !== 'image'))) {
    const conflictFindings = await checkRouteToConflictingService(input, target, selection, cache);
    return reject([...conflictFindings, ...targetFindings]);
  }

  const copyFindings: Finding[] = [];
  const routedTarget = withChosenRoutes(target, selection);
  const targetWithCopies = await withScrapedCopies(input, request, cache, routedTarget, reportTo(copyFindings));
  const rbac = await checkRouteAndAutoscalerRbac(input, targetWithCopies, declaredPermissions, selection);
  if (rbac.findings.length > 0) return reject([...targetFindings, ...rbac.findings]);
  return ok({
    spec,
    target: targetWithCopies,
    selection,
    findings: [...targetFindings, ...copyFindings],
    permissions: rbac.permissions,
  });
};
