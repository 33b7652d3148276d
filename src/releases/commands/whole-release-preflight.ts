// Plans a release of a Helm chart or of manifests, and runs the pre-flight checks for each Deployment that gets a
// canary.

import { applyAllowInput } from '../../base/findings/allow.ts';
import {
  collectFindings,
  createFinding,
  type Finding,
  hasErrors,
  type ReportFinding,
} from '../../base/findings/finding.ts';
import { RELEASE_RECORD_ANNOTATION } from '../../base/kube/last-release.ts';
import { DEPLOYMENT, getObjectAnnotation, type KubeObject, SERVICE } from '../../base/kube/objects.ts';
import { createObjectRef, formatObjectRef } from '../../base/kube/refs.ts';
import { listNamedDeployments, mergeMemberMessages, prefixFindingWithDeployment } from '../../base/model/group.ts';
import type { Spec } from '../../base/model/spec.ts';
import { endsAtVerdict } from '../../base/model/until-verdict.ts';
import { describeObjectChanges } from '../../base/model/whole-release.ts';
import { repairFieldManagers } from '../../base/stored/upgrade/field-managers.ts';
import { mapConcurrently } from '../../base/util/concurrency.ts';
import { ok, problem } from '../../base/util/units.ts';
import type { PreflightResult, ReadyPreflight } from '../../preflight/preflight.ts';
import { withDiscoveryCache } from '../../preflight/routes/path-kinds.ts';
import { toApiErrorFinding } from '../../preflight/rules/cluster/api-errors.ts';
import type { ResultOrFindings } from '../whole-release/manifests.ts';
import {
  addPlanToMembers,
  checkReleasedByOtherStep,
  checkRollbackRestoresSomething,
  checkServiceChanges,
  listLiveObjects,
  type PlanningContext,
  planMultiObjectRelease,
  toPlanWithoutCanary,
  toRolloutSpec,
  type WholeReleasePlan,
  withoutTemplateOnlyFindings,
  withPlannedObjects,
} from '../whole-release/plan.ts';
import { CREATED_BY_ANNOTATION, handChartObjectOver, withoutAnnotationKeys } from '../whole-release/run.ts';
import type { DirectReleasePlan, ReleaseInput } from './release-input.ts';
import { createWholeReleaseLogger } from './whole-release-logger.ts';
import { listPausedRollbacks, planOpenRollback, planWayOut, RESUME_ROLLBACK_ADVICE } from './without-canary.ts';

/** The plans of a release's canaries. The first one leads. */
export interface CanaryPlans {
  readonly kind: 'ready';
  readonly members: readonly ReadyPreflight[];
}

export type ReleasePreflight = Exclude<PreflightResult, ReadyPreflight> | CanaryPlans | DirectReleasePlan;

type PreflightRunner = (input: ReleaseInput) => Promise<PreflightResult>;

/** With `until: verdict`, another tool deploys, so the record of the action's last release no longer holds. */
const withoutOutdatedRecord = (spec: Spec, deployment: KubeObject): KubeObject =>
  endsAtVerdict(spec) ? withoutAnnotationKeys(deployment, [RELEASE_RECORD_ANNOTATION]) : deployment;

/** True if the chart or the manifests have every named Deployment, so that no name is misspelt. */
const hasNamedDeployments = async ({ files, spec }: ReleaseInput, namespace: string): Promise<boolean> => {
  const source = await files.loadSource(namespace);
  if (!source.ok) return false;
  const names = source.value.objects
    .filter(({ kind, metadata }) => kind === DEPLOYMENT.kind && (metadata.namespace || namespace) === namespace)
    .map(({ metadata }) => metadata.name);
  return listNamedDeployments(spec).every((name) => names.includes(name));
};

