// Plans a release of several objects, such as a Helm chart or a folder of manifests, without writing anything to the
// cluster.
import { createFinding, type Finding } from '../../findings/finding.ts';
import { isSameConfigMapOrSecret, listReferencedConfigMapsAndSecrets } from '../../kube/objects/config-names.ts';
import { type KubeObject, type Permission, type ResourceKind, toCacheKey } from '../../kube/objects/objects.ts';
import {
  type ApplicationChange,
  MAX_APPLICATION_CHANGES,
  type PlannedApplication,
  type PlannedMigration,
} from '../../model/application.ts';
import { ok, problem } from '../../util/units.ts';
import { computePodTemplateDigest, readReleaseRecord } from '../objects/record.ts';
import { getWorkloadPodSpec, isRollingWorkloadKind, listWorkloadImages } from '../objects/workloads.ts';
import { hasSameReleaseDigest, type ResultOrFindings } from '../source.ts';
import {
  buildStableDeploymentRefForPlanning,
  type ClusterComparison,
  compareReleaseObjectsWithCluster,
} from './cluster-comparison.ts';
import type { PlannedObject } from './compare.ts';
import { loadDesiredRelease } from './desired-release.ts';
import { orderReleaseObjectChanges } from './order.ts';
import type { DesiredRelease, PlanningContext } from './planning.ts';
import { buildRollbackIncompleteFinding } from './rollback.ts';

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

const checkHooksReplacingStableConfig = (
  { stable }: PlanningContext,
  migrations: readonly PlannedMigration[],
): readonly Finding[] =>
  migrations
    .filter(
      ({ ref, when, replaces }) =>
        when === 'before' &&
        replaces &&
        listReferencedConfigMapsAndSecrets(getWorkloadPodSpec(stable)).some((config) =>
          isSameConfigMapOrSecret(config, ref),
        ),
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
  if (desiredRelease.undoes === undefined) {
    if (main === undefined) return desiredRelease.via === 'followers';
    return computePodTemplateDigest(main.live) !== computePodTemplateDigest(main.next);
  }
  const isStableDeploymentChange = ({ ref }: Pick<ApplicationChange, 'ref'>): boolean =>
    toCacheKey(ref) === toCacheKey(buildStableDeploymentRefForPlanning(planning));
  return (
    readReleaseRecord(planning.stable)?.changes.some(
      (change) => isStableDeploymentChange(change) && change.when === 'canary',
    ) === true
  );
};

const buildReleasePlanFromClusterDiff = (
  planning: PlanningContext,
  desiredRelease: DesiredRelease,
  comparison: ClusterComparison,
  routeKinds: readonly ResourceKind[],
): ApplicationPlan => {
  const { stable, namespace, rolloutId, spec } = planning;
  const { via, digest, undoes, helm } = desiredRelease;
  const record = readReleaseRecord(stable);
  // If the last release ended before its workloads were ready, this release waits for them again, even if it changes
  // nothing.
  const isRetry = record !== null && record.isComplete !== true && spec.command !== 'rollback';
  const ref = buildStableDeploymentRefForPlanning(planning);
  const main = comparison.items.find((item) => toCacheKey(item.ref) === toCacheKey(ref));
  const otherItems = comparison.items.filter((item) => item !== main);
  const configReaders = via === 'helm' ? [] : desiredRelease.migrations.map(({ object }) => object);
  const ordering = orderReleaseObjectChanges({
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
  const withFollowerImages = (change: ApplicationChange): ApplicationChange => {
    if (via !== 'followers') return change;
    return { ...change, images: listWorkloadImages(otherItems.find((item) => item.ref === change.ref)?.next ?? null) };
  };

  const isFirst = via !== 'followers' && (stable === null || (record?.isFirst === true && record.isComplete !== true));
  const hasNewVersion = hasNewPodVersion(planning, desiredRelease, main);
  const hasNewConfig = ordering.changes.some(({ when }) => when === 'canary');
  const stableChange: ApplicationChange = {
    ref,
    action: stable === null ? 'create' : 'update',
    when: hasNewVersion || hasNewConfig ? 'canary' : 'after',
  };
  const changes: ApplicationChange[] = [];
  if (stableChange.when === 'canary' || main?.request != null || isFirst) changes.push(stableChange);
  for (const change of [...ordering.changes, ...retriedChanges]) changes.push(withFollowerImages(change));
  for (const deletedRef of comparison.deletions.deleted)
    changes.push({ ref: deletedRef, action: 'delete', when: 'last' });

  const { migrations } = comparison;
  const hasNewJobs =
    !hasSameReleaseDigest(desiredRelease, record?.digest) && migrations.some(({ isHook }) => isHook !== true);
  const warnings = [
    ...(desiredRelease.warnings ?? []),
    ...comparison.deletions.warnings,
    ...checkHooksReplacingStableConfig(planning, migrations),
  ];
  const earlierMigrations = record?.migrations ?? [];
  if (spec.command === 'rollback' && earlierMigrations.length > 0)
    warnings.push(
      buildRollbackIncompleteFinding(
        `undo the migration ${earlierMigrations.join(', ')}`,
        'Check that the earlier version works with the new schema',
      ),
    );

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
    warnings,
    permissions: comparison.permissions,
  };
};

/**
 * Plans the changes to all objects of a Helm chart, of the manifests, or of the `followers` input. Returns null for an
 * ordinary rollback that affects only stable.
 */
export const planMultiObjectRelease = async (
  planning: PlanningContext,
  routeKinds: readonly ResourceKind[],
): Promise<ResultOrFindings<ApplicationPlan | null>> => {
  const desiredResult = await loadDesiredRelease(planning);
  if (!desiredResult.ok) return desiredResult;
  if (desiredResult.value === null) return ok(null);
  const comparison = await compareReleaseObjectsWithCluster(planning, desiredResult.value);
  if (!comparison.ok) return comparison;
  const applicationPlan = buildReleasePlanFromClusterDiff(planning, desiredResult.value, comparison.value, routeKinds);
  const { changes, migrations, copies } = applicationPlan.plan;
  if (changes.length <= MAX_APPLICATION_CHANGES && Math.max(migrations.length, copies.length) <= 200)
    return ok(applicationPlan);
  const message = `The release changes ${changes.length} objects and has ${migrations.length} hooks. The limits are 2,000 and 200`;
  return problem([
    createFinding('application-too-large', desiredResult.value.via, message, 'Release a part of it in a separate step'),
  ]);
};

/**
 * Adapts the plan of a release that has nothing for a canary to test. Helm runs the chart's hooks itself in that case,
 * unless a hook may hold data.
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
  // If the action writes no object before `helm upgrade`, Helm may generate the chart's random values itself. The
  // values that were generated during planning need not be reused.
  const { hasGenerated: _hasGenerated, ...helm } = plan.helm;
  return { ...directPlan, helm };
};
