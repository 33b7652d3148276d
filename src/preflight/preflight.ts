import {
  checkUnusedAllowEntries,
  downgradeAllowedErrors,
  isListedInAllowInput,
  withoutAllowedWarnings,
} from '../findings/allow.ts';
import { createFinding, type Finding, hasErrors } from '../findings/finding.ts';
import { listCopyPermissions } from '../kube/objects/copied-kinds.ts';
import { createFencingGuard, type FencingGuard } from '../kube/objects/fencing-tokens.ts';
import {
  formatObjectRef,
  getCachedObject,
  isListRef,
  type ObjectCache,
  type ObjectRef,
  type Permission,
  toCacheKey,
} from '../kube/objects/objects.ts';
import { getSelfHealWaitMs, listRouteOwners } from '../kube/objects/owner.ts';
import { BASE_PERMISSIONS } from '../kube/objects/rbac.ts';
import type { JournalEntry } from '../model/journal.ts';
import type { Plan, RunInfo, Target } from '../model/plan.ts';
import type { Spec } from '../model/spec.ts';
import type { RouterCapabilities } from '../model/traffic.ts';
import type { Clock } from '../ports/clock.ts';
import type { Cluster } from '../ports/cluster.ts';
import type { MetricsProvider } from '../ports/metrics-provider.ts';
import type { Preset } from '../ports/preset.ts';
import type { ClusterCheck, RuleContext } from '../ports/rule.ts';
import type { GranularityLimit, TrafficRouter } from '../ports/traffic-router.ts';
import type { Watchdog } from '../ports/watchdog.ts';
import type { Workload, WorkloadRequest } from '../ports/workload.ts';
import { buildRolloutPlan, roundToRouterWeight } from '../rollout/machine/make-plan.ts';
import type { JobDependencies, RouteSupport } from '../rollout/reconciler/context.ts';
import type { PreparedFirstRelease } from '../rollout/reconciler/first-release.ts';
import { listPollRefs, mergeCaches, readObjectsIntoCache } from '../rollout/reconciler/observe.ts';
import { checkRouterObjectNamesFree, listRouterCreatedRefs } from '../rollout/reconciler/router-objects.ts';
import { toApiErrorFinding } from '../rules/cluster/api-errors.ts';
import { checkClusterCredentialsExpiry, checkMetricsCredentialsExpiry } from '../rules/cluster/credentials-expiry.ts';
import { checkSuspectImageNames } from '../rules/cluster/manifest-pods.ts';
import { checkMetricsConfigured } from '../rules/metrics/no-metrics.ts';
import { formatWeight } from '../util/format.ts';
import type { BasisPoints, Ms } from '../util/units.ts';
import { isRouteInChart } from './chart.ts';
import {
  checkMissingRoutes,
  chooseRouteForWorkload,
  findRouterForChoice,
  withInferredService,
  withRoutes,
} from './choose-route.ts';
import { DRY_RUN_TOKEN, dryRunPlannedWrites, withSamplePod } from './dry-run.ts';
import type { RouteSelection } from './find-route.ts';
import { checkFirstRelease } from './first-release.ts';
import {
  checkRouteToConflictingService,
  explainRouteFailure,
  findRouteIndependentErrors,
} from './follow-up-findings.ts';
import { checkLoadRequests, listLoadTestPermissions, planLoadTest } from './load.ts';
import { discoverNeededPermissions, type NeededPermissions } from './needed-permissions.ts';
import { checkChangedManifestObjects } from './other-resources.ts';
import { discoverPathKinds, listBypassCheckPermissions, withDiscoveryCache } from './path-kinds.ts';
import { withPreviewAddress, withPreviewAndMirror } from './preview.ts';
import { checkRbacPermissions, checkTargetRbac, listNamedRoutePermissions } from './rbac.ts';
import { withCompleteRoleAdvice } from './role-advice.ts';
import { listClusterCheckPermissions, runClusterChecks } from './run-rules.ts';
import { withDefaultPolicyCopies, withScrapeTargetCopies } from './scraped-copies.ts';
import { checkSelectorSwitchInputs, fallBackToSelectorSwitch, withServiceSelectors } from './selector.ts';
import { listSmokeTestPermissions, planSmokeTests, runSmokeTestsOnStable } from './smoke.ts';
import { type MetricsCheckResult, validateMetrics } from './validate-metrics.ts';
import { checkEmptyNamespaceExists } from './validate-namespace.ts';
import { checkPodTemplate, REFERENCE_PERMISSIONS, withManifestLocationAdvice } from './validate-references.ts';
import { buildWorkloadRequest, completeManifestByDryRun } from './workload-request.ts';

