// Compares all objects of a Helm chart or of the manifests with the cluster, and rejects the release if one of them
// could not be applied.

import { collectFindings, hasErrors, type ReportFinding } from '../../../base/findings/finding.ts';
import { DEPLOYMENT, type KubeObject, type Permission } from '../../../base/kube/objects.ts';
import { mergePermissions } from '../../../base/kube/rbac.ts';
import { createObjectRef, type ObjectRef, toCacheKey } from '../../../base/kube/refs.ts';
import { listNamedDeployments } from '../../../base/model/group.ts';
import { endsAtVerdict } from '../../../base/model/until-verdict.ts';
import type { PlannedMigration } from '../../../base/model/whole-release.ts';
import { ok, problem } from '../../../base/util/units.ts';
import { checkRbacPermissions } from '../../../preflight/permissions/rbac.ts';
import { withStringDataEncoded } from '../objects/secret-data.ts';
import { listLastingHooks, type ResultOrFindings } from '../source/manifests.ts';
import { findAutoscaledWorkloads, withAutoscaledSize } from './autoscaled.ts';
import { checkServerSideApplyConflicts, planHelmDeletions } from './chart.ts';
import {
  buildObjectPermission,
  createObjectRefResolver,
  dryRunPlannedObjects,
  type ObjectLocator,
  type PlannedObject,
  type PlannedObjectsResult,
  readLiveObjectsAndDiff,
  reportUnknownKind,
  toObjectFinding,
} from './compare.ts';
import { planMigrations } from './jobs.ts';
import { checkObjectNamespaces } from './namespaces.ts';
import { mayAffectCanary } from './order.ts';
import { listPermissionsForPlannedChanges } from './permissions.ts';
import type { DesiredRelease, PlanningContext } from './planning.ts';
import { findPermissiveNewPolicies } from './prerequisites.ts';
import { type Deletions, listConfigForRollback, planPruning } from './prune.ts';
import { planRollbackDeletions } from './rollback.ts';

const buildStableDeploymentRefForPlanning = ({ namespace, spec }: PlanningContext): ObjectRef =>
  createObjectRef(DEPLOYMENT, namespace, spec.deployment);

/** A rollback of several Deployments may remove one that the last release added. */
const listRequiredDeployments = ({ spec }: PlanningContext): readonly string[] =>
  spec.command === 'rollback' && spec.groupDeployments !== undefined ? [] : listNamedDeployments(spec);

const checkReleaseContainsDeployment = (
  { name, namespace }: Pick<ObjectRef, 'name' | 'namespace'>,
  { via, undoneDigest, renderedRelease }: DesiredRelease,
  refs: readonly ObjectRef[],
  report: ReportFinding,
): void => {
  const deployments = refs.filter(({ kind }) => kind === 'Deployment');
  const shouldContainDeployment =
    via === 'helm' ? renderedRelease !== undefined : via === 'apply' && undoneDigest === undefined;
  if (!shouldContainDeployment || deployments.some((ref) => ref.name === name && ref.namespace === namespace)) return;
  const deploymentNames = deployments.map((ref) =>
    ref.namespace === namespace ? ref.name : `${ref.name} (namespace ${ref.namespace})`,
  );
  const message = `The release has no Deployment ${name} in the namespace ${namespace}. Its Deployments: ${deploymentNames.slice(0, 20).join(', ') || 'none'}`;
  const advice = 'Set `deployment` to the one that gets the canary';
  report('application-deployment-missing', { where: 'deployment', message, advice });
};

export interface ClusterComparison {
  readonly items: readonly PlannedObject[];
  readonly deletions: Deletions;
  /** The autoscaled workloads, with the size that the files would have given them. */
  readonly autoscaledWorkloads: readonly PlannedObject[];
  /** The ConfigMaps and Secrets that are Helm hooks. */
  readonly configHooks: readonly PlannedObject[];
  /** The hooks that are updated in place. */
  readonly persistentHooks: readonly PlannedObject[];
  readonly permissivePolicies: readonly PlannedObject[];
  readonly migrations: readonly PlannedMigration[];
  readonly permissions: readonly Permission[];
}

const planObjectDeletions = async (
  planning: PlanningContext,
  desiredRelease: DesiredRelease,
  locate: ObjectLocator,
  releasedRefs: readonly ObjectRef[],
  items: readonly PlannedObject[],
  report: ReportFinding,
): Promise<ResultOrFindings<Deletions>> => {
  const { createdByUndoneRelease, via } = desiredRelease;
  const remaining = items.map(({ afterRelease }) => afterRelease);
  if (createdByUndoneRelease !== undefined)
    return planRollbackDeletions(planning, createdByUndoneRelease, remaining, report);
  if (via !== 'apply') return planHelmDeletions(planning, desiredRelease, locate, report);
  return planPruning(planning, releasedRefs, listConfigForRollback(planning, desiredRelease, items), report);
};

/**
 * Resolves each object of the release to its API resource, reads the live objects, checks the RBAC permissions, and
 * dry-runs the changes.
 */
