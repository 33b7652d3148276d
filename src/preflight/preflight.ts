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
  /** What a plan tells of the sources. */
  readonly sourceNotices: readonly Finding[];
  readonly now: number;
  readonly signal: AbortSignal;
}

type Input = PreflightInput & Pick<Situation, 'paths'>;

export type { Input as InputWithPaths };

export type Preflight =
  | { readonly kind: 'rejected'; readonly findings: readonly Finding[] }
  /** `left`: what the manifest has beside the pod template, and the cluster has not. */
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

/** Of the other ways to stable that a plan remembers: one is enough to say less. */
const MOST_BYPASS_PATHS = 20;

/** Reads and checks everything before any write. Any doubt is an error finding, and all of them are reported at once. */
export const preflight = async (given: PreflightInput): Promise<Preflight> => {
  const input = await withAdaptersOfWorkload(given);
  const found = await checkAll(input);
  const checked =
    found.kind === 'rejected'
      ? { ...found, findings: await withOneRole(input, found.findings, declaredPermissions(input)) }
      : found;
  // Last, because the plan is also made from warnings.
  const { allow } = given.spec.surroundings;
  return checked.kind === 'unchanged'
    ? { ...checked, left: withoutAcknowledged(checked.left, allow) }
    : { ...checked, findings: withoutAcknowledged(checked.findings, allow) };
};

/** Every permission that the release needs, without running the checks. */
export const permissionsOfRelease = async (given: PreflightInput): Promise<NeededPermissions> => {
  const input = await withAdaptersOfWorkload(given);
  return neededPermissions(input, declaredPermissions(input));
};

const declaredPermissions = (input: Input): readonly Permission[] => [
  ...permissionsFor(input),
  ...pathPermissions(input.paths),
];

const checkAll = async (input: Input): Promise<Preflight> => {
  const { spec, workload, namespace, cluster, signal } = input;
  const permissions = declaredPermissions(input);
  const ofRbac = await checkRbac(cluster, permissions, namespace, signal);
  if (hasErrors(ofRbac)) return { kind: 'rejected', findings: ofRbac };
  const wanted = await withDefaultCopies(cluster, requestOf(input), spec.surroundings.allow, signal);
  const discovered = await discoverWhenStable(input, wanted);
  if (discovered.kind === 'failed')
    return { kind: 'rejected', findings: [problemFinding(discovered.problem, discovered.what, cluster.server)] };
  const nowhere = await nothingThere(cluster, discovered.seen, namespace, signal, spec.manifest !== null);
  if (nowhere !== null) return { kind: 'rejected', findings: [nowhere] };
  const inferred = await withInferredService(input, wanted, discovered.seen);
  const { request, creation, findings: ofManifest } = await completeManifest(input, inferred, discovered.seen);
  if (creation !== null) {
    // All but that there is no such Deployment: its name may be that of something else.
    const taken = (await resolveIn(input, request, discovered.seen)).findings.filter(
      ({ where }) => where !== refText(creation.ref),
    );
    return checkFirst(
      input,
      { request, creation, findings: [...ofManifest, ...taken], permissions },
      spec.surroundings.allow,
    );
  }
  if (!hasErrors(ofManifest) && workload.isUnchanged(discovered.seen, request))
    return {
      kind: 'unchanged',
      left: [...ofManifest, ...(await checkComparable(cluster, namespace, spec.manifest, signal))],
    };
  const first = await resolveIn(input, request, discovered.seen);
  // Without the Deployment or the Service, what is said about routes would be noise.
  const isLost =
    spec.service === null ? first.target === null : first.findings.some(({ code }) => code === 'service-not-found');
  if (isLost) return { kind: 'rejected', findings: [...ofManifest, ...first.findings] };
  return withRoute(input, { request, discovered: discovered.seen, first, ofManifest, permissions });
};

interface Discovered {
  readonly request: WorkloadRequest;
  readonly discovered: ObjectCache;
  /** As resolved before the router was known. */
  readonly first: ReturnType<Workload['resolve']>;
  readonly ofManifest: readonly Finding[];
  readonly permissions: readonly Permission[];
}