export interface PreflightInput
  extends RouteSupport,
    Pick<JobDependencies, 'clock'>,
    Partial<Pick<JobDependencies, 'log' | 'load'>> {
  readonly spec: Spec;
  readonly namespace: string;
  readonly rolloutId: string;
  readonly run: RunInfo;
  readonly cluster: Cluster;
  readonly workload: Workload;
  readonly checks: readonly ClusterCheck[];
  readonly watchdog: Watchdog | null;
  readonly source: MetricsProvider | null;
  readonly presets: readonly Preset[];
  readonly sourcePermissions: readonly Permission[];
  /** Notices about the metrics providers, which only `command: plan` reports. */
  readonly sourceNotices: readonly Finding[];
  readonly now: number;
  readonly signal: AbortSignal;
}

type PreflightContext = PreflightInput & Pick<RuleContext, 'paths'>;

export type { PreflightContext as InputWithPaths };

export type PreflightResult =
  | { readonly kind: 'rejected'; readonly findings: readonly Finding[] }
  /** Stable already runs this version. `left` reports the manifest's other objects that differ from the cluster. */
  | { readonly kind: 'unchanged'; readonly left: readonly Finding[] }
  | PreparedFirstRelease
  | {
      readonly kind: 'ready';
      readonly plan: Plan;
      readonly findings: readonly Finding[];
      readonly router: TrafficRouter;
      readonly seen: ObjectCache;
      readonly permissions: readonly Permission[];
    };

/** The plan records at most this many routes that bypass the traffic split. */
const MAX_BYPASS_PATHS = 20;

/**
 * Reads and checks everything before any write. Any doubt becomes an error finding, and the errors are reported
 * together.
 */
export const runPreflight = async (rawInput: PreflightInput): Promise<PreflightResult> => {
  const input = await buildPreflightContext(rawInput);
  const result = await runAllPreflightChecks(input);
  const finalResult =
    result.kind === 'rejected'
      ? { ...result, findings: await withCompleteRoleAdvice(input, result.findings, listDeclaredPermissions(input)) }
      : result;
  // Warnings that the user acknowledged in `allow` are removed last, because the plan is built from warnings too.
  const { allow } = rawInput.spec.surroundings;
  return finalResult.kind === 'unchanged'
    ? { ...finalResult, left: withoutAllowedWarnings(finalResult.left, allow) }
    : { ...finalResult, findings: withoutAllowedWarnings(finalResult.findings, allow) };
};

/** Returns every RBAC permission that the release needs, without running the pre-flight checks. */
export const discoverReleasePermissions = async (rawInput: PreflightInput): Promise<NeededPermissions> => {
  const input = await buildPreflightContext(rawInput);
  return discoverNeededPermissions(input, listDeclaredPermissions(input));
};

const listDeclaredPermissions = (input: PreflightContext): readonly Permission[] => [
  ...listFeaturePermissions(input),
  ...listBypassCheckPermissions(input.paths),
];

