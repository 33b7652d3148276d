// Determines the desired objects of a Helm release, from the rendered chart or, for `command: rollback`, from an
// earlier revision.
import { createFinding, type Finding, type ReportFinding } from '../../../base/findings/finding.ts';
import { toRefKey } from '../../../base/kube/identity.ts';
import { getObjectAnnotation, type KubeObject, SECRET } from '../../../base/kube/objects.ts';
import { createObjectRef, type ObjectRef } from '../../../base/kube/refs.ts';
import type { GeneratedDocument } from '../../../base/model/whole-release.ts';
import { mapConcurrently } from '../../../base/util/concurrency.ts';
import { toCanonicalJson } from '../../../base/util/shape.ts';
import { ok, problem } from '../../../base/util/units.ts';
import type { HelmClient } from '../helm/client.ts';
import { ROLLBACK_ON_FAILURE_FLAGS } from '../helm/command.ts';
import { type ApplyCandidate, buildFieldConflictFinding, findApplyConflicts } from '../helm/conflicts.ts';
import { readFailedUpgradeObjects, withoutFailedUpgradeFields } from '../helm/failed-upgrades.ts';
import { parseRenderedDocument, withLiveSecretValues } from '../helm/generated.ts';
import { findReplacedRevision, type HelmRevision, hasOriginOfAny, isRevisionPending } from '../helm/history.ts';
import { selectRemainingFieldConflicts } from '../helm/ownership.ts';
import { formatUnblockReleaseAdvice } from '../helm/recover.ts';
import type { HelmRelease } from '../helm/release.ts';
import { CREATED_BY_ANNOTATION } from '../objects/apply.ts';
import { simulateHelmUpgrade } from '../objects/merge.ts';
import { parseReleaseRecord } from '../objects/record.ts';
import { hasKeepResourcePolicy, isHookRetainedOnRollback } from '../objects/retention.ts';
import { listConfigHooks, type ResultOrFindings, withHooksAsMigrations } from '../source/manifests.ts';
import { isSameKubeObject, type ObjectLocator, type PlannedObject, withNameAndNamespace } from './compare.ts';
import { checkUpgradeKeepsData } from './data-loss.ts';
import { type HelmRollbackSource, loadHelmRollback } from './helm-rollback.ts';
import { listChartHookJobs } from './jobs.ts';
import type { DesiredRelease, PlanningContext } from './planning.ts';
import type { Deletions } from './prune.ts';
import { planRollbackDeletions } from './rollback.ts';

export const buildPendingRevisionFinding = (
  { command: { releaseName, storageKind } }: HelmClient,
  namespace: string,
  { number, status }: HelmRevision,
): Finding =>
  createFinding('helm-release-pending', {
    where: 'helm',
    message: `Revision ${number} of the Helm release ${releaseName} is in ${status}`,
    advice: `Wait for the other operation. ${formatUnblockReleaseAdvice({ namespace, releaseName, revision: number }, storageKind)}`,
  });

type RenderedSource = Omit<HelmRollbackSource, 'rollback'> & Partial<HelmRollbackSource>;

/** True if a release that was rolled back created the object, and the deployed revision does not contain it. */
const isLeftOverFromRollback = (namespace: string, installed: readonly KubeObject[], live: KubeObject): boolean =>
  getObjectAnnotation(live, CREATED_BY_ANNOTATION) !== undefined &&
  !installed.some((object) => isSameKubeObject(namespace, object, live));

/**
 * Renders the chart for planning. If a rolled-back release left a Secret behind, its generated values are reused,
 * because that release may have initialised a database with the generated password.
 */
const renderChartForPlan = async (
  { wholeRelease, namespace, signal }: PlanningContext,
  helm: HelmClient,
  isInstall: boolean,
  installed: readonly KubeObject[],
  report: ReportFinding,
): Promise<ResultOrFindings<RenderedSource>> => {
  const source = await wholeRelease.renderForPlan(helm, namespace, isInstall);
  if (!source.ok || source.value.chart === undefined) return source;
  const documents = await mapConcurrently(
    source.value.chart.generated,
    async (document): Promise<GeneratedDocument> => {
      const secret = document.keys.length === 0 ? null : await parseRenderedDocument(wholeRelease.tools, document.text);
      if (secret === null || !document.id.startsWith('object/')) return document;
      const ref = createObjectRef(SECRET, secret.metadata.namespace || namespace, secret.metadata.name);
      const live = await wholeRelease.cluster.read(ref, signal);
      if (live.kind !== 'ok' || !isLeftOverFromRollback(namespace, installed, live.value)) return document;
      const message = `Secret ${ref.name} keeps the values that an earlier attempt generated for ${document.keys.join(', ')}. The next upgrade will generate new ones`;
      report('helm-generated-value', { where: 'helm', message, advice: 'Make the chart keep them with `lookup`' });
      return withLiveSecretValues(document, secret, live.value);
    },
  );
  const pinnedSource = await wholeRelease.useGenerated(documents);
  if (!pinnedSource.ok || pinnedSource.value.chart === undefined) return pinnedSource;
  return ok({ ...pinnedSource.value, renderedRelease: pinnedSource.value.chart.release });
};

