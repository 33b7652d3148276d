// Runs the single real `helm upgrade` or `helm rollback` of a release, and handles its result.
import { withEnvValuesHashed } from '../../kube/objects/env-digests.ts';
import { isSameImage } from '../../kube/objects/image-name.ts';
import type { KubeObject, ObjectRef } from '../../kube/objects/objects.ts';
import { toCacheKey } from '../../kube/objects/objects.ts';
import type { PlannedApplication } from '../../model/application.ts';
import { asString, toCanonicalJson } from '../../util/shape.ts';
import { type Json, ok } from '../../util/units.ts';
import { hashTemplateIgnoringRestarts } from '../../workloads/deployment/read/template.ts';
import type { InstalledRevision } from '../application.ts';
import type { HelmClient } from '../helm/client.ts';
import { DEFAULT_HELM_TIMEOUT_MS, ROLLBACK_ON_FAILURE_FLAGS } from '../helm/command.ts';
import { withGeneratedDocuments } from '../helm/generated.ts';
import type { HelmRevision } from '../helm/history.ts';
import type { RenderedManifests } from '../helm/post-renderer.ts';
import type { AsyncHelmResult } from '../helm/program.ts';
import { isRevisionStartedByThisAction, recoverOwnPendingRevision } from '../helm/recover.ts';
import { buildMergePatchRequest, getObjectAnnotation, withAddedAnnotations } from '../objects/apply.ts';
import { CONFIG_VERSION_ANNOTATION, HELM_REVISION_ANNOTATION } from '../objects/record.ts';
import { isHookRetainedOnRollback, selectObjectsToRetain } from '../objects/retention.ts';
import { getWorkloadPodTemplate, listWorkloadImages, withPodTemplateAnnotation } from '../objects/workloads.ts';
import { formatObjectName } from '../plan/compare.ts';
import { listManifestObjects, type ReleaseSource } from '../source.ts';
import { findReasonToKeepObject } from './delete.ts';
import { resolveFieldConflicts } from './hand-over.ts';
import { type LiveObject, runWithLiveObjectsExcept, runWithTemporaryKeepPolicy } from './keep.ts';
import { findMatchingHelmClient, runWithReleaseSource } from './release-files.ts';
import {
  createTaskFailure,
  runWithLiveObject,
  TASK_DONE,
  type Task,
  type TaskContext,
  type TaskResult,
  writeWithConflictRetry,
} from './task.ts';

type HelmPlan = NonNullable<PlannedApplication['helm']>;

const stableRunsAnalysedImages = ({ rollout }: TaskContext, stable: KubeObject): boolean => {
  const analysedImages = listWorkloadImages({ ...stable, spec: { template: rollout?.target.template } });
  return analysedImages.every((expected) =>
    listWorkloadImages(stable).some(
      ({ container, image }) => container === expected.container && isSameImage(image, expected.image),
    ),
  );
};

const isStableUpdated = (context: TaskContext, stable: KubeObject | null): boolean =>
  stable !== null &&
  hashTemplateIgnoringRestarts(getWorkloadPodTemplate(stable)) !== context.rollout?.stableTemplate &&
  stableRunsAnalysedImages(context, stable);

/**
 * Helm's exit code does not show which version stable runs, so stable is read. `--atomic` may have restored it, or
 * `--wait` may have failed on a worker.
 */
const classifyHelmFailure = (context: TaskContext, text: string): Promise<TaskResult> =>
  runWithLiveObject(context, context.stable, (stable) =>
    context.rollout !== null && isStableUpdated(context, stable)
      ? { kind: 'done', failure: createTaskFailure('release-incomplete', text).reason }
      : { ...createTaskFailure('promote-failed', text), undoes: true },
  );

/**
 * Waits for a Helm process that an earlier run of this rollout started. `use` receives the revision that it created, or
 * null.
 */