const runAllPreflightChecks = async (input: PreflightContext): Promise<PreflightResult> => {
  const { spec, workload, namespace, cluster, signal } = input;
  const permissions = listDeclaredPermissions(input);
  const rbacFindings = await checkRbacPermissions(cluster, permissions, namespace, signal);
  if (hasErrors(rbacFindings)) return { kind: 'rejected', findings: rbacFindings };
  const initialRequest = await withDefaultPolicyCopies(
    cluster,
    buildWorkloadRequest(input),
    spec.surroundings.allow,
    signal,
  );
  const discovery = await readNamespaceWhenSettled(input, initialRequest);
  if (discovery.kind === 'failed')
    return { kind: 'rejected', findings: [toApiErrorFinding(discovery.problem, discovery.what, cluster.server)] };
  const namespaceFinding = await checkEmptyNamespaceExists(
    cluster,
    discovery.cache,
    namespace,
    signal,
    spec.manifest !== null,
  );
  if (namespaceFinding !== null) return { kind: 'rejected', findings: [namespaceFinding] };
  const inferredRequest = await withInferredService(input, initialRequest, discovery.cache);
  const {
    request,
    creation,
    findings: manifestFindings,
  } = await completeManifestByDryRun(input, inferredRequest, discovery.cache);
  if (creation !== null) {
    // A missing Deployment is expected in a first release. The other findings are kept, because another kind of
    // workload may have the same name.
    const nameConflicts = (await resolveWorkload(input, request, discovery.cache)).findings.filter(
      ({ where }) => where !== formatObjectRef(creation.ref),
    );
    return checkFirstRelease(
      input,
      { request, creation, findings: [...manifestFindings, ...nameConflicts], permissions },
      spec.surroundings.allow,
    );
  }
  if (!hasErrors(manifestFindings) && workload.isUnchanged(discovery.cache, request))
    return {
      kind: 'unchanged',
      left: [...manifestFindings, ...(await checkChangedManifestObjects(cluster, namespace, spec.manifest, signal))],
    };
  const initialResolution = await resolveWorkload(input, request, discovery.cache);
  // If the Deployment or the Service is missing, findings about routes would only be noise.
  const isWorkloadMissing =
    spec.service === null
      ? initialResolution.target === null
      : initialResolution.findings.some(({ code }) => code === 'service-not-found');
  if (isWorkloadMissing) return { kind: 'rejected', findings: [...manifestFindings, ...initialResolution.findings] };
  return chooseRouteAndValidate(input, {
    request,
    discovered: discovery.cache,
    initialResolution,
    manifestFindings,
    permissions,
  });
};

interface WorkloadDiscovery {
  readonly request: WorkloadRequest;
  readonly discovered: ObjectCache;
  /** The workload as resolved before the router was known. */
  readonly initialResolution: ReturnType<Workload['resolve']>;
  readonly manifestFindings: readonly Finding[];
  readonly permissions: readonly Permission[];
}

/**
 * Chooses the route once the Deployment and the Service are found, then continues with the remaining pre-flight checks.
 */
const chooseRouteAndValidate = async (
  input: PreflightContext,
  { request, discovered, initialResolution, manifestFindings, permissions }: WorkloadDiscovery,
): Promise<PreflightResult> => {
  const { spec } = input;
  const name = initialResolution.target?.service ?? spec.service;
  const selection = await chooseRouteForWorkload(input, name, request, discovered);
  const fallback = selection.ok ? null : fallBackToSelectorSwitch(spec, selection.problem);
  if (fallback !== null) {
    const retryDiscovery = {
      request,
      discovered,
      initialResolution,
      permissions,
      manifestFindings: [...manifestFindings, fallback.note],
    };
    return chooseRouteAndValidate({ ...input, spec: fallback.spec }, retryDiscovery);
  }
  const bySubsets = selection.ok && selection.value.router.bySubsets === true;
  const resolution = bySubsets
    ? await resolveWorkload(input, { ...request, bySubsets }, discovered)
    : initialResolution;
  const withPreview =
    resolution.target === null || !selection.ok
      ? { target: resolution.target, findings: [] }
      : withPreviewAndMirror(resolution.target, spec, selection.value.router, input.routers);
  const routeFindings = [
    ...manifestFindings,
    ...resolution.findings,
    ...(selection.ok
      ? selection.value.findings
      : explainRouteFailure(selection.problem, input, name, resolution.findings, discovered)),
    ...withPreview.findings,
  ];
  const earlierFindings = downgradeAllowedErrors(routeFindings, spec.surroundings.allow);
  const rejectWith = async (findings: readonly Finding[]): Promise<PreflightResult> => ({
    kind: 'rejected',
    findings: [...findings, ...(await findRouteIndependentErrors(input, resolution.target, discovered))],
  });
  if (withPreview.target === null || !selection.ok) return rejectWith(earlierFindings);
  // Image errors do not affect the other checks, so those still run.
  if (hasErrors(earlierFindings.filter(({ where }) => where !== 'image')))
    return rejectWith([
      ...(await checkRouteToConflictingService(input, withPreview.target, selection.value, discovered)),
      ...earlierFindings,
    ]);
  const { target, findings } = await withScrapeTargetCopies(
    input,
    request,
    discovered,
    withRoutes(withPreview.target, selection.value),
  );
  const { findings: rbacFindings, needed } = await checkTargetRbac(input, target, permissions, selection.value);
  if (rbacFindings.length > 0) return rejectWith([...earlierFindings, ...rbacFindings]);
  return planAndValidateRollout(input, target, selection.value, discovered, [...earlierFindings, ...findings], needed);
};