/** With Deployment and Service found, the route is chosen. */
const withRoute = async (
  input: Input,
  { request, discovered, first, ofManifest, permissions }: Discovered,
): Promise<Preflight> => {
  const { spec } = input;
  const name = first.target?.service ?? spec.service;
  const chosen = await routeOf(input, name, request, discovered);
  const fallback = chosen.ok ? null : selectorFallback(spec, chosen.problem);
  if (fallback !== null) {
    const again = { request, discovered, first, permissions, ofManifest: [...ofManifest, fallback.note] };
    return withRoute({ ...input, spec: fallback.spec }, again);
  }
  const bySubsets = chosen.ok && chosen.value.router.bySubsets === true;
  const resolved = bySubsets ? await resolveIn(input, { ...request, bySubsets }, discovered) : first;
  const previewed =
    resolved.target === null || !chosen.ok
      ? { target: resolved.target, findings: [] }
      : withPreviewAndMirror(resolved.target, spec, chosen.value.router, input.routers);
  const found = [
    ...ofManifest,
    ...resolved.findings,
    ...(chosen.ok ? chosen.value.findings : noRoute(chosen.problem, input, name, resolved.findings, discovered)),
    ...previewed.findings,
  ];
  const early = allowing(found, spec.surroundings.allow);
  const rejected = async (findings: readonly Finding[]): Promise<Preflight> => ({
    kind: 'rejected',
    findings: [...findings, ...(await errorsWithoutRoute(input, resolved.target, discovered))],
  });
  if (previewed.target === null || !chosen.ok) return rejected(early);
  // Image errors do not affect the other checks, so those still run.
  if (hasErrors(early.filter(({ where }) => where !== 'image')))
    return rejected([...(await routeToTakenName(input, previewed.target, chosen.value, discovered)), ...early]);
  const { target, findings } = await withScrapedCopies(
    input,
    request,
    discovered,
    withRoutes(previewed.target, chosen.value),
  );
  const { found: missing, needed } = await checkLateRbac(input, target, permissions, chosen.value);
  if (missing.length > 0) return rejected([...early, ...missing]);
  return withTarget(input, target, chosen.value, discovered, [...early, ...findings], needed);
};

/** Where there is no such Deployment, the name may be that of something else. */
const resolveIn = async (
  { cluster, workload, signal }: PreflightInput,
  request: WorkloadRequest,
  seen: ObjectCache,
): Promise<ReturnType<Workload['resolve']>> => {
  const resolved = workload.resolve(seen, request);
  if (!resolved.findings.some(({ code }) => code === 'deployment-not-found')) return resolved;
  const others = await Promise.all(workload.sameNameWorkloads(request).map((ref) => readAll(cluster, [ref], signal)));
  const found = others.reduce((all, one) => (one.kind === 'read' ? mergeCaches(all, one.seen) : all), seen);
  return workload.resolve(found, request);
};

const permissionsFor = ({
  spec,
  routers,
  workload,
  checks,
  watchdog,
  sourcePermissions,
}: PreflightInput): readonly Permission[] => {
  const named = routerNamed(routers, spec.route);
  // The router's permissions are unknown until the route is known.
  const ofRouter = named === null ? [] : namedRoutePermissions(named, spec.route);
  const own = OWN_PERMISSIONS.filter(({ resource }) => spec.podLogs !== 'off' || resource !== 'pods/log');
  const ofWatchdog = spec.watchdog === null ? [] : (watchdog?.permissions ?? []);
  return [
    ...own,
    ...workload.permissions,
    ...copyPermissions(spec.surroundings.copy),
    ...smokePermissions(spec),
    ...loadPermissions(spec),
    ...ofRouter,
    ...sourcePermissions,
    ...ofWatchdog,
    ...rulePermissions(checks),
    ...(spec.manifest === null ? [] : REFERENCE_PERMISSIONS),
  ];
};

