import { allowing, isAllowed, unusedAllowances, withoutAcknowledged } from '../findings/allow.ts';
import { type Finding, finding, hasErrors } from '../findings/finding.ts';
import { copyPermissions } from '../kube/objects/copied-kinds.ts';
import { type Guard, guardOf } from '../kube/objects/fencing-tokens.ts';
import {
  isListRef,
  type ObjectCache,
  type ObjectRef,
  objectIn,
  type Permission,
  refKey,
  refText,
} from '../kube/objects/objects.ts';
import { routeOwners, settleTime } from '../kube/objects/owner.ts';
import { OWN_PERMISSIONS } from '../kube/objects/rbac.ts';
import type { Clock } from '../ports/clock.ts';
import type { Cluster } from '../ports/cluster.ts';
import type { MetricsProvider } from '../ports/metrics-provider.ts';
import type { Preset } from '../ports/preset.ts';
import type { ClusterRule, Situation } from '../ports/rule.ts';
import type { Coarser, TrafficRouter } from '../ports/traffic-router.ts';
import type { Watchdog } from '../ports/watchdog.ts';
import type { Workload, WorkloadRequest } from '../ports/workload.ts';
import { makePlan, writableWeight } from '../rollout/machine/make-plan.ts';
import type { Entry } from '../rollout/model/journal.ts';
import type { Plan, Run, Target } from '../rollout/model/plan.ts';
import type { Spec } from '../rollout/model/spec.ts';
import type { Capabilities } from '../rollout/model/traffic.ts';
import type { Dependencies, Routing } from '../rollout/reconciler/context.ts';
import type { FirstReady } from '../rollout/reconciler/first-release.ts';
import { mergeCaches, readAll, refsOf } from '../rollout/reconciler/observe.ts';
import { madeRefs, occupiedNames } from '../rollout/reconciler/router-objects.ts';
import { problemFinding } from '../rules/cluster/api-errors.ts';
import { credentialsEnd, sourceCredentialsEnd } from '../rules/cluster/credentials-expiry.ts';
import { unlikelyImages } from '../rules/cluster/manifest-pods.ts';
import { noMetrics } from '../rules/metrics/no-metrics.ts';
import { formatWeight } from '../util/format.ts';
import type { BasisPoints, Ms } from '../util/units.ts';
import { isRouteInChart } from './chart.ts';
import { missingRoutes, routeOf, routerNamed, withInferredService, withRoutes } from './choose-route.ts';
import { DRY_TOKEN, dryRun, withSamplePod } from './dry-run.ts';
import type { Chosen } from './find-route.ts';
import { checkFirst } from './first-release.ts';
import { errorsWithoutRoute, noRoute, routeToTakenName } from './follow-up-findings.ts';
import { loadPermissions, plannedLoad, tryLoad } from './load.ts';
import { type NeededPermissions, neededPermissions } from './needed-permissions.ts';
import { withOneRole } from './one-role.ts';
import { checkComparable } from './other-resources.ts';
import { pathKinds, pathPermissions, rememberServed } from './path-kinds.ts';
import { withAddress, withPreviewAndMirror } from './preview.ts';
import { checkLateRbac, checkRbac, namedRoutePermissions } from './rbac.ts';
import { rulePermissions, runRules } from './run-rules.ts';
import { withDefaultCopies, withScrapedCopies } from './scraped-copies.ts';
import { selectorFallback, selectorWarnings, withSelectors } from './selector.ts';
import { plannedChecks, smokePermissions, tryChecks } from './smoke.ts';
import { type CheckedMetrics, checkMetrics } from './validate-metrics.ts';
import { nothingThere } from './validate-namespace.ts';
import { checkTemplate, REFERENCE_PERMISSIONS, withPlaceInFile } from './validate-references.ts';
import { completeManifest, requestOf } from './workload-request.ts';

export interface PreflightInput
  extends Routing,
    Pick<Dependencies, 'clock'>,
    Partial<Pick<Dependencies, 'log' | 'load'>> {
  readonly spec: Spec;
  readonly namespace: string;
  readonly rolloutId: string;
  readonly run: Run;
  readonly cluster: Cluster;
  readonly workload: Workload;
  readonly checks: readonly ClusterRule[];
  readonly watchdog: Watchdog | null;
  readonly source: MetricsProvider | null;
  readonly presets: readonly Preset[];
  readonly sourcePermissions: readonly Permission[];
  /** Notices about the metrics providers, which only `command: plan` reports. */
  readonly sourceNotices: readonly Finding[];
  readonly now: number;
  readonly signal: AbortSignal;
}