/**
 * Resolves the workload. If the Deployment does not exist, also reads other workload kinds that may have the same name.
 */
const resolveWorkload = async (
  { cluster, workload, signal }: PreflightInput,
  request: WorkloadRequest,
  cache: ObjectCache,
): Promise<ReturnType<Workload['resolve']>> => {
  const resolution = workload.resolve(cache, request);
  if (!resolution.findings.some(({ code }) => code === 'deployment-not-found')) return resolution;
  const readResults = await Promise.all(
    workload.sameNameWorkloads(request).map((ref) => readObjectsIntoCache(cluster, [ref], signal)),
  );
  const mergedCache = readResults.reduce(
    (merged, readResult) => (readResult.kind === 'read' ? mergeCaches(merged, readResult.cache) : merged),
    cache,
  );
  return workload.resolve(mergedCache, request);
};

const listFeaturePermissions = ({
  spec,
  routers,
  workload,
  checks,
  watchdog,
  sourcePermissions,
}: PreflightInput): readonly Permission[] => {
  const namedRouter = findRouterForChoice(routers, spec.route);
  // The router's RBAC permissions can be listed only if `route` names the router. Otherwise they are checked after
  // route discovery.
  const routerPermissions = namedRouter === null ? [] : listNamedRoutePermissions(namedRouter, spec.route);
  const basePermissions = BASE_PERMISSIONS.filter(({ resource }) => spec.podLogs !== 'off' || resource !== 'pods/log');
  const watchdogPermissions = spec.watchdog === null ? [] : (watchdog?.permissions ?? []);
  return [
    ...basePermissions,
    ...workload.permissions,
    ...listCopyPermissions(spec.surroundings.copy),
    ...listSmokeTestPermissions(spec),
    ...listLoadTestPermissions(spec),
    ...routerPermissions,
    ...sourcePermissions,
    ...watchdogPermissions,
    ...listClusterCheckPermissions(checks),
    ...(spec.manifest === null ? [] : REFERENCE_PERMISSIONS),
  ];
};

