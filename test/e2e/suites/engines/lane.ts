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

/** One way to configure an app for Flagger or Argo Rollouts. */
export interface Shape {
  readonly title: string;
  readonly controller: Rival;
  /**
   * Installs the benchmark's app with two steps, and with thresholds that its baseline failures never reach. Returns
   * the paths of the Canary or Rollout (`object`) and of the object with the pod template (`holder`).
   */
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

const ARGO_STEPS = [20, 50].flatMap((setWeight) => [{ setWeight }, { pause: { duration: '15s' } }]);

/**
 * The API server escapes `&`, `<` and `>` although JSON does not require it. A guarded patch of the pod template has to
 * cope with that.
 */
const ANNOTATIONS_WITH_ESCAPES = { command: 'a && b < c > d' };

const createArgoSetup = (title: string, spec: object): Shape => ({
  title,
  controller: 'argo-rollouts',
  install: async (context, namespace) => {
    await argo(5).install(context, namespace);
    const group = `/apis/argoproj.io/v1alpha1/namespaces/${namespace}`;
    const successCondition = {
      op: 'add',
      path: '/spec/metrics/0/successCondition',
      value: 'len(result) == 0 || isNaN(result[0]) || result[0] >= 0.7',
    };
    const failureLimit = { op: 'add', path: '/spec/metrics/0/failureLimit', value: 1 };
    await context.kube.call(
      'PATCH',
      `${group}/analysistemplates/success`,
      [successCondition, failureLimit],
      'application/json-patch+json',
    );
    const [object, app, usesWorkloadRef] = [
      `${group}/rollouts/${APP}`,
      deployment({ namespace, name: APP, version: '1.0', podAnnotations: ANNOTATIONS_WITH_ESCAPES }),
      'workloadRef' in spec,
    ];
    if (usesWorkloadRef) await applyAll(context, [{ ...app, spec: { ...(app.spec as object), replicas: 0 } }]);
    const { metadata } = await context.kube.merge(object, { spec });
    const isHealthy = async (): Promise<boolean> => {
      const rollout = await context.kube.get(object);
      return (
        Number(textAt(rollout, 'status', 'observedGeneration')) >= numberAt(metadata, 'generation') &&
        textAt(rollout, 'status', 'phase') === 'Healthy'
      );
    };
    await context.kube.until(`${namespace} healthy`, isHealthy, 120_000);
    return { object, holder: usesWorkloadRef ? `${paths.deployments(namespace)}/${APP}` : object };
  },
});

export const ARGO = createArgoSetup('Argo Rollouts', { strategy: { canary: { steps: ARGO_STEPS } } });
export const BY_REFERENCE = createArgoSetup('Argo, workloadRef', {
  strategy: { canary: { steps: ARGO_STEPS } },
  template: null,
  workloadRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: APP },
});
export const BLUE_GREEN = createArgoSetup('Argo, blue-green', {
  strategy: { canary: null, blueGreen: { activeService: APP, autoPromotionEnabled: false } },
});

/** An app under load that is released repeatedly, by a ServiceAccount with the Role that its plan prints. */
export interface Lane {
  readonly context: Context;
  readonly shape: Shape;
  readonly namespace: string;
  readonly object: string;
  readonly holder: string;
  readonly users: Traffic;
  act(inputs: Inputs): RunningAction;
  /** Returns the current text of the pull request comment. */
  comment(): string;
}

export const openLane = async (context: Context, shape: Shape, namespace: string): Promise<Lane> => {
  const installed = await shape.install(context, namespace);
  const startActionAs = (kubeconfig: string, inputs: Inputs): RunningAction =>
    startAction({ deployment: APP, namespace, kubeconfig, timeout: '4m', ...inputs }, context.github.url);
  const adminKubeconfig = await kubeconfigOf(context, namespace, 'release');
  const plan = await startActionAs(adminKubeconfig, { command: 'plan', image: imageOf(APP, 'planned') }).done;
  if (plan.outputs['status'] !== 'planned') throw new Error(`${namespace} has no plan: ${tailOf(plan)}`);
  const followerKubeconfig = await grant(context, namespace, 'follower', rightsIn(plan.summary));
  const sender = httpSender(`${namespace}.example`);
  await untilServed(sender);
  const users = startTraffic({ sender, rps: RPS, seed: `${context.seed} ${namespace}` });
  await untilMeasured({ namespace });
  const readComment = (): string => {
    const lastRequest = context.github.requests.findLast(({ body }) => body.includes(`canary-rollout:${namespace}/`));
    return textAt(JSON.parse(lastRequest?.body ?? '{}'), 'body');
  };
  return {
    context,
    shape,
    namespace,
    ...installed,
    users,
    act: (inputs) => startActionAs(followerKubeconfig, inputs),
    comment: readComment,
  };
};