/**
 * Serialises a Helm release's manifests, hooks and values, to detect whether an upgrade changes anything. The values
 * are included because Helm stores them, and a later `--reuse-values` may need one that no template reads yet.
 */
const serializeReleaseContent = (release: HelmRelease | undefined): string =>
  toCanonicalJson([release?.manifest, release?.hooks.map(({ manifest }) => manifest), release?.config]);

const wasUpgradedSinceRecord = ({ stable }: PlanningContext, history: readonly HelmRevision[]): boolean => {
  const { revisions, helmAttempts = [] } = parseReleaseRecord(stable) ?? {};
  const live = history.findLast(({ wasLive }) => wasLive);
  if (revisions === undefined || live === undefined) return false;
  return !hasOriginOfAny(history, live.number, [revisions.earlier, revisions.own, ...helmAttempts]);
};

export const readDesiredHelmRelease = async (
  planning: PlanningContext,
  helm: HelmClient,
  report: ReportFinding,
): Promise<ResultOrFindings<DesiredRelease>> => {
  const { wholeRelease, spec, namespace } = planning;
  const history = await helm.readHistory();
  if (!history.ok) return problem([history.problem]);
  const latestRevision = history.value.at(-1);
  if (latestRevision !== undefined && isRevisionPending(latestRevision))
    return problem([buildPendingRevisionFinding(helm, namespace, latestRevision)]);
  const rollbackSource =
    spec.command === 'rollback' ? await loadHelmRollback(planning, helm, history.value, report) : ok(null);
  if (!rollbackSource.ok) return rollbackSource;
  const rollback = rollbackSource.value?.rollback;
  const installedNumber =
    rollback?.currentRevision ?? history.value.findLast(({ status }) => status === 'deployed')?.number;
  const currentRevision =
    installedNumber === undefined ? ok(null) : await wholeRelease.readRevision(helm, installedNumber);
  if (!currentRevision.ok) return currentRevision;
  const installedObjects = currentRevision.value?.objects ?? [];
  const replacedNumber = installedNumber ?? findReplacedRevision(history.value)?.number;
  const replacedRevision =
    replacedNumber === undefined ? ok(null) : await wholeRelease.readRevision(helm, replacedNumber);
  if (!replacedRevision.ok) return replacedRevision;
  const failedRevisions = history.value
    .filter(
      ({ number, status }) => rollback === undefined && status === 'failed' && number > (installedNumber ?? number),
    )
    .map(({ number }) => number);
  const failedObjects = await readFailedUpgradeObjects(wholeRelease, helm, failedRevisions);
  if (!failedObjects.ok) return failedObjects;

  const source: ResultOrFindings<RenderedSource> =
    rollbackSource.value === null
      ? await renderChartForPlan(planning, helm, latestRevision === undefined, installedObjects, report)
      : ok(rollbackSource.value);
  if (!source.ok) return source;

  // If an upgrade with `--atomic` fails, Helm runs the deployed revision's rollback hooks, and first deletes their
  // existing objects. Only `--no-hooks` prevents that, so the action runs the chart's hooks itself if a rollback hook
  // may hold data.
  const mayLoseHook =
    helm.command.hasFlag(...ROLLBACK_ON_FAILURE_FLAGS) &&
    currentRevision.value?.rollbackHooks.some(isHookRetainedOnRollback);
  const desiredSource = mayLoseHook ? withHooksAsMigrations(source.value) : source.value;
  const { renderedRelease, chart } = desiredSource;
  const hookJobs = listChartHookJobs(chart?.hooks ?? []);
  const isUnchanged =
    latestRevision?.number === installedNumber &&
    rollback === undefined &&
    renderedRelease !== undefined &&
    serializeReleaseContent(renderedRelease) === serializeReleaseContent(currentRevision.value?.release);
  return ok({
    ...desiredSource,
    via: 'helm',
    configHooks: desiredSource.configHooks ?? listConfigHooks(chart?.hooks),
    helm: {
      release: helm.command.releaseName,
      revision: latestRevision?.number ?? 0,
      timeoutMs: helm.command.timeoutMs,
      ...(installedNumber !== undefined &&
        installedNumber !== latestRevision?.number && { installedRevision: installedNumber }),
      ...(rollback !== undefined && { rollbackTo: rollback.targetRevision }),
      ...(rollback?.undoneDigest !== undefined && { undoneDigest: rollback.undoneDigest }),
      ...(chart?.hasHookWithData && latestRevision !== undefined && { hasHookWithData: true }),
      ...(failedRevisions.length > 0 && { failedRevisions }),
      ...(wasUpgradedSinceRecord(planning, history.value) && { followsOtherUpgrade: true }),
      ...(hookJobs.length > 0 && { hookJobs }),
      ...(renderedRelease?.isServerSide && { isServerSide: true }),
      ...(chart !== undefined && chart.generated.length > 0 && { generatesValues: true }),
    },
    installedObjects,
    replacedObjects: replacedRevision.value?.objects ?? [],
    failedUpgradeObjects: failedObjects.value,
    wasServerSide: currentRevision.value?.release.isServerSide === true,
    mustRun: !isUnchanged,
    isLeftOver: (live) => isLeftOverFromRollback(namespace, installedObjects, live),
    merge: (desired, live) =>
      simulateHelmUpgrade(
        installedObjects.find((object) => isSameKubeObject(namespace, object, desired)) ?? {},
        desired,
        withoutFailedUpgradeFields(failedObjects.value, desired, live),
      ),
  });
};

