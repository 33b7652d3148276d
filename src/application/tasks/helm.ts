// The one real `helm upgrade` or `helm rollback` of a release, and what follows from its result.
import { withEnvDigests } from '../../kube/objects/env-digests.ts';
import { isSameImage } from '../../kube/objects/image-name.ts';
import type { KubeObject, ObjectRef } from '../../kube/objects/objects.ts';
import { refKey } from '../../kube/objects/objects.ts';
import type { PlannedApplication } from '../../rollout/model/application.ts';
import { canonical, textOf } from '../../util/shape.ts';
import { type Json, ok } from '../../util/units.ts';
import { restartlessHash } from '../../workloads/deployment/read/template.ts';
import type { InstalledRevision } from '../application.ts';
import type { Helm } from '../helm/client.ts';
import { DEFAULT_TIMEOUT_MS, ROLLS_BACK_ON_FAILURE } from '../helm/command.ts';
import { withGenerated } from '../helm/generated.ts';
import type { Revision } from '../helm/history.ts';
import type { Rendering } from '../helm/post-renderer.ts';
import type { HelmAnswer } from '../helm/program.ts';
import { isOwnRevision, settleOwnRevision } from '../helm/recover.ts';
import { annotated, annotationOf, patchRequest } from '../objects/apply.ts';
import { CONFIG_VERSION, HELM_REVISION } from '../objects/record.ts';
import { isRetainedHook, selectRetained } from '../objects/retention.ts';
import { imagesOf, podTemplateOf, withPodAnnotation } from '../objects/workloads.ts';
import { objectText } from '../plan/compare.ts';
import { listManifestObjects, type Source } from '../source.ts';
import { findReasonToKeep } from './delete.ts';
import { clearConflicts } from './hand-over.ts';
import { type LiveObject, whileKept, withLiveObjectsNotIn } from './keep.ts';
import { findHelm, withSource } from './release-files.ts';
import { DONE, failed, type Task, type TaskResult, update, type Work, withObject } from './task.ts';

type Planned = NonNullable<PlannedApplication['helm']>;

const hasAnalysedImages = ({ rollout }: Work, stable: KubeObject): boolean => {
  const analysed = imagesOf({ ...stable, spec: { template: rollout?.target.template } });
  return analysed.every((wanted) =>
    imagesOf(stable).some(({ container, image }) => container === wanted.container && isSameImage(image, wanted.image)),
  );
};

const isUpdated = (work: Work, stable: KubeObject | null): boolean =>
  stable !== null &&
  restartlessHash(podTemplateOf(stable)) !== work.rollout?.stableTemplate &&
  hasAnalysedImages(work, stable);

/** The exit code does not say what stable runs: `--atomic` may have restored it, and `--wait` may have failed on a worker. */
const concludeFailure = (work: Work, text: string): Promise<TaskResult> =>
  withObject(work, work.stable, (stable) =>
    work.rollout !== null && isUpdated(work, stable)
      ? { kind: 'done', failure: failed('release-incomplete', text).reason }
      : { ...failed('promote-failed', text), undoes: true },
  );

/** Waits for a Helm process that an earlier run of this rollout started. `use` gets the revision that it made, if any. */
const withOwnRevision = (
  work: Work,
  planned: Planned,
  use: (own: Revision | null, stable: KubeObject | null) => Promise<TaskResult>,
): Promise<TaskResult> =>
  withObject(work, work.stable, async (stable) => {
    if (!(Number(annotationOf(stable, HELM_REVISION)) > planned.revision)) return use(null, stable);
    const place = { namespace: work.stable.namespace, release: planned.release };
    const timeoutMs = planned.timeoutMs ?? DEFAULT_TIMEOUT_MS;
    const settled = await settleOwnRevision(work.application, place, stable, { timeoutMs, log: work.log });
    if (settled.kind === 'blocked') return failed('release-incomplete', settled.advice);
    return settled.kind === 'settled' ? use(settled.revision, stable) : settled;
  });

const withHistory = async (
  helm: Helm,
  use: (history: readonly Revision[]) => Promise<TaskResult>,
): Promise<TaskResult> => {
  const history = await helm.history();
  if (history.ok) return use(history.value);
  const { rule, message } = history.problem;
  return rule === 'program-not-installed' ? failed('promote-failed', message) : { kind: 'unreachable', why: message };
};

const withRevision = async (
  work: Work,
  helm: Helm,
  number: number | undefined,
  use: (revision: Pick<InstalledRevision, 'objects' | 'rollbackHooks'>) => Promise<TaskResult>,
): Promise<TaskResult> => {
  if (number === undefined) return use({ objects: [], rollbackHooks: [] });
  const revision = await work.application.revision(helm, number);
  return revision.ok ? use(revision.value) : { kind: 'unreachable', why: revision.problem[0]?.message ?? '' };
};

