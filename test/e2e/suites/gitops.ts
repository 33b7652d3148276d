import { startAction } from '../harness/action.ts';
import { expectClusterRestored, expectNoLostRequests, expectRunStatus, openCase } from '../harness/case.ts';
import { waitWhileActionRuns } from '../harness/interrupted.ts';
import { getArrayAtPath } from '../harness/json.ts';
import { apiPaths } from '../harness/kube.ts';
import { buildAppDeployment, buildAppHttpRoute, buildHttpService, buildImageRef } from '../harness/objects.ts';
import { buildShortReleaseInputs, type SuiteContext } from '../harness/shop.ts';
import type { E2eSuite } from '../harness/suite.ts';
import { watchWeights } from '../harness/weight-watch.ts';

const NEW_VERSION_TAG = '2.0';

/**
 * The stage in which the GitOps tool reverts the route: just after the canary backend is added, or while a weight is
 * held.
 */
type RevertStage = 'settle' | 'bake';

const runRouteRevertedCase = async (context: SuiteContext, stage: RevertStage): Promise<void> => {
  const { claims, kube } = context;
  const namespace = `gitops-${stage}`;
  const rules = [{ backendRefs: [{ name: 'checkout', port: 80 }] }];
  const route = buildAppHttpRoute(namespace, 'checkout', rules);
  const objects = [
    buildAppDeployment({ namespace, name: 'checkout', version: '1.0' }),
    buildHttpService(namespace, 'checkout'),
    route,
  ];
  const opened = await openCase(context, { namespace, objects, rps: 100 });
  const path = `${apiPaths.httpRoutes(namespace)}/checkout`;
  const weights = await watchWeights(kube, route, 'checkout-canary');
  const inputs = {
    ...buildShortReleaseInputs(opened.shop, buildImageRef('checkout', NEW_VERSION_TAG), 'checkout'),
    interval: '60s',
  };
  const action = startAction(inputs, context.github.url);
  await waitWhileActionRuns(context, action, `the ${stage} stage`, async () => {
    if (stage === 'settle') return getArrayAtPath(await kube.get(path), 'spec', 'rules', 0, 'backendRefs').length === 2;
    const held = weights.held().at(-1);
    return held !== undefined && held.weight > 0 && Date.now() - held.from > 3000;
  });
  const revertedAt = Date.now();
  const pathAsArgoCd = `${path}?fieldManager=argocd-controller`;
  const { status } = await kube.call('PATCH', pathAsArgoCd, { spec: { rules } }, 'application/merge-patch+json');
  const run = await action.done;
  weights.stop();
  const report = await opened.traffic.end();

  claims.claim('the simulated Argo CD patch reverts the route', status === 200, status);
  expectRunStatus(context, run, 'rolled-back', 'route-changed', 1);
  const reason = run.outputs['reason'] ?? '';
  claims.claim(
    'the reason output names Argo CD as the tool that changed the route',
    reason.startsWith('The route was changed by Argo CD'),
    reason,
  );
  claims.note('time from the revert to the end of the run', `${((run.endedAt - revertedAt) / 1000).toFixed(1)} s`);
  const canaryResponseCount = opened.traffic.answers.filter(({ version }) => version === NEW_VERSION_TAG).length;
  if (stage === 'settle') claims.claim('no request reached the canary', canaryResponseCount === 0, canaryResponseCount);
  expectNoLostRequests(context, report);
  await expectClusterRestored(context, opened, ['HTTPRoute/checkout', 'Deployment/checkout', 'Service/checkout']);
};

export const gitopsSuite: E2eSuite = {
  name: 'gitops',
  title: 'when a GitOps tool reverts the route, the action rolls back and names the tool',
  runsAlone: false,
  run: async (context) => {
    await Promise.all([
      runRouteRevertedCase(context, 'bake'),
      ...(context.full ? [runRouteRevertedCase(context, 'settle')] : []),
    ]);
  },
};
