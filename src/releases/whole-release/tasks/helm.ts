// Runs the `helm upgrade` or `helm rollback` that actually deploys a release, and handles its result.

import { withEnvValuesRestored } from '../../../base/kube/env-digests.ts';
import { isSameImage } from '../../../base/kube/image-name.ts';
import { getObjectAnnotation, type KubeObject } from '../../../base/kube/objects.ts';
import { hashWithoutRestarts } from '../../../base/kube/pod-template.ts';
import { type ObjectRef, toCacheKey } from '../../../base/kube/refs.ts';
import { CONFIG_VERSION_ANNOTATION } from '../../../base/kube/restarts.ts';
import { getWorkloadPodTemplate, listWorkloadImages, withPodTemplateAnnotation } from '../../../base/kube/workloads.ts';
import {
  type GeneratedDocument,
  isHelmPlannedLast,
  type PlannedWholeRelease,
} from '../../../base/model/whole-release.ts';
import { asString, toCanonicalJson } from '../../../base/util/shape.ts';
import { type Json, ok, problem } from '../../../base/util/units.ts';
import type { HelmClient } from '../helm/client.ts';
import { DEFAULT_HELM_TIMEOUT_MS, ROLLBACK_ON_FAILURE_FLAGS } from '../helm/command.ts';
import { restoreSavedDocumentsInHelmRelease } from '../helm/generated.ts';
import type { HelmRevision } from '../helm/history.ts';
import type { RenderedManifests } from '../helm/post-renderer.ts';
import type { AsyncHelmResult } from '../helm/program.ts';
import { isOwnRevision, recoverOwnPendingRevision } from '../helm/recover.ts';
import { HELM_REVISION_ANNOTATION } from '../objects/record.ts';
import { buildRollbackRecordRef, readOpenRollbackRecord } from '../rollback/record-store.ts';
import { loadUndoneRelease } from '../rollback/undone-release.ts';
import { listManifestObjects, type ReleaseSource } from '../source/manifests.ts';
import { formatObjectNames } from './early-objects.ts';
import { removeFailedUpgradeFields } from './failed-upgrades.ts';
import { resolveFieldConflicts } from './hand-over.ts';
import { annotateStableAndRunHelm, rollBackHelmRelease } from './helm-rollback.ts';
import { runUpgradeWithDataKept } from './helm-upgrade-data.ts';
import { correctWorkloadsAfterRollback, listResizedDocuments, readAutoscaledWorkloads } from './helm-workloads.ts';
import { describeBlockedPod } from './readiness.ts';
import { findHelmClientForPlannedRelease, loadReleaseSource } from './release-files.ts';
import { createTaskFailure, TASK_DONE, type Task, type TaskInput, type TaskResult } from './result.ts';
import { readLiveObject, type TaskContext } from './task.ts';

type HelmPlan = NonNullable<PlannedWholeRelease['helm']>;

const stableRunsAnalysedImages = ({ rolloutPlan }: TaskContext, stable: KubeObject): boolean => {
  const analysedImages = listWorkloadImages({ ...stable, spec: { template: rolloutPlan?.target.template } });
  return analysedImages.every((expected) =>
    listWorkloadImages(stable).some(
      ({ container, image }) => container === expected.container && isSameImage(image, expected.image),
    ),
  );
};

const isStableUpdated = (context: TaskContext, stable: KubeObject | null): boolean =>
  stable !== null &&
  hashWithoutRestarts(getWorkloadPodTemplate(stable)) !== context.rolloutPlan?.stableTemplateHash &&
  stableRunsAnalysedImages(context, stable);

const hasHelmMadeRevision = async (context: TaskContext, helmPlan: HelmPlan): Promise<boolean> => {
  const history = await findHelmClientForPlannedRelease(context)?.readHistory();
  if (history?.ok) return history.value.some(({ number }) => number > helmPlan.revision);
  const earlierRun = await waitForEarlierHelmRun(context, helmPlan);
  return earlierRun.ok && earlierRun.value.ownRevision !== null;
};

/**
 * Reads stable after a failed Helm command, to find out which version it runs. Helm's exit code does not show that.
 * `--atomic` may have restored the old version, or `--wait` may have failed on another workload after stable was
 * updated. If only some of several Deployments were updated, all go back.
 */
