import { type ActionInputs, type RunningAction, startAction } from '../harness/action.ts';
import { expectClusterRestored, expectNoLostRequests, expectRunStatus, runActionOnStack } from '../harness/case.ts';
import {
  APP_OBJECT_NAMES,
  type PreparedRelease,
  prepareWatchedRelease,
  waitWhileActionRuns,
} from '../harness/interrupted.ts';
import { getArrayAtPath, getStringAtPath, type KubeObject } from '../harness/json.ts';
import { applyQuickStartAccount, createAccountWithPermissions, parsePrintedPermissions } from '../harness/roles.ts';
import type { SuiteContext } from '../harness/shop.ts';
import type { E2eSuite } from '../harness/suite.ts';

/** kwok ends a Job's pod with exit code 0 as soon as it has started. */
const buildJobManifest = (startDelay: string, podField = ''): string => `
apiVersion: batch/v1
kind: Job
metadata: { name: smoke }
spec:
  ttlSecondsAfterFinished: 0
  template:
    metadata: { annotations: { farm/start-delay: ${startDelay} } }
    spec:
      ${podField}
      containers: [{ name: test, image: "registry.example/test:1", args: ["http://{{service}}/"] }]
`;

const startActionWithJobCheck = (
  context: SuiteContext,
  { inputs }: PreparedRelease,
  jobManifest: string,
  extraInputs: ActionInputs = {},
): RunningAction =>
  startAction(
    { ...inputs, metrics: '', checks: '- job: smoke.yaml', ...extraInputs },
    context.github.url,
    null,
    {},
    { 'smoke.yaml': jobManifest },
  );

const getPodsPath = ({ opened }: PreparedRelease): string => `/api/v1/namespaces/${opened.shop.namespace}/pods`;
const listJobPods = ({ kube }: SuiteContext, release: PreparedRelease): Promise<readonly KubeObject[]> =>
  kube.list(`${getPodsPath(release)}?labelSelector=job-name`);

const countJobsAndPods = async (context: SuiteContext, release: PreparedRelease): Promise<number> =>
  (await context.kube.list(`/apis/batch/v1/namespaces/${release.opened.shop.namespace}/jobs`)).length +
  (await listJobPods(context, release)).length;

/** Starts a release whose first Job has a pod that does not finish by itself, and waits for that pod. */
const startReleaseWithStuckJob = async (context: SuiteContext, release: PreparedRelease): Promise<RunningAction> => {
  const action = startActionWithJobCheck(context, release, buildJobManifest('1h'));
  await waitWhileActionRuns(context, action, "the Job's pod", async () =>
    (await listJobPods(context, release)).some((pod) => getStringAtPath(pod, 'status', 'podIP') !== ''),
  );
  return action;
};

const runPassingJobCase = async (context: SuiteContext, release: PreparedRelease): Promise<void> => {
  const plan = await startActionWithJobCheck(context, release, buildJobManifest('1s'), { command: 'plan' }).done;
  const kubeconfig = await createAccountWithPermissions(
    context,
    release.opened.shop.namespace,
    'least',
    parsePrintedPermissions(plan.summary),
  );
  const run = await startActionWithJobCheck(context, release, buildJobManifest('1s'), { kubeconfig }).done;
  expectRunStatus(context, run, 'promoted', 'completed', 0);
  const states = getArrayAtPath(run.result, 'workflows').map((check) => getStringAtPath(check, 'state'));
  context.claims.claim(
    'three Jobs pass, with only the Role that `plan` prints',
    states.join() === 'passed,passed,passed',
    states,
  );
};

const runFailingJobCase = async (context: SuiteContext, release: PreparedRelease): Promise<void> => {
  for (const invalidPodField of ['restartPolicy: Always', 'serviceAccountName: nobody'])
    expectRunStatus(
      context,
      await startActionWithJobCheck(context, release, buildJobManifest('1s', invalidPodField)).done,
      'rejected',
      'refused-by-cluster',
      1,
    );
  const action = await startReleaseWithStuckJob(context, release);
  const [pod] = await listJobPods(context, release);
  const container = { name: 'test', image: 'test', state: { terminated: { exitCode: 22, reason: 'Error' } } };
  await context.kube.merge(`${getPodsPath(release)}/${pod?.metadata.name}/status`, {
    status: { phase: 'Failed', containerStatuses: [container] },
  });
  const run = await action.done;
  expectRunStatus(context, run, 'rolled-back', 'check-failed', 1);
  const { reason = '' } = run.outputs;
  context.claims.claim("the reason output has the Job's exit code", reason.includes('exited with code 22'), reason);
  await expectClusterRestored(context, release.opened, APP_OBJECT_NAMES);
};

const runKilledDuringJobCase = async (context: SuiteContext, release: PreparedRelease): Promise<void> => {
  const action = await startReleaseWithStuckJob(context, release);
  action.kill('SIGKILL');
  await action.done;
  const leftoverCount = await countJobsAndPods(context, release);
  context.claims.claim('the Job and its pod remain after the action is killed', leftoverCount === 2, leftoverCount);
  const { namespace } = release.opened.shop;
  const kubeconfig = await applyQuickStartAccount(context, namespace);
  expectRunStatus(
    context,
    await runActionOnStack(context, { command: 'sweep', namespace, deployment: 'checkout', kubeconfig }),
    'accepted',
    'swept',
    0,
  );
};

export const jobsSuite: E2eSuite = {
  name: 'jobs',
  title:
    'a Job in `checks` gates the rollout and is then deleted; after a kill, a sweep needs no Job permissions to delete it',
  runsAlone: false,
  releases: 3,
  run: async (context) => {
    const cases = Object.entries({
      passes: runPassingJobCase,
      fails: runFailingJobCase,
      killed: runKilledDuringJobCase,
    }).map(async ([name, runCase]) => {
      const release = await prepareWatchedRelease(context, `job-${name}`, 20);
      await runCase(context, release);
      release.weights.stop();
      await context.kube.until(
        `the deletion of the Jobs in job-${name}`,
        async () => (await countJobsAndPods(context, release)) === 0,
      );
      context.claims.note(`Jobs and pods left in job-${name}`, String(await countJobsAndPods(context, release)));
      expectNoLostRequests(context, await release.opened.traffic.end());
    });
    await Promise.all(cases);
  },
};
