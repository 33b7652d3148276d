// Reads the Argo CD and Helm hook annotations of the Jobs in `apply`. The rules are those of
// https://argo-cd.readthedocs.io/en/stable/user-guide/sync-waves/ and https://helm.sh/docs/topics/charts_hooks/
import { getObjectAnnotation, type KubeObject } from '../../../base/kube/objects.ts';
import { isJobKind } from '../../../base/kube/workloads.ts';
import type { PlannedMigration } from '../../../base/model/whole-release.ts';

/** One run of a Job that its hook annotation asks for. */
export interface JobHook {
  readonly when: PlannedMigration['when'];
  /** The releases that run the Job. A hook for another event, such as `pre-delete`, runs in none. */
  readonly runsOnReleases: 'all' | 'first' | 'none';
  /** The position of the hook's phase among `PreSync`, `Sync` and `PostSync`. */
  readonly syncPhaseIndex: number;
}

const PRE_SYNC: JobHook = { when: 'before', runsOnReleases: 'all', syncPhaseIndex: 0 };
const SYNC: JobHook = { when: 'before', runsOnReleases: 'all', syncPhaseIndex: 1 };
const POST_SYNC: JobHook = { when: 'after', runsOnReleases: 'all', syncPhaseIndex: 2 };
const OTHER_EVENT: JobHook = { ...POST_SYNC, runsOnReleases: 'none' };

const readAnnotationList = (object: KubeObject, key: string): readonly string[] =>
  (getObjectAnnotation(object, key) ?? '').split(/[\s,]+/).filter((entry) => entry !== '');

export const readSyncWave = (object: KubeObject): number => {
  const values = ['argocd.argoproj.io/sync-wave', 'helm.sh/hook-weight'].map((key) => getObjectAnnotation(object, key));
  return Number(values.find((value) => /^[-+]?\d+$/.test(value ?? '')) ?? 0);
};

const listArgoHooks = (events: readonly string[], isAfterDeployments: boolean): readonly JobHook[] => {
  const hooks: JobHook[] = [];
  if (events.includes('PreSync')) hooks.push(PRE_SYNC);
  if (events.includes('PostSync')) hooks.push(POST_SYNC);
  const when = isAfterDeployments ? 'after' : 'before';
  if (events.includes('Sync') && !hooks.some((hook) => hook.when === when)) hooks.push({ ...SYNC, when });
  return hooks;
};

const listHelmHooks = (events: readonly string[]): readonly JobHook[] => {
  const hooks: JobHook[] = [];
  for (const [prefix, hook] of Object.entries({ pre: PRE_SYNC, post: POST_SYNC })) {
    if (events.includes(`${prefix}-upgrade`)) hooks.push(hook);
    else if (events.includes(`${prefix}-install`)) hooks.push({ ...hook, runsOnReleases: 'first' });
  }
  return hooks;
};

/** Lists the runs of a Job that is annotated as a hook. The list is empty for any other object. */
export const listJobHooks = (job: KubeObject, releaseObjects: readonly KubeObject[]): readonly JobHook[] => {
  if (!isJobKind(job)) return [];
  // `Skip` is no hook. It tells Argo CD that another tool applies the object.
  const argoEvents = readAnnotationList(job, 'argocd.argoproj.io/hook').filter((event) => event !== 'Skip');
  const helmEvents = readAnnotationList(job, 'helm.sh/hook');
  if (argoEvents.length === 0 && helmEvents.length === 0) return [];
  const isAfterDeployments = releaseObjects
    .filter(({ kind }) => kind === 'Deployment')
    .every((deployment) => readSyncWave(deployment) < readSyncWave(job));
  const hooks = argoEvents.length > 0 ? listArgoHooks(argoEvents, isAfterDeployments) : listHelmHooks(helmEvents);
  return hooks.length > 0 ? hooks : [OTHER_EVENT];
};

/** Lists the results after which a Job's hook policy deletes it. */
export const readHookDeleteResults = (job: KubeObject): PlannedMigration['deleteOn'] => {
  const policies = [
    ...readAnnotationList(job, 'argocd.argoproj.io/hook-delete-policy'),
    ...readAnnotationList(job, 'helm.sh/hook-delete-policy'),
  ];
  const results: PlannedMigration['deleteOn'][number][] = [];
  if (policies.includes('HookSucceeded') || policies.includes('hook-succeeded')) results.push('succeeded');
  if (policies.includes('HookFailed') || policies.includes('hook-failed')) results.push('failed');
  return results;
};