export const compareReleaseObjectsWithCluster = async (
  planning: PlanningContext,
  desiredRelease: DesiredRelease,
  report: ReportFinding,
): Promise<ResultOrFindings<ClusterComparison>> => {
  const { wholeRelease, namespace, signal, stable } = planning;
  const releaseObjects = [...desiredRelease.objects, ...desiredRelease.migrations.map(({ object }) => object)];
  const locate = await createObjectRefResolver(planning, [
    ...releaseObjects,
    ...(desiredRelease.replacedObjects ?? []),
    ...(desiredRelease.failedUpgradeObjects ?? []),
    ...(desiredRelease.configHooks ?? []),
    ...(desiredRelease.undoneRevisionHooks ?? []),
  ]);
  if (!locate.ok) return locate;
  const refs = releaseObjects.flatMap((object) => locate.value(object) ?? []);
  const findings = collectFindings((reportError) => {
    for (const object of releaseObjects) if (locate.value(object) === null) reportUnknownKind(object, reportError);
    for (const name of listRequiredDeployments(planning))
      checkReleaseContainsDeployment({ name, namespace }, desiredRelease, refs, reportError);
    checkObjectNamespaces(planning, desiredRelease, locate.value, reportError);
  });
  if (findings.length > 0) return problem(findings);

  const resolveObjectRef = (object: KubeObject): ObjectRef =>
    locate.value(object) ?? buildStableDeploymentRefForPlanning(planning);
  // If an object is listed twice, the last definition wins.
  const objectsByKey = new Map(
    desiredRelease.objects.map((object) => [
      toCacheKey(resolveObjectRef(object)),
      { ref: resolveObjectRef(object), object },
    ]),
  );
  const readResult = await readLiveObjectsAndDiff(planning, desiredRelease, [...objectsByKey.values()]);
  const { migrations, dryRuns } = planMigrations(planning, desiredRelease, resolveObjectRef);
  const deletions = await planObjectDeletions(planning, desiredRelease, locate.value, refs, readResult.items, report);

  const isLeftToOtherTool = (item: PlannedObject): boolean =>
    endsAtVerdict(planning.spec) &&
    !dryRuns.includes(item) &&
    !mayAffectCanary(item, listNamedDeployments(planning.spec));
  const deletesObjects = desiredRelease.undoneDigest === undefined && !endsAtVerdict(planning.spec);
  const permissionsForUnreadable = readResult.problems
    .filter(({ answer }) => answer.kind === 'forbidden')
    .map(({ ref }) => buildObjectPermission(ref, ['get', 'create', 'patch']));
  const neededPermissions = [
    ...listPermissionsForPlannedChanges(planning, desiredRelease, {
      items: readResult.items.map((item) => (isLeftToOtherTool(item) ? { ...item, request: null } : item)),
      // A rollback that may not delete the new objects still restores the others, and then reports them.
      deleted: deletions.ok && deletesObjects ? deletions.value.deleted : [],
      migrations,
      refs,
    }),
    ...permissionsForUnreadable,
  ];
  // Permissions for cluster-scoped kinds are not checked in advance, because a Role cannot grant them. If one is
  // missing, the request that needs it reports the error.
  const permissions = mergePermissions(neededPermissions.filter((permission) => permission.namespace !== ''));
  const rbacFindings = await checkRbacPermissions(wholeRelease.cluster, permissions, namespace, signal);
  const readErrors = readResult.problems.filter(
    ({ ref, answer }) => !hasErrors(rbacFindings) || ref.namespace === '' || answer.kind !== 'forbidden',
  );
  const errors = [...rbacFindings, ...readErrors.map(({ ref, answer }) => toObjectFinding(planning, ref, answer))];
  if (!deletions.ok) return problem([...errors, ...deletions.problem]);
  if (hasErrors(errors)) return problem(errors);

  const autoscaled = await findAutoscaledWorkloads(planning, desiredRelease, readResult.items, deletions.value.deleted);
  if (!autoscaled.ok) return autoscaled;
  const items = readResult.items.map((item) => (autoscaled.value.includes(item) ? withAutoscaledSize(item) : item));
  const readHooks = (objects: readonly KubeObject[]): Promise<PlannedObjectsResult> =>
    readLiveObjectsAndDiff(
      planning,
      { via: 'helm', merge: withStringDataEncoded },
      objects.map((object) => ({ ref: resolveObjectRef(object), object })),
    );
  const hooks = await readHooks(desiredRelease.configHooks ?? []);
  const lastingHooks = await readHooks(listLastingHooks(desiredRelease.migrations));
  if (hooks.problems.length > 0)
    return problem(hooks.problems.map(({ ref, answer }) => toObjectFinding(planning, ref, answer)));

  const mayBeMissing =
    stable === null ||
    readResult.items.some(
      ({ ref, live }) => live === null && ['Namespace', 'CustomResourceDefinition'].includes(ref.kind),
    );
  const isLenient = desiredRelease.via === 'helm' && desiredRelease.renderedRelease?.isServerSide !== true;
  const dryRun = await dryRunPlannedObjects(planning, [...items, ...dryRuns], {
    isLenient,
    mayBeMissing,
    canSkipDryRun: isLeftToOtherTool,
  });
  if (dryRun.findings.length > 0) return problem(dryRun.findings);
  const conflicts = await checkServerSideApplyConflicts(planning, desiredRelease, readResult.items);
  if (conflicts.length > 0) return problem(conflicts);
  const permissivePolicies = await findPermissiveNewPolicies(planning, desiredRelease, dryRun.items);
  if (!permissivePolicies.ok) return permissivePolicies;
  return ok({
    permissivePolicies: permissivePolicies.value,
    items: dryRun.items.slice(0, readResult.items.length),
    deletions: deletions.value,
    autoscaledWorkloads: autoscaled.value,
    configHooks: hooks.items,
    persistentHooks: lastingHooks.items,
    migrations,
    permissions,
  });
};
