import {
  expectClusterRestored,
  expectNoLostRequests,
  expectRunStatus,
  openCase,
  runActionWatchingWeights,
} from '../harness/case.ts';
import { buildAppDeployment, buildAppHttpRoute, buildHttpService, buildImageRef } from '../harness/objects.ts';
import { buildShortReleaseInputs, type SuiteContext } from '../harness/shop.ts';
import type { E2eSuite } from '../harness/suite.ts';

const runUnreadyRelease = async (
  context: SuiteContext,
  namespace: string,
  version: string,
  expectedPatterns: readonly RegExp[],
): Promise<void> => {
  const { claims } = context;
  const route = buildAppHttpRoute(namespace, 'checkout', [{ backendRefs: [{ name: 'checkout', port: 80 }] }]);
  const objects = [
    buildAppDeployment({ namespace, name: 'checkout', version: '1.0' }),
    buildHttpService(namespace, 'checkout'),
    route,
  ];

  const opened = await openCase(context, { namespace, objects, rps: 100 });
  const inputs = {
    ...buildShortReleaseInputs(opened.shop, buildImageRef('checkout', version), 'checkout'),
    'ready-timeout': '15s',
  };
  const { run, held } = await runActionWatchingWeights(context, opened.shop, inputs, route, 'checkout-canary');
  const report = await opened.traffic.end();

  expectRunStatus(context, run, 'rolled-back', 'canary-not-ready', 1);
  const answered = report.versions[version]?.total ?? 0;
  const weights = [...new Set(held.map(({ weight }) => weight))];
  claims.claim('the canary never gets traffic', answered === 0 && weights.join() === '0', { answered, weights });
  const reportText = `${run.outputs['reason']}\n${run.summary}`;
  claims.claim(
    'the report explains why the canary is not ready',
    expectedPatterns.every((pattern) => pattern.test(reportText)),
    run.outputs['reason'],
  );
  expectNoLostRequests(context, report);
  await expectClusterRestored(context, opened, ['HTTPRoute/checkout', 'Deployment/checkout', 'Service/checkout']);
};

export const notReadySuite: E2eSuite = {
  name: 'not-ready',
  title: 'a canary that crashes or never becomes ready gets no traffic',
  runsAlone: false,
  releases: 2,
  run: async (context) => {
    await Promise.all([
      runUnreadyRelease(context, 'never', '2.0-never', [/ready/i]),
      runUnreadyRelease(context, 'crash', '2.0-crash', [/CrashLoopBackOff/, /exit code 1|exited with 1|Error/]),
    ]);
  },
};
