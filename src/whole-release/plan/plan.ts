// Plans the release of a whole application, without writing anything to the cluster.
import { createFinding, type Finding, hasErrors } from '../../findings/finding.ts';
import { isSameConfigMapOrSecret, listConfigNames } from '../../kube/objects/config-names.ts';
import {
  createObjectRef,
  DEPLOYMENT,
  type KubeObject,
  type ObjectRef,
  type Permission,
  type ResourceKind,
  toCacheKey,
} from '../../kube/objects/objects.ts';
import { mergePermissions } from '../../kube/objects/rbac.ts';
import {
  type ApplicationChange,
  MAX_APPLICATION_CHANGES,
  type PlannedApplication,
  type PlannedMigration,
} from '../../model/application.ts';
import { checkRbacPermissions } from '../../preflight/rbac.ts';
import { asCount, asRecord } from '../../util/shape.ts';
import { ok, problem } from '../../util/units.ts';
import { buildCreateObjectRequest } from '../objects/apply.ts';
import { computePodTemplateDigest, readReleaseRecord } from '../objects/record.ts';
import { getWorkloadPodSpec, isJobKind, isRollingWorkloadKind, listWorkloadImages } from '../objects/workloads.ts';
import { hasSameReleaseDigest, type ResultOrFindings, type SourceMigration } from '../source.ts';
import { checkServerSideApplyConflicts, planHelmDeletions } from './chart.ts';
import {
  buildObjectErrorFinding,
  buildObjectPermission,
  buildUnknownKindFinding,
  createObjectLocator,
  dryRunPlannedObjects,
  type ObjectLocator,
  type PlannedObject,
  readLiveObjectsAndDiff,
  withNameAndNamespace,
} from './compare.ts';
import { buildRollbackIncompleteFinding, loadDesiredRelease } from './desired-release.ts';
import { checkObjectNamespaces } from './namespaces.ts';
import { orderApplicationChanges } from './order.ts';
import { listPlanPermissions } from './permissions.ts';
import type { DesiredRelease, PlanningContext } from './planning.ts';
import { type Deletions, planPruning } from './prune.ts';

export interface ApplicationPlan {
  readonly plan: PlannedApplication;
  /** Every object of the release, whether or not it changes. */
  readonly items: readonly PlannedObject[];
  /**
   * The Deployment that gets the canary, as it will be after the release. Null if the new version comes from `image` or
   * from the previous ReplicaSet.
   */
  readonly main: KubeObject | null;
  /** False if the cluster already matches the release, so there is nothing to do. */
  readonly hasChanges: boolean;
  readonly warnings: readonly Finding[];
  readonly permissions: readonly Permission[];
}

const buildStableDeploymentRef = ({ namespace, spec }: PlanningContext): ObjectRef =>
  createObjectRef(DEPLOYMENT, namespace, spec.deployment);