const readPlanningContext = async (
  input: ReleaseInput,
  namespace: string,
): Promise<ResultOrFindings<PlanningContext>> => {
  const { spec, cluster, rolloutId, files, cancelSignal: signal } = input;
  const names = listNamedDeployments(spec);
  const stables: KubeObject[] = [];
  for (const ref of names.map((name) => createObjectRef(DEPLOYMENT, namespace, name))) {
    const result = await cluster.read(ref, signal);
    if (result.kind === 'ok') stables.push(withoutOutdatedRecord(spec, result.value));
    else if (result.kind !== 'missing')
      return problem([toApiErrorFinding(result, formatObjectRef(ref), cluster.server)]);
  }
  const context = { wholeRelease: files, spec, namespace, rolloutId, signal };
  const [deployments, services] = await Promise.all([
    listLiveObjects(context, DEPLOYMENT),
    listLiveObjects(context, SERVICE),
  ]);
  if (!deployments.ok) return deployments;
  if (!services.ok) return services;
  return ok({
    ...context,
    stable:
      stables.find((live) => getObjectAnnotation(live, CREATED_BY_ANNOTATION) === undefined) ?? stables[0] ?? null,
    deployments: [
      ...stables,
      ...deployments.value
        .filter(({ metadata }) => !names.includes(metadata.name))
        .map((other) => withoutOutdatedRecord(spec, other)),
    ],
    services: services.value,
  });
};

/** Returns the input with one Deployment's own settings, such as its route and metrics. */
export const selectMemberInput = <Input extends Pick<ReleaseInput, 'spec' | 'findMemberSettings'>>(
  input: Input,
  deployment: string,
): Input => {
  const { spec } = input;
  if (spec.groupDeployments === undefined) return input;
  const settings = input.findMemberSettings?.(deployment);
  if (settings == null) throw new Error(`the configuration of ${deployment} changed during the run`);
  const { adapters, providerPermissions, providerNotes } = settings;
  const memberSpec = {
    ...settings.spec,
    groupDeployments: spec.groupDeployments,
    namespace: spec.namespace,
    wholeRelease: spec.wholeRelease,
  };
  return { ...input, ...adapters, providerPermissions, providerNotes, spec: memberSpec };
};

const checkMembersHaveOwnServices = (members: readonly ReadyPreflight[], report: ReportFinding): void => {
  const targets = members.map(({ plan }) => plan.target).filter(({ canaryService }) => canaryService !== null);
  for (const [service, sharers] of Map.groupBy(targets, ({ service }) => service))
    if (sharers.length > 1)
      report('deployments-share-service', {
        where: 'deployment',
        message: `Service ${service} selects ${sharers.map(({ deployment }) => deployment).join(' and ')}, so their canaries cannot get separate weights`,
        advice: 'Name only one of them, or give each its own Service',
      });
};

/** Runs the pre-flight checks of every canary. If any is rejected, the findings of all are returned together. */
const checkCanaries = async (
  input: ReleaseInput,
  planning: PlanningContext,
  releasePlan: WholeReleasePlan,
  runPreflight: PreflightRunner,
): Promise<ResultOrFindings<readonly ReadyPreflight[]>> => {
  const cluster = withPlannedObjects(withDiscoveryCache(input.cluster), releasePlan);
  const results = await mapConcurrently(releasePlan.canaries, async (canary) => {
    const { name } = canary.ref;
    const memberInput = selectMemberInput(input, name);
    const spec = toRolloutSpec({ ...planning, spec: memberInput.spec }, releasePlan, canary);
    let result = spec === null ? null : await runPreflight({ ...memberInput, spec, cluster });
    if (result?.kind === 'ready') {
      const { plan } = result;
      const serviceFindings = collectFindings((report) => checkServiceChanges(releasePlan, canary, plan, report));
      const findings = [...result.findings, ...applyAllowInput(serviceFindings, memberInput.spec.clusterOptions.allow)];
      result = hasErrors(findings) ? { kind: 'rejected', findings } : { ...result, findings };
    }
    const findings = result === null || result.kind === 'unchanged' ? [] : result.findings;
    return { name, result, messages: withoutTemplateOnlyFindings(findings, releasePlan) };
  });
  if (results.some(({ result }) => result?.kind === 'rejected'))
    return problem(mergeMemberMessages(results, prefixFindingWithDeployment));
  const members = results.flatMap(({ result }) => (result?.kind === 'ready' ? [result] : []));
  const errors = collectFindings((report) => checkMembersHaveOwnServices(members, report));
  return errors.length > 0 ? problem(errors) : ok(members);
};

