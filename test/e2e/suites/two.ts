import { type ActionInputs, type ActionRun, formatLogTail, startAction } from '../harness/action.ts';
import {
  type E2eCase,
  expectClusterRestored,
  expectNoLostRequests,
  expectRunStatus,
  expectStablePromoted,
  openCase,
  runActionOnStack,
} from '../harness/case.ts';
import type { KubeObject } from '../harness/json.ts';
import { apiPaths } from '../harness/kube.ts';
import { buildAppDeployment, buildAppHttpRoute, buildHttpService, buildImageRef } from '../harness/objects.ts';
import { buildShortReleaseInputs, type SuiteContext } from '../harness/shop.ts';
import type { E2eSuite } from '../harness/suite.ts';
import {
  createGatewayHttpSender,
  startUserTraffic,
  type UserTraffic,
  waitUntilAppResponds,
} from '../harness/traffic.ts';
import { type WeightWatch, watchWeights } from '../harness/weight-watch.ts';

const NAMESPACE = 'two';
const APPS = ['cart', 'pay'] as const;

/** Deploys both apps behind one route, which has a rule for each. */
const openTwoAppShop = async (
  context: SuiteContext,
): Promise<{ opened: E2eCase; pay: UserTraffic; route: KubeObject }> => {
  const rules = APPS.map((name) => ({
    matches: [{ path: { type: 'PathPrefix', value: `/${name}` } }],
    backendRefs: [{ name, port: 80 }],
  }));
  const route = buildAppHttpRoute(NAMESPACE, 'shop', rules);
  const apps = APPS.map((name) => buildAppDeployment({ namespace: NAMESPACE, name, version: '1.0' }));
  const services = APPS.map((name) => buildHttpService(NAMESPACE, name));
  const host = `${NAMESPACE}.example`;
  const sender = createGatewayHttpSender(host, '/cart');
  const opened = await openCase(context, {
    namespace: NAMESPACE,
    objects: [...apps, ...services, route],
    rps: 60,
    sender,
  });
  const paySender = createGatewayHttpSender(host, '/pay');
  await waitUntilAppResponds(paySender);
  return { opened, pay: startUserTraffic({ sender: paySender, rps: 60, seed: context.seed }), route };
};

const buildAppReleaseInputs = ({ shop }: E2eCase, name: string, version: string): ActionInputs =>
  buildShortReleaseInputs(shop, buildImageRef(name, version), name);

/** Releases both apps concurrently, and asserts that a duplicate release of the first app is rejected. */
const releaseBothAppsConcurrently = async (
  context: SuiteContext,
  opened: E2eCase,
): Promise<readonly [ActionRun, ActionRun]> => {
  const cart = startAction(buildAppReleaseInputs(opened, 'cart', '2.0'), context.github.url);
  const endedEarly = cart.done.then((run) =>
    Promise.reject(new Error(`the action exited before it took the lock: ${formatLogTail(run)}`)),
  );
  const isLocked = async (): Promise<boolean> => (await context.kube.list(apiPaths.leases(NAMESPACE))).length > 0;
  await Promise.race([endedEarly, context.kube.until("the first run's Lease", isLocked)]);
  endedEarly.catch(() => {}); // Once the lock is taken, the run is expected to end.
  // The rejection takes a while, because the duplicate run first watches the lock for a renewal.
  const duplicateRun = runActionOnStack(context, buildAppReleaseInputs(opened, 'cart', '2.0'));
  const payRun = await runActionOnStack(context, buildAppReleaseInputs(opened, 'pay', '2.0'));
  expectRunStatus(context, await duplicateRun, 'rejected', 'lock-held', 1);
  return [await cart.done, payRun];
};

const expectAppReachedItsWeights = ({ claims }: SuiteContext, name: string, weightWatch: WeightWatch): void => {
  const reached = weightWatch.held().map(({ weight }) => weight);
  const hasReachedBoth = [0.1, 0.5].every((weight) => reached.some((held) => Math.abs(held - weight) < 0.0005));
  claims.claim(`${name} reached weights of 10% and 50% on its own route rule`, hasReachedBoth, reached);
};

const runSharedRouteSuite = async (context: SuiteContext): Promise<void> => {
  const { opened, pay, route } = await openTwoAppShop(context);
  const weights = [
    await watchWeights(context.kube, route, 'cart-canary', 0),
    await watchWeights(context.kube, route, 'pay-canary', 1),
  ];
  const [cartRun, payRun] = await releaseBothAppsConcurrently(context, opened);
  for (const weightWatch of weights) weightWatch.stop();

  expectRunStatus(context, cartRun, 'promoted', 'completed', 0);
  expectRunStatus(context, payRun, 'promoted', 'completed', 0);
  for (const [index, weightWatch] of weights.entries())
    expectAppReachedItsWeights(context, APPS[index] ?? '', weightWatch);
  const overlap = Math.min(cartRun.endedAt, payRun.endedAt) - payRun.startedAt;
  context.claims.claim(
    'the two rollouts overlap for more than 10 s',
    overlap > 10_000,
    `${(overlap / 1000).toFixed(1)} s`,
  );
  for (const name of APPS) await expectStablePromoted(context, opened, name, buildImageRef(name, '2.0'));
  await expectClusterRestored(context, opened, ['HTTPRoute/shop']);

  // One further release is enough for the short form. The full form releases both apps again.
  for (const name of context.full ? APPS : APPS.slice(0, 1)) {
    const inputs = { ...buildAppReleaseInputs(opened, name, '3.0'), weights: '50' };
    expectRunStatus(context, await runActionOnStack(context, inputs), 'promoted', 'completed', 0);
    await expectStablePromoted(context, opened, name, buildImageRef(name, '3.0'));
  }
  expectNoLostRequests(context, await opened.traffic.end(), 'no request to cart is lost');
  expectNoLostRequests(context, await pay.end(), 'no request to pay is lost');
  await expectClusterRestored(context, opened, ['HTTPRoute/shop']);
};

export const twoRolloutsSuite: E2eSuite = {
  name: 'two',
  title:
    'two Deployments on one route are released concurrently and in sequence, and a second rollout of one is rejected',
  runsAlone: false,
  releases: 2,
  run: runSharedRouteSuite,
};
