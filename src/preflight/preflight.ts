import { checkUnusedAllowEntries, downgradeAllowedErrors, withoutAllowedWarnings } from '../base/findings/allow.ts';
import { type Finding, hasErrors, reportTo } from '../base/findings/finding.ts';
import { ObjectCache, type Permission } from '../base/kube/objects.ts';
import type { Plan } from '../base/model/plan.ts';
import type { TrafficRouter } from '../base/ports/traffic-router.ts';
import type { PreparedFirstRelease } from '../core/rollout/run.ts';
import { checkLoadRequests } from './checks/load.ts';
import { runSmokeTestsOnStable } from './checks/smoke.ts';
import type { PreflightContext, PreflightInput } from './context.ts';
import { checkWritesAreAdmitted } from './dry-run.ts';
import { checkFirstRelease } from './first-release.ts';
import { checkLogsPreset } from './metrics/logs.ts';
import { listDeclaredPermissions } from './permissions/declared-permissions.ts';
import { discoverNeededPermissions, type NeededPermissions } from './permissions/needed-permissions.ts';
import { checkRbacPermissions } from './permissions/rbac.ts';
import { withCompleteRbacRoleInAdvice } from './permissions/role-advice.ts';
import { planRollout } from './plan-rollout.ts';
import { discoverServedRouteKinds, withDiscoveryCache } from './routes/path-kinds.ts';
import { withRouteAffinity } from './routes/sticky.ts';
import { checkRoutesCanBeSplit, readRoutesAndWorkload } from './routes/validate-routes.ts';
import {
  checkCloudLoginExpiry,
  checkCredentialExpiry,
  checkMetricsCredentialsExpiry,
} from './rules/cluster/credentials-expiry.ts';
import { checkSuspectImageNames } from './rules/cluster/manifest-pods.ts';
import { checkMetricsConfigured } from './rules/no-metrics.ts';
import { runClusterChecks, withNeighbourCheck } from './run-rules.ts';
import { checkStateObjectsAreAdmitted } from './state-objects.ts';
import { discoverObjectsInNamespace } from './target/discover-namespace.ts';
import { checkHandMadeCanary } from './target/hand-made-canary.ts';
import { checkChangedObjects } from './target/other-resources.ts';
import {
  checkWorkloadNameIsFree,
  isWorkloadOrServiceMissing,
  resolveTargetWithRoute,
  resolveWorkload,
} from './target/resolve-target.ts';
import { checkPodTemplate } from './target/validate-references.ts';
import { resolvePodTemplateByDryRun } from './target/workload-request.ts';

export type PreflightResult =
  | { readonly kind: 'rejected'; readonly findings: readonly Finding[] }
  /** Stable already runs this version. `left` reports the manifest's other objects that differ from the cluster. */
  | { readonly kind: 'unchanged'; readonly left: readonly Finding[] }
  | PreparedFirstRelease
  | ReadyPreflight;

export interface ReadyPreflight {
  readonly kind: 'ready';
  readonly plan: Plan;
  readonly findings: readonly Finding[];
  readonly router: TrafficRouter;
  /** The objects that pre-flight read, including the sample canary pod as admission returned it. */
  readonly cache: ObjectCache;
  readonly permissions: readonly Permission[];
}

/** The plan records at most this many routes that bypass the traffic split. */
const MAX_BYPASS_PATHS = 20;

/**
 * Reads and checks everything before any write, and reports all errors together. The order of the steps matters,
 * because the first error determines the reason code.
 */
