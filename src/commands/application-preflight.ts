// Plans a release of a Helm chart or of manifests, and runs the pre-flight checks for each Deployment that gets a canary.

import { downgradeAllowedErrors, withoutAllowedWarnings } from '../findings/allow.ts';
import type { Finding } from '../findings/finding.ts';
import { createFinding, hasErrors } from '../findings/finding.ts';
import { hasMovingTag } from '../kube/objects/image-name.ts';
import type { KubeObject, ResourceKind } from '../kube/objects/objects.ts';
import { createListRef, createObjectRef, DEPLOYMENT, formatObjectRef, SERVICE } from '../kube/objects/objects.ts';
import { describeApplicationChanges } from '../model/application.ts';
import { listNamedDeployments, mergeMemberMessages, prefixFindingWithDeployment } from '../model/group.ts';
import { withDiscoveryCache } from '../preflight/path-kinds.ts';
import type { PreflightResult, ReadyPreflight } from '../preflight/preflight.ts';
import { toApiErrorFinding } from '../rules/cluster/api-errors.ts';
import { mapInBatches } from '../util/batches.ts';
import { ok, problem } from '../util/units.ts';
import { listWorkloadImages } from '../whole-release/objects/workloads.ts';
import {
  addReleasePlanToMembers,
  buildRolloutSpecFromReleasePlan,
  withoutTemplateOnlyFindings,
  wrapClusterClientWithPlannedObjects,
} from '../whole-release/plan/canary.ts';
import { checkReleasedByOtherStep } from '../whole-release/plan/other-deployments.ts';
import type { ApplicationPlan } from '../whole-release/plan/plan.ts';
import { planMultiObjectRelease, toPlanWithoutCanary } from '../whole-release/plan/plan.ts';
import type { PlanningContext } from '../whole-release/plan/planning.ts';
import { checkRollbackRestoresSomething } from '../whole-release/plan/rollback-effect.ts';
import type { ResultOrFindings } from '../whole-release/source.ts';
import { repairFieldManagers } from '../whole-release/tasks/hand-over.ts';
import { createApplicationLogger } from './application.ts';
import type { ReleaseInput } from './release.ts';

/** The plan for a release without a canary: a first install, or one that leaves stable's pods unchanged. */
export interface DirectReleasePlan {
  readonly kind: 'direct';
  readonly planned: ApplicationPlan;
}

/** The plans of a release's canaries. The first one leads. */
export interface CanaryPlans {
  readonly kind: 'ready';
  readonly members: readonly ReadyPreflight[];
}

export type ReleasePreflight = Exclude<PreflightResult, ReadyPreflight> | CanaryPlans | DirectReleasePlan;

type PreflightRunner = (input: ReleaseInput) => Promise<PreflightResult>;

/**
 * Warns about tags such as `latest`. The manifests still name the same image, so a new build pushed under that tag is
 * not released.
 */
const checkMovingTags = (deployment: KubeObject | null): readonly Finding[] =>
  listWorkloadImages(deployment)
    .filter(({ image }) => hasMovingTag(image))
    .map(({ image }) =>
      createFinding(
        'image-mutable-tag',
        'image',
        `If ${image} was pushed again, that build was not released`,
        'Give each build its own tag, such as the commit, or use its digest',
      ),
    );

/** Lists the objects of a kind. Without permission the list is empty, and the pre-flight checks report that. */
const listLiveObjects = async (
  { cluster, cancelled }: ReleaseInput,
  kind: ResourceKind,
  namespace: string,
): Promise<ResultOrFindings<readonly KubeObject[]>> => {
  const result = await cluster.list(createListRef(kind, namespace), cancelled);
  if (result.kind === 'ok') return ok(result.value);
  if (result.kind === 'missing' || result.kind === 'forbidden') return ok([]);
  return problem([toApiErrorFinding(result, `${kind.plural} in ${namespace}`, cluster.server)]);
};

const readPlanningContext = async (
  input: ReleaseInput,
  namespace: string,
): Promise<ResultOrFindings<PlanningContext>> => {
  const { spec, cluster, rolloutId, files, cancelled: signal } = input;
  const names = listNamedDeployments(spec);
  const stables: KubeObject[] = [];
  for (const ref of names.map((name) => createObjectRef(DEPLOYMENT, namespace, name))) {
    const result = await cluster.read(ref, signal);
    if (result.kind === 'ok') stables.push(result.value);
    else if (result.kind !== 'missing')
      return problem([toApiErrorFinding(result, formatObjectRef(ref), cluster.server)]);
  }
  const [deployments, services] = await Promise.all([
    listLiveObjects(input, DEPLOYMENT, namespace),
    listLiveObjects(input, SERVICE, namespace),
  ]);
  if (!deployments.ok) return deployments;
  if (!services.ok) return services;
  return ok({
    ...{ application: files, spec, namespace, rolloutId, signal },
    stable: stables[0] ?? null,
    deployments: [...stables, ...deployments.value.filter(({ metadata }) => !names.includes(metadata.name))],
    services: services.value,
  });
};

/** Returns the input with one Deployment's own settings, such as its route and metrics. */
export const selectMemberInput = <Input extends Pick<ReleaseInput, 'spec' | 'findMemberSettings'>>(
  input: Input,
  deployment: string,
): Input => {
  const { spec } = input;
  if (spec.group === undefined) return input;
  const settings = input.findMemberSettings?.(deployment);
  if (settings == null) throw new Error(`the configuration of ${deployment} changed during the run`);
  const { adapters, ...fields } = settings;
  const memberSpec = { ...settings.spec, namespace: spec.namespace, application: spec.application };
  return { ...input, ...adapters, ...fields, spec: memberSpec };
};

