import { argo } from '../../../bench/rivals/argo.ts';
import { APP, applyAll, RPS } from '../../../bench/rivals/contender.ts';
import { flagger } from '../../../bench/rivals/flagger.ts';
import { type Inputs, type RunningAction, startAction, tailOf } from '../../harness/action.ts';
import { numberAt, textAt } from '../../harness/json.ts';
import { paths } from '../../harness/kube.ts';
import { deployment, imageOf } from '../../harness/objects.ts';
import { grant, rightsIn } from '../../harness/roles.ts';
import { type Context, kubeconfigOf, untilMeasured } from '../../harness/shop.ts';
import { httpSender, startTraffic, type Traffic, untilServed } from '../../harness/traffic.ts';
import type { Rival } from '../../stack/rivals.ts';

/** One way in which an engine has an app. */
export interface Shape {
  readonly title: string;
  readonly controller: Rival;
  /** Installs the app of the benchmark with two steps, and limits that its own failures never reach. */
  install(context: Context, namespace: string): Promise<{ readonly object: string; readonly holder: string }>;
}

export const FLAGGER: Shape = {
  title: 'Flagger',
  controller: 'flagger',
  install: async (context, namespace) => {
    await flagger.install(context, namespace);
    const object = `/apis/flagger.app/v1beta1/namespaces/${namespace}/canaries/${APP}`;
    const metrics = [{ name: 'request-success-rate', interval: '20s', thresholdRange: { min: 70 } }];
    await context.kube.merge(object, { spec: { analysis: { stepWeights: [20, 50], threshold: 2, metrics } } });
    return { object, holder: `${paths.deployments(namespace)}/${APP}` };
  },
};

const STEPS = [20, 50].flatMap((setWeight) => [{ setWeight }, { pause: { duration: '15s' } }]);

/** The API server spells these otherwise than JSON has to, which a guarded patch of the template meets. */
const ESCAPED = { command: 'a && b < c > d' };

const ofArgo = (title: string, spec: object): Shape => ({
  title,
  controller: 'argo-rollouts',
  install: async (context, namespace) => {
    await argo(5).install(context, namespace);
    const group = `/apis/argoproj.io/v1alpha1/namespaces/${namespace}`;
    const limit = {
      op: 'add',
      path: '/spec/metrics/0/successCondition',
      value: 'len(result) == 0 || isNaN(result[0]) || result[0] >= 0.7',
    };
    const twice = { op: 'add', path: '/spec/metrics/0/failureLimit', value: 1 };
    await context.kube.call(
      'PATCH',
      `${group}/analysistemplates/success`,
      [limit, twice],
      'application/json-patch+json',
    );
    const [object, app, isReferred] = [
      `${group}/rollouts/${APP}`,
      deployment({ namespace, name: APP, version: '1.0', podAnnotations: ESCAPED }),
      'workloadRef' in spec,
    ];
    if (isReferred) await applyAll(context, [{ ...app, spec: { ...(app.spec as object), replicas: 0 } }]);
    const { metadata } = await context.kube.merge(object, { spec });
    const isHealthy = async (): Promise<boolean> => {
      const now = await context.kube.get(object);
      return (
        Number(textAt(now, 'status', 'observedGeneration')) >= numberAt(metadata, 'generation') &&
        textAt(now, 'status', 'phase') === 'Healthy'
      );
    };
    await context.kube.until(`${namespace} healthy`, isHealthy, 120_000);
    return { object, holder: isReferred ? `${paths.deployments(namespace)}/${APP}` : object };
  },
});

export const ARGO = ofArgo('Argo Rollouts', { strategy: { canary: { steps: STEPS } } });
export const BY_REFERENCE = ofArgo('Argo, workloadRef', {
  strategy: { canary: { steps: STEPS } },
  template: null,
  workloadRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: APP },
});
export const BLUE_GREEN = ofArgo('Argo, blue-green', {
  strategy: { canary: null, blueGreen: { activeService: APP, autoPromotionEnabled: false } },
});

/** An app with users, released again and again by an account that has the Role of its plan. */
export interface Lane {
  readonly context: Context;
  readonly shape: Shape;
  readonly namespace: string;
  readonly object: string;
  readonly holder: string;
  readonly users: Traffic;
  act(inputs: Inputs): RunningAction;
  /** As it stands in the pull request. */
  comment(): string;
}

export const openLane = async (context: Context, shape: Shape, namespace: string): Promise<Lane> => {
  const installed = await shape.install(context, namespace);
  const actAs = (kubeconfig: string, inputs: Inputs): RunningAction =>
    startAction({ deployment: APP, namespace, kubeconfig, timeout: '4m', ...inputs }, context.github.url);
  const admin = await kubeconfigOf(context, namespace, 'release');
  const plan = await actAs(admin, { command: 'plan', image: imageOf(APP, 'planned') }).done;
  if (plan.outputs['status'] !== 'planned') throw new Error(`${namespace} has no plan: ${tailOf(plan)}`);
  const account = await grant(context, namespace, 'follower', rightsIn(plan.summary));
  const sender = httpSender(`${namespace}.example`);
  await untilServed(sender);
  const users = startTraffic({ sender, rps: RPS, seed: `${context.seed} ${namespace}` });
  await untilMeasured({ namespace });
  const comment = (): string => {
    const last = context.github.requests.findLast(({ body }) => body.includes(`canary-rollout:${namespace}/`));
    return textAt(JSON.parse(last?.body ?? '{}'), 'body');
  };
  return { context, shape, namespace, ...installed, users, act: (inputs) => actAs(account, inputs), comment };
};