const runWithOwnRevision = (
  context: TaskContext,
  helmPlan: HelmPlan,
  use: (ownRevision: HelmRevision | null, stable: KubeObject | null) => Promise<TaskResult>,
): Promise<TaskResult> =>
  runWithLiveObject(context, context.stable, async (stable) => {
    if (!(Number(getObjectAnnotation(stable, HELM_REVISION_ANNOTATION)) > helmPlan.revision)) return use(null, stable);
    const releaseRef = { namespace: context.stable.namespace, release: helmPlan.release };
    const timeoutMs = helmPlan.timeoutMs ?? DEFAULT_HELM_TIMEOUT_MS;
    const recovery = await recoverOwnPendingRevision(context.application, releaseRef, stable, {
      timeoutMs,
      log: context.log,
    });
    if (recovery.kind === 'blocked') return createTaskFailure('release-incomplete', recovery.advice);
    return recovery.kind === 'settled' ? use(recovery.revision, stable) : recovery;
  });

const runWithHelmHistory = async (
  helm: HelmClient,
  use: (history: readonly HelmRevision[]) => Promise<TaskResult>,
): Promise<TaskResult> => {
  const history = await helm.history();
  if (history.ok) return use(history.value);
  const { rule, message } = history.problem;
  return rule === 'program-not-installed'
    ? createTaskFailure('promote-failed', message)
    : { kind: 'unreachable', why: message };
};

const runWithHelmRevision = async (
  context: TaskContext,
  helm: HelmClient,
  number: number | undefined,
  use: (revision: Pick<InstalledRevision, 'objects' | 'rollbackHooks'>) => Promise<TaskResult>,
): Promise<TaskResult> => {
  if (number === undefined) return use({ objects: [], rollbackHooks: [] });
  const revision = await context.application.revision(helm, number);
  return revision.ok ? use(revision.value) : { kind: 'unreachable', why: revision.problem[0]?.message ?? '' };
};

/**
 * Annotates stable with the revision number before Helm starts, so that the next run can recognise a pending revision
 * as this action's.
 */
const annotateStableAndRunHelm = async (
  context: TaskContext,
  revision: number,
  logLine: string,
  run: () => AsyncHelmResult<null>,
): Promise<TaskResult> => {
  const annotation = { [HELM_REVISION_ANNOTATION]: String(revision) };
  const annotateResult = await writeWithConflictRetry(
    context,
    context.stable,
    (live) => live && buildMergePatchRequest(context.stable, live, withAddedAnnotations(live, annotation)),
  );
  if (annotateResult.kind !== 'done') return annotateResult;
  context.log(logLine);
  const result = await run();
  return result.ok ? TASK_DONE : createTaskFailure('promote-failed', result.problem.message);
};

/**
 * Helm deletes an existing hook before recreating it, even if it is marked `keep`. Returns the reason to skip the
 * rollback hooks, or null if they can run.
 */
const explainSkippedHooks = async (context: TaskContext, hooks: readonly LiveObject[]): Promise<string | null> => {
  for (const { ref, live } of hooks) {
    const reason = isHookRetainedOnRollback(live)
      ? 'it may hold data'
      : await findReasonToKeepObject(context.application, live);
    if (reason !== null)
      return `The rollback hooks did not run. Helm would have deleted ${formatObjectName(ref)}, and ${reason}`;
  }
  return null;
};

interface HelmRollbackOptions {
  readonly latest: number;
  readonly target: number;
  /** Returns true for additional objects that the rollback must not delete. */
  readonly isKept: (ref: ObjectRef) => boolean;
}

/**
 * Helm 3 fails on an object that exists but is not in the latest revision. The failed rollback creates a revision that
 * has the object, so a second attempt can succeed.
 */
const runHelmRollbackWithRetry = async (
  context: TaskContext,
  helm: HelmClient,
  { latest, target }: HelmRollbackOptions,
  { hooks, restored }: { readonly hooks: readonly LiveObject[]; readonly restored: readonly LiveObject[] },
): Promise<TaskResult> => {
  const note = await explainSkippedHooks(context, hooks);
  const logLine = `Running helm rollback ${helm.command.release} ${target}`;
  const invokeHelmRollback = (): AsyncHelmResult<null> => helm.rollback(target, note === null);
  let result = await annotateStableAndRunHelm(context, latest + 1, logLine, invokeHelmRollback);
  if (result.kind === 'failed' && restored.length > 0)
    result = await annotateStableAndRunHelm(context, latest + 2, `${logLine} again`, invokeHelmRollback);
  return result.kind === 'done' && note !== null ? { kind: 'done', note } : result;
};

