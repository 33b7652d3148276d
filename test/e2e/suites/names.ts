import {
  expectClusterRestored,
  expectNoLostRequests,
  expectRunStatus,
  expectStablePromoted,
  expectTrafficSplits,
  openCase,
  runActionWatchingWeights,
} from '../harness/case.ts';
import { buildAppDeployment, buildAppHttpRoute, buildHttpService, buildImageRef } from '../harness/objects.ts';
import { buildShortReleaseInputs, type SuiteContext } from '../harness/shop.ts';
import type { E2eSuite } from '../harness/suite.ts';

const NAMESPACE = 'names';
/**
 * This name has 60 characters. With the ReplicaSet's hash, the API server truncates the pod names, and no suffix fits
 * in a label value.
 */
const APP = 'storefront-checkout-payments-and-loyalty-points-eu-central-1';
/** This name has 55 characters, so that with `-canary` it just fits a Service's limit of 63. */
const SERVICE = 'storefront-checkout-payments-and-loyalty-points-eu-cent';

const runLongNamesRelease = async (context: SuiteContext): Promise<void> => {
  const rule = {
    name: 'everything',
    matches: [{ path: { type: 'PathPrefix', value: '/' } }],
    timeouts: { request: '8s', backendRequest: '4s' },
    backendRefs: [{ name: SERVICE, port: 80 }],
  };
  const route = buildAppHttpRoute(NAMESPACE, APP, [rule]);
  // The Service selects the pods by a label that is not in the Deployment's selector.
  const app = buildAppDeployment({
    namespace: NAMESPACE,
    name: APP,
    version: '1.0',
    labels: { app: APP },
    podLabels: { 'example.com/serves': 'checkout' },
  });
  const objects = [app, buildHttpService(NAMESPACE, SERVICE, { 'example.com/serves': 'checkout' }), route];
  const image = buildImageRef(APP, '2.0');

  const opened = await openCase(context, { namespace: NAMESPACE, objects, rps: 100 });
  const inputs = buildShortReleaseInputs(opened.shop, image, APP);
  const { run, held } = await runActionWatchingWeights(context, opened.shop, inputs, route, `${SERVICE}-canary`);
  const report = await opened.traffic.end();

  expectRunStatus(context, run, 'promoted', 'completed', 0);
  expectNoLostRequests(context, report);
  expectTrafficSplits(context, held, opened.traffic.answers, '2.0', [0.1, 0.5]);
  await expectStablePromoted(context, opened, APP, image);
  await expectClusterRestored(context, opened, [`HTTPRoute/${APP}`, `Service/${SERVICE}`]);
};

export const namesSuite: E2eSuite = {
  name: 'names',
  title: 'releases with names near the length limits, selectors without a common key, and a route rule with timeouts',
  runsAlone: false,
  run: runLongNamesRelease,
};