/** The second half of pre-flight: validates routes, makes the plan, checks metrics and dry-runs the writes. */
const planAndValidateRollout = async (
  input: PreflightContext,
  routedTarget: Target,
  { router, routes, lists = new Map() }: RouteSelection,
  discoveryCache: ObjectCache,
  earlierFindings: readonly Finding[],
  permissions: readonly Permission[],
): Promise<PreflightResult> => {
  const { cluster, workload, spec, signal } = input;
  const refs = [
    ...router.reads(routedTarget),
    ...listRouterCreatedRefs(routedTarget),
    ...workload.reads(routedTarget, true),
  ];
  const readResult = await readObjectsIntoCache(cluster, refs, signal);
  if (readResult.kind === 'failed')
    return {
      kind: 'rejected',
      findings: [...earlierFindings, toApiErrorFinding(readResult.problem, readResult.what, cluster.server)],
    };
  const cache = mergeCaches(discoveryCache, readResult.cache);
  const target = withServiceSelectors(withPreviewAddress(routedTarget, router, cache), cache);
  const routeExists = (ref: (typeof routes)[number]): boolean => getCachedObject(cache, ref) !== null;
  const missingRouteFindings = await checkMissingRoutes(
    cluster,
    routes,
    routeExists,
    signal,
    router.kinds,
    input.refused,
  );
  if (missingRouteFindings.length > 0)
    return { kind: 'rejected', findings: [...earlierFindings, ...missingRouteFindings] };
  const routeFindings = [
    ...checkRouterObjectNamesFree(cache, target),
    ...router.check(cache, target),
    ...checkSelectorSwitchInputs(spec, target),
  ];
  const [metrics, granularityResult, cacheWithSamplePod] = await Promise.all([
    validateMetrics(input, target, cache),
    resolveWeightGranularity(input, router, target, cache),
    withSamplePod(input, target, cache),
  ]);
  const planResult = planRolloutForTarget(
    input,
    target,
    { ...router, abilities: granularityResult.abilities },
    cache,
    metrics,
  );
  const { allow } = spec.surroundings;
  const checkFindings = await runClusterChecks(
    cluster,
    input.checks,
    { spec, target, plan: planResult.plan, fields: router.fields(cache, target), paths: input.paths },
    mergeCaches({ objects: new Map(), lists }, cacheWithSamplePod),
    signal,
  );
  const bypassPaths = checkFindings.flatMap((finding) => finding.beside ?? []).slice(0, MAX_BYPASS_PATHS);
  const clusterFindings = downgradeAllowedErrors(
    [...routeFindings, ...granularityResult.findings, ...planResult.findings, ...checkFindings],
    allow,
  );
  const allFindings = [
    ...earlierFindings,
    ...clusterFindings,
    ...checkUnusedAllowEntries([...earlierFindings, ...clusterFindings], allow),
    ...metrics.findings,
    ...(target.template === null ? [] : await checkPodTemplate(input, target.template)),
    ...(planResult.plan === null
      ? []
      : checkClusterCredentialsExpiry(cluster.credentialsExpireAt(), input.now, planResult.plan)),
    ...checkMetricsCredentialsExpiry(input, planResult.plan, metrics.counterIntervalMs !== null),
    ...(planResult.plan === null ? [] : await runSmokeTestsOnStable(input, planResult.plan, cache)),
    ...(planResult.plan === null ? [] : await checkLoadRequests(input, planResult.plan, cache)),
  ];
  if (planResult.plan === null || hasErrors([...earlierFindings, ...clusterFindings]))
    return { kind: 'rejected', findings: allFindings };
  const guard: FencingGuard = createFencingGuard(target.namespace, target.deployment, DRY_RUN_TOKEN, target.rolloutId);
  const dryRunFindings = await dryRunPlannedWrites(
    { cluster, router, workload, watchdog: input.watchdog, guard, seen: cacheWithSamplePod, plan: planResult.plan },
    signal,
  );
  const notices = spec.command === 'plan' ? [...checkSuspectImageNames(spec), ...input.sourceNotices] : [];
  const findings = [
    ...allFindings,
    ...dryRunFindings.map((refusal) => withManifestLocationAdvice(refusal, spec.manifest)),
    ...checkMetricsConfigured(spec),
    ...notices,
  ];
  return hasErrors(findings)
    ? { kind: 'rejected', findings }
    : {
        kind: 'ready',
        plan: { ...planResult.plan, beside: bypassPaths },
        findings,
        router,
        seen: cacheWithSamplePod,
        permissions,
      };
};

/**
 * Keeps only the routers and cluster checks that apply to this workload kind, and discovers their route kinds. A
 * workload that splits traffic itself, such as a Knative Service, has a dedicated router.
 */
export const buildPreflightContext = async (rawInput: PreflightInput): Promise<PreflightContext> => {
  const { workload } = rawInput.spec;
  const routers = rawInput.routers.filter((router) => router.workload === workload);
  const checks = rawInput.checks.filter(
    ({ appliesToAllWorkloads }) => workload === undefined || appliesToAllWorkloads === true,
  );
  const cluster = withDiscoveryCache(rawInput.cluster);
  return { ...rawInput, cluster, routers, checks, paths: await discoverPathKinds(cluster, routers, rawInput.signal) };
};

// The functions below read the namespace, and wait up to two minutes for transient errors to clear.

interface DiscoveryInput {
  readonly cluster: Cluster;
  readonly workload: Workload;
  readonly signal: AbortSignal;
  readonly clock?: Clock;
  readonly log?: (entry: JournalEntry) => void;
}

type DiscoveryResult = Awaited<ReturnType<typeof readObjectsIntoCache>>;