/**
 * Every `helm rollback` that the action runs goes through this function, which protects objects that may hold data from
 * deletion.
 */
const rollBackHelmRelease = (
  context: TaskContext,
  helm: HelmClient,
  rollback: HelmRollbackOptions,
): Promise<TaskResult> =>
  runWithHelmRevision(context, helm, rollback.latest, (current) =>
    runWithHelmRevision(context, helm, rollback.target, (target) =>
      runWithLiveObjectsExcept(context, current.objects, target.objects, (droppedObjects) => {
        const retainedObjects = selectObjectsToRetain(droppedObjects.map(({ live }) => live));
        const keptRefs = droppedObjects
          .filter(({ ref, live }) => retainedObjects.includes(live) || rollback.isKept(ref))
          .map(({ ref }) => ref);
        for (const ref of keptRefs)
          context.log(`Keeping ${formatObjectName(ref)}, which \`helm rollback\` would delete`);
        return runWithTemporaryKeepPolicy(context, keptRefs, () =>
          runWithLiveObjectsExcept(context, target.rollbackHooks, [], (hooks) =>
            runWithLiveObjectsExcept(context, target.objects, current.objects, (restored) =>
              runHelmRollbackWithRetry(context, helm, rollback, { hooks, restored }),
            ),
          ),
        );
      }),
    ),
  );

/** Returns null if Helm's own rendering already has the values that the chart generated during planning. */
const renderWithGeneratedValues = async (
  context: TaskContext,
  helm: HelmClient,
  { chart }: ReleaseSource,
): AsyncHelmResult<RenderedManifests | null> => {
  if (chart === undefined || context.plan.helm?.hasGenerated !== true) return ok(null);
  const renderResult = await helm.render(chart.isInstall);
  if (!renderResult.ok) return renderResult;
  const release =
    renderResult.value &&
    (await withGeneratedDocuments(context.application.tools, renderResult.value, chart.generated));
  if (release === null || release === renderResult.value) return ok(null);
  return ok({
    manifest: release.manifest,
    hookManifests: release.hooks.map(({ manifest }) => asString(manifest) ?? ''),
  });
};

const upgradeHelmRelease = (
  context: TaskContext,
  helm: HelmClient,
  history: readonly HelmRevision[],
): Promise<TaskResult> =>
  runWithReleaseSource(context, async (source) => {
    const runsHooks = context.plan.helm?.guardsHooks !== true && !context.plan.migrations.some(({ isHook }) => isHook);
    const objects = listManifestObjects(source);
    const conflictResult = await resolveFieldConflicts(context, helm, objects);
    if (conflictResult.kind !== 'done') return conflictResult;

    const logLine = `Running helm upgrade ${helm.command.release}${runsHooks ? '' : ' with --no-hooks'}`;
    const invokeHelmUpgrade = (): Promise<TaskResult> =>
      annotateStableAndRunHelm(context, (history.at(-1)?.number ?? 0) + 1, logLine, async () => {
        const rendering = await renderWithGeneratedValues(context, helm, source);
        return rendering.ok ? helm.upgrade(runsHooks, rendering.value) : rendering;
      });
    if (!helm.command.has(...ROLLBACK_ON_FAILURE_FLAGS)) return invokeHelmUpgrade();
    // Helm's automatic rollback would delete the objects that this upgrade adopts, along with any data that the canary
    // wrote to them.
    const lastLive = history.findLast(({ wasLive }) => wasLive);
    return runWithHelmRevision(context, helm, lastLive?.number, (installed) =>
      runWithLiveObjectsExcept(context, objects, installed.objects, (adoptedObjects) =>
        runWithTemporaryKeepPolicy(
          context,
          adoptedObjects.map(({ ref }) => ref),
          invokeHelmUpgrade,
        ),
      ),
    );
  });