const classifyHelmFailure = async (context: TaskContext, text: string): Promise<TaskResult> => {
  const undoResult = { ...createTaskFailure('promote-failed', text), undoes: true } as const;
  if (context.rolloutPlan === null) return undoResult;
  // If Helm runs last, stable has the new version even if Helm never began. It should not be ahead of Helm's history,
  // but it has all traffic by now, so moving a port back would lose requests.
  const { helm } = context.plan;
  if (helm !== undefined && isHelmPlannedLast(context.plan) && !(await hasHelmMadeRevision(context, helm))) {
    if (!helm.movesPort) return undoResult;
    const advice =
      'Stable keeps the new version, because its port has moved. Helm has no revision for it, so complete this release before any rollback';
    return { kind: 'done', failure: createTaskFailure('release-incomplete', `${text}. ${advice}`).reason };
  }
  for (const rolloutPlan of context.memberPlans) {
    const stable = await readLiveObject(context, { ...context.stable, name: rolloutPlan.target.deployment });
    if (!stable.ok) return stable.problem;
    if (!isStableUpdated({ ...context, rolloutPlan }, stable.value)) return undoResult;
  }
  return { kind: 'done', failure: createTaskFailure('release-incomplete', text).reason };
};

/**
 * True if the Helm revision in stable's annotation is newer than the revision that was current during planning. The
 * action sets that annotation just before it starts Helm.
 */
const wasHelmStartedSincePlan = (stable: KubeObject | null, helmPlan: HelmPlan): boolean =>
  Number(getObjectAnnotation(stable, HELM_REVISION_ANNOTATION)) > helmPlan.revision;

/**
 * Waits for a Helm process that an earlier run of this rollout started. In the result, `ownRevision` is the Helm
 * revision that the earlier run created, or null if there is none.
 */
const waitForEarlierHelmRun = async (
  context: TaskContext,
  helmPlan: HelmPlan,
): Promise<TaskInput<{ readonly ownRevision: HelmRevision | null; readonly stable: KubeObject | null }>> => {
  const liveStable = await readLiveObject(context, context.stable);
  if (!liveStable.ok) return liveStable;
  const stable = liveStable.value;
  if (!wasHelmStartedSincePlan(stable, helmPlan)) return ok({ ownRevision: null, stable });

  const releaseRef = { namespace: context.stable.namespace, releaseName: helmPlan.release };
  const options = { timeoutMs: helmPlan.timeoutMs ?? DEFAULT_HELM_TIMEOUT_MS, log: context.log };
  const recovery = await recoverOwnPendingRevision(context.wholeRelease, releaseRef, stable, options);
  if (recovery.kind === 'blocked') return problem(createTaskFailure('release-incomplete', recovery.advice));
  if (recovery.kind !== 'settled') return problem(recovery);
  return ok({ ownRevision: recovery.revision, stable });
};

const loadHelmHistory = async (helm: HelmClient): Promise<TaskInput<readonly HelmRevision[]>> => {
  const history = await helm.readHistory();
  if (history.ok) return history;
  const { rule, message } = history.problem;
  if (rule === 'program-not-installed') return problem(createTaskFailure('promote-failed', message));
  return problem({ kind: 'unreachable', why: message });
};

/**
 * Renders the chart with the random values, such as passwords, that it generated during planning, and with the
 * workloads that keep their current size. Returns null if Helm's own rendering already has those values.
 */
const renderChartWithKeptValues = async (
  context: TaskContext,
  helm: HelmClient,
  { chart }: ReleaseSource,
  resized: readonly GeneratedDocument[],
): AsyncHelmResult<RenderedManifests | null> => {
  const generated = context.plan.helm?.generatesValues === true ? (chart?.generated ?? []) : [];
  const documents = [...resized, ...generated.filter(({ id }) => !resized.some((document) => document.id === id))];
  if (chart === undefined || documents.length === 0) return ok(null);
  const renderResult = await helm.render(chart.isInstall);
  if (!renderResult.ok) return renderResult;
  if (renderResult.value === null) return ok(null);
  const release = await restoreSavedDocumentsInHelmRelease(context.wholeRelease.tools, renderResult.value, documents);
  if (release === renderResult.value) return ok(null);
  return ok({
    manifest: release.manifest,
    hookManifests: release.hooks.map(({ manifest }) => asString(manifest) ?? ''),
  });
};