const planWithoutCanary = (planning: PlanningContext, releasePlan: WholeReleasePlan): ReleasePreflight => {
  const { spec } = planning;
  const { namedDeployments, plan, hasChanges } = releasePlan;
  const findings = collectFindings((report) => {
    for (const deployment of namedDeployments) checkReleasedByOtherStep(planning, deployment, releasePlan, report);
    for (const where of spec.skipsAnalysis ? [] : listPausedRollbacks(releasePlan).map(formatObjectRef))
      report('stable-paused', { where, message: `${where} is paused.`, advice: RESUME_ROLLBACK_ADVICE });
  });
  const warnings = [...releasePlan.warnings, ...applyAllowInput(findings, spec.clusterOptions.allow)];
  if (hasErrors(warnings)) return { kind: 'rejected', findings: warnings };
  if (!hasChanges) return { kind: 'unchanged', left: warnings };
  const directPlan = toPlanWithoutCanary(plan, listNamedDeployments(spec));
  return { kind: 'direct', planned: { ...releasePlan, canaries: [], plan: directPlan, warnings } };
};

export const runReleasePreflight = async (
  input: ReleaseInput,
  namespace: string,
  runPreflight: PreflightRunner,
): Promise<ReleasePreflight> => {
  const { spec, cluster } = input;
  const checkOnlyDeployment = async (): Promise<ReleasePreflight> => {
    const result = await runPreflight(input);
    if (result.kind === 'rejected') return planWayOut(input, namespace, result.findings);
    return result.kind === 'ready' ? { kind: 'ready', members: [result] } : result;
  };
  const isOnlyDeployment = spec.wholeRelease === undefined && spec.groupDeployments === undefined;
  if (isOnlyDeployment && (spec.command !== 'rollback' || spec.workloadAdapter !== undefined))
    return checkOnlyDeployment();
  const planning = await readPlanningContext(input, namespace);
  if (!planning.ok) return isOnlyDeployment ? checkOnlyDeployment() : { kind: 'rejected', findings: planning.problem };
  if (planning.value.stable === null && spec.images.length > 0) return checkOnlyDeployment();
  // Planning a first release needs permission to create all its objects, which `until: verdict` leaves to another tool.
  if (planning.value.stable === null && endsAtVerdict(spec) && (await hasNamedDeployments(input, namespace))) {
    const where = formatObjectRef(createObjectRef(DEPLOYMENT, namespace, spec.deployment));
    const advice = 'If this is not its first release, check `namespace` and the cluster.';
    return {
      kind: 'rejected',
      findings: [createFinding('deployment-missing', { where, message: `${where} does not exist.`, advice })],
    };
  }

  const planResult = await planMultiObjectRelease(
    planning.value,
    input.routers.flatMap(({ kinds }) => kinds),
  );
  if (!planResult.ok) return { kind: 'rejected', findings: planResult.problem };
  if (planResult.value === null) return (await planOpenRollback(input, planning.value.stable)) ?? checkOnlyDeployment();
  const warnings = applyAllowInput(planResult.value.warnings, spec.clusterOptions.allow);
  const releasePlan = { ...planResult.value, warnings };

  const reject = (findings: readonly Finding[]): Promise<ReleasePreflight> =>
    planWayOut(input, namespace, findings, { planning: planning.value, release: releasePlan });
  if (hasErrors(warnings)) return reject(warnings);

  const members = await checkCanaries(input, planning.value, releasePlan, runPreflight);
  if (!members.ok) return reject([...warnings, ...members.problem]);
  const errors = collectFindings((report) => checkRollbackRestoresSomething(releasePlan, report));
  if (errors.length > 0) return { kind: 'rejected', findings: [...errors, ...warnings] };

  const log = createWholeReleaseLogger(input);
  if (spec.command !== 'plan' && !endsAtVerdict(spec) && releasePlan.plan.via === 'helm')
    await repairFieldManagers(releasePlan.items, ({ ref }) => handChartObjectOver(cluster, ref), log);
  if (members.value.length === 0) return planWithoutCanary(planning.value, releasePlan);
  if (spec.command !== 'plan') for (const line of describeObjectChanges(releasePlan.plan)) log(line);
  return { kind: 'ready', members: addPlanToMembers(members.value, planning.value, releasePlan) };
};
