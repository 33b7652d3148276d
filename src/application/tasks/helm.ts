// The one real `helm upgrade` or `helm rollback` of a release, and what follows from its result.
import { withEnvDigests } from '../../kube/objects/env-digests.ts';
import { isSameImage } from '../../kube/objects/image-name.ts';
import type { KubeObject } from '../../kube/objects/objects.ts';
import type { PlannedApplication } from '../../rollout/model/application.ts';
import { canonical } from '../../util/shape.ts';
import type { Json } from '../../util/units.ts';
import { restartlessHash } from '../../workloads/deployment/read/template.ts';
import { type Helm, isPending, type Revision } from '../helm/client.ts';
import { isOwnRevision, recoverHelm } from '../helm/recover.ts';
import { annotated, annotationOf, patchRequest } from '../objects/apply.ts';
import { CONFIG_VERSION, HELM_REVISION } from '../objects/record.ts';
import { imagesOf, podTemplateOf, withPodAnnotation } from '../objects/workloads.ts';
import { DONE, failed, noFiles, sourceOf, type Task, type TaskResult, update, type Work, withObject } from './task.ts';

type Planned = NonNullable<PlannedApplication['helm']>;

/** Helm is only started by a job whose own input names this release. */
export const helmOf = ({ application, stable, plan }: Pick<Work, 'application' | 'stable' | 'plan'>): Helm | null => {
  const helm = application.helm(stable.namespace);
  return helm?.ok && helm.value.command.release === plan.helm?.release ? helm.value : null;
};

const hasAnalysedImages = ({ rollout }: Work, stable: KubeObject): boolean => {
  const [analysed, found] = [imagesOf({ ...stable, spec: { template: rollout?.target.template } }), imagesOf(stable)];
  return analysed.every((one) =>
    found.some(({ container, image }) => container === one.container && isSameImage(image, one.image)),
  );
};

const isUpdated = (work: Work, stable: KubeObject | null): boolean =>
  stable !== null &&
  restartlessHash(podTemplateOf(stable)) !== work.rollout?.stableTemplate &&
  hasAnalysedImages(work, stable);

const undone = (text: string): TaskResult => ({ ...failed('promote-failed', text), undoes: true });

/** Recovers a revision that a killed run left pending. */
const withHistory = (
  work: Work,
  helm: Helm,
  use: (history: readonly Revision[], stable: KubeObject | null) => Promise<TaskResult>,
): Promise<TaskResult> =>
  withObject(work, work.stable, async (stable) => {
    const found = await helm.history();
    const latest = found.ok ? found.value.at(-1) : undefined;
    const isInterrupted = latest !== undefined && isPending(latest) && isOwnRevision(stable, latest);
    const history = isInterrupted ? await recoverHelm(helm, work.application.clock, work.log) : found;
    if (history.ok) return use(history.value, stable);
    return history.problem.rule === 'program-not-installed'
      ? undone(history.problem.message)
      : { kind: 'unreachable', why: history.problem.message };
  });

/** Before Helm starts, so that the next run knows a pending revision as this action's. */
const markRevision = (work: Work, history: readonly Revision[]): Promise<TaskResult> => {
  const mark = { [HELM_REVISION]: String((history.at(-1)?.number ?? 0) + 1) };
  return update(work, work.stable, (live) => live && patchRequest(work.stable, live, annotated(live, mark)));
};

/** The exit code does not say what stable runs: `--atomic` may have restored it, and `--wait` may have failed on a worker. */
const afterFailure = (work: Work, text: string): Promise<TaskResult> =>
  withObject(work, work.stable, (stable) =>
    work.rollout !== null && isUpdated(work, stable)
      ? { kind: 'done', failure: failed('release-incomplete', text).reason }
      : undone(text),
  );

const upgrade = (work: Work, { revision, rollbackTo, release }: Planned): Promise<TaskResult> => {
  const helm = helmOf(work);
  if (helm === null)
    return afterFailure(
      work,
      `The run ended before Helm had reported its result, and this job has no \`helm\` input for ${release}. Run the workflow again`,
    );
  return withHistory(work, helm, async (history, stable) => {
    const latest = history.at(-1);
    const isOwn = latest !== undefined && latest.number > revision && isOwnRevision(stable, latest);
    if (isOwn && latest.status === 'deployed' && latest.restores === (rollbackTo ?? null)) return DONE;
    if (rollbackTo === undefined && (await sourceOf(work)) === null) return undone(noFiles(work));
    const marked = await markRevision(work, history);
    if (marked.kind !== 'done') return marked;
    const hooks = !work.plan.migrations.some(({ isHook }) => isHook);
    work.log(
      rollbackTo === undefined
        ? `Running helm upgrade ${release}${hooks ? '' : ' with --no-hooks'}`
        : `Running helm rollback ${release} ${rollbackTo}`,
    );
    const result = await (rollbackTo === undefined ? helm.upgrade(hooks) : helm.rollback(rollbackTo, true));
    return result.ok ? DONE : afterFailure(work, result.problem.message);
  });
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
    const note =
      "Helm rendered stable's pod spec differently from the canary's, probably from a random value or the time";
    return {
      kind: 'done',
      template: template as Json,
      ...(canonical(withEnvDigests(template)['spec']) !== canonical(withEnvDigests(analysed)['spec']) && { note }),
    };
  });

export const upgradeTasks = (work: Work, planned: Planned): readonly Task[] => [
  { key: 'helm', isSavedFirst: true, run: () => upgrade(work, planned) },
  ...(work.rollout === null ? [] : [{ key: 'adopt', run: () => adopt(work) }]),
];

/** Undoes what this rollout's upgrade left, unless Helm has done so itself. */
export const revertTask = (work: Work, { revision, release }: Planned): Task => {
  const advice = `Check \`helm history ${release} --namespace ${work.stable.namespace}\``;
  const run = (): Promise<TaskResult> => {
    const helm = helmOf(work);
    if (helm === null)
      return withObject(work, work.stable, (stable) =>
        Number(annotationOf(stable, HELM_REVISION)) > revision
          ? {
              kind: 'done',
              note: `Helm may have applied a part of the release, and this job has no \`helm\` input to roll it back. ${advice}`,
            }
          : DONE,
      );
    return withHistory(work, helm, async (history, stable) => {
      const latest = history.at(-1);
      const before = history.findLast(
        ({ number, status }) => number <= revision && ['deployed', 'superseded'].includes(status),
      );
      if (latest === undefined || before === undefined || latest.number <= revision || !isOwnRevision(stable, latest))
        return DONE;
      if (latest.status === 'deployed' && latest.restores === before.number) return DONE;
      const marked = await markRevision(work, history);
      if (marked.kind !== 'done') return marked;
      work.log(`Running helm rollback ${release} ${before.number}`);
      const result = await helm.rollback(before.number, true);
      return result.ok ? DONE : { kind: 'done', note: `${result.problem.message}. ${advice}` };
    }).then((result) =>
      result.kind === 'failed' ? { kind: 'done', note: `${result.reason.text}. ${advice}` } : result,
    );
  };
  return { key: 'helm-revert', run };
};
