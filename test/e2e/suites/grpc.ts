import type { ActionInputs } from '../harness/action.ts';
import {
  type E2eCase,
  expectClusterRestored,
  expectNoLostRequestsSince,
  expectRunStatus,
  expectStablePromoted,
  expectTrafficSplits,
  openCase,
  runActionOnStack,
  runActionWatchingWeights,
} from '../harness/case.ts';
import { buildAppDeployment, buildAppGrpcRoute, buildGrpcService, buildImageRef } from '../harness/objects.ts';
import { buildShortReleaseInputs, GRPC_METRICS, type SuiteContext } from '../harness/shop.ts';
import type { E2eSuite } from '../harness/suite.ts';
import { createGatewayGrpcSender } from '../harness/traffic.ts';

const NAMESPACE = 'grpc';
const GRPC_COUNTER_NAME = 'grpc_server_handled_total';

/** Only the bad version's own calls may fail. */
const runBadGrpcRelease = async (context: SuiteContext, opened: E2eCase, inputs: ActionInputs): Promise<void> => {
  const run = await runActionOnStack(context, { ...inputs, image: buildImageRef('payments', '2.0-bad50') });
  const failedCalls = opened.traffic.answers.filter(({ code }) => code !== 200);
  expectRunStatus(context, run, 'rolled-back', 'metric-failed', 1);
  const hasOnlyCanaryFailed = failedCalls.length > 0 && failedCalls.every(({ version }) => version === '2.0-bad50');
  context.claims.claim('only the bad canary failed calls', hasOnlyCanaryFailed, `${failedCalls.length} calls`);
  await expectClusterRestored(context, opened, ['GRPCRoute/payments', 'Deployment/payments', 'Service/payments']);
};

export const grpcSuite: E2eSuite = {
  name: 'grpc',
  title: 'a GRPCRoute is released over HTTP/2, and a bad version is rolled back',
  runsAlone: false,
  run: async (context) => {
    const rule = { matches: [{ method: { service: 'shop.Checkout' } }], backendRefs: [{ name: 'payments', port: 80 }] };
    const route = buildAppGrpcRoute(NAMESPACE, 'payments', [rule]);
    const app = buildAppDeployment({ namespace: NAMESPACE, name: 'payments', version: '1.0' });
    const image = buildImageRef('payments', '2.0');

    const opened = await openCase(context, {
      namespace: NAMESPACE,
      objects: [app, buildGrpcService(NAMESPACE, 'payments'), route],
      rps: 100,
      sender: createGatewayGrpcSender(`${NAMESPACE}.example`),
      metric: GRPC_COUNTER_NAME,
    });
    const inputs = { ...buildShortReleaseInputs(opened.shop, image, 'payments'), metrics: GRPC_METRICS };
    if (context.full) await runBadGrpcRelease(context, opened, inputs);

    const { run, held } = await runActionWatchingWeights(context, opened.shop, inputs, route, 'payments-canary');
    await opened.traffic.end();
    expectRunStatus(context, run, 'promoted', 'completed', 0);
    expectNoLostRequestsSince(context, opened, run.startedAt, '2.0-bad50');
    expectTrafficSplits(context, held, opened.traffic.answers, '2.0', [0.1, 0.5]);
    await expectStablePromoted(context, opened, 'payments', image);
    await expectClusterRestored(context, opened, ['GRPCRoute/payments', 'Service/payments']);
  },
};
