import { isDeepStrictEqual } from 'node:util';
import {
  expectClusterRestored,
  expectNoLostRequests,
  expectRunStatus,
  openCase,
  runActionOnStack,
} from '../harness/case.ts';
import { getArrayAtPath, getStringAtPath, type KubeObject } from '../harness/json.ts';
import { apiPaths } from '../harness/kube.ts';
import { buildAppDeployment, buildAppHttpRoute, buildHttpService, buildImageRef } from '../harness/objects.ts';
import { buildShortReleaseInputs, deployShop, type SuiteContext, waitForPrometheusSamples } from '../harness/shop.ts';
import type { E2eSuite } from '../harness/suite.ts';

const PREVIOUS_IMAGE = buildImageRef('checkout', '1.0');
const RELEASED_IMAGE = buildImageRef('checkout', '2.0');

const getDeploymentRevision = (object: KubeObject): string =>
  getStringAtPath(object, 'metadata', 'annotations', 'deployment.kubernetes.io/revision');

const describeStableReplicaSets = async ({ kube }: SuiteContext, namespace: string): Promise<readonly string[]> => {
  const sets = await kube.list(apiPaths.replicaSets(namespace));
  return sets
    .filter(({ metadata }) => metadata.ownerReferences?.some(({ name }) => name === 'checkout'))
    .map(
      (set) =>
        `${getDeploymentRevision(set)} ${getStringAtPath(getArrayAtPath(set, 'spec', 'template', 'spec', 'containers')[0], 'image')}`,
    )
    .sort();
};

const expectBothReleasesRecorded = async ({ claims, stack }: SuiteContext, namespace: string): Promise<void> => {
  const description = await stack.kubectl(['-n', namespace, 'describe', 'deployment', 'checkout']);
  const reasons = description.match(/(?<=Normal +Canary)\w+/g) ?? [];
  const expectedReasons = 'Started Step Promoting Promoted Started Step Step Promoting Promoted';
  claims.claim(
    'kubectl describe shows both releases',
    reasons.toSorted().join() === expectedReasons.split(' ').toSorted().join(),
    reasons,
  );
  const history = await stack.kubectl(['-n', namespace, 'get', 'configmap', 'canary-history-checkout', '-o', 'json']);
  const records = Object.values<string>(JSON.parse(history).data).map((text) => JSON.parse(text));
  const outcomes = records.map(({ version, status }) => `${version} ${status}`).toSorted();
  claims.claim('the history has both releases', outcomes.join() === '1.0 promoted,2.0 promoted', outcomes);
};

/** Promotes a release, and then undoes it with `command: rollback` in the next job. */
const runReleaseThenRollback = async (context: SuiteContext): Promise<void> => {
  const { claims, kube } = context;
  const namespace = 'rollback';
  const route = buildAppHttpRoute(namespace, 'checkout', [{ backendRefs: [{ name: 'checkout', port: 80 }] }]);
  const objects = [
    buildAppDeployment({ namespace, name: 'checkout', version: '1.0' }),
    buildHttpService(namespace, 'checkout'),
    route,
  ];
  const opened = await openCase(context, { namespace, objects, rps: 100 });
  const inputs = { ...buildShortReleaseInputs(opened.shop, RELEASED_IMAGE, 'checkout'), weights: '20', interval: '3s' };
  const releaseRun = await runActionOnStack(context, inputs);
  await waitForPrometheusSamples(opened.shop);
  const rollbackRun = await runActionOnStack(context, { ...inputs, command: 'rollback', image: '', weights: '10, 50' });
  const report = await opened.traffic.end();

  expectRunStatus(context, releaseRun, 'promoted', 'completed', 0);
  expectRunStatus(context, rollbackRun, 'promoted', 'completed', 0);
  const steps = getArrayAtPath(rollbackRun.result, 'steps').map((step) => getStringAtPath(step, 'verdict'));
  claims.claim('the rollback runs canary analysis at each step', steps.join() === 'passed,passed', steps);
  expectNoLostRequests(context, report);
  const stable = await kube.get(`${apiPaths.deployments(namespace)}/checkout`);
  const isRestored = isDeepStrictEqual(stable.spec, opened.before.get('Deployment/checkout')?.spec);
  claims.claim(
    "stable's spec is the same as before the release",
    isRestored,
    isRestored ? 'deep-equal spec' : stable.spec,
  );
  const sets = await describeStableReplicaSets(context, namespace);
  const isReused = isDeepStrictEqual(sets, [`2 ${RELEASED_IMAGE}`, `3 ${PREVIOUS_IMAGE}`]);
  claims.claim('the Deployment controller reuses the old ReplicaSet, so the pod template is identical', isReused, sets);
  await expectBothReleasesRecorded(context, namespace);
  await expectClusterRestored(context, opened, ['HTTPRoute/checkout', 'Service/checkout']);
};

/** With `revisionHistoryLimit: 0`, the Deployment has no revision to roll back to. */
const runRollbackWithoutHistory = async (context: SuiteContext): Promise<void> => {
  const { claims, kube } = context;
  const namespace = 'forgotten';
  const app = buildAppDeployment({ namespace, name: 'checkout', version: '1.0' });
  const route = buildAppHttpRoute(namespace, 'checkout', [{ backendRefs: [{ name: 'checkout', port: 80 }] }]);
  const stable = { ...app, spec: { ...(app.spec as object), revisionHistoryLimit: 0 } };
  const shop = await deployShop(context, namespace, [stable, buildHttpService(namespace, 'checkout'), route]);
  const path = `${apiPaths.deployments(namespace)}/checkout`;
  await kube.merge(path, { spec: { template: { metadata: { annotations: { 'example.com/again': 'yes' } } } } });
  await kube.until('the deletion of the old ReplicaSet', async () => {
    const sets = await describeStableReplicaSets(context, namespace);
    return sets.length === 1 && sets[0]?.startsWith('2 ') === true;
  });
  const run = await runActionOnStack(context, {
    ...buildShortReleaseInputs(shop, '', 'checkout'),
    command: 'rollback',
  });

  expectRunStatus(context, run, 'rejected', 'nothing-to-roll-back', 1);
  const reason = run.outputs['reason'] ?? '';
  claims.claim(
    'the reason output mentions `revisionHistoryLimit: 0`',
    reason.includes('revisionHistoryLimit: 0'),
    reason,
  );
};

export const rollbackSuite: E2eSuite = {
  name: 'rollback',
  title:
    '`command: rollback` releases the previous pod template in steps, and is rejected if there is no earlier revision',
  runsAlone: false,
  run: async (context) => {
    await Promise.all([runReleaseThenRollback(context), ...(context.full ? [runRollbackWithoutHistory(context)] : [])]);
  },
};