/** Lists the chart's objects that exist, although no Helm upgrade and no earlier attempt of a release has created them. */
export const listAdoptedObjects = (
  { namespace }: PlanningContext,
  { helm, chart, replacedObjects = [], failedUpgradeObjects = [], isLeftOver }: DesiredRelease,
  items: readonly PlannedObject[],
): readonly ObjectRef[] => {
  if (helm === undefined || chart === undefined || chart.isInstall) return [];
  const helmObjects = [...replacedObjects, ...failedUpgradeObjects];
  const isAdopted = ({ live }: PlannedObject): boolean =>
    live !== null && !isLeftOver?.(live) && !helmObjects.some((object) => isSameKubeObject(namespace, object, live));
  return items.filter(isAdopted).map(({ ref }) => ref);
};

/** Lists the objects of the deployed revision that Helm will delete. A rollback keeps data, and what is in use. */
export const planHelmDeletions = async (
  planning: PlanningContext,
  {
    replacedObjects = [],
    failedUpgradeObjects = [],
    undoneRevisionHooks = [],
    adoptedByUndoneRelease = [],
    objects,
    migrations,
    helm,
  }: DesiredRelease,
  locate: ObjectLocator,
  report: ReportFinding,
): Promise<ResultOrFindings<Deletions>> => {
  const { wholeRelease, namespace, signal } = planning;
  const desiredObjects = [...objects, ...migrations.map(({ object }) => object)];
  const refs = [...undoneRevisionHooks, ...replacedObjects]
    .filter((object) => !desiredObjects.some((other) => isSameKubeObject(namespace, object, other)))
    .flatMap((object) => locate(object) ?? []);
  if (helm?.rollbackTo !== undefined)
    return planRollbackDeletions(planning, refs, desiredObjects, report, adoptedByUndoneRelease);
  const reads = await mapConcurrently(refs, async (ref) => ({
    ref,
    live: await wholeRelease.cluster.read(ref, signal),
  }));
  const deleted = reads.filter(
    ({ live }) => live.kind !== 'missing' && !(live.kind === 'ok' && hasKeepResourcePolicy(live.value)),
  );
  // An object that cannot be read is not checked here. If it holds data, it is kept while Helm runs.
  const deletedObjects = deleted.flatMap(({ ref, live }) => (live.kind === 'ok' ? [{ ref, live: live.value }] : []));
  const allowedDeletions = await checkUpgradeKeepsData(planning, deletedObjects, report);
  if (!allowedDeletions.ok) return allowedDeletions;
  const leftovers = failedUpgradeObjects
    .filter(
      (object) => ![...desiredObjects, ...replacedObjects].some((other) => isSameKubeObject(namespace, object, other)),
    )
    .flatMap((object) => locate(object) ?? []);
  const distinctLeftovers = [...new Map(leftovers.map((ref) => [toRefKey(ref), ref])).values()];
  const removal = await planRollbackDeletions(planning, distinctLeftovers, desiredObjects, report);
  if (!removal.ok) return removal;
  return ok({
    deleted: [...deleted.map(({ ref }) => ref), ...removal.value.deleted],
    allowedDeletions: allowedDeletions.value,
  });
};

export const checkServerSideApplyConflicts = async (
  { wholeRelease, namespace }: PlanningContext,
  { helm: helmPlan, wasServerSide }: DesiredRelease,
  items: readonly PlannedObject[],
): Promise<readonly Finding[]> => {
  const helm = wholeRelease.getHelmClient(namespace);
  if (!helm?.ok || helmPlan?.isServerSide !== true) return [];
  const candidates: ApplyCandidate[] = [];
  for (const { ref, live, desired } of items)
    if (live !== null) candidates.push({ ref, live, desired: withNameAndNamespace(desired, ref) });
  const isMigrating = wasServerSide !== true || helmPlan.rollbackTo !== undefined;
  const conflictingObjects = await findApplyConflicts(wholeRelease.cluster, helm.value.command, namespace, candidates);
  const findings: Finding[] = [];
  for (const { ref, live, conflicts } of conflictingObjects) {
    const remainingConflicts = selectRemainingFieldConflicts(live, conflicts, isMigrating);
    if (remainingConflicts.length > 0) findings.push(buildFieldConflictFinding(ref, remainingConflicts));
  }
  return findings;
};