/** The longest wait for transient errors to clear. Most pods become ready within this time. */
const MAX_TRANSIENT_WAIT_MS: Ms = 120_000;
const DISCOVERY_POLL_MS: Ms = 5_000;

/** Returns the first error if all errors are transient, and otherwise null. */
const findTransientError = (cache: ObjectCache, workload: Workload, request: WorkloadRequest): Finding | null => {
  // An ambiguous Service is ignored here, because the route may identify the right one later.
  const errors = workload
    .resolve(cache, request)
    .findings.filter(({ severity, code }) => severity === 'error' && code !== 'ambiguous-service');
  return errors.every(({ passes }) => passes !== undefined) ? (errors[0] ?? null) : null;
};

/**
 * Reads the namespace, waiting until stable's new pods are ready and terminating objects are gone. Otherwise a release
 * that follows a scale-up, a node change or another release would need a manual re-run.
 */
export const readNamespaceWhenSettled = async (
  { cluster, workload, signal, clock, log }: DiscoveryInput,
  request: WorkloadRequest,
): Promise<DiscoveryResult> => {
  const readNamespace = (): Promise<DiscoveryResult> =>
    readObjectsIntoCache(cluster, workload.discoveryReads(request), signal);
  let discovery = await readNamespace();
  if (clock === undefined || log === undefined) return discovery;
  const deadline = clock.now() + MAX_TRANSIENT_WAIT_MS;
  for (let isLogged = false; discovery.kind === 'read' && !signal.aborted; isLogged = true) {
    const transientError = findTransientError(discovery.cache, workload, request);
    const now = clock.now();
    if (transientError === null || now >= deadline) return discovery;
    const text = `${transientError.message.replace(/\.$/, '')}. Waiting up to ${MAX_TRANSIENT_WAIT_MS / 1000}s`;
    if (!isLogged) log({ at: now, group: 'Prepare', level: 'info', text });
    await clock.sleepUntil(now + DISCOVERY_POLL_MS, signal).catch(() => undefined);
    discovery = await readNamespace();
  }
  return discovery;
};

/**
 * Builds the rollout plan from the discovered objects. If no plan can be made, `plan` is null and the findings explain
 * why.
 */
const planRolloutForTarget = (
  { spec, run, workload }: { readonly spec: Spec; readonly run: RunInfo; readonly workload: Workload },
  target: Target,
  router: TrafficRouter,
  cache: ObjectCache,
  { metrics, calibrations, scrapeIntervalMs, counterIntervalMs, paceMs, ahead }: MetricsCheckResult,
): { readonly plan: Plan | null; readonly findings: readonly Finding[] } => {
  const { stable } = workload.observe(cache, target);
  if (stable === null)
    return {
      plan: null,
      findings: [
        createFinding('stable-deleted', target.deployment, 'The Deployment was deleted during the pre-flight checks.'),
      ],
    };
  const lightReads = listPollRefs(
    { router, workload, guard: createFencingGuard(target.namespace, target.deployment, DRY_RUN_TOKEN, '') },
    { target },
    'light',
  );
  const planResult = buildRolloutPlan(spec, {
    target,
    run,
    abilities: router.narrowAbilities?.(router.abilities, cache, target) ?? router.abilities,
    yieldsToHelm: isRouteInChart({ spec, target, fields: router.fields(cache, target) }),
    settleMs: router.settleMs?.(cache, target) ?? router.abilities.settleMs,
    revertMs: getSelfHealWaitMs(
      listRouteOwners(cache, target.routes, router.fields(cache, target)).map(({ owner }) => owner),
    ),
    // The count is capped at the pinned `minReplicas`, because the autoscaler may remove pods that were added after
    // that value was read.
    stableReplicas: Math.min(
      Math.max(stable.replicas, stable.ready),
      getPinnedMinReplicas(target) ?? Number.POSITIVE_INFINITY,
    ),
    stableTemplate: stable.version ?? stable.template,
    fromImages: stable.images.filter(({ container }) => target.images.some((image) => image.container === container)),
    uids: collectObjectUids(cache, [...target.routes, ...workload.marked(target)]),
    original: router.original(cache, target),
    scrapeIntervalMs,
    counterIntervalMs,
    paceMs,
    ahead,
    metrics,
    calibrations,
    readsPerPoll: lightReads.length,
    smoke: planSmokeTests(spec, target, cache),
    load: planLoadTest(spec, target, cache),
  });
  return planResult.ok ? planResult.value : { plan: null, findings: [planResult.problem] };
};