const checkRelease = async (rawInput: PreflightInput): Promise<PreflightResult> => {
  const initialInput = await buildPreflightContext(rawInput);
  const { cluster, workload, namespace, signal } = initialInput;
  const { allow } = initialInput.spec.clusterOptions;
  const declaredPermissions = listDeclaredPermissions(initialInput);
  // Warnings that the user acknowledged in `allow` are removed only when pre-flight returns. Until then they are
  // needed, because parts of the plan are derived from warnings.
  const reject = async (findings: readonly Finding[]): Promise<PreflightResult> => ({
    kind: 'rejected',
    findings: withoutAllowedWarnings(
      await withCompleteRbacRoleInAdvice(initialInput, findings, declaredPermissions),
      allow,
    ),
  });

  // 1. Check the RBAC permissions that the configuration needs, and read the namespace.
  const rbacFindings = await checkRbacPermissions(cluster, declaredPermissions, namespace, signal);
  if (hasErrors(rbacFindings)) return reject(rbacFindings);
  const discovery = await discoverObjectsInNamespace(initialInput);
  if (!discovery.ok) return reject([discovery.problem]);
  const { cache: discoveryCache, copyErrors } = discovery.value;

  // 2. Compare the requested version with stable. A first release and an unchanged version need no rollout.
  const manifest = await resolvePodTemplateByDryRun(initialInput, discovery.value.request, discoveryCache);
  const { request, createRequest } = manifest;
  if (createRequest !== null) {
    const nameConflicts = await checkWorkloadNameIsFree(initialInput, request, discoveryCache, createRequest.ref);
    const findings = [...manifest.findings, ...nameConflicts];
    const firstRelease = await checkFirstRelease(
      initialInput,
      { request, createRequest, findings, permissions: declaredPermissions },
      allow,
    );
    if (firstRelease.kind === 'rejected') return reject(firstRelease.findings);
    return { ...firstRelease, findings: withoutAllowedWarnings(firstRelease.findings, allow) };
  }
  if (!hasErrors(manifest.findings) && workload.isUnchanged(discoveryCache, request)) {
    const changedObjects = await checkChangedObjects(cluster, namespace, initialInput.spec.manifest, signal);
    return { kind: 'unchanged', left: withoutAllowedWarnings([...manifest.findings, ...changedObjects], allow) };
  }

  // 3. Find the Deployment and its Service. If either is missing, findings about routes would only be noise.
  const pairErrors = await checkHandMadeCanary(initialInput, request, discoveryCache);
  if (pairErrors.length > 0) return reject([...manifest.findings, ...pairErrors]);
  const initialResolution = await resolveWorkload(initialInput, request, discoveryCache);
  if (isWorkloadOrServiceMissing(initialInput.spec, initialResolution))
    return reject([...manifest.findings, ...initialResolution.findings]);

  // 4. Choose the route, and check that its router and the RBAC permissions support this release.
  const workloadDiscovery = { request, cache: discoveryCache, initialResolution, manifestFindings: manifest.findings };
  const routing = await resolveTargetWithRoute(initialInput, workloadDiscovery, declaredPermissions);
  if (!routing.ok) return reject(routing.problem);
  const { spec, selection, permissions } = routing.value;
  const { router } = selection;
  const input = { ...initialInput, spec };
  const findings = [...routing.value.findings];
  const report = reportTo(findings);

  // 5. Read the routes and the workload's objects, and check that the router can split these routes.
  const { groupDeployments } = spec;
  const routedTarget = { ...routing.value.target, ...(groupDeployments && { groupDeployments }) };
  const routeRead = await readRoutesAndWorkload(input, routedTarget, selection, discoveryCache);
  if (!routeRead.ok) return reject([...findings, ...routeRead.problem]);
  const { cache } = routeRead.value;
  const routeFindings = checkRoutesCanBeSplit(spec, router, routeRead.value.target, cache);
  const target = withRouteAffinity(routeRead.value.target, router, routeFindings);

  // 6. Test the metrics, make the plan, and run the cluster checks of `src/preflight/rules` against it.
  const { plan, metrics, cacheWithSamplePod, findings: planFindings } = await planRollout(input, router, target, cache);
  const ruleContext = {
    spec,
    target,
    plan,
    writtenFields: router.listWrittenFields(cache, target),
    routeKinds: input.routeKinds,
  };
  const ruleCache = new ObjectCache({ objects: new Map(), lists: selection.listedObjects ?? new Map() }).merge(
    cacheWithSamplePod,
  );
  const checks = withNeighbourCheck(input.clusterChecks, router);
  const ruleFindings = await runClusterChecks(cluster, checks, ruleContext, ruleCache, signal);
  findings.push(...downgradeAllowedErrors([...routeFindings, ...planFindings, ...ruleFindings], allow));
  // A policy may lack its copy only because a read failed. That error is reported instead, so the run tries again.
  const hasPolicyMismatch = hasErrors(findings.filter(({ code }) => code === 'policy-mismatch'));
  if (hasPolicyMismatch && copyErrors.length > 0) return reject(copyErrors);
  const canDryRun = !hasErrors(findings);
  findings.push(...checkUnusedAllowEntries(findings, allow), ...metrics.findings);

  // 7. Check what the rollout relies on: ConfigMaps and Secrets, credentials, and the requests in `checks` and `load`.
  if (target.template !== null) await checkPodTemplate(input, target.template, report);
  if (plan === null) return reject(findings);
  const cloudLogin = cluster.findExpiringLogin?.() ?? null;
  if (cloudLogin === null) checkCredentialExpiry(cluster.credentialsExpireAt(), input.now, plan, report);
  else checkCloudLoginExpiry(cloudLogin, input.now, plan, report);
  checkMetricsCredentialsExpiry(input, plan, metrics.counterIntervalMs !== null, report);
  await runSmokeTestsOnStable(input, plan, cache, report);
  await checkLoadRequests(input, plan, cache, report);
  await checkLogsPreset(input, plan, cache, report);
  if (!canDryRun) return reject(findings);

  // 8. Dry-run every write. Then add the remaining notices, which matter only if the release has not been rejected.
  findings.push(...(await checkWritesAreAdmitted(input, router, plan, cacheWithSamplePod)));
  findings.push(...(await checkStateObjectsAreAdmitted(input, target)));
  checkMetricsConfigured(spec, plan, report);
  if (spec.command === 'plan') {
    checkSuspectImageNames(spec, report);
    findings.push(...input.providerNotes);
  }
  if (hasErrors(findings)) return reject(findings);

  const bypassPaths = ruleFindings.flatMap((finding) => finding.bypassingObjects ?? []).slice(0, MAX_BYPASS_PATHS);
  return {
    kind: 'ready',
    plan: { ...plan, bypassingObjects: bypassPaths },
    findings: withoutAllowedWarnings(findings, allow),
    router,
    cache: cacheWithSamplePod,
    permissions,
  };
};

