// Compares all objects of a Helm chart or of the manifests with the cluster, and rejects the release if one of them
// could not be applied.

import { createFinding, type Finding, hasErrors } from '../../findings/finding.ts';
import {
  createObjectRef,
  DEPLOYMENT,
  type KubeObject,
  type ObjectRef,
  type Permission,
  toCacheKey,
} from '../../kube/objects/objects.ts';
import { mergePermissions } from '../../kube/objects/rbac.ts';
import type { PlannedMigration } from '../../model/application.ts';
import { checkRbacPermissions } from '../../preflight/rbac.ts';
import { asCount, asRecord } from '../../util/shape.ts';
import { ok, problem } from '../../util/units.ts';
import { buildCreateObjectRequest } from '../objects/apply.ts';
import { isJobKind } from '../objects/workloads.ts';
import type { ResultOrFindings, SourceMigration } from '../source.ts';
import { checkServerSideApplyConflicts, planHelmDeletions } from './chart.ts';
import {
  buildObjectErrorFinding,
  buildObjectPermission,
  buildUnknownKindFinding,
  createObjectRefResolver,
  dryRunPlannedObjects,
  type ObjectLocator,
  type PlannedObject,
  readLiveObjectsAndDiff,
  withNameAndNamespace,
} from './compare.ts';
import { checkObjectNamespaces } from './namespaces.ts';
import { listPermissionsForPlannedChanges } from './permissions.ts';
import type { DesiredRelease, PlanningContext } from './planning.ts';
import { type Deletions, planPruning } from './prune.ts';

export const buildStableDeploymentRefForPlanning = ({ namespace, spec }: PlanningContext): ObjectRef =>
  createObjectRef(DEPLOYMENT, namespace, spec.deployment);

const checkReleaseContainsDeployment = (
  planning: PlanningContext,
  { via, undoes, rendered }: DesiredRelease,
  refs: readonly ObjectRef[],
): readonly Finding[] => {
  const { name, namespace } = buildStableDeploymentRefForPlanning(planning);
  const deployments = refs.filter(({ kind }) => kind === 'Deployment');
  const shouldContainDeployment = via === 'helm' ? rendered !== undefined : via === 'apply' && undoes === undefined;
  if (!shouldContainDeployment || deployments.some((ref) => ref.name === name && ref.namespace === namespace))
    return [];
  const deploymentNames = deployments.map((ref) =>
    ref.namespace === namespace ? ref.name : `${ref.name} (namespace ${ref.namespace})`,
  );
  const message = `The release has no Deployment ${name} in the namespace ${namespace}. Its Deployments: ${deploymentNames.slice(0, 20).join(', ') || 'none'}`;
  return [
    createFinding(
      'application-deployment-missing',
      'deployment',
      message,
      'Set `deployment` to the one that gets the canary',
    ),
  ];
};

const toPlannedMigration = (
  { application, namespace, rolloutId }: PlanningContext,
  { digest }: DesiredRelease,
  ref: ObjectRef,
  source: SourceMigration,
  index: number,
): PlannedMigration => {
  const { object, origin, when, replaces, deleteOn } = source;
  const helm = application.getHelmClient(namespace);
  const ttl = isJobKind(ref) ? asCount(asRecord(object['spec'])['ttlSecondsAfterFinished']) : null;
  return {
    ...{ ref, index, when, deleteOn, replaces },
    // `mark` is the value by which a migration that has already run is recognised. For a Helm hook it is the rollout id
    // and the phase, because a hook must run for each event of each upgrade. For any other migration Job it is the
    // release's digest, so that a completed Job is not repeated for the same release.
    mark: origin === 'hook' ? `${rolloutId}-${when}` : digest,
    ...(ttl !== null && { ttl }),
    ...(origin === 'hook' && helm?.ok && { isHook: true, timeoutMs: helm.value.command.timeoutMs }),
  };
};

/** A migration Job is dry-run under a different name, because an earlier Job with its real name may still exist. */
const buildMigrationDryRun = (ref: ObjectRef, { object }: SourceMigration): PlannedObject => {
  const dryRunRef = { ...ref, name: `${ref.name.slice(0, 40).replace(/[-.]+$/, '')}-dry-run` };
  return {
    ref,
    live: null,
    desired: object,
    next: object,
    request: isJobKind(ref) ? buildCreateObjectRequest(dryRunRef, withNameAndNamespace(object, dryRunRef)) : null,
  };
};