type Input = PreflightInput & Pick<Situation, 'paths'>;

export type { Input as InputWithPaths };

export type Preflight =
  | { readonly kind: 'rejected'; readonly findings: readonly Finding[] }
  /** Stable already runs this version. `left` reports the manifest's other objects that differ from the cluster. */
  | { readonly kind: 'unchanged'; readonly left: readonly Finding[] }
  | FirstReady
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
export const preflight = async (rawInput: PreflightInput): Promise<Preflight> => {
  const input = await withAdaptersOfWorkload(rawInput);
  const result = await runAllPreflightChecks(input);
  const finalResult =
    result.kind === 'rejected'
      ? { ...result, findings: await withOneRole(input, result.findings, listDeclaredPermissions(input)) }
      : result;
  // Warnings that the user acknowledged in `allow` are removed last, because the plan is built from warnings too.
  const { allow } = rawInput.spec.surroundings;
  return finalResult.kind === 'unchanged'
    ? { ...finalResult, left: withoutAcknowledged(finalResult.left, allow) }
    : { ...finalResult, findings: withoutAcknowledged(finalResult.findings, allow) };
};

/** Returns every RBAC permission that the release needs, without running the pre-flight checks. */
export const permissionsOfRelease = async (rawInput: PreflightInput): Promise<NeededPermissions> => {
  const input = await withAdaptersOfWorkload(rawInput);
  return neededPermissions(input, listDeclaredPermissions(input));
};

const listDeclaredPermissions = (input: Input): readonly Permission[] => [
  ...listFeaturePermissions(input),
  ...pathPermissions(input.paths),
];

const runAllPreflightChecks = async (input: Input): Promise<Preflight> => {
  const { spec, workload, namespace, cluster, signal } = input;
  const permissions = listDeclaredPermissions(input);
  const rbacFindings = await checkRbac(cluster, permissions, namespace, signal);
  if (hasErrors(rbacFindings)) return { kind: 'rejected', findings: rbacFindings };
  const initialRequest = await withDefaultCopies(cluster, requestOf(input), spec.surroundings.allow, signal);
  const discovery = await discoverWhenStable(input, initialRequest);
  if (discovery.kind === 'failed')
    return { kind: 'rejected', findings: [problemFinding(discovery.problem, discovery.what, cluster.server)] };
  const namespaceFinding = await nothingThere(cluster, discovery.seen, namespace, signal, spec.manifest !== null);
  if (namespaceFinding !== null) return { kind: 'rejected', findings: [namespaceFinding] };
  const inferredRequest = await withInferredService(input, initialRequest, discovery.seen);
  const {
    request,
    creation,
    findings: manifestFindings,
  } = await completeManifest(input, inferredRequest, discovery.seen);
  if (creation !== null) {
    // A missing Deployment is expected in a first release. The other findings are kept, because another kind of
    // workload may have the same name.
    const nameConflicts = (await resolveWorkload(input, request, discovery.seen)).findings.filter(
      ({ where }) => where !== refText(creation.ref),
    );
    return checkFirst(
      input,
      { request, creation, findings: [...manifestFindings, ...nameConflicts], permissions },
      spec.surroundings.allow,
    );
  }
  if (!hasErrors(manifestFindings) && workload.isUnchanged(discovery.seen, request))
    return {
      kind: 'unchanged',
      left: [...manifestFindings, ...(await checkComparable(cluster, namespace, spec.manifest, signal))],
    };
  const initialResolution = await resolveWorkload(input, request, discovery.seen);
  // If the Deployment or the Service is missing, findings about routes would only be noise.
  const isWorkloadMissing =
    spec.service === null
      ? initialResolution.target === null
      : initialResolution.findings.some(({ code }) => code === 'service-not-found');
  if (isWorkloadMissing) return { kind: 'rejected', findings: [...manifestFindings, ...initialResolution.findings] };
  return chooseRouteAndValidate(input, {
    request,
    discovered: discovery.seen,
    first: initialResolution,
    ofManifest: manifestFindings,
    permissions,
  });
};

