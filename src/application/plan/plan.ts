// Plans the release of a whole application, without writing anything to the cluster.
import { type Finding, finding, hasErrors } from '../../findings/finding.ts';
import { configNamesOf, isSameConfig } from '../../kube/objects/config-names.ts';
import {
  DEPLOYMENT,
  type KubeObject,
  type ObjectRef,
  objectRef,
  type Permission,
  type ResourceKind,
  refKey,
} from '../../kube/objects/objects.ts';
import { mergePermissions } from '../../kube/objects/rbac.ts';
import { checkRbac } from '../../preflight/rbac.ts';
import { type Change, type Migration, MOST_CHANGES, type PlannedApplication } from '../../rollout/model/application.ts';
import { countOf, fieldsOf } from '../../util/shape.ts';
import { ok, problem } from '../../util/units.ts';
import { createRequest } from '../objects/apply.ts';
import { recordOf, templateDigest } from '../objects/record.ts';
import { imagesOf, isJob, podSpecIn, rollsPods } from '../objects/workloads.ts';
import { isSameRelease, type Loaded, type SourceMigration } from '../source.ts';
import { checkConflicts, planHelmDeletions } from './chart.ts';
import {
  dryRunItems,
  type Item,
  type Locate,
  locator,
  permissionOn,
  placed,
  readItems,
  refusal,
  unknownKind,
} from './compare.ts';
import { checkNamespaces } from './namespaces.ts';
import { orderChanges } from './order.ts';
import { listPlanPermissions } from './permissions.ts';
import type { Planning, Wanted } from './planning.ts';
import { type Deletions, planPruning } from './prune.ts';
import { notUndone, wantedOf } from './wanted.ts';

export interface ApplicationPlan {
  readonly plan: PlannedApplication;
  /** Every object of the release, whether or not it changes. */
  readonly items: readonly Item[];
  /**
   * The Deployment that gets the canary, as it will be after the release. Null if the new version comes from `image` or
   * from the previous ReplicaSet.
   */
  readonly main: KubeObject | null;
  /** False if the cluster already matches the release, so there is nothing to do. */
  readonly isDue: boolean;
  readonly warnings: readonly Finding[];
  readonly permissions: readonly Permission[];
}

const buildStableDeploymentRef = ({ namespace, spec }: Planning): ObjectRef =>
  objectRef(DEPLOYMENT, namespace, spec.deployment);

const checkReleaseContainsDeployment = (
  planning: Planning,
  { via, undoes, rendered }: Wanted,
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
    finding(
      'application-deployment-missing',
      'deployment',
      message,
      'Set `deployment` to the one that gets the canary',
    ),
  ];
};