/** Marks stable before Helm starts, so that the next run knows a pending revision as this action's. */
const startHelm = async (
  work: Work,
  revision: number,
  line: string,
  run: () => HelmAnswer<null>,
): Promise<TaskResult> => {
  const mark = { [HELM_REVISION]: String(revision) };
  const marked = await update(
    work,
    work.stable,
    (live) => live && patchRequest(work.stable, live, annotated(live, mark)),
  );
  if (marked.kind !== 'done') return marked;
  work.log(line);
  const result = await run();
  return result.ok ? DONE : failed('promote-failed', result.problem.message);
};

/** Helm deletes a hook before it creates it, and no mark prevents that. Returns null if the hooks can run. */
const explainSkippedHooks = async (work: Work, hooks: readonly LiveObject[]): Promise<string | null> => {
  for (const { ref, live } of hooks) {
    const reason = isRetainedHook(live) ? 'it may hold data' : await findReasonToKeep(work.application, live);
    if (reason !== null)
      return `The rollback hooks did not run. Helm would have deleted ${objectText(ref)}, and ${reason}`;
  }
  return null;
};

interface Rollback {
  readonly latest: number;
  readonly target: number;
  /** Names further objects that must stay. */
  readonly isKept: (ref: ObjectRef) => boolean;
}

/** Helm 3 fails on an object that exists and is not in the latest revision. The failed rollback's own revision then has it. */
const runRollback = async (
  work: Work,
  helm: Helm,
  { latest, target }: Rollback,
  { hooks, restored }: { readonly hooks: readonly LiveObject[]; readonly restored: readonly LiveObject[] },
): Promise<TaskResult> => {
  const note = await explainSkippedHooks(work, hooks);
  const line = `Running helm rollback ${helm.command.release} ${target}`;
  const run = (): HelmAnswer<null> => helm.rollback(target, note === null);
  let result = await startHelm(work, latest + 1, line, run);
  if (result.kind === 'failed' && restored.length > 0) result = await startHelm(work, latest + 2, `${line} again`, run);
  return result.kind === 'done' && note !== null ? { kind: 'done', note } : result;
};

/** Every `helm rollback` of the action goes through here. It keeps what may hold data. */
const rollBack = (work: Work, helm: Helm, rollback: Rollback): Promise<TaskResult> =>
  withRevision(work, helm, rollback.latest, (current) =>
    withRevision(work, helm, rollback.target, (target) =>
      withLiveObjectsNotIn(work, current.objects, target.objects, (dropped) => {
        const retained = selectRetained(dropped.map(({ live }) => live));
        const kept = dropped
          .filter(({ ref, live }) => retained.includes(live) || rollback.isKept(ref))
          .map(({ ref }) => ref);
        for (const ref of kept) work.log(`Keeping ${objectText(ref)}, which \`helm rollback\` would delete`);
        return whileKept(work, kept, () =>
          withLiveObjectsNotIn(work, target.rollbackHooks, [], (hooks) =>
            withLiveObjectsNotIn(work, target.objects, current.objects, (restored) =>
              runRollback(work, helm, rollback, { hooks, restored }),
            ),
          ),
        );
      }),
    ),
  );

/** Returns null if Helm's own rendering has the values that the chart generated for the plan. */
const renderWithGenerated = async (work: Work, helm: Helm, { chart }: Source): HelmAnswer<Rendering | null> => {
  if (chart === undefined || work.plan.helm?.hasGenerated !== true) return ok(null);
  const rendered = await helm.render(chart.isInstall);
  if (!rendered.ok) return rendered;
  const release = rendered.value && (await withGenerated(work.application.tools, rendered.value, chart.generated));
  if (release === null || release === rendered.value) return ok(null);
  return ok({ manifest: release.manifest, hookManifests: release.hooks.map(({ manifest }) => textOf(manifest) ?? '') });
};

const upgrade = (work: Work, helm: Helm, history: readonly Revision[]): Promise<TaskResult> =>
  withSource(work, async (source) => {
    const runsHooks = work.plan.helm?.guardsHooks !== true && !work.plan.migrations.some(({ isHook }) => isHook);
    const objects = listManifestObjects(source);
    const cleared = await clearConflicts(work, helm, objects);
    if (cleared.kind !== 'done') return cleared;

    const line = `Running helm upgrade ${helm.command.release}${runsHooks ? '' : ' with --no-hooks'}`;
    const run = (): Promise<TaskResult> =>
      startHelm(work, (history.at(-1)?.number ?? 0) + 1, line, async () => {
        const rendering = await renderWithGenerated(work, helm, source);
        return rendering.ok ? helm.upgrade(runsHooks, rendering.value) : rendering;
      });
    if (!helm.command.has(...ROLLS_BACK_ON_FAILURE)) return run();
    // Helm's own rollback would delete the objects that it adopts in this upgrade, with what the canary wrote to them.
    const lastLive = history.findLast(({ wasLive }) => wasLive);
    return withRevision(work, helm, lastLive?.number, (installed) =>
      withLiveObjectsNotIn(work, objects, installed.objects, (adopted) =>
        whileKept(
          work,
          adopted.map(({ ref }) => ref),
          run,
        ),
      ),
    );
  });

