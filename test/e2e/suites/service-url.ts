import { readAuditEvents } from '../harness/audit.ts';
import {
  expectClusterRestored,
  expectNoLostRequests,
  expectRunStatus,
  expectStablePromoted,
  openCase,
  runActionOnStack,
} from '../harness/case.ts';
import { buildAppDeployment, buildAppHttpRoute, buildHttpService, buildImageRef } from '../harness/objects.ts';
import { buildShortReleaseInputs } from '../harness/shop.ts';
import type { E2eSuite } from '../harness/suite.ts';

const NAMESPACE = 'service-url';

export const serviceUrlSuite: E2eSuite = {
  name: 'service-url',
  title: "the action queries an in-cluster Prometheus through the API server's service proxy",
  runsAlone: false,
  run: async (context) => {
    const route = buildAppHttpRoute(NAMESPACE, 'checkout', [{ backendRefs: [{ name: 'checkout', port: 80 }] }]);
    const app = buildAppDeployment({ namespace: NAMESPACE, name: 'checkout', version: '1.0' });
    const objects = [app, buildHttpService(NAMESPACE, 'checkout'), route];
    const image = buildImageRef('checkout', '2.0');

    const opened = await openCase(context, { namespace: NAMESPACE, objects, rps: 100 });
    const prometheus = 'service://monitoring/prometheus:9090';
    const run = await runActionOnStack(context, {
      ...buildShortReleaseInputs(opened.shop, image, 'checkout'),
      prometheus,
      weights: '50',
    });

    expectRunStatus(context, run, 'promoted', 'completed', 0);
    expectNoLostRequests(context, await opened.traffic.end());
    const proxiedReads = readAuditEvents(context.stack.auditLog, opened.shop.user).filter(
      ({ subresource }) => subresource === 'proxy',
    );
    const hasOnlySuccessfulReads =
      proxiedReads.length > 0 && proxiedReads.every(({ verb, status }) => verb === 'get' && status < 300);
    context.claims.claim(
      'the metrics queries go through the service proxy, and succeed',
      hasOnlySuccessfulReads,
      `${proxiedReads.length} queries`,
    );
    await expectStablePromoted(context, opened, 'checkout', image);
    await expectClusterRestored(context, opened, ['HTTPRoute/checkout']);
  },
};
