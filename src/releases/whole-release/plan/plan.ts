// Plans a release of several objects, such as a Helm chart or a folder of manifests, without writing anything to the
// cluster.

import { createFinding, type Finding, type ReportFinding, reportTo } from '../../../base/findings/finding.ts';
import { isSameConfig } from '../../../base/kube/config-names.ts';
import { recordFieldOwners } from '../../../base/kube/field-owners.ts';
import { toRefKey } from '../../../base/kube/identity.ts';
import type { ResourceKind } from '../../../base/kube/refs.ts';
import { isRollingWorkloadKind, listWorkloadImages } from '../../../base/kube/workloads.ts';
import { endsAtVerdict } from '../../../base/model/until-verdict.ts';
import {
  MAX_MIGRATIONS_OR_COPIES,
  MAX_OBJECT_CHANGES,
  type ObjectChange,
  type PlannedWholeRelease,
} from '../../../base/model/whole-release.ts';
import { ok, problem } from '../../../base/util/units.ts';
import { KUBECTL_APPLY_MANAGER, listApplyManagers } from '../objects/managed-fields.ts';
import { isFirstReleaseDue, listRollbackRecordNames, readRecordToUndo, readReleaseRecord } from '../objects/record.ts';
import { isHookProtectedFromDeletion } from '../objects/retention.ts';
import { hasSameReleaseDigest, type ResultOrFindings } from '../source/manifests.ts';
import { checkFieldsOfOtherApplyManagers } from './apply-managers.ts';
import { checkAutoscaledReplicas } from './autoscaled.ts';
import { listAdoptedObjects } from './chart.ts';
import { type ClusterComparison, compareReleaseObjectsWithCluster } from './cluster-comparison.ts';
import { checkWritesKeepData, listClaimsLostByWrite } from './data-loss.ts';
import { loadDesiredRelease } from './desired-release.ts';
import { checkHooksReplacingStableConfig, checkJobSchedule, withTestedHooksDeferred } from './jobs.ts';
import { planMovingTags } from './moving-tags.ts';
import { findNamedDeployments, isRolledBackWithStable, planCanary } from './named-deployments.ts';
import { orderReleaseObjectChanges, type ReleaseOrder } from './order.ts';
import { findAffectedOtherDeployments, type OtherDeployments } from './other-deployments.ts';
import type { DesiredRelease, PlanningContext } from './planning.ts';
import { checkLatePrerequisites, listExtensions } from './prerequisites.ts';
import type { NamedDeployment, PlannedCanary, WholeReleasePlan } from './release-plan.ts';
import { checkRenderedSecrets } from './rendered-secrets.ts';
import { aboutSkippedAction } from './rollback.ts';
import { planTrafficCheck } from './traffic-paths.ts';

interface PlannedChanges extends ReleaseOrder, Pick<WholeReleasePlan, 'namedDeployments' | 'canaries'> {}

const isFirstRelease = ({ stable }: PlanningContext, { via }: DesiredRelease): boolean =>
  via !== 'followers' && isFirstReleaseDue(stable);

/**
 * True if the last release ended before its workloads were ready. This one then waits for them, even if none changes.
 */
const isRetryOfIncompleteRelease = ({ stable, spec }: PlanningContext): boolean => {
  const record = readReleaseRecord(stable);
  if (spec.command === 'rollback' && record?.openRollback !== undefined) return true;
  return record !== null && record.isComplete !== true;
};