const promote = async (work: Work, planned: Planned): Promise<TaskResult> => {
  const { rollbackTo, release } = planned;
  const isComplete = (revision: Revision | null | undefined): boolean =>
    revision?.status === 'deployed' && revision.restores === (rollbackTo ?? null);
  const result = await withOwnRevision(work, planned, async (own, stable) => {
    if (isComplete(own)) return DONE;
    const helm = findHelm(work);
    if (helm === null) {
      const text = `The run ended before Helm had finished, and this job has no \`helm\` input for ${release}. Run the workflow again`;
      return failed('promote-failed', text);
    }
    return withHistory(helm, async (history) => {
      const latest = history.at(-1);
      // Helm's SQL driver has no record that `withOwnRevision` could read.
      if (
        latest !== undefined &&
        latest.number > planned.revision &&
        isOwnRevision(stable, latest) &&
        isComplete(latest)
      )
        return DONE;
      if (rollbackTo === undefined) return upgrade(work, helm, history);
      return rollBack(work, helm, { latest: latest?.number ?? 0, target: rollbackTo, isKept: () => false });
    });
  });
  return result.kind === 'failed' ? concludeFailure(work, result.reason.text) : result;
};

/** Random values and timestamps differ between renderings, so the rollout goes on with the template that Helm wrote. */
const adopt = (work: Work): Promise<TaskResult> =>
  withObject(work, work.stable, (stable) => {
    if (stable === null || !hasAnalysedImages(work, stable))
      return failed('stable-not-updated', 'After the Helm upgrade, stable does not run the images that were analysed');
    const template = podTemplateOf(
      work.plan.restartsStable ? withPodAnnotation(stable, CONFIG_VERSION, work.rolloutId) : stable,
    );
    const analysed = podTemplateOf({ ...stable, spec: { template: work.rollout?.target.template } });
    const note = "Helm rendered stable's pod spec differently from the canary's, probably from `lookup` or the time";
    return {
      kind: 'done',
      template: template as Json,
      ...(canonical(withEnvDigests(template)['spec']) !== canonical(withEnvDigests(analysed)['spec']) && { note }),
    };
  });

export const upgradeTasks = (work: Work, planned: Planned): readonly Task[] => [
  { key: 'helm', isSavedFirst: true, run: () => promote(work, planned) },
  ...(work.rollout === null ? [] : [{ key: 'adopt', run: () => adopt(work) }]),
];

const revert = (work: Work, planned: Planned): Promise<TaskResult> =>
  withOwnRevision(work, planned, async (_own, stable) => {
    if (!(Number(annotationOf(stable, HELM_REVISION)) > planned.revision)) return DONE;
    const helm = findHelm(work);
    if (helm === null)
      return failed(
        'promote-failed',
        'Helm may have applied a part of the release, and this job has no `helm` input to roll it back',
      );
    return withHistory(helm, async (history) => {
      const latest = history.at(-1);
      const target = history.findLast(({ number, wasLive }) => number <= planned.revision && wasLive);
      if (latest === undefined || target === undefined || latest.number <= planned.revision) return DONE;
      if (!isOwnRevision(stable, latest) || (latest.status === 'deployed' && latest.restores === target.number))
        return DONE;
      // Only what the upgrade itself created may go, such as a new worker of the version that failed.
      const created = work.plan.changes.filter(({ action, when }) => action === 'create' && when !== 'before');
      const isKept = (ref: ObjectRef): boolean => !created.some((change) => refKey(change.ref) === refKey(ref));
      return rollBack(work, helm, { latest: latest.number, target: target.number, isKept });
    });
  });

/** Undoes what this rollout's upgrade left, unless Helm has done so itself. Stable is restored even if that fails. */
export const revertTask = (work: Work, planned: Planned): Task => ({
  key: 'helm-revert',
  run: async () => {
    const result = await revert(work, planned);
    if (result.kind !== 'failed') return result;
    const advice = `Check \`helm history ${planned.release} --namespace ${work.stable.namespace}\``;
    return { kind: 'done', note: `${result.reason.text}. ${advice}` };
  },
});
