import { isDeepStrictEqual } from 'node:util';
import { claimNoneLost, claimRestored, claimStatus, openCase, runAction } from '../harness/case.ts';
import { type KubeObject, listAt, textAt } from '../harness/json.ts';
import { paths } from '../harness/kube.ts';
import { deployment, httpRoute, imageOf, service } from '../harness/objects.ts';
import { type Context, openShop, releaseInputs, untilMeasured } from '../harness/shop.ts';
import type { Suite } from '../harness/suite.ts';

const PREVIOUS_IMAGE = imageOf('checkout', '1.0');
const RELEASED_IMAGE = imageOf('checkout', '2.0');

const getDeploymentRevision = (object: KubeObject): string =>
  textAt(object, 'metadata', 'annotations', 'deployment.kubernetes.io/revision');

const describeStableReplicaSets = async ({ kube }: Context, namespace: string): Promise<readonly string[]> => {
  const sets = await kube.list(paths.replicaSets(namespace));
  return sets
    .filter(({ metadata }) => metadata.ownerReferences?.some(({ name }) => name === 'checkout'))
    .map(
      (set) =>
        `${getDeploymentRevision(set)} ${textAt(listAt(set, 'spec', 'template', 'spec', 'containers')[0], 'image')}`,
    )
    .sort();
};

/** Promotes a release, and then undoes it with `command: rollback` in the next job. */
const runReleaseThenRollback = async (context: Context): Promise<void> => {
  const { claims, kube } = context;
  const namespace = 'rollback';
  const route = httpRoute(namespace, 'checkout', [{ backendRefs: [{ name: 'checkout', port: 80 }] }]);
  const objects = [deployment({ namespace, name: 'checkout', version: '1.0' }), service(namespace, 'checkout'), route];
  const opened = await openCase(context, { namespace, objects, rps: 100 });
  const inputs = { ...releaseInputs(opened.shop, RELEASED_IMAGE, 'checkout'), weights: '20', interval: '3s' };
  const releaseRun = await runAction(context, inputs);
  await untilMeasured(opened.shop);
  const rollbackRun = await runAction(context, { ...inputs, command: 'rollback', image: '', weights: '10, 50' });
  const report = await opened.traffic.end();

  claimStatus(context, releaseRun, 'promoted', 'completed', 0);
  claimStatus(context, rollbackRun, 'promoted', 'completed', 0);
  const steps = listAt(rollbackRun.result, 'steps').map((step) => textAt(step, 'verdict'));
  claims.claim('the way back is judged step by step', steps.join() === 'passed,passed', steps);
  claimNoneLost(context, report);
  const stable = await kube.get(`${paths.deployments(namespace)}/checkout`);
  const isRestored = isDeepStrictEqual(stable.spec, opened.before.get('Deployment/checkout')?.spec);
  claims.claim('stable is what it was before the release', isRestored, isRestored ? 'deep-equal spec' : stable.spec);
  const sets = await describeStableReplicaSets(context, namespace);
  const isReused = isDeepStrictEqual(sets, [`2 ${RELEASED_IMAGE}`, `3 ${PREVIOUS_IMAGE}`]);
  claims.claim('its controller takes the old ReplicaSet again: the template is the same', isReused, sets);
  await claimRestored(context, opened, ['HTTPRoute/checkout', 'Service/checkout']);
};

/** With `revisionHistoryLimit: 0`, the Deployment has no revision to roll back to. */
const runRollbackWithoutHistory = async (context: Context): Promise<void> => {
  const { claims, kube } = context;
  const namespace = 'forgotten';
  const app = deployment({ namespace, name: 'checkout', version: '1.0' });
  const route = httpRoute(namespace, 'checkout', [{ backendRefs: [{ name: 'checkout', port: 80 }] }]);
  const stable = { ...app, spec: { ...(app.spec as object), revisionHistoryLimit: 0 } };
  const shop = await openShop(context, namespace, [stable, service(namespace, 'checkout'), route]);
  const path = `${paths.deployments(namespace)}/checkout`;
  await kube.merge(path, { spec: { template: { metadata: { annotations: { 'example.com/again': 'yes' } } } } });
  await kube.until('the old ReplicaSet to go', async () => {
    const sets = await describeStableReplicaSets(context, namespace);
    return sets.length === 1 && sets[0]?.startsWith('2 ') === true;
  });
  const run = await runAction(context, { ...releaseInputs(shop, '', 'checkout'), command: 'rollback' });

  claimStatus(context, run, 'rejected', 'nothing-to-roll-back', 1);
  const reason = run.outputs['reason'] ?? '';
  claims.claim('it says why', reason.includes('revisionHistoryLimit: 0'), reason);
};

export const rollback: Suite = {
  name: 'rollback',
  title: 'a rollback after a promotion: the old template in steps; refused where none is kept',
  alone: false,
  run: async (context) => {
    await Promise.all([runReleaseThenRollback(context), ...(context.full ? [runRollbackWithoutHistory(context)] : [])]);
  },
};