const upgradeHelmRelease = async (
  context: TaskContext,
  helm: HelmClient,
  history: readonly HelmRevision[],
): Promise<TaskResult> => {
  const source = await loadReleaseSource(context);
  if (!source.ok) return source.problem;
  const objects = listManifestObjects(source.value);
  const conflictResult = await resolveFieldConflicts(context, helm, objects);
  if (conflictResult.kind !== 'done') return conflictResult;

  const removal = await removeFailedUpgradeFields(context);
  if (removal.kind !== 'done') return removal;
  const autoscaled = await readAutoscaledWorkloads(context);
  if (!autoscaled.ok) return autoscaled.problem;
  const runsHooks =
    context.plan.helm?.hasHookWithData !== true && !context.plan.migrations.some(({ isHook }) => isHook);
  const logLine = `Running helm upgrade ${helm.command.releaseName}${runsHooks ? '' : ' with --no-hooks'}`;
  const invokeHelmUpgrade = (documents: readonly GeneratedDocument[]): Promise<TaskResult> =>
    annotateStableAndRunHelm(context, (history.at(-1)?.number ?? 0) + 1, logLine, async () => {
      const resized = [...documents, ...listResizedDocuments(context, source.value.objects, autoscaled.value)];
      const rendering = await renderChartWithKeptValues(context, helm, source.value, resized);
      return rendering.ok ? helm.upgrade(runsHooks, rendering.value) : rendering;
    });
  return runUpgradeWithDataKept(context, helm, history, objects, invokeHelmUpgrade);
};

/** Runs the planned `helm upgrade` or `helm rollback`, unless an earlier run of this rollout has completed it. */
const runPlannedHelmUpgradeOrRollback = async (context: TaskContext, helmPlan: HelmPlan): Promise<TaskResult> => {
  const { rollbackTo, release } = helmPlan;
  const isTargetRevisionDeployed = (revision: HelmRevision | null): boolean =>
    revision?.status === 'deployed' && revision.restoredRevision === (rollbackTo ?? null);
  const earlierRun = await waitForEarlierHelmRun(context, helmPlan);
  if (!earlierRun.ok) return earlierRun.problem;
  const { ownRevision, stable } = earlierRun.value;
  if (isTargetRevisionDeployed(ownRevision)) return TASK_DONE;

  const helm = findHelmClientForPlannedRelease(context);
  if (helm === null) {
    const text = `The run ended before Helm had finished, and this run has no \`helm\` input for ${release}. Run again`;
    return createTaskFailure('promote-failed', text);
  }
  const history = await loadHelmHistory(helm);
  if (!history.ok) return history.problem;
  const latest = history.value.at(-1);
  // `helm history` is also checked for a completed earlier run, because `waitForEarlierHelmRun` reads Helm's storage
  // directly and cannot see revisions that the SQL driver stores.
  if (
    latest !== undefined &&
    latest.number > helmPlan.revision &&
    isOwnRevision(stable, latest) &&
    isTargetRevisionDeployed(latest)
  )
    return TASK_DONE;

  if (rollbackTo === undefined) return upgradeHelmRelease(context, helm, history.value);
  const undone = await loadUndoneRelease(context);
  if (!undone.ok) return undone.problem;
  return rollBackHelmRelease(context, helm, {
    latestRevision: latest?.number ?? 0,
    targetRevision: rollbackTo,
    isKept: (ref) => helmPlan.keptObjects?.some((kept) => toCacheKey(kept) === toCacheKey(ref)) === true,
    installedRevision: helmPlan.installedRevision ?? helmPlan.revision,
    rollbackEntries: undone.value.rollbackEntries,
  });
};

const promoteWithHelm = async (context: TaskContext, helmPlan: HelmPlan): Promise<TaskResult> => {
  const result = await runPlannedHelmUpgradeOrRollback(context, helmPlan);
  if (result.kind !== 'failed') return result;
  // With `--wait`, Helm times out on a pod that the cluster holds back, and does not say why.
  const mayHaveWaited =
    helmPlan.rollbackTo === undefined &&
    findHelmClientForPlannedRelease(context)?.command.hasFlag('--wait', ...ROLLBACK_ON_FAILURE_FLAGS);
  const blockedPod = mayHaveWaited ? await describeBlockedPod(context, context.stable) : null;
  const cause =
    blockedPod === null ? '' : `. Helm may have waited for a pod that the cluster holds back (${blockedPod})`;
  return classifyHelmFailure(context, `${result.reason.text}${cause}`);
};

/**
 * Reads the pod template that Helm actually wrote to stable, and continues the rollout with it. It may differ from the
 * planned template, because random values and timestamps change between renderings.
 */