const getPinnedMinReplicas = ({ autoscaler }: Target): number | null => {
  const pinnedValue = autoscaler?.fields.find(({ path }) => path === '/spec/minReplicas')?.held;
  return typeof pinnedValue === 'number' ? pinnedValue : null;
};

const collectObjectUids = (cache: ObjectCache, refs: readonly ObjectRef[]): Readonly<Record<string, string>> =>
  Object.fromEntries(
    refs.flatMap((ref) => {
      const uid = isListRef(ref) ? undefined : getCachedObject(cache, ref)?.metadata.uid;
      return uid === undefined ? [] : [[toCacheKey(ref), uid]];
    }),
  );

/**
 * Reads the objects that reveal which weights the router's controller supports. Unreadable objects are omitted, because
 * most credentials lack access to them.
 */
const readRouterHintObjects = async (
  cluster: Cluster,
  refs: readonly ObjectRef[],
  signal: AbortSignal,
): Promise<ObjectCache> => {
  const responses = await Promise.all(refs.map(async (ref) => ({ ref, answer: await cluster.read(ref, signal) })));
  const entries = responses.flatMap(({ ref, answer }) =>
    answer.kind === 'ok' ? [[toCacheKey(ref), answer.value] as const] : [],
  );
  return { objects: new Map(entries), lists: new Map() };
};

const buildWeightGranularityFinding = (
  fineWeights: readonly BasisPoints[],
  { granularity, why, advice, allow }: GranularityLimit,
  isFineWeightAllowed: boolean,
): Finding => {
  const names = fineWeights.map(formatWeight);
  if (isFineWeightAllowed) {
    const keepingText = `Keeping ${names.join(', ')}`;
    return createFinding('weight-granularity', 'weights', `${keepingText}: ${why.replace(/\.$/, '')}.`, null, {
      allow,
      severity: 'error',
    });
  }
  const changes = fineWeights.map(
    (weight, index) => `${names[index]} is rounded to ${formatWeight(roundToRouterWeight(weight, granularity))}`,
  );
  return createFinding(
    'weight-granularity',
    'weights',
    `Weight ${changes.join(', ')}: ${why.replace(/\.$/, '')}.`,
    advice,
    {
      allow,
    },
  );
};

/**
 * Returns the router's capabilities for these routes. Unless their controller is known to support the finest weights,
 * the plan uses coarser ones, with a warning if that changes a weight.
 */
export const resolveWeightGranularity = async (
  { cluster, spec, signal }: { readonly cluster: Cluster; readonly spec: Spec; readonly signal: AbortSignal },
  router: TrafficRouter,
  target: Target,
  cache: ObjectCache,
): Promise<{ readonly abilities: RouterCapabilities; readonly findings: readonly Finding[] }> => {
  const listTooFineWeights = ({ granularity }: GranularityLimit): readonly BasisPoints[] =>
    spec.steps.map(({ weight }) => weight).filter((weight) => weight % granularity !== 0);
  const initialLimit = router.findGranularityLimit?.(cache, target) ?? null;
  if (initialLimit === null) return { abilities: router.abilities, findings: [] };
  const coarseCapabilities = { ...router.abilities, granularity: initialLimit.granularity };
  if (listTooFineWeights(initialLimit).length === 0) return { abilities: coarseCapabilities, findings: [] };
  const hints = await readRouterHintObjects(cluster, router.granularityReads?.(cache, target) ?? [], signal);
  const confirmedLimit = router.findGranularityLimit?.(mergeCaches(cache, hints), target) ?? null;
  if (confirmedLimit === null) return { abilities: router.abilities, findings: [] };
  const isFineWeightAllowed = isListedInAllowInput(confirmedLimit.allow, spec.surroundings.allow);
  return {
    abilities: isFineWeightAllowed ? router.abilities : coarseCapabilities,
    findings: [buildWeightGranularityFinding(listTooFineWeights(confirmedLimit), confirmedLimit, isFineWeightAllowed)],
  };
};