const checkMembersHaveOwnServices = (members: readonly ReadyPreflight[]): readonly Finding[] => {
  const targets = members.map(({ plan }) => plan.target).filter(({ canaryService }) => canaryService !== null);
  return [...Map.groupBy(targets, ({ service }) => service)]
    .filter(([, sharers]) => sharers.length > 1)
    .map(([service, sharers]) =>
      createFinding(
        'deployments-share-service',
        'deployment',
        `Service ${service} selects ${sharers.map(({ deployment }) => deployment).join(' and ')}, so their canaries cannot get separate weights`,
        'Name only one of them, or give each its own Service',
      ),
    );
};

/** Runs the pre-flight checks of every canary. If any is rejected, the findings of all are returned together. */
const checkCanaries = async (
  input: ReleaseInput,
  planning: PlanningContext,
  applicationPlan: ApplicationPlan,
  runPreflight: PreflightRunner,
): Promise<ResultOrFindings<readonly ReadyPreflight[]>> => {
  const cluster = wrapClusterClientWithPlannedObjects(withDiscoveryCache(input.cluster), applicationPlan);
  const results = await mapInBatches(applicationPlan.canaries, async (canary) => {
    const { name } = canary.ref;
    const memberInput = selectMemberInput(input, name);
    const spec = buildRolloutSpecFromReleasePlan({ ...planning, spec: memberInput.spec }, applicationPlan, canary);
    const result = spec === null ? null : await runPreflight({ ...memberInput, spec, cluster });
    const findings = result === null || result.kind === 'unchanged' ? [] : result.findings;
    return { name, result, messages: withoutTemplateOnlyFindings(findings, applicationPlan) };
  });
  if (results.some(({ result }) => result?.kind === 'rejected'))
    return problem(mergeMemberMessages(results, prefixFindingWithDeployment));
  const members = results.flatMap(({ result }) => (result?.kind === 'ready' ? [result] : []));
  const errors = checkMembersHaveOwnServices(members);
  return errors.length > 0 ? problem(errors) : ok(members);
};

const planWithoutCanary = (planning: PlanningContext, applicationPlan: ApplicationPlan): ReleasePreflight => {
  const { spec } = planning;
  const { allow } = spec.surroundings;
  const { named, plan, hasChanges } = applicationPlan;
  const findings = downgradeAllowedErrors(
    named.flatMap((deployment) => checkReleasedByOtherStep(planning, deployment, applicationPlan)),
    allow,
  );
  const warnings = [...applicationPlan.warnings, ...withoutAllowedWarnings(findings, allow)];
  if (hasErrors(warnings)) return { kind: 'rejected', findings: warnings };
  if (!plan.isFirst && spec.command !== 'rollback')
    warnings.push(
      ...withoutAllowedWarnings(
        named.flatMap(({ item }) => checkMovingTags(item?.next ?? null)),
        allow,
      ),
    );
  if (!hasChanges) return { kind: 'unchanged', left: warnings };
  const directPlan = toPlanWithoutCanary(plan, listNamedDeployments(spec));
  return { kind: 'direct', planned: { ...applicationPlan, plan: directPlan, warnings } };
};

export const runReleasePreflight = async (
  input: ReleaseInput,
  namespace: string,
  runPreflight: PreflightRunner,
): Promise<ReleasePreflight> => {
  const { spec, cluster } = input;
  const checkOnlyDeployment = async (): Promise<ReleasePreflight> => {
    const result = await runPreflight(input);
    return result.kind === 'ready' ? { kind: 'ready', members: [result] } : result;
  };
  const isOnlyDeployment = spec.application === undefined && spec.group === undefined;
  if (isOnlyDeployment && (spec.command !== 'rollback' || spec.workload !== undefined)) return checkOnlyDeployment();
  const planning = await readPlanningContext(input, namespace);
  if (!planning.ok) return isOnlyDeployment ? checkOnlyDeployment() : { kind: 'rejected', findings: planning.problem };
  if (planning.value.stable === null && spec.images.length > 0) return checkOnlyDeployment();

  const planResult = await planMultiObjectRelease(
    planning.value,
    input.routers.flatMap(({ kinds }) => kinds),
  );
  if (!planResult.ok) return { kind: 'rejected', findings: planResult.problem };
  if (planResult.value === null) return checkOnlyDeployment();
  const warnings = withoutAllowedWarnings(planResult.value.warnings, spec.surroundings.allow);
  const applicationPlan = { ...planResult.value, warnings };

  const members = await checkCanaries(input, planning.value, applicationPlan, runPreflight);
  if (!members.ok) return { kind: 'rejected', findings: [...warnings, ...members.problem] };
  const errors = checkRollbackRestoresSomething(
    applicationPlan,
    members.value.map(({ plan }) => plan.target),
  );
  if (errors.length > 0) return { kind: 'rejected', findings: [...errors, ...warnings] };

  const log = createApplicationLogger(input);
  if (spec.command !== 'plan' && applicationPlan.plan.via === 'helm')
    await repairFieldManagers(cluster, applicationPlan.items, log);
  if (members.value.length === 0) return planWithoutCanary(planning.value, applicationPlan);
  if (spec.command !== 'plan') for (const line of describeApplicationChanges(applicationPlan.plan)) log(line);
  return { kind: 'ready', members: addReleasePlanToMembers(members.value, planning.value, applicationPlan) };
};
