import { createArgoContender } from '../../../bench/rivals/argo.ts';
import { applyObjectsServerSide, CONTENDER_APP_NAME, CONTENDER_RPS } from '../../../bench/rivals/contender.ts';
import { createFlaggerContender } from '../../../bench/rivals/flagger.ts';
import { type ActionInputs, formatLogTail, type RunningAction, startAction } from '../../harness/action.ts';
import { getNumberAtPath, getStringAtPath } from '../../harness/json.ts';
import { apiPaths } from '../../harness/kube.ts';
import { buildAppDeployment, buildImageRef } from '../../harness/objects.ts';
import { createAccountWithPermissions, parsePrintedPermissions } from '../../harness/roles.ts';
import { issueAccountKubeconfig, type SuiteContext, waitForPrometheusSamples } from '../../harness/shop.ts';
import {
  createGatewayHttpSender,
  startUserTraffic,
  type UserTraffic,
  waitUntilAppResponds,
} from '../../harness/traffic.ts';
import type { Rival } from '../../stack/rivals.ts';

/** One way to configure an app for Flagger or Argo Rollouts. */
export interface ControllerSetup {
  readonly title: string;
  readonly controller: Rival;
  /**
   * Installs the benchmark's app with two steps, and with thresholds that its baseline failures never reach. Returns
   * the paths of the Canary or Rollout (`object`) and of the object with the pod template (`holder`).
   */
  install(context: SuiteContext, namespace: string): Promise<{ readonly object: string; readonly holder: string }>;
}

export const FLAGGER_SETUP: ControllerSetup = {
  title: 'Flagger',
  controller: 'flagger',
  install: async (context, namespace) => {
    await createFlaggerContender().install(context, namespace);
    const object = `/apis/flagger.app/v1beta1/namespaces/${namespace}/canaries/${CONTENDER_APP_NAME}`;
    const metrics = [{ name: 'request-success-rate', interval: '20s', thresholdRange: { min: 70 } }];
    await context.kube.merge(object, { spec: { analysis: { stepWeights: [20, 50], threshold: 2, metrics } } });
    return { object, holder: `${apiPaths.deployments(namespace)}/${CONTENDER_APP_NAME}` };
  },
};

const ARGO_STEPS = [20, 50].flatMap((setWeight) => [{ setWeight }, { pause: { duration: '15s' } }]);

/**
 * The API server escapes `&`, `<` and `>` although JSON does not require it. A guarded patch of the pod template has to
 * cope with that.
 */
const ANNOTATIONS_WITH_ESCAPES = { command: 'a && b < c > d' };

const createArgoSetup = (title: string, spec: object): ControllerSetup => ({
  title,
  controller: 'argo-rollouts',
  install: async (context, namespace) => {
    await createArgoContender(5).install(context, namespace);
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
      `${group}/rollouts/${CONTENDER_APP_NAME}`,
      buildAppDeployment({
        namespace,
        name: CONTENDER_APP_NAME,
        version: '1.0',
        podAnnotations: ANNOTATIONS_WITH_ESCAPES,
      }),
      'workloadRef' in spec,
    ];
    if (usesWorkloadRef)
      await applyObjectsServerSide(context, [{ ...app, spec: { ...(app.spec as object), replicas: 0 } }]);
    const { metadata } = await context.kube.merge(object, { spec });
    const isHealthy = async (): Promise<boolean> => {
      const rollout = await context.kube.get(object);
      return (
        Number(getStringAtPath(rollout, 'status', 'observedGeneration')) >= getNumberAtPath(metadata, 'generation') &&
        getStringAtPath(rollout, 'status', 'phase') === 'Healthy'
      );
    };
    await context.kube.until(`the Rollout in ${namespace} to be healthy`, isHealthy, 120_000);
    return { object, holder: usesWorkloadRef ? `${apiPaths.deployments(namespace)}/${CONTENDER_APP_NAME}` : object };
  },
});

export const ARGO_CANARY_SETUP = createArgoSetup('Argo Rollouts', { strategy: { canary: { steps: ARGO_STEPS } } });
export const ARGO_WORKLOAD_REF_SETUP = createArgoSetup('Argo, workloadRef', {
  strategy: { canary: { steps: ARGO_STEPS } },
  template: null,
  workloadRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: CONTENDER_APP_NAME },
});
export const ARGO_BLUE_GREEN_SETUP = createArgoSetup('Argo, blue-green', {
  strategy: { canary: null, blueGreen: { activeService: CONTENDER_APP_NAME, autoPromotionEnabled: false } },
});

/** An app under load that is released repeatedly, by a ServiceAccount with the Role that its plan prints. */
export interface ControllerLane {
  readonly context: SuiteContext;
  readonly shape: ControllerSetup;
  readonly namespace: string;
  readonly object: string;
  readonly holder: string;
  readonly users: UserTraffic;
  startAction(inputs: ActionInputs): RunningAction;
  /** Returns the current text of the pull request comment. */
  comment(): string;
}

export const openControllerLane = async (
  context: SuiteContext,
  shape: ControllerSetup,
  namespace: string,
): Promise<ControllerLane> => {
  const installed = await shape.install(context, namespace);
  const startActionAs = (kubeconfig: string, inputs: ActionInputs): RunningAction =>
    startAction(
      { deployment: CONTENDER_APP_NAME, namespace, kubeconfig, timeout: '4m', ...inputs },
      context.github.url,
    );
  const adminKubeconfig = await issueAccountKubeconfig(context, namespace, 'release');
  const plan = await startActionAs(adminKubeconfig, {
    command: 'plan',
    image: buildImageRef(CONTENDER_APP_NAME, 'planned'),
  }).done;
  if (plan.outputs['status'] !== 'planned')
    throw new Error(`\`command: plan\` failed in ${namespace}: ${formatLogTail(plan)}`);
  const followerKubeconfig = await createAccountWithPermissions(
    context,
    namespace,
    'follower',
    parsePrintedPermissions(plan.summary),
  );
  const sender = createGatewayHttpSender(`${namespace}.example`);
  await waitUntilAppResponds(sender);
  const users = startUserTraffic({ sender, rps: CONTENDER_RPS, seed: `${context.seed} ${namespace}` });
  await waitForPrometheusSamples({ namespace });
  const readComment = (): string => {
    const lastRequest = context.github.requests.findLast(({ body }) => body.includes(`canary-rollout:${namespace}/`));
    return getStringAtPath(JSON.parse(lastRequest?.body ?? '{}'), 'body');
  };
  return {
    context,
    shape,
    namespace,
    ...installed,
    users,
    startAction: (inputs) => startActionAs(followerKubeconfig, inputs),
    comment: readComment,
  };
};