/**
 * Checks a release and makes its plan. If an admission webhook pins the image to a digest or moves it to a mirror,
 * stable will run that image, so it is the one to release.
 */
export const runPreflight = async (input: PreflightInput): Promise<PreflightResult> => {
  const result = await checkRelease(input);
  const findings = result.kind === 'rejected' ? result.findings : [];
  const images = findings.find(({ admittedImages }) => admittedImages !== undefined)?.admittedImages;
  if (images === undefined) return result;
  const admitted = await checkRelease({ ...input, spec: { ...input.spec, images } });
  if (admitted.kind !== 'ready') return admitted;
  const target = { ...admitted.plan.target, requestedImages: input.spec.images.map(({ image }) => image) };
  return { ...admitted, plan: { ...admitted.plan, target } };
};

/** Returns every RBAC permission that the release needs, without running the pre-flight checks. */
export const discoverReleasePermissions = async (rawInput: PreflightInput): Promise<NeededPermissions> => {
  const input = await buildPreflightContext(rawInput);
  return discoverNeededPermissions(input, listDeclaredPermissions(input));
};

/**
 * Keeps only the routers and cluster checks that apply to this workload kind, and discovers their route kinds. A
 * workload that splits traffic itself, such as a Knative Service, has a dedicated router.
 */
export const buildPreflightContext = async (rawInput: PreflightInput): Promise<PreflightContext> => {
  const { workloadAdapter } = rawInput.spec;
  const routers = rawInput.routers.filter((router) => router.workloadAdapter === workloadAdapter);
  const clusterChecks = rawInput.clusterChecks.filter(
    ({ appliesToAllWorkloads }) => workloadAdapter === undefined || appliesToAllWorkloads === true,
  );
  const cluster = withDiscoveryCache(rawInput.cluster);
  return {
    ...rawInput,
    cluster,
    routers,
    clusterChecks,
    routeKinds: await discoverServedRouteKinds(cluster, routers, rawInput.signal),
  };
};