export interface ClusterComparison {
  readonly items: readonly PlannedObject[];
  readonly deletions: Deletions;
  readonly migrations: readonly PlannedMigration[];
  readonly permissions: readonly Permission[];
}

const planObjectDeletions = async (
  planning: PlanningContext,
  desiredRelease: DesiredRelease,
  locate: ObjectLocator,
  releasedRefs: readonly ObjectRef[],
): Promise<ResultOrFindings<Deletions>> => {
  if (desiredRelease.via === 'apply' && desiredRelease.undoes === undefined) return planPruning(planning, releasedRefs);
  return ok(await planHelmDeletions(planning, desiredRelease, locate));
};

/**
 * Resolves each object of the release to its API resource, reads the live objects, checks the RBAC permissions, and
 * dry-runs the changes.
 */
export const compareReleaseObjectsWithCluster = async (
  planning: PlanningContext,
  desiredRelease: DesiredRelease,
): Promise<ResultOrFindings<ClusterComparison>> => {
  const { application, namespace, signal, stable } = planning;
  const releaseObjects = [...desiredRelease.objects, ...desiredRelease.migrations.map(({ object }) => object)];
  const locate = await createObjectRefResolver(planning, [...releaseObjects, ...(desiredRelease.installed ?? [])]);
  if (!locate.ok) return locate;
  const unknownKindFindings = releaseObjects
    .filter((object) => locate.value(object) === null)
    .map(buildUnknownKindFinding);
  const refs = releaseObjects.flatMap((object) => locate.value(object) ?? []);
  const findings = [
    ...unknownKindFindings,
    ...checkReleaseContainsDeployment(planning, desiredRelease, refs),
    ...checkObjectNamespaces(planning, desiredRelease, locate.value),
  ];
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
  const migrations = desiredRelease.migrations.map((migration, index) =>
    toPlannedMigration(planning, desiredRelease, resolveObjectRef(migration.object), migration, index),
  );
  const deletions = await planObjectDeletions(planning, desiredRelease, locate.value, refs);

  const permissionsForUnreadable = readResult.problems
    .filter(({ answer }) => answer.kind === 'forbidden')
    .map(({ ref }) => buildObjectPermission(ref, ['get', 'create', 'patch']));
  const neededPermissions = [
    ...listPermissionsForPlannedChanges(planning, desiredRelease, {
      items: readResult.items,
      deleted: deletions.ok ? deletions.value.deleted : [],
      migrations,
      refs,
    }),
    ...permissionsForUnreadable,
  ];
  // Permissions for cluster-scoped kinds are not checked in advance, because a Role cannot grant them. If one is
  // missing, the request that needs it reports the error.
  const permissions = mergePermissions(neededPermissions.filter((permission) => permission.namespace !== ''));
  const rbacFindings = await checkRbacPermissions(application.cluster, permissions, namespace, signal);
  const readErrors = readResult.problems.filter(
    ({ ref, answer }) => !hasErrors(rbacFindings) || ref.namespace === '' || answer.kind !== 'forbidden',
  );
  const errors = [
    ...rbacFindings,
    ...readErrors.map(({ ref, answer }) => buildObjectErrorFinding(planning, ref, answer)),
  ];
  if (!deletions.ok) return problem([...errors, ...deletions.problem]);
  if (hasErrors(errors)) return problem(errors);

  const mayBeMissing =
    stable === null ||
    readResult.items.some(
      ({ ref, live }) => live === null && ['Namespace', 'CustomResourceDefinition'].includes(ref.kind),
    );
  const jobs = desiredRelease.migrations.map((migration) =>
    buildMigrationDryRun(resolveObjectRef(migration.object), migration),
  );
  const isLenient = desiredRelease.via === 'helm' && desiredRelease.rendered?.isServerSide !== true;
  const dryRun = await dryRunPlannedObjects(planning, [...readResult.items, ...jobs], { isLenient, mayBeMissing });
  if (dryRun.findings.length > 0) return problem(dryRun.findings);
  const conflicts = await checkServerSideApplyConflicts(planning, desiredRelease, readResult.items);
  if (conflicts.length > 0) return problem(conflicts);
  return ok({
    items: dryRun.items.slice(0, readResult.items.length),
    deletions: deletions.value,
    migrations,
    permissions,
  });
};
