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
import { applyStackObjects } from '../../stack/meshes/mesh.ts';
import type { Rival } from '../../stack/rivals.ts';
import { APP_NAME } from './app.ts';
import { installArgoApp } from './argo-app.ts';
import { installFlaggerApp } from './flagger-app.ts';

/** One way to configure an app for Flagger or Argo Rollouts. */
export interface ControllerSetup {
  readonly title: string;
  readonly controller: Rival;
  /**
   * Installs the app with two steps, and with thresholds that its baseline failures never reach. Returns
   * the paths of the Canary or Rollout (`object`) and of the object with the pod template (`holder`).
   */
  install(context: SuiteContext, namespace: string): Promise<{ readonly object: string; readonly holder: string }>;
}

export const FLAGGER_SETUP: ControllerSetup = {
  title: 'Flagger',
  controller: 'flagger',
  install: async (context, namespace) => {
    const object = await installFlaggerApp(context, namespace);
    return { object, holder: `${apiPaths.deployments(namespace)}/${APP_NAME}` };
  },
};

/**
 * The API server escapes `&`, `<` and `>` although JSON does not require it. A guarded patch of the pod template has to
 * cope with that.
 */
const ANNOTATIONS_WITH_ESCAPES = { command: 'a && b < c > d' };

const createArgoSetup = (title: string, spec: object): ControllerSetup => ({
  title,
  controller: 'argo-rollouts',
  install: async (context, namespace) => {
    const object = await installArgoApp(context, namespace);
    const app = buildAppDeployment({
      namespace,
      name: APP_NAME,
      version: '1.0',
      podAnnotations: ANNOTATIONS_WITH_ESCAPES,
    });
    const usesWorkloadRef = 'workloadRef' in spec;
    if (usesWorkloadRef)
      await applyStackObjects(context.stack, [{ ...app, spec: { ...(app.spec as object), replicas: 0 } }]);
    const { metadata } = await context.kube.merge(object, { spec });
    const isHealthy = async (): Promise<boolean> => {
      const rollout = await context.kube.get(object);
      return (
        Number(getStringAtPath(rollout, 'status', 'observedGeneration')) >= getNumberAtPath(metadata, 'generation') &&
        getStringAtPath(rollout, 'status', 'phase') === 'Healthy'
      );
    };
    await context.kube.until(`the Rollout in ${namespace} to be healthy`, isHealthy, 120_000);
    return { object, holder: usesWorkloadRef ? `${apiPaths.deployments(namespace)}/${APP_NAME}` : object };
  },
});

export const ARGO_CANARY_SETUP = createArgoSetup('Argo Rollouts', {});
export const ARGO_WORKLOAD_REF_SETUP = createArgoSetup('Argo, workloadRef', {
  template: null,
  workloadRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: APP_NAME },
});
export const ARGO_BLUE_GREEN_SETUP = createArgoSetup('Argo, blue-green', {
  strategy: { canary: null, blueGreen: { activeService: APP_NAME, autoPromotionEnabled: false } },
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
    startAction({ deployment: APP_NAME, namespace, kubeconfig, timeout: '4m', ...inputs }, context.github.url);
  const adminKubeconfig = await issueAccountKubeconfig(context, namespace, 'release');
  const plan = await startActionAs(adminKubeconfig, {
    command: 'plan',
    image: buildImageRef(APP_NAME, 'planned'),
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
  const users = startUserTraffic({ sender, rps: 100, seed: `${context.seed} ${namespace}` });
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