interface WorkloadDiscovery {
  readonly request: WorkloadRequest;
  readonly discovered: ObjectCache;
  /** The workload as resolved before the router was known. */
  readonly first: ReturnType<Workload['resolve']>;
  readonly ofManifest: readonly Finding[];
  readonly permissions: readonly Permission[];
}

/**
 * Chooses the route once the Deployment and the Service are found, then continues with the remaining pre-flight checks.
 */
const chooseRouteAndValidate = async (
  input: Input,
  { request, discovered, first: initialResolution, ofManifest: manifestFindings, permissions }: WorkloadDiscovery,
): Promise<Preflight> => {
  const { spec } = input;
  const name = initialResolution.target?.service ?? spec.service;
  const selection = await routeOf(input, name, request, discovered);
  const fallback = selection.ok ? null : selectorFallback(spec, selection.problem);
  if (fallback !== null) {
    const retryDiscovery = {
      request,
      discovered,
      first: initialResolution,
      permissions,
      ofManifest: [...manifestFindings, fallback.note],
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
      : noRoute(selection.problem, input, name, resolution.findings, discovered)),
    ...withPreview.findings,
  ];
  const earlierFindings = allowing(routeFindings, spec.surroundings.allow);
  const rejectWith = async (findings: readonly Finding[]): Promise<Preflight> => ({
    kind: 'rejected',
    findings: [...findings, ...(await errorsWithoutRoute(input, resolution.target, discovered))],
  });
  if (withPreview.target === null || !selection.ok) return rejectWith(earlierFindings);
  // Image errors do not affect the other checks, so those still run.
  if (hasErrors(earlierFindings.filter(({ where }) => where !== 'image')))
    return rejectWith([
      ...(await routeToTakenName(input, withPreview.target, selection.value, discovered)),
      ...earlierFindings,
    ]);
  const { target, findings } = await withScrapedCopies(
    input,
    request,
    discovered,
    withRoutes(withPreview.target, selection.value),
  );
  const { found: rbacFindings, needed } = await checkLateRbac(input, target, permissions, selection.value);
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
    workload.sameNameWorkloads(request).map((ref) => readAll(cluster, [ref], signal)),
  );
  const mergedCache = readResults.reduce(
    (merged, readResult) => (readResult.kind === 'read' ? mergeCaches(merged, readResult.seen) : merged),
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
  const namedRouter = routerNamed(routers, spec.route);
  // The router's RBAC permissions can be listed only if `route` names the router. Otherwise they are checked after
  // route discovery.
  const routerPermissions = namedRouter === null ? [] : namedRoutePermissions(namedRouter, spec.route);
  const basePermissions = OWN_PERMISSIONS.filter(({ resource }) => spec.podLogs !== 'off' || resource !== 'pods/log');
  const watchdogPermissions = spec.watchdog === null ? [] : (watchdog?.permissions ?? []);
  return [
    ...basePermissions,
    ...workload.permissions,
    ...copyPermissions(spec.surroundings.copy),
    ...smokePermissions(spec),
    ...loadPermissions(spec),
    ...routerPermissions,
    ...sourcePermissions,
    ...watchdogPermissions,
    ...rulePermissions(checks),
    ...(spec.manifest === null ? [] : REFERENCE_PERMISSIONS),
  ];
};