const planChanges = (
  planning: PlanningContext,
  desiredRelease: DesiredRelease,
  { items, deletions, configHooks, permissivePolicies }: ClusterComparison,
  routeKinds: readonly ResourceKind[],
): PlannedChanges => {
  const { via } = desiredRelease;
  const isFirst = isFirstRelease(planning, desiredRelease);
  const namedDeployments = findNamedDeployments(planning, items);
  // A service that joins an existing application is ordered like any other new workload. It is still new if an attempt
  // that was rolled back has created it.
  const { isLeftOver = () => false } = desiredRelease;
  const isReleased = ({ ref, live }: NamedDeployment): boolean =>
    live !== null && (ref.name === planning.stable?.metadata.name || !isLeftOver(live));
  const apps = planning.stable === null ? namedDeployments : namedDeployments.filter(isReleased);
  const otherItems = items.filter((item) => !apps.some((app) => app.plannedObject === item));
  const order = orderReleaseObjectChanges({
    namespace: planning.namespace,
    rolloutId: planning.rolloutId,
    items: otherItems,
    configHooks: isFirst ? [] : configHooks,
    permissivePolicies,
    stablesAfterRelease: [
      ...apps.flatMap(({ plannedObject, live }) => plannedObject?.afterRelease ?? live ?? []),
      ...otherItems
        .filter(({ live }) => isRolledBackWithStable(planning, live))
        .map(({ afterRelease }) => afterRelease),
    ],
    liveStables: apps.flatMap(({ live }) => live ?? []),
    namedDeployments: namedDeployments.flatMap(({ plannedObject }) => plannedObject ?? []),
    isLeftOver,
    migrations: desiredRelease.migrations
      .filter(({ when }) => via !== 'helm' && when === 'before')
      .map(({ object }) => object),
    routeKinds,
  });
  const canaries = isFirst
    ? []
    : apps.flatMap((app) => planCanary(planning, desiredRelease, app, order.changedConfig) ?? []);

  const changes: ObjectChange[] = [];
  for (const { ref, live, plannedObject: item } of apps) {
    const action = live === null ? 'create' : 'update';
    if (canaries.some((canary) => canary.ref === ref)) changes.push({ ref, action, when: 'canary' });
    else if (item?.request != null || isFirst) changes.push({ ref, action, when: 'after' });
  }
  const retriedChanges = otherItems
    .filter((item) => isRetryOfIncompleteRelease(planning) && item.request === null && isRollingWorkloadKind(item.ref))
    .filter((item) => !order.changes.some((change) => change.ref === item.ref && change.when === 'before'))
    .map(({ ref }): ObjectChange => ({ ref, action: 'update', when: 'after' }));
  for (const change of [...order.changes, ...retriedChanges]) {
    const next = otherItems.find((item) => item.ref === change.ref)?.afterRelease ?? null;
    changes.push(via === 'followers' ? { ...change, images: listWorkloadImages(next) } : change);
  }
  for (const ref of deletions.deleted) changes.push({ ref, action: 'delete', when: 'last' });
  return { ...order, changes, namedDeployments, canaries };
};

const checkRollbackKeepsMigrations = ({ spec, stable }: PlanningContext, report: ReportFinding): void => {
  const migrations = readRecordToUndo(stable)?.migrations ?? [];
  if (spec.command !== 'rollback' || migrations.length === 0) return;
  const advice = 'Check that the earlier version works with the new schema';
  report('rollback-incomplete', { ...aboutSkippedAction(`undo the migration ${migrations.join(', ')}`), advice });
};

type HelmPlan = NonNullable<PlannedWholeRelease['helm']>;

const withDataProtection = (helm: HelmPlan, { deletions, persistentHooks }: ClusterComparison): HelmPlan => {
  const { keptObjects = [] } = deletions;
  // `helm uninstall` leaves a chart's hooks, and the next install would delete them to create them again.
  const replacesHookWithData =
    helm.revision === 0 && persistentHooks.some(({ live }) => live !== null && isHookProtectedFromDeletion(live));
  return {
    ...helm,
    ...(keptObjects.length > 0 && { keptObjects }),
    ...(replacesHookWithData && { hasHookWithData: true }),
  };
};

const NO_OTHER_DEPLOYMENTS: OtherDeployments = { untested: [], untestedServices: [], staleReaders: [] };