const checkReleaseContainsDeployment = (
  planning: PlanningContext,
  { via, undoes, rendered }: DesiredRelease,
  refs: readonly ObjectRef[],
): readonly Finding[] => {
  const { name, namespace } = buildStableDeploymentRef(planning);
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
  const helm = application.helm(namespace);
  const ttl = isJobKind(ref) ? asCount(asRecord(object['spec'])['ttlSecondsAfterFinished']) : null;
  return {
    ...{ ref, index, when, deleteOn, replaces },
    // Helm runs a hook for each event of each upgrade, so a hook is tagged with the rollout id. A named Job is tagged
    // with the release digest, so that it is not repeated once it has completed.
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

interface ClusterComparison {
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
): Promise<ResultOrFindings<Deletions>> =>
  desiredRelease.via === 'apply' && desiredRelease.undoes === undefined
    ? planPruning(planning, releasedRefs)
    : ok(await planHelmDeletions(planning, desiredRelease, locate));

const compareWithCluster = async (
  planning: PlanningContext,
  desiredRelease: DesiredRelease,
): Promise<ResultOrFindings<ClusterComparison>> => {
  const { application, namespace, signal, stable } = planning;
  const releaseObjects = [...desiredRelease.objects, ...desiredRelease.migrations.map(({ object }) => object)];
  const locate = await createObjectLocator(planning, [...releaseObjects, ...(desiredRelease.installed ?? [])]);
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
    locate.value(object) ?? buildStableDeploymentRef(planning);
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
    ...listPlanPermissions(planning, desiredRelease, {
      items: readResult.items,
      deleted: deletions.ok ? deletions.value.deleted : [],
      migrations,
      refs,
    }),
    ...permissionsForUnreadable,
  ];
  // A Role cannot grant cluster-scoped kinds, so a missing permission for those is reported by the request that fails.
  const permissions = mergePermissions(neededPermissions.filter((permission) => permission.namespace !== ''));
  const rbacFindings = await checkRbacPermissions(application.cluster, permissions, namespace, signal);
  const readErrors = readResult.problems.filter(
    ({ ref, answer }) => !hasErrors(rbacFindings) || ref.namespace === '' || answer.kind !== 'forbidden',
  );
  const errors = [
    ...rbacFindings,
    ...readErrors.map(({ ref, answer }) => buildObjectErrorFinding(planning, ref, answer)),
    ...(deletions.ok ? [] : deletions.problem),
  ];
  if (hasErrors(errors) || !deletions.ok) return problem(errors);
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

const checkHooksReplacingStableConfig = (
  { stable }: PlanningContext,
  migrations: readonly PlannedMigration[],
): readonly Finding[] =>
  migrations
    .filter(
      ({ ref, when, replaces }) =>
        when === 'before' &&
        replaces &&
        listConfigNames(getWorkloadPodSpec(stable)).some((config) => isSameConfigMapOrSecret(config, ref)),
    )
    .map(({ ref }) =>
      createFinding(
        'helm-hook-changes-config',
        'helm',
        `${ref.kind} ${ref.name} is a pre-upgrade hook and stable reads it. It is replaced before the canary starts, and a rollback does not restore it`,
        'Give the hook an object of its own',
      ),
    );

/**
 * True if stable's pods get a new version. An `image` input is assumed to be new until the pre-flight checks have
 * compared it.
 */
const hasNewPodVersion = (
  planning: PlanningContext,
  desiredRelease: DesiredRelease,
  main: PlannedObject | undefined,
): boolean => {
  if (desiredRelease.undoes === undefined)
    return main === undefined
      ? desiredRelease.via === 'followers'
      : computePodTemplateDigest(main.live) !== computePodTemplateDigest(main.next);
  const isStableDeploymentChange = ({ ref }: Pick<ApplicationChange, 'ref'>): boolean =>
    toCacheKey(ref) === toCacheKey(buildStableDeploymentRef(planning));
  return (
    readReleaseRecord(planning.stable)?.changes.some(
      (change) => isStableDeploymentChange(change) && change.when === 'canary',
    ) === true
  );
};

const assembleApplicationPlan = (
  planning: PlanningContext,
  desiredRelease: DesiredRelease,
  comparison: ClusterComparison,
  routeKinds: readonly ResourceKind[],
): ApplicationPlan => {
  const { stable, namespace, rolloutId, spec } = planning;
  const { via, digest, undoes, helm } = desiredRelease;
  const record = readReleaseRecord(stable);
  // If the last release ended before its workloads were ready, they are awaited again, even if this release changes
  // nothing.
  const isRetry = record !== null && record.isComplete !== true && spec.command !== 'rollback';
  const ref = buildStableDeploymentRef(planning);
  const main = comparison.items.find((item) => toCacheKey(item.ref) === toCacheKey(ref));
  const otherItems = comparison.items.filter((item) => item !== main);
  const configReaders = via === 'helm' ? [] : desiredRelease.migrations.map(({ object }) => object);
  const ordering = orderApplicationChanges({
    items: otherItems,
    main: main?.next ?? stable,
    stable,
    isLeftOver: desiredRelease.isLeftOver ?? (() => false),
    namespace,
    migrations: configReaders,
    routeKinds,
    rolloutId,
  });
  const retriedChanges = otherItems
    .filter((item) => isRetry && item.request === null && isRollingWorkloadKind(item.ref))
    .filter((item) => !ordering.changes.some((change) => change.ref === item.ref && change.when === 'before'))
    .map((item): ApplicationChange => ({ ref: item.ref, action: 'update', when: 'after' }));
  const withFollowerImages = (change: ApplicationChange): ApplicationChange =>
    via === 'followers'
      ? { ...change, images: listWorkloadImages(otherItems.find((item) => item.ref === change.ref)?.next ?? null) }
      : change;
  const isFirst = via !== 'followers' && (stable === null || (record?.isFirst === true && record.isComplete !== true));
  const [hasNewVersion, hasNewConfig] = [
    hasNewPodVersion(planning, desiredRelease, main),
    ordering.changes.some(({ when }) => when === 'canary'),
  ];
  const stableChange: ApplicationChange = {
    ref,
    action: stable === null ? 'create' : 'update',
    when: hasNewVersion || hasNewConfig ? 'canary' : 'after',
  };
  const changes = [
    ...(stableChange.when === 'canary' || main?.request != null || isFirst ? [stableChange] : []),
    ...[...ordering.changes, ...retriedChanges].map(withFollowerImages),
    ...comparison.deletions.deleted.map(
      (deletedRef): ApplicationChange => ({ ref: deletedRef, action: 'delete', when: 'last' }),
    ),
  ];
  const { migrations } = comparison;
  const hasNewJobs =
    !hasSameReleaseDigest(desiredRelease, record?.digest) && migrations.some(({ isHook }) => isHook !== true);
  const earlierMigrations = spec.command === 'rollback' ? (record?.migrations ?? []) : [];
  return {
    plan: {
      ...{ via, digest, changes, migrations, copies: ordering.copies },
      ...(undoes !== undefined && { undoes }),
      ...(helm !== undefined && { helm }),
      ...(isFirst && { isFirst }),
      ...(hasNewConfig && !hasNewVersion && { restartsStable: true }),
    },
    items: comparison.items,
    main: undoes === undefined ? (main?.next ?? null) : null,
    hasChanges:
      desiredRelease.isDue === true ||
      isRetry ||
      hasNewJobs ||
      changes.some((change) => change !== stableChange || via !== 'followers'),
    warnings: [
      ...(desiredRelease.warnings ?? []),
      ...comparison.deletions.warnings,
      ...checkHooksReplacingStableConfig(planning, migrations),
      ...(earlierMigrations.length === 0
        ? []
        : [
            buildRollbackIncompleteFinding(
              `undo the migration ${earlierMigrations.join(', ')}`,
              'Check that the earlier version works with the new schema',
            ),
          ]),
    ],
    permissions: comparison.permissions,
  };
};

/** Plans the changes to the application's objects. Returns null for an ordinary rollback that affects only stable. */
export const planApplication = async (
  planning: PlanningContext,
  routeKinds: readonly ResourceKind[],
): Promise<ResultOrFindings<ApplicationPlan | null>> => {
  const desiredResult = await loadDesiredRelease(planning);
  if (!desiredResult.ok) return desiredResult;
  if (desiredResult.value === null) return ok(null);
  const comparison = await compareWithCluster(planning, desiredResult.value);
  if (!comparison.ok) return comparison;
  const applicationPlan = assembleApplicationPlan(planning, desiredResult.value, comparison.value, routeKinds);
  const { changes, migrations, copies } = applicationPlan.plan;
  if (changes.length <= MAX_APPLICATION_CHANGES && Math.max(migrations.length, copies.length) <= 200)
    return ok(applicationPlan);
  const message = `The release changes ${changes.length} objects and has ${migrations.length} hooks. The limits are 2,000 and 200`;
  return problem([
    createFinding('application-too-large', desiredResult.value.via, message, 'Release a part of it in a separate step'),
  ]);
};

/**
 * Adapts the plan for a release with nothing for a canary to test. Helm then runs its own hooks, unless one of them may
 * hold data.
 */
export const toPlanWithoutCanary = (plan: PlannedApplication, deployment: string): PlannedApplication => {
  const runsHooks = plan.helm?.guardsHooks === true;
  const migrations = plan.migrations.filter(({ isHook }) => runsHooks || isHook !== true);
  const isStableDeploymentChange = ({ ref }: ApplicationChange): boolean =>
    ref.kind === 'Deployment' && ref.name === deployment;
  const adoptsObjects = plan.changes.some(({ action, when }) => action === 'update' && when === 'before');
  const writesBeforeUpgrade = plan.via !== 'helm' || migrations.length > 0 || adoptsObjects;
  const changes = plan.changes
    .filter((change) => plan.via !== 'followers' || !isStableDeploymentChange(change))
    .map(
      (change): ApplicationChange =>
        change.when === 'canary' || (change.when === 'before' && !writesBeforeUpgrade)
          ? { ...change, when: 'after' }
          : change,
    );
  // Stable is updated last, so that its new pods do not start with the old config.
  const orderedChanges = [
    ...changes.filter((change) => !isStableDeploymentChange(change)),
    ...changes.filter(isStableDeploymentChange),
  ];
  const directPlan = {
    ...plan,
    migrations,
    changes: orderedChanges,
    copies: migrations.length === 0 ? [] : plan.copies,
  };
  if (writesBeforeUpgrade || plan.helm === undefined) return directPlan;
  // Only Helm writes objects in this case, so it may generate the random values itself.
  const { hasGenerated: _hasGenerated, ...helm } = plan.helm;
  return { ...directPlan, helm };
};