/** The second half of pre-flight: validates routes, makes the plan, checks metrics and dry-runs the writes. */
const planAndValidateRollout = async (
  input: Input,
  routedTarget: Target,
  { router, routes, lists = new Map() }: Chosen,
  discoveryCache: ObjectCache,
  earlierFindings: readonly Finding[],
  permissions: readonly Permission[],
): Promise<Preflight> => {
  const { cluster, workload, spec, signal } = input;
  const refs = [...router.reads(routedTarget), ...madeRefs(routedTarget), ...workload.reads(routedTarget, true)];
  const readResult = await readAll(cluster, refs, signal);
  if (readResult.kind === 'failed')
    return {
      kind: 'rejected',
      findings: [...earlierFindings, problemFinding(readResult.problem, readResult.what, cluster.server)],
    };
  const cache = mergeCaches(discoveryCache, readResult.seen);
  const target = withSelectors(withAddress(routedTarget, router, cache), cache);
  const routeExists = (ref: (typeof routes)[number]): boolean => objectIn(cache, ref) !== null;
  const missingRouteFindings = await missingRoutes(cluster, routes, routeExists, signal, router.kinds, input.refused);
  if (missingRouteFindings.length > 0)
    return { kind: 'rejected', findings: [...earlierFindings, ...missingRouteFindings] };
  const routeFindings = [
    ...occupiedNames(cache, target),
    ...router.check(cache, target),
    ...selectorWarnings(spec, target),
  ];
  const [metrics, granularityResult, cacheWithSamplePod] = await Promise.all([
    checkMetrics(input, target, cache),
    finestWeights(input, router, target, cache),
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
  const checkFindings = await runRules(
    cluster,
    input.checks,
    { spec, target, plan: planResult.plan, fields: router.fields(cache, target), paths: input.paths },
    mergeCaches({ objects: new Map(), lists }, cacheWithSamplePod),
    signal,
  );
  const bypassPaths = checkFindings.flatMap((finding) => finding.beside ?? []).slice(0, MAX_BYPASS_PATHS);
  const clusterFindings = allowing(
    [...routeFindings, ...granularityResult.findings, ...planResult.findings, ...checkFindings],
    allow,
  );
  const allFindings = [
    ...earlierFindings,
    ...clusterFindings,
    ...unusedAllowances([...earlierFindings, ...clusterFindings], allow),
    ...metrics.findings,
    ...(target.template === null ? [] : await checkTemplate(input, target.template)),
    ...(planResult.plan === null ? [] : credentialsEnd(cluster.credentialsExpireAt(), input.now, planResult.plan)),
    ...sourceCredentialsEnd(input, planResult.plan, metrics.counterIntervalMs !== null),
    ...(planResult.plan === null ? [] : await tryChecks(input, planResult.plan, cache)),
    ...(planResult.plan === null ? [] : await tryLoad(input, planResult.plan, cache)),
  ];
  if (planResult.plan === null || hasErrors([...earlierFindings, ...clusterFindings]))
    return { kind: 'rejected', findings: allFindings };
  const guard: Guard = guardOf(target.namespace, target.deployment, DRY_TOKEN, target.rolloutId);
  const dryRunFindings = await dryRun(
    { cluster, router, workload, watchdog: input.watchdog, guard, seen: cacheWithSamplePod, plan: planResult.plan },
    signal,
  );
  const notices = spec.command === 'plan' ? [...unlikelyImages(spec), ...input.sourceNotices] : [];
  const findings = [
    ...allFindings,
    ...dryRunFindings.map((refusal) => withPlaceInFile(refusal, spec.manifest)),
    ...noMetrics(spec),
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
export const withAdaptersOfWorkload = async (rawInput: PreflightInput): Promise<Input> => {
  const { workload } = rawInput.spec;
  const routers = rawInput.routers.filter((router) => router.workload === workload);
  const checks = rawInput.checks.filter(({ ofAll }) => workload === undefined || ofAll === true);
  const cluster = rememberServed(rawInput.cluster);
  return { ...rawInput, cluster, routers, checks, paths: await pathKinds(cluster, routers, rawInput.signal) };
};

// The functions below read the namespace, and wait up to two minutes for transient errors to clear.

interface DiscoveryInput {
  readonly cluster: Cluster;
  readonly workload: Workload;
  readonly signal: AbortSignal;
  readonly clock?: Clock;
  readonly log?: (entry: Entry) => void;
}

type DiscoveryResult = Awaited<ReturnType<typeof readAll>>;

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
export const discoverWhenStable = async (
  { cluster, workload, signal, clock, log }: DiscoveryInput,
  request: WorkloadRequest,
): Promise<DiscoveryResult> => {
  const readNamespace = (): Promise<DiscoveryResult> => readAll(cluster, workload.discoveryReads(request), signal);
  let discovery = await readNamespace();
  if (clock === undefined || log === undefined) return discovery;
  const deadline = clock.now() + MAX_TRANSIENT_WAIT_MS;
  for (let isLogged = false; discovery.kind === 'read' && !signal.aborted; isLogged = true) {
    const transientError = findTransientError(discovery.seen, workload, request);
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
  { spec, run, workload }: { readonly spec: Spec; readonly run: Run; readonly workload: Workload },
  target: Target,
  router: TrafficRouter,
  cache: ObjectCache,
  { metrics, calibrations, scrapeIntervalMs, counterIntervalMs, paceMs, ahead }: CheckedMetrics,
): { readonly plan: Plan | null; readonly findings: readonly Finding[] } => {
  const { stable } = workload.observe(cache, target);
  if (stable === null)
    return {
      plan: null,
      findings: [
        finding('stable-deleted', target.deployment, 'The Deployment was deleted during the pre-flight checks.'),
      ],
    };
  const lightReads = refsOf(
    { router, workload, guard: guardOf(target.namespace, target.deployment, DRY_TOKEN, '') },
    { target },
    'light',
  );
  const planResult = makePlan(spec, {
    target,
    run,
    abilities: router.narrowAbilities?.(router.abilities, cache, target) ?? router.abilities,
    yieldsToHelm: isRouteInChart({ spec, target, fields: router.fields(cache, target) }),
    settleMs: router.settleMs?.(cache, target) ?? router.abilities.settleMs,
    revertMs: settleTime(routeOwners(cache, target.routes, router.fields(cache, target)).map(({ owner }) => owner)),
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
    readsPerLook: lightReads.length,
    smoke: plannedChecks(spec, target, cache),
    load: plannedLoad(spec, target, cache),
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
      const uid = isListRef(ref) ? undefined : objectIn(cache, ref)?.metadata.uid;
      return uid === undefined ? [] : [[refKey(ref), uid]];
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
    answer.kind === 'ok' ? [[refKey(ref), answer.value] as const] : [],
  );
  return { objects: new Map(entries), lists: new Map() };
};

const buildWeightGranularityFinding = (
  fineWeights: readonly BasisPoints[],
  { granularity, why, advice, allow }: Coarser,
  isFineWeightAllowed: boolean,
): Finding => {
  const names = fineWeights.map(formatWeight);
  if (isFineWeightAllowed) {
    const keepingText = `Keeping ${names.join(', ')}`;
    return finding('weight-granularity', 'weights', `${keepingText}: ${why.replace(/\.$/, '')}.`, null, {
      allow,
      severity: 'error',
    });
  }
  const changes = fineWeights.map(
    (weight, index) => `${names[index]} is rounded to ${formatWeight(writableWeight(weight, granularity))}`,
  );
  return finding('weight-granularity', 'weights', `Weight ${changes.join(', ')}: ${why.replace(/\.$/, '')}.`, advice, {
    allow,
  });
};

/**
 * Returns the router's capabilities for these routes. Unless their controller is known to support the finest weights,
 * the plan uses coarser ones, with a warning if that changes a weight.
 */
export const finestWeights = async (
  { cluster, spec, signal }: { readonly cluster: Cluster; readonly spec: Spec; readonly signal: AbortSignal },
  router: TrafficRouter,
  target: Target,
  cache: ObjectCache,
): Promise<{ readonly abilities: Capabilities; readonly findings: readonly Finding[] }> => {
  const listTooFineWeights = ({ granularity }: Coarser): readonly BasisPoints[] =>
    spec.steps.map(({ weight }) => weight).filter((weight) => weight % granularity !== 0);
  const initialLimit = router.coarser?.(cache, target) ?? null;
  if (initialLimit === null) return { abilities: router.abilities, findings: [] };
  const coarseCapabilities = { ...router.abilities, granularity: initialLimit.granularity };
  if (listTooFineWeights(initialLimit).length === 0) return { abilities: coarseCapabilities, findings: [] };
  const hints = await readRouterHintObjects(cluster, router.hints?.(cache, target) ?? [], signal);
  const confirmedLimit = router.coarser?.(mergeCaches(cache, hints), target) ?? null;
  if (confirmedLimit === null) return { abilities: router.abilities, findings: [] };
  const isFineWeightAllowed = isAllowed(confirmedLimit.allow, spec.surroundings.allow);
  return {
    abilities: isFineWeightAllowed ? router.abilities : coarseCapabilities,
    findings: [buildWeightGranularityFinding(listTooFineWeights(confirmedLimit), confirmedLimit, isFineWeightAllowed)],
  };
};