const buildReleasePlanFromClusterDiff = (
  planning: PlanningContext,
  desiredRelease: DesiredRelease,
  comparison: ClusterComparison,
  routeKinds: readonly ResourceKind[],
  report: ReportFinding,
): Omit<WholeReleasePlan, 'warnings'> => {
  const { stable, spec } = planning;
  const { via, digest, undoneDigest, haltMessage, helm } = desiredRelease;
  const { items, deletions, permissions, autoscaledWorkloads, configHooks } = comparison;
  const { changes, changedConfig, configCopies, namedDeployments, canaries } = planChanges(
    planning,
    desiredRelease,
    comparison,
    routeKinds,
  );
  const isFirst = isFirstRelease(planning, desiredRelease);
  const migrations = withTestedHooksDeferred(comparison.migrations, configCopies);

  const stables = namedDeployments.map(({ live }) => live);
  checkHooksReplacingStableConfig(stables, configHooks, migrations, report);
  for (const workload of autoscaledWorkloads) checkAutoscaledReplicas(desiredRelease, workload, report);
  if (via === 'apply' && undoneDigest === undefined && !endsAtVerdict(spec))
    checkFieldsOfOtherApplyManagers(items, report);
  if (via === 'apply' && undoneDigest === undefined) checkRenderedSecrets(items, report);
  checkRollbackKeepsMigrations(planning, report);
  const others =
    via === 'followers' || isFirst
      ? NO_OTHER_DEPLOYMENTS
      : findAffectedOtherDeployments(planning, { items, changes, changedConfig }, report);

  const newDeployments = namedDeployments
    .filter(
      ({ live, plannedObject }) =>
        plannedObject !== undefined &&
        (live === null || changes.some(({ ref, when }) => ref === plannedObject.ref && when === 'before')),
    )
    .map(({ ref }) => ref.name);
  const extendedObjects = listExtensions(items, changes);
  const adoptedObjects = listAdoptedObjects(planning, desiredRelease, items);
  // A release only starts if `allow` names each of these deletions.
  const allowedDeletions = [...(deletions.allowedDeletions ?? []), ...items.flatMap(listClaimsLostByWrite)];
  const { keptConfig = [] } = deletions;
  const staleRollbackRecords = [...new Set(namedDeployments.flatMap(({ live }) => listRollbackRecordNames(live)))];
  const record = readReleaseRecord(stable);
  const changesNoObject =
    items.every(({ request }) => request === null) && deletions.deleted.length + canaries.length === 0;
  const completesRelease = spec.command !== 'rollback' && isRetryOfIncompleteRelease(planning);
  const runsOnlyJobs = via === 'apply' && undoneDigest === undefined && !isFirst && changesNoObject;
  const isKubectlServerSide =
    via === 'apply' && stable !== null && listApplyManagers(stable).includes(KUBECTL_APPLY_MANAGER);
  const plan: PlannedWholeRelease = {
    via,
    digest,
    changes,
    migrations,
    configCopies,
    ...(undoneDigest !== undefined && { undoneDigest }),
    ...(helm !== undefined && { helm: withDataProtection(helm, comparison) }),
    ...(isFirst && { isFirst }),
    ...(endsAtVerdict(spec) && { isDeployedByOtherTool: true }),
    ...(runsOnlyJobs && { runsOnlyJobs }),
    ...(via === 'helm' && changesNoObject && completesRelease && { isRetry: true }),
    fieldOwners: recordFieldOwners([
      ...configHooks,
      ...comparison.persistentHooks,
      ...items.filter(({ request }) => request !== null),
    ]),
    ...(isKubectlServerSide && { isKubectlServerSide }),
    ...(keptConfig.length > 0 && { keptConfig }),
    ...(extendedObjects.length > 0 && { extendedObjects }),
    ...(allowedDeletions.length > 0 && { allowedDeletions }),
    ...(adoptedObjects.length > 0 && { adoptedObjects }),
    ...(autoscaledWorkloads.length > 0 && { autoscaledWorkloads: autoscaledWorkloads.map(({ ref }) => ref) }),
    ...(spec.groupDeployments !== undefined && { group: spec.groupDeployments }),
    ...(staleRollbackRecords.length > 0 && { staleRollbackRecords }),
    ...(haltMessage !== undefined && { haltMessage }),
    ...(others.untested.length > 0 && spec.command !== 'rollback' && { untested: others.untested }),
    ...(others.untestedServices.length > 0 && { untestedServices: others.untestedServices }),
    ...(newDeployments.length > 0 && { newDeployments }),
    ...(others.staleReaders.length > 0 && { staleReaders: others.staleReaders }),
  };
  // Another tool's deploy leaves no record, so its Jobs would look new in every run.
  const hasNewJobs =
    !endsAtVerdict(spec) &&
    !hasSameReleaseDigest(desiredRelease, record?.jobsDigest ?? record?.digest) &&
    migrations.some(({ isHook }) => isHook !== true);
  const hasChangedObjects = changes.some(({ when }) => via !== 'followers' || when !== 'canary');
  const hasChanges = desiredRelease.mustRun === true || completesRelease || hasNewJobs || hasChangedObjects;
  checkJobSchedule(desiredRelease, plan, report);
  const hooksByKey = new Map([...comparison.persistentHooks, ...configHooks].map((hook) => [toRefKey(hook.ref), hook]));
  return { plan, items, hooks: [...hooksByKey.values()], namedDeployments, canaries, hasChanges, permissions };
};

