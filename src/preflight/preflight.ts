import { allowing, unusedAllowances, withoutAcknowledged } from '../findings/allow.ts';
import { type Finding, hasErrors } from '../findings/finding.ts';
import { copyPermissions } from '../kube/objects/copied-kinds.ts';
import { type Guard, guardOf } from '../kube/objects/fencing-tokens.ts';
import { type ObjectCache, objectIn, type Permission, refText } from '../kube/objects/objects.ts';
import { OWN_PERMISSIONS } from '../kube/objects/rbac.ts';
import type { Cluster } from '../ports/cluster.ts';
import type { MetricsProvider } from '../ports/metrics-provider.ts';
import type { Preset } from '../ports/preset.ts';
import type { ClusterRule, Situation } from '../ports/rule.ts';
import type { TrafficRouter } from '../ports/traffic-router.ts';
import type { Watchdog } from '../ports/watchdog.ts';
import type { Workload, WorkloadRequest } from '../ports/workload.ts';
import type { Plan, Run, Target } from '../rollout/model/plan.ts';
import type { Spec } from '../rollout/model/spec.ts';
import type { Dependencies, Routing } from '../rollout/reconciler/context.ts';
import type { FirstReady } from '../rollout/reconciler/first-release.ts';
import { mergeCaches, readAll } from '../rollout/reconciler/read.ts';
import { madeRefs, occupiedNames } from '../rollout/reconciler/router-objects.ts';
import { problemFinding } from '../rules/cluster/api-errors.ts';
import { credentialsEnd, sourceCredentialsEnd } from '../rules/cluster/credentials-expiry.ts';
import { unlikelyImages } from '../rules/cluster/manifest-pods.ts';
import { noMetrics } from '../rules/metrics/no-metrics.ts';
import { discoverWhenStable } from './await-stable.ts';
import { missingRoutes, routeOf, routerNamed, withRoutes } from './choose-route.ts';
import { completeManifest } from './complete-manifest.ts';
import { withDefaultCopies } from './default-copies.ts';
import { DRY_TOKEN, dryRun, withSamplePod } from './dry-run.ts';
import type { Chosen } from './find-route.ts';
import { finestWeights } from './finest-weight.ts';
import { checkFirst } from './first-release.ts';
import { errorsWithoutRoute, noRoute, routeToTakenName } from './follow-up-findings.ts';
import { withInferredService } from './infer-service.ts';
import { checkComparable } from './other-resources.ts';
import { pathKinds, pathPermissions, rememberServed } from './path-kinds.ts';
import { planOf } from './plan-of.ts';
import { withAddress, withPreviewAndMirror } from './preview.ts';
import { checkLateRbac, checkRbac, routePermissions } from './rbac.ts';
import { rulePermissions, runRules } from './run-rules.ts';
import { withScrapedCopies } from './scraped-copies.ts';
import { smokePermissions, tryChecks } from './smoke.ts';
import { checkMetrics } from './validate-metrics.ts';
import { nothingThere } from './validate-namespace.ts';
import { withPlaceInFile } from './validate-references.ts';
import { checkTemplate, REFERENCE_PERMISSIONS } from './validate-template.ts';
import { requestOf } from './workload-request.ts';

export interface PreflightInput extends Routing, Pick<Dependencies, 'clock'>, Partial<Pick<Dependencies, 'log'>> {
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
  const checked = await checkAll(await withAdaptersOfWorkload({ ...given, cluster: rememberServed(given.cluster) }));
  // Last, because the plan is also made from warnings.
  const { allow } = given.spec.surroundings;
  return checked.kind === 'unchanged'
    ? { ...checked, left: withoutAcknowledged(checked.left, allow) }
    : { ...checked, findings: withoutAcknowledged(checked.findings, allow) };
};

const checkAll = async (input: Input): Promise<Preflight> => {
  const { spec, workload, namespace, cluster, signal } = input;
  const permissions = [...permissionsFor(input), ...pathPermissions(input.paths)];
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
  // Which container an image is for changes nothing of what else is in the way: that is told in the same run.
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
  const words = spec.route?.kind === 'objects' ? spec.route.routes.map(({ kind }) => kind) : [];
  // While the route is not named, it is not known which router's rights are needed.
  const ofRouter = named === null ? [] : routePermissions(named, words, false);
  const own = OWN_PERMISSIONS.filter(({ resource }) => spec.podLogs !== 'off' || resource !== 'pods/log');
  const ofWatchdog = spec.watchdog === null ? [] : (watchdog?.permissions ?? []);
  return [
    ...own,
    ...workload.permissions,
    ...copyPermissions(spec.surroundings.copy),
    ...smokePermissions(spec),
    ...ofRouter,
    ...sourcePermissions,
    ...ofWatchdog,
    ...rulePermissions(checks),
    ...(spec.manifest === null ? [] : REFERENCE_PERMISSIONS),
  ];
};

/** The second half: with everything found, the routes are understood, the plan is made, metrics answer, writes are sent dry. */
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
  const target = withAddress(given, router, seen);
  const exists = (ref: (typeof routes)[number]): boolean => objectIn(seen, ref) !== null;
  const missing = await missingRoutes(cluster, routes, exists, signal, router.kinds, input.refused);
  if (missing.length > 0) return { kind: 'rejected', findings: [...early, ...missing] };
  const routeFindings = [...occupiedNames(seen, target), ...router.check(seen, target)];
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
const withAdaptersOfWorkload = async (given: PreflightInput): Promise<Input> => {
  const { workload } = given.spec;
  const routers = given.routers.filter((router) => router.workload === workload);
  const checks = given.checks.filter(({ ofAll }) => workload === undefined || ofAll === true);
  return { ...given, routers, checks, paths: await pathKinds(given.cluster, routers, given.signal) };
};
