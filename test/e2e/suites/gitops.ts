import { startAction } from '../harness/action.ts';
import { claimNoneLost, claimRestored, claimStatus, openCase } from '../harness/case.ts';
import { during } from '../harness/interrupted.ts';
import { watchWeights } from '../harness/journal.ts';
import { listAt } from '../harness/json.ts';
import { paths } from '../harness/kube.ts';
import { deployment, httpRoute, imageOf, service } from '../harness/objects.ts';
import { type Context, releaseInputs } from '../harness/shop.ts';
import type { Suite } from '../harness/suite.ts';

const NEW_VERSION_TAG = '2.0';

/**
 * The stage in which the GitOps tool reverts the route: just after the canary backend is added, or while a weight is
 * held.
 */
type RevertStage = 'settle' | 'bake';

const runRouteRevertedCase = async (context: Context, stage: RevertStage): Promise<void> => {
  const { claims, kube } = context;
  const namespace = `gitops-${stage}`;
  const rules = [{ backendRefs: [{ name: 'checkout', port: 80 }] }];
  const route = httpRoute(namespace, 'checkout', rules);
  const objects = [deployment({ namespace, name: 'checkout', version: '1.0' }), service(namespace, 'checkout'), route];
  const opened = await openCase(context, { namespace, objects, rps: 100 });
  const path = `${paths.httpRoutes(namespace)}/checkout`;
  const weights = await watchWeights(kube, route, 'checkout-canary');
  const inputs = { ...releaseInputs(opened.shop, imageOf('checkout', NEW_VERSION_TAG), 'checkout'), interval: '60s' };
  const action = startAction(inputs, context.github.url);
  await during(context, action, `the ${stage}`, async () => {
    if (stage === 'settle') return listAt(await kube.get(path), 'spec', 'rules', 0, 'backendRefs').length === 2;
    const held = weights.held().at(-1);
    return held !== undefined && held.weight > 0 && Date.now() - held.from > 3000;
  });
  const revertedAt = Date.now();
  const pathAsArgoCd = `${path}?fieldManager=argocd-controller`;
  const { status } = await kube.call('PATCH', pathAsArgoCd, { spec: { rules } }, 'application/merge-patch+json');
  const run = await action.done;
  weights.stop();
  const report = await opened.traffic.end();

  claims.claim('the tool may revert the route', status === 200, status);
  claimStatus(context, run, 'rolled-back', 'route-changed', 1);
  const reason = run.outputs['reason'] ?? '';
  claims.claim('it says who did', reason.startsWith('The route was changed by Argo CD'), reason);
  claims.note('from the revert to the end of the run', `${((run.endedAt - revertedAt) / 1000).toFixed(1)} s`);
  const canaryResponseCount = opened.traffic.answers.filter(({ version }) => version === NEW_VERSION_TAG).length;
  if (stage === 'settle')
    claims.claim('no user ever reached the canary', canaryResponseCount === 0, canaryResponseCount);
  claimNoneLost(context, report);
  await claimRestored(context, opened, ['HTTPRoute/checkout', 'Deployment/checkout', 'Service/checkout']);
};

export const gitops: Suite = {
  name: 'gitops',
  title: 'a GitOps tool that reverts the route is found out, named, and left its way',
  alone: false,
  run: async (context) => {
    await Promise.all([
      runRouteRevertedCase(context, 'bake'),
      ...(context.full ? [runRouteRevertedCase(context, 'settle')] : []),
    ]);
  },
};