const toPlannedMigration = (
  { application, namespace, rolloutId }: Planning,
  { digest }: Wanted,
  ref: ObjectRef,
  source: SourceMigration,
  index: number,
): Migration => {
  const { object, origin, when, replaces, deleteOn } = source;
  const helm = application.helm(namespace);
  const ttl = isJob(ref) ? countOf(fieldsOf(object['spec'])['ttlSecondsAfterFinished']) : null;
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
const buildMigrationDryRun = (ref: ObjectRef, { object }: SourceMigration): Item => {
  const dryRunRef = { ...ref, name: `${ref.name.slice(0, 40).replace(/[-.]+$/, '')}-dry-run` };
  return {
    ref,
    live: null,
    desired: object,
    next: object,
    request: isJob(ref) ? createRequest(dryRunRef, placed(object, dryRunRef)) : null,
  };
};

interface ClusterComparison {
  readonly items: readonly Item[];
  readonly deletions: Deletions;
  readonly migrations: readonly Migration[];
  readonly permissions: readonly Permission[];
}

const planObjectDeletions = async (
  planning: Planning,
  desiredRelease: Wanted,
  locate: Locate,
  releasedRefs: readonly ObjectRef[],
): Promise<Loaded<Deletions>> =>
  desiredRelease.via === 'apply' && desiredRelease.undoes === undefined
    ? planPruning(planning, releasedRefs)
    : ok(await planHelmDeletions(planning, desiredRelease, locate));

const compareWithCluster = async (planning: Planning, desiredRelease: Wanted): Promise<Loaded<ClusterComparison>> => {
  const { application, namespace, signal, stable } = planning;
  const releaseObjects = [...desiredRelease.objects, ...desiredRelease.migrations.map(({ object }) => object)];
  const locate = await locator(planning, [...releaseObjects, ...(desiredRelease.installed ?? [])]);
  if (!locate.ok) return locate;
  const unknownKindFindings = releaseObjects.filter((object) => locate.value(object) === null).map(unknownKind);
  const refs = releaseObjects.flatMap((object) => locate.value(object) ?? []);
  const findings = [
    ...unknownKindFindings,
    ...checkReleaseContainsDeployment(planning, desiredRelease, refs),
    ...checkNamespaces(planning, desiredRelease, locate.value),
  ];
  if (findings.length > 0) return problem(findings);
  const resolveObjectRef = (object: KubeObject): ObjectRef =>
    locate.value(object) ?? buildStableDeploymentRef(planning);
  // If an object is listed twice, the last definition wins.
  const objectsByKey = new Map(
    desiredRelease.objects.map((object) => [
      refKey(resolveObjectRef(object)),
      { ref: resolveObjectRef(object), object },
    ]),
  );
  const readResult = await readItems(planning, desiredRelease, [...objectsByKey.values()]);
  const migrations = desiredRelease.migrations.map((migration, index) =>
    toPlannedMigration(planning, desiredRelease, resolveObjectRef(migration.object), migration, index),
  );
  const deletions = await planObjectDeletions(planning, desiredRelease, locate.value, refs);
  const permissionsForUnreadable = readResult.problems
    .filter(({ answer }) => answer.kind === 'forbidden')
    .map(({ ref }) => permissionOn(ref, ['get', 'create', 'patch']));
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
  const rbacFindings = await checkRbac(application.cluster, permissions, namespace, signal);
  const readErrors = readResult.problems.filter(
    ({ ref, answer }) => !hasErrors(rbacFindings) || ref.namespace === '' || answer.kind !== 'forbidden',
  );
  const errors = [
    ...rbacFindings,
    ...readErrors.map(({ ref, answer }) => refusal(planning, ref, answer)),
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
  const dryRun = await dryRunItems(planning, [...readResult.items, ...jobs], { isLenient, mayBeMissing });
  if (dryRun.findings.length > 0) return problem(dryRun.findings);
  const conflicts = await checkConflicts(planning, desiredRelease, readResult.items);
  if (conflicts.length > 0) return problem(conflicts);
  return ok({
    items: dryRun.items.slice(0, readResult.items.length),
    deletions: deletions.value,
    migrations,
    permissions,
  });
};

const checkHooksReplacingStableConfig = ({ stable }: Planning, migrations: readonly Migration[]): readonly Finding[] =>
  migrations
    .filter(
      ({ ref, when, replaces }) =>
        when === 'before' && replaces && configNamesOf(podSpecIn(stable)).some((config) => isSameConfig(config, ref)),
    )
    .map(({ ref }) =>
      finding(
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
const hasNewPodVersion = (planning: Planning, desiredRelease: Wanted, main: Item | undefined): boolean => {
  if (desiredRelease.undoes === undefined)
    return main === undefined
      ? desiredRelease.via === 'followers'
      : templateDigest(main.live) !== templateDigest(main.next);
  const isStableDeploymentChange = ({ ref }: Pick<Change, 'ref'>): boolean =>
    refKey(ref) === refKey(buildStableDeploymentRef(planning));
  return (
    recordOf(planning.stable)?.changes.some(
      (change) => isStableDeploymentChange(change) && change.when === 'canary',
    ) === true
  );
};

const assembleApplicationPlan = (
  planning: Planning,
  desiredRelease: Wanted,
  comparison: ClusterComparison,
  routeKinds: readonly ResourceKind[],
): ApplicationPlan => {
  const { stable, namespace, rolloutId, spec } = planning;
  const { via, digest, undoes, helm } = desiredRelease;
  const record = recordOf(stable);
  // If the last release ended before its workloads were ready, they are awaited again, even if this release changes
  // nothing.
  const isRetry = record !== null && record.isComplete !== true && spec.command !== 'rollback';
  const ref = buildStableDeploymentRef(planning);
  const main = comparison.items.find((item) => refKey(item.ref) === refKey(ref));
  const otherItems = comparison.items.filter((item) => item !== main);
  const configReaders = via === 'helm' ? [] : desiredRelease.migrations.map(({ object }) => object);
  const ordering = orderChanges({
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
    .filter((item) => isRetry && item.request === null && rollsPods(item.ref))
    .filter((item) => !ordering.changes.some((change) => change.ref === item.ref && change.when === 'before'))
    .map((item): Change => ({ ref: item.ref, action: 'update', when: 'after' }));
  const withFollowerImages = (change: Change): Change =>
    via === 'followers'
      ? { ...change, images: imagesOf(otherItems.find((item) => item.ref === change.ref)?.next ?? null) }
      : change;
  const isFirst = via !== 'followers' && (stable === null || (record?.isFirst === true && record.isComplete !== true));
  const [hasNewVersion, hasNewConfig] = [
    hasNewPodVersion(planning, desiredRelease, main),
    ordering.changes.some(({ when }) => when === 'canary'),
  ];
  const stableChange: Change = {
    ref,
    action: stable === null ? 'create' : 'update',
    when: hasNewVersion || hasNewConfig ? 'canary' : 'after',
  };
  const changes = [
    ...(stableChange.when === 'canary' || main?.request != null || isFirst ? [stableChange] : []),
    ...[...ordering.changes, ...retriedChanges].map(withFollowerImages),
    ...comparison.deletions.deleted.map((deletedRef): Change => ({ ref: deletedRef, action: 'delete', when: 'last' })),
  ];
  const { migrations } = comparison;
  const hasNewJobs = !isSameRelease(desiredRelease, record?.digest) && migrations.some(({ isHook }) => isHook !== true);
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
    isDue:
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
            notUndone(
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
  planning: Planning,
  routeKinds: readonly ResourceKind[],
): Promise<Loaded<ApplicationPlan | null>> => {
  const desiredResult = await wantedOf(planning);
  if (!desiredResult.ok) return desiredResult;
  if (desiredResult.value === null) return ok(null);
  const comparison = await compareWithCluster(planning, desiredResult.value);
  if (!comparison.ok) return comparison;
  const applicationPlan = assembleApplicationPlan(planning, desiredResult.value, comparison.value, routeKinds);
  const { changes, migrations, copies } = applicationPlan.plan;
  if (changes.length <= MOST_CHANGES && Math.max(migrations.length, copies.length) <= 200) return ok(applicationPlan);
  const message = `The release changes ${changes.length} objects and has ${migrations.length} hooks. The limits are 2,000 and 200`;
  return problem([
    finding('application-too-large', desiredResult.value.via, message, 'Release a part of it in a separate step'),
  ]);
};

/**
 * Adapts the plan for a release with nothing for a canary to test. Helm then runs its own hooks, unless one of them may
 * hold data.
 */
export const withoutCanary = (plan: PlannedApplication, deployment: string): PlannedApplication => {
  const runsHooks = plan.helm?.guardsHooks === true;
  const migrations = plan.migrations.filter(({ isHook }) => runsHooks || isHook !== true);
  const isStableDeploymentChange = ({ ref }: Change): boolean => ref.kind === 'Deployment' && ref.name === deployment;
  const adoptsObjects = plan.changes.some(({ action, when }) => action === 'update' && when === 'before');
  const writesBeforeUpgrade = plan.via !== 'helm' || migrations.length > 0 || adoptsObjects;
  const changes = plan.changes
    .filter((change) => plan.via !== 'followers' || !isStableDeploymentChange(change))
    .map(
      (change): Change =>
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
