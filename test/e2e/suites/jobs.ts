import { type Inputs, type RunningAction, startAction } from '../harness/action.ts';
import { claimNoneLost, claimRestored, claimStatus, runAction } from '../harness/case.ts';
import { during, type Opened, openRelease, UNTOUCHED } from '../harness/interrupted.ts';
import { type KubeObject, listAt, textAt } from '../harness/json.ts';
import { grant, quickStartAccount, rightsIn } from '../harness/roles.ts';
import type { Context } from '../harness/shop.ts';
import type { Suite } from '../harness/suite.ts';

/** kwok ends the pod of a Job with 0 as soon as it has started. */
const jobText = (startDelay: string, pod = ''): string => `
apiVersion: batch/v1
kind: Job
metadata: { name: smoke }
spec:
  ttlSecondsAfterFinished: 0
  template:
    metadata: { annotations: { farm/start-delay: ${startDelay} } }
    spec:
      ${pod}
      containers: [{ name: test, image: "registry.example/test:1", args: ["http://{{service}}/"] }]
`;

const begin = (context: Context, { inputs }: Opened, text: string, more: Inputs = {}): RunningAction =>
  startAction(
    { ...inputs, metrics: '', checks: '- job: smoke.yaml', ...more },
    context.github.url,
    null,
    {},
    { 'smoke.yaml': text },
  );

const podsPath = ({ opened }: Opened): string => `/api/v1/namespaces/${opened.shop.namespace}/pods`;
const podsOf = ({ kube }: Context, release: Opened): Promise<readonly KubeObject[]> =>
  kube.list(`${podsPath(release)}?labelSelector=job-name`);

const leftOf = async (context: Context, release: Opened): Promise<number> =>
  (await context.kube.list(`/apis/batch/v1/namespaces/${release.opened.shop.namespace}/jobs`)).length +
  (await podsOf(context, release)).length;

/** A release whose first Job has a pod that does not end by itself. */
const waiting = async (context: Context, release: Opened): Promise<RunningAction> => {
  const action = begin(context, release, jobText('1h'));
  await during(context, action, "the Job's pod", async () =>
    (await podsOf(context, release)).some((pod) => textAt(pod, 'status', 'podIP') !== ''),
  );
  return action;
};

const passes = async (context: Context, release: Opened): Promise<void> => {
  const plan = await begin(context, release, jobText('1s'), { command: 'plan' }).done;
  const kubeconfig = await grant(context, release.opened.shop.namespace, 'least', rightsIn(plan.summary));
  const run = await begin(context, release, jobText('1s'), { kubeconfig }).done;
  claimStatus(context, run, 'promoted', 'completed', 0);
  const states = listAt(run.result, 'workflows').map((one) => textAt(one, 'state'));
  context.claims.claim(
    'three Jobs passed, with the Role of the plan',
    states.join() === 'passed,passed,passed',
    states,
  );
};

const fails = async (context: Context, release: Opened): Promise<void> => {
  for (const wrong of ['restartPolicy: Always', 'serviceAccountName: nobody'])
    claimStatus(context, await begin(context, release, jobText('1s', wrong)).done, 'rejected', 'refused-by-cluster', 1);
  const action = await waiting(context, release);
  const [pod] = await podsOf(context, release);
  const container = { name: 'test', image: 'test', state: { terminated: { exitCode: 22, reason: 'Error' } } };
  await context.kube.merge(`${podsPath(release)}/${pod?.metadata.name}/status`, {
    status: { phase: 'Failed', containerStatuses: [container] },
  });
  const run = await action.done;
  claimStatus(context, run, 'rolled-back', 'check-failed', 1);
  const { reason = '' } = run.outputs;
  context.claims.claim('the exit code is told', reason.includes('exit code 22'), reason);
  await claimRestored(context, release.opened, UNTOUCHED);
};

const killed = async (context: Context, release: Opened): Promise<void> => {
  const action = await waiting(context, release);
  action.kill('SIGKILL');
  await action.done;
  const left = await leftOf(context, release);
  context.claims.claim('a kill leaves the Job and its pod', left === 2, left);
  const { namespace } = release.opened.shop;
  const kubeconfig = await quickStartAccount(context, namespace);
  claimStatus(
    context,
    await runAction(context, { command: 'sweep', namespace, deployment: 'checkout', kubeconfig }),
    'accepted',
    'swept',
    0,
  );
};

export const jobs: Suite = {
  name: 'jobs',
  title: 'a Job in `checks` decides, and is gone afterwards: also after a kill, by a sweep without rights on Jobs',
  alone: false,
  releases: 3,
  run: async (context) => {
    const cases = Object.entries({ passes, fails, killed }).map(async ([name, play]) => {
      const release = await openRelease(context, `job-${name}`, 20);
      await play(context, release);
      release.weights.stop();
      await context.kube.until(
        `the end of the Jobs of job-${name}`,
        async () => (await leftOf(context, release)) === 0,
      );
      context.claims.note(`Jobs and pods left of job-${name}`, String(await leftOf(context, release)));
      claimNoneLost(context, await release.opened.traffic.end());
    });
    await Promise.all(cases);
  },
};