/** The second half of pre-flight: validates routes, makes the plan, checks metrics and dry-runs the writes. */
const withTarget = async (
  input: Input,
  given: Target,
  { router, routes, lists = new Map() }: Chosen,
  discovered: ObjectCache,
  early: readonly Finding[],
  permissions: readonly Permission[],
): Promise<Preflight> => {
  const { cluster, workload, spec, signal } = input;
  const refs = [...router.reads(given), ...madeRefs(given), ...workload.reads(given, true)];
  const read = await readAll(cluster, refs, signal);
  if (read.kind === 'failed')
    return { kind: 'rejected', findings: [...early, problemFinding(read.problem, read.what, cluster.server)] };
  const seen = mergeCaches(discovered, read.seen);
  const target = withSelectors(withAddress(given, router, seen), seen);
  const exists = (ref: (typeof routes)[number]): boolean => objectIn(seen, ref) !== null;
  const missing = await missingRoutes(cluster, routes, exists, signal, router.kinds, input.refused);
  if (missing.length > 0) return { kind: 'rejected', findings: [...early, ...missing] };
  const routeFindings = [
    ...occupiedNames(seen, target),
    ...router.check(seen, target),
    ...selectorWarnings(spec, target),
  ];
  const [metrics, finest, admitted] = await Promise.all([
    checkMetrics(input, target, seen),
    finestWeights(input, router, target, seen),
    withSamplePod(input, target, seen),
  ]);
  const planned = planOf(input, target, { ...router, abilities: finest.abilities }, seen, metrics);
  const { allow } = spec.surroundings;
  const checks = await runRules(
    cluster,
    input.checks,
    { spec, target, plan: planned.plan, fields: router.fields(seen, target), paths: input.paths },
    mergeCaches({ objects: new Map(), lists }, admitted),
    signal,
  );
  const beside = checks.flatMap((finding) => finding.beside ?? []).slice(0, MOST_BYPASS_PATHS);
  const surrounding = allowing([...routeFindings, ...finest.findings, ...planned.findings, ...checks], allow);
  const found = [
    ...early,
    ...surrounding,
    ...unusedAllowances([...early, ...surrounding], allow),
    ...metrics.findings,
    ...(target.template === null ? [] : await checkTemplate(input, target.template)),
    ...(planned.plan === null ? [] : credentialsEnd(cluster.credentialsExpireAt(), input.now, planned.plan)),
    ...sourceCredentialsEnd(input, planned.plan, metrics.counterIntervalMs !== null),
    ...(planned.plan === null ? [] : await tryChecks(input, planned.plan, seen)),
    ...(planned.plan === null ? [] : await tryLoad(input, planned.plan, seen)),
  ];
  if (planned.plan === null || hasErrors([...early, ...surrounding])) return { kind: 'rejected', findings: found };
  const guard: Guard = guardOf(target.namespace, target.deployment, DRY_TOKEN, target.rolloutId);
  const refused = await dryRun(
    { cluster, router, workload, watchdog: input.watchdog, guard, seen: admitted, plan: planned.plan },
    signal,
  );
  const notices = spec.command === 'plan' ? [...unlikelyImages(spec), ...input.sourceNotices] : [];
  const findings = [
    ...found,
    ...refused.map((one) => withPlaceInFile(one, spec.manifest)),
    ...noMetrics(spec),
    ...notices,
  ];
  return hasErrors(findings)
    ? { kind: 'rejected', findings }
    : {
        kind: 'ready',
        plan: { ...planned.plan, beside },
        findings,
        router,
        seen: admitted,
        permissions,
      };
};

/**
 * With the routers and checks for what is released alone, and the kinds of route that these routers know. What splits its
 * traffic itself has a router of its own, which leads to nothing else.
 */
export const withAdaptersOfWorkload = async (given: PreflightInput): Promise<Input> => {
  const { workload } = given.spec;
  const routers = given.routers.filter((router) => router.workload === workload);
  const checks = given.checks.filter(({ ofAll }) => workload === undefined || ofAll === true);
  const cluster = rememberServed(given.cluster);
  return { ...given, cluster, routers, checks, paths: await pathKinds(cluster, routers, given.signal) };
};

// Reads the namespace, and waits up to two minutes for transient errors to clear.

interface DiscoveryInput {
  readonly cluster: Cluster;
  readonly workload: Workload;
  readonly signal: AbortSignal;
  readonly clock?: Clock;
  readonly log?: (entry: Entry) => void;
}

type Discovery = Awaited<ReturnType<typeof readAll>>;

/** Most pods are ready by then. */
const LONGEST_MS: Ms = 120_000;
const PACE_MS: Ms = 5_000;

/** The first error, if all errors are transient; otherwise null. */
const transientErrorIn = (cache: ObjectCache, workload: Workload, request: WorkloadRequest): Finding | null => {
  // Which of several Services is meant, a route may tell later.
  const errors = workload
    .resolve(cache, request)
    .findings.filter(({ severity, code }) => severity === 'error' && code !== 'ambiguous-service');
  return errors.every(({ passes }) => passes !== undefined) ? (errors[0] ?? null) : null;
};

/**
 * The namespace, once stable's pods are ready that have just been started, and what is being deleted has gone: a release
 * that an autoscaler, a new node or another release came before would otherwise have to be run again by hand.
 */
export const discoverWhenStable = async (
  { cluster, workload, signal, clock, log }: DiscoveryInput,
  request: WorkloadRequest,
): Promise<Discovery> => {
  const read = (): Promise<Discovery> => readAll(cluster, workload.discoveryReads(request), signal);
  let discovered = await read();
  if (clock === undefined || log === undefined) return discovered;
  const until = clock.now() + LONGEST_MS;
  for (let isLogged = false; discovered.kind === 'read' && !signal.aborted; isLogged = true) {
    const passing = transientErrorIn(discovered.seen, workload, request);
    const now = clock.now();
    if (passing === null || now >= until) return discovered;
    const text = `${passing.message.replace(/\.$/, '')}. Waiting up to ${LONGEST_MS / 1000}s`;
    if (!isLogged) log({ at: now, group: 'Prepare', level: 'info', text });
    await clock.sleepUntil(now + PACE_MS, signal).catch(() => undefined);
    discovered = await read();
  }
  return discovered;
};