const adoptHelmPodTemplate = async (context: TaskContext): Promise<TaskResult> => {
  const liveStable = await readLiveObject(context, context.stable);
  if (!liveStable.ok) return liveStable.problem;
  const stable = liveStable.value;
  if (stable === null || !stableRunsAnalysedImages(context, stable))
    return createTaskFailure(
      'stable-not-updated',
      'After the Helm upgrade, stable does not run the images that were analysed',
    );

  const template = getWorkloadPodTemplate(
    context.plan.restartsStable
      ? withPodTemplateAnnotation(stable, CONFIG_VERSION_ANNOTATION, context.rolloutId)
      : stable,
  );
  const analysedTemplate = getWorkloadPodTemplate({
    ...stable,
    spec: { template: context.rolloutPlan?.target.template },
  });
  const isSamePodSpec =
    toCanonicalJson(template['spec']) === toCanonicalJson(withEnvValuesRestored(analysedTemplate, [template])['spec']);
  if (isSamePodSpec) return { kind: 'done', template: template as Json };
  const note = "Helm rendered stable's pod spec differently from the canary's, probably from `lookup` or the time";
  return { kind: 'done', template: template as Json, note };
};

export const buildAdoptTemplateTask = (context: TaskContext): Task => ({
  key: 'adopt',
  run: () => adoptHelmPodTemplate(context),
});

export const listHelmUpgradeTasks = (context: TaskContext, helmPlan: HelmPlan): readonly Task[] => {
  const tasks: Task[] = [{ key: 'helm', needsCheckpoint: true, run: () => promoteWithHelm(context, helmPlan) }];
  const { imagePins } = context.plan;
  if (imagePins !== undefined)
    tasks.push({ key: 'pin-images', run: () => correctWorkloadsAfterRollback(context, [], imagePins) });
  if (context.rolloutPlan !== null) tasks.push(buildAdoptTemplateTask(context));
  return tasks;
};

const revertHelmUpgrade = async (context: TaskContext, helmPlan: HelmPlan): Promise<TaskResult> => {
  const earlierRun = await waitForEarlierHelmRun(context, helmPlan);
  if (!earlierRun.ok) return earlierRun.problem;
  const { stable } = earlierRun.value;
  if (!wasHelmStartedSincePlan(stable, helmPlan)) return TASK_DONE;

  const helm = findHelmClientForPlannedRelease(context);
  if (helm === null)
    return createTaskFailure(
      'promote-failed',
      'Helm may have applied a part of the release, and this run has no `helm` input to roll it back',
    );
  const history = await loadHelmHistory(helm);
  if (!history.ok) return history.problem;
  const latest = history.value.at(-1);
  const target = history.value.findLast(({ number, wasLive }) => number <= helmPlan.revision && wasLive);
  if (latest === undefined || target === undefined || latest.number <= helmPlan.revision) return TASK_DONE;
  if (!isOwnRevision(stable, latest)) return TASK_DONE;
  if (latest.status === 'deployed' && latest.restoredRevision === target.number) return TASK_DONE;

  // The Helm rollback may delete only the objects that the upgrade itself created, such as a new worker of the failed
  // version.
  const createdChanges = context.plan.changes.filter(({ action, when }) => action === 'create' && when !== 'before');
  const shouldKeepObject = (ref: ObjectRef): boolean =>
    !createdChanges.some((change) => toCacheKey(change.ref) === toCacheKey(ref));
  const recordRef = buildRollbackRecordRef(context.stable, context.rolloutId);
  const saved = await readOpenRollbackRecord(context.wholeRelease, recordRef, ['promote', 'upgrade']);
  return rollBackHelmRelease(context, helm, {
    latestRevision: latest.number,
    targetRevision: target.number,
    isKept: shouldKeepObject,
    installedRevision: latest.number,
    rollbackEntries: saved.kind === 'ok' ? saved.value : [],
  });
};

/** This includes stable, because the rollout itself restores only its pod template. */
const listRefsOnlyHelmRestores = ({ plan }: TaskContext): readonly ObjectRef[] =>
  plan.changes.filter(({ action, when }) => when !== 'before' && action !== 'restart').map(({ ref }) => ref);

/**
 * Rolls back this rollout's Helm upgrade, unless Helm has already done so. If the rollback fails, the task only adds a
 * note to the report, so that the rollout goes on to restore stable.
 */
export const buildHelmRevertTask = (context: TaskContext, helmPlan: HelmPlan): Task => ({
  key: 'helm-revert',
  run: async () => {
    const result = await revertHelmUpgrade(context, helmPlan);
    if (result.kind !== 'failed') return result;
    const advice = `Check \`helm history ${helmPlan.release} --namespace ${context.stable.namespace}\``;
    const refs = listRefsOnlyHelmRestores(context);
    const leftovers = refs.length === 0 ? '' : `These objects may still be changed: ${formatObjectNames(refs)}. `;
    return { kind: 'done', note: `${result.reason.text}. ${leftovers}${advice}` };
  },
});