const promoteWithHelm = async (context: TaskContext, helmPlan: HelmPlan): Promise<TaskResult> => {
  const { rollbackTo, release } = helmPlan;
  const isTargetRevisionDeployed = (revision: HelmRevision | null | undefined): boolean =>
    revision?.status === 'deployed' && revision.restores === (rollbackTo ?? null);
  const result = await runWithOwnRevision(context, helmPlan, async (ownRevision, stable) => {
    if (isTargetRevisionDeployed(ownRevision)) return TASK_DONE;
    const helm = findMatchingHelmClient(context);
    if (helm === null) {
      const text = `The run ended before Helm had finished, and this job has no \`helm\` input for ${release}. Run the workflow again`;
      return createTaskFailure('promote-failed', text);
    }
    return runWithHelmHistory(helm, async (history) => {
      const latest = history.at(-1);
      // The history is checked too, because `runWithOwnRevision` cannot read revisions stored by Helm's SQL driver.
      if (
        latest !== undefined &&
        latest.number > helmPlan.revision &&
        isRevisionStartedByThisAction(stable, latest) &&
        isTargetRevisionDeployed(latest)
      )
        return TASK_DONE;
      if (rollbackTo === undefined) return upgradeHelmRelease(context, helm, history);
      return rollBackHelmRelease(context, helm, {
        latest: latest?.number ?? 0,
        target: rollbackTo,
        isKept: () => false,
      });
    });
  });
  return result.kind === 'failed' ? classifyHelmFailure(context, result.reason.text) : result;
};

/**
 * Random values and timestamps differ between renderings, so the rollout continues with the pod template that Helm
 * actually wrote.
 */
const adoptHelmPodTemplate = (context: TaskContext): Promise<TaskResult> =>
  runWithLiveObject(context, context.stable, (stable) => {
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
      spec: { template: context.rollout?.target.template },
    });
    const note = "Helm rendered stable's pod spec differently from the canary's, probably from `lookup` or the time";
    return {
      kind: 'done',
      template: template as Json,
      ...(toCanonicalJson(withEnvValuesHashed(template)['spec']) !==
        toCanonicalJson(withEnvValuesHashed(analysedTemplate)['spec']) && {
        note,
      }),
    };
  });

export const listHelmUpgradeTasks = (context: TaskContext, helmPlan: HelmPlan): readonly Task[] => [
  { key: 'helm', isSavedFirst: true, run: () => promoteWithHelm(context, helmPlan) },
  ...(context.rollout === null ? [] : [{ key: 'adopt', run: () => adoptHelmPodTemplate(context) }]),
];

const revertHelmUpgrade = (context: TaskContext, helmPlan: HelmPlan): Promise<TaskResult> =>
  runWithOwnRevision(context, helmPlan, async (_own, stable) => {
    if (!(Number(getObjectAnnotation(stable, HELM_REVISION_ANNOTATION)) > helmPlan.revision)) return TASK_DONE;
    const helm = findMatchingHelmClient(context);
    if (helm === null)
      return createTaskFailure(
        'promote-failed',
        'Helm may have applied a part of the release, and this job has no `helm` input to roll it back',
      );
    return runWithHelmHistory(helm, async (history) => {
      const latest = history.at(-1);
      const target = history.findLast(({ number, wasLive }) => number <= helmPlan.revision && wasLive);
      if (latest === undefined || target === undefined || latest.number <= helmPlan.revision) return TASK_DONE;
      if (
        !isRevisionStartedByThisAction(stable, latest) ||
        (latest.status === 'deployed' && latest.restores === target.number)
      )
        return TASK_DONE;
      // Only objects that the upgrade itself created may be deleted, such as a new worker of the failed version.
      const createdChanges = context.plan.changes.filter(
        ({ action, when }) => action === 'create' && when !== 'before',
      );
      const shouldKeepObject = (ref: ObjectRef): boolean =>
        !createdChanges.some((change) => toCacheKey(change.ref) === toCacheKey(ref));
      return rollBackHelmRelease(context, helm, {
        latest: latest.number,
        target: target.number,
        isKept: shouldKeepObject,
      });
    });
  });

/**
 * Rolls back this rollout's Helm upgrade, unless Helm has already done so. A failure becomes a note, so that stable is
 * still restored.
 */
export const buildHelmRevertTask = (context: TaskContext, helmPlan: HelmPlan): Task => ({
  key: 'helm-revert',
  run: async () => {
    const result = await revertHelmUpgrade(context, helmPlan);
    if (result.kind !== 'failed') return result;
    const advice = `Check \`helm history ${helmPlan.release} --namespace ${context.stable.namespace}\``;
    return { kind: 'done', note: `${result.reason.text}. ${advice}` };
  },
});