/** The whole rollout as a value, from what was found; the findings say what cannot be planned. */
const planOf = (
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
  const planned = makePlan(spec, {
    target,
    run,
    abilities: router.narrowAbilities?.(router.abilities, cache, target) ?? router.abilities,
    yieldsToHelm: isRouteInChart({ spec, target, fields: router.fields(cache, target) }),
    settleMs: router.settleMs?.(cache, target) ?? router.abilities.settleMs,
    revertMs: settleTime(routeOwners(cache, target.routes, router.fields(cache, target)).map(({ owner }) => owner)),
    // What it grew by since the autoscaler's minimum was read may go again.
    stableReplicas: Math.min(Math.max(stable.replicas, stable.ready), heldMinimum(target) ?? Number.POSITIVE_INFINITY),
    stableTemplate: stable.version ?? stable.template,
    fromImages: stable.images.filter(({ container }) => target.images.some((image) => image.container === container)),
    uids: uidsOf(cache, [...target.routes, ...workload.marked(target)]),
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
  return planned.ok ? planned.value : { plan: null, findings: [planned.problem] };
};

const heldMinimum = ({ autoscaler }: Target): number | null => {
  const held = autoscaler?.fields.find(({ path }) => path === '/spec/minReplicas')?.held;
  return typeof held === 'number' ? held : null;
};

const uidsOf = (cache: ObjectCache, refs: readonly ObjectRef[]): Readonly<Record<string, string>> =>
  Object.fromEntries(
    refs.flatMap((ref) => {
      const uid = isListRef(ref) ? undefined : objectIn(cache, ref)?.metadata.uid;
      return uid === undefined ? [] : [[refKey(ref), uid]];
    }),
  );

/** What cannot be read is not in the answer: few may read it. */
const readHints = async (cluster: Cluster, refs: readonly ObjectRef[], signal: AbortSignal): Promise<ObjectCache> => {
  const answers = await Promise.all(refs.map(async (ref) => ({ ref, answer: await cluster.read(ref, signal) })));
  const found = answers.flatMap(({ ref, answer }) =>
    answer.kind === 'ok' ? [[refKey(ref), answer.value] as const] : [],
  );
  return { objects: new Map(found), lists: new Map() };
};

const findingOf = (
  fine: readonly BasisPoints[],
  { granularity, why, advice, allow }: Coarser,
  allowed: boolean,
): Finding => {
  const names = fine.map(formatWeight);
  if (allowed) {
    const kept = `Keeping ${names.join(', ')}`;
    return finding('weight-granularity', 'weights', `${kept}: ${why.replace(/\.$/, '')}.`, null, {
      allow,
      severity: 'error',
    });
  }
  const changes = fine.map(
    (weight, index) => `${names[index]} is rounded to ${formatWeight(writableWeight(weight, granularity))}`,
  );
  return finding('weight-granularity', 'weights', `Weight ${changes.join(', ')}: ${why.replace(/\.$/, '')}.`, advice, {
    allow,
  });
};

/**
 * The router's capabilities for these routes. Unless their controller is known to support the finest weights, the plan
 * uses coarser ones, with a warning if that changes a weight.
 */
export const finestWeights = async (
  { cluster, spec, signal }: { readonly cluster: Cluster; readonly spec: Spec; readonly signal: AbortSignal },
  router: TrafficRouter,
  target: Target,
  cache: ObjectCache,
): Promise<{ readonly abilities: Capabilities; readonly findings: readonly Finding[] }> => {
  const fineFor = ({ granularity }: Coarser): readonly BasisPoints[] =>
    spec.steps.map(({ weight }) => weight).filter((weight) => weight % granularity !== 0);
  const first = router.coarser?.(cache, target) ?? null;
  if (first === null) return { abilities: router.abilities, findings: [] };
  const whole = { ...router.abilities, granularity: first.granularity };
  if (fineFor(first).length === 0) return { abilities: whole, findings: [] };
  const hints = await readHints(cluster, router.hints?.(cache, target) ?? [], signal);
  const known = router.coarser?.(mergeCaches(cache, hints), target) ?? null;
  if (known === null) return { abilities: router.abilities, findings: [] };
  const allowed = isAllowed(known.allow, spec.surroundings.allow);
  return { abilities: allowed ? router.abilities : whole, findings: [findingOf(fineFor(known), known, allowed)] };
};