/**
 * Plans the changes to all objects of a Helm chart, of the manifests, or of the `followers` input. Returns null for an
 * ordinary rollback that affects only stable.
 */
export const planMultiObjectRelease = async (
  planning: PlanningContext,
  routeKinds: readonly ResourceKind[],
): Promise<ResultOrFindings<WholeReleasePlan | null>> => {
  const warnings: Finding[] = [];
  const report = reportTo(warnings);
  const desiredResult = await loadDesiredRelease(planning, report);
  if (!desiredResult.ok) return desiredResult;
  if (desiredResult.value === null) return ok(null);
  const comparison = await compareReleaseObjectsWithCluster(planning, desiredResult.value, report);
  if (!comparison.ok) return comparison;
  const planned = buildReleasePlanFromClusterDiff(planning, desiredResult.value, comparison.value, routeKinds, report);
  const { via, changes, migrations, configCopies } = planned.plan;
  for (const [count, limit, noun] of [
    [changes.length, MAX_OBJECT_CHANGES, 'changed objects'],
    [migrations.length, MAX_MIGRATIONS_OR_COPIES, 'hooks and migrations'],
    [configCopies.length, MAX_MIGRATIONS_OR_COPIES, 'changed ConfigMaps and Secrets that its canaries read'],
  ] as const) {
    if (count <= limit) continue;
    const message = `The release has ${count} ${noun}. The limit is ${limit}`;
    const advice = 'Release a part of it separately';
    return problem([createFinding('application-too-large', { where: via, message, advice })]);
  }
  await checkWritesKeepData(planning, desiredResult.value, planned.items, report);
  const movingTags = await planMovingTags(planning, planned, report);
  checkLatePrerequisites(planned, report);
  const traffic = await planTrafficCheck(planning, planned, report);
  if (!traffic.ok) return traffic;
  return ok({ ...planned, plan: { ...planned.plan, ...movingTags, ...traffic.value }, warnings });
};

/**
 * Adapts the plan of a release that runs no canary. Helm runs the chart's hooks itself in that case, unless a hook may
 * hold data. `skippedCanaries` are the Deployments whose pods change all the same.
 */
export const toPlanWithoutCanary = (
  plan: PlannedWholeRelease,
  deployments: readonly string[],
  skippedCanaries: readonly PlannedCanary[] = [],
): PlannedWholeRelease => {
  const runsHooks = plan.helm?.hasHookWithData === true || plan.helm?.rollbackTo !== undefined;
  const migrations = plan.migrations.filter(({ isHook }) => runsHooks || isHook !== true);
  const isStableDeploymentChange = ({ ref }: ObjectChange): boolean =>
    ref.kind === 'Deployment' && deployments.includes(ref.name);
  const adoptsObjects = plan.changes.some(({ action, when }) => action === 'update' && when === 'before');
  const writesBeforeUpgrade = plan.via !== 'helm' || migrations.length > 0 || adoptsObjects;
  // With `--no-hooks`, only the promotion of its copy writes a hook that stable reads before stable is updated.
  const isWrittenFromCopy = ({ ref }: ObjectChange): boolean =>
    migrations.some(({ isHook }) => isHook) && plan.configCopies.some((copy) => copy.isHook && isSameConfig(copy, ref));
  const restarts = skippedCanaries
    .filter(({ restartsStable }) => restartsStable)
    .map(({ ref }): ObjectChange => ({ ref, action: 'restart', when: 'after' }));
  const changes = [...plan.changes, ...restarts]
    .filter((change) => plan.via !== 'followers' || skippedCanaries.length > 0 || !isStableDeploymentChange(change))
    .map(
      (change): ObjectChange =>
        (change.when === 'canary' && !isWrittenFromCopy(change)) || (change.when === 'before' && !writesBeforeUpgrade)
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
    configCopies: migrations.length === 0 ? [] : plan.configCopies,
    extendedObjects:
      plan.extendedObjects?.filter(({ kind }) => migrations.length > 0 || kind === 'CustomResourceDefinition') ?? [],
  };
  if (writesBeforeUpgrade || skippedCanaries.length > 0 || plan.helm === undefined) return directPlan;
  // If the action writes no object before `helm upgrade`, Helm may generate the chart's random values itself. The
  // values that were generated during planning need not be reused.
  const { generatesValues: _hasGenerated, ...helm } = plan.helm;
  return { ...directPlan, helm };
};
