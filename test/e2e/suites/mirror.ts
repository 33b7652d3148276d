import { deleteCostlyObjects } from '../harness/abandon.ts';
import { expectNoLostRequests, expectRunStatus, runActionOnStack } from '../harness/case.ts';
import type { SuiteContext } from '../harness/shop.ts';
import type { E2eSuite } from '../harness/suite.ts';
import { startUserTraffic, waitUntilAppResponds } from '../harness/traffic.ts';
import { expectRouterObjectsRestored } from './routers/assertions.ts';
import { getShopHost, type RouterCase, type RouterDataPlane } from './routers/case.ts';
import { ALL_ROUTER_CASES } from './routers/cases/index.ts';
import { installRouterCrds, startDataPlanes } from './routers/definitions.ts';
import { buildRouterCaseInputs, deployRouterCase, snapshotRouterCase } from './routers/open.ts';

/** The router cases that can mirror requests on the stack. Traefik's Gateway API provider cannot. */
const MIRRORING_CASE_NAMES = ['virtualservice-host', 'httproute-istio'] as const;
const BAD_VERSION = '3.0-bad50';
const GOOD_VERSION = '2.0';

const runMirrorCase = async (context: SuiteContext, routerCase: RouterCase, plane: RouterDataPlane): Promise<void> => {
  const namespace = `mirror-${routerCase.name}`;
  const shop = await deployRouterCase(context, routerCase, namespace);
  const sender = plane.sender(getShopHost(namespace));
  await waitUntilAppResponds(sender);
  for (const version of [BAD_VERSION, GOOD_VERSION]) {
    const opened = { routerCase, shop, before: await snapshotRouterCase(context, routerCase, shop) };
    const traffic = startUserTraffic({ sender, rps: context.full ? 200 : 50, seed: `${context.seed} ${version}` });
    const run = await runActionOnStack(context, {
      ...buildRouterCaseInputs(routerCase, shop, version),
      ...(plane.metrics === undefined ? {} : { metrics: plane.metrics }),
      mirror: '50%',
      allow: 'repeated-requests',
      weights: '50',
      interval: '10s',
      drain: '2s',
    });
    const report = await traffic.end();
    const isBad = version === BAD_VERSION;
    if (isBad) expectRunStatus(context, run, 'rolled-back', 'metric-failed', 1);
    else expectRunStatus(context, run, 'promoted', 'completed', 0);
    expectNoLostRequests(
      context,
      report,
      `no user request fails during the release of ${isBad ? 'the bad' : 'the good'} version`,
    );
    if (isBad) {
      const badResponseCount = traffic.answers.filter((answer) => answer.version === BAD_VERSION).length;
      context.claims.claim(
        'no user gets a response from the bad version',
        badResponseCount === 0,
        `${badResponseCount} of ${traffic.answers.length}`,
      );
    }
    await expectRouterObjectsRestored(context, opened, !isBad);
  }
  await deleteCostlyObjects(context, namespace, routerCase.watched);
};

export const mirrorSuite: E2eSuite = {
  name: 'mirror',
  title: 'traffic mirroring detects a bad version before any user gets a response from it',
  runsAlone: false,
  components: ['meshes', 'routers'],
  run: async (context) => {
    const defaultNames = context.full ? MIRRORING_CASE_NAMES : MIRRORING_CASE_NAMES.slice(0, 1);
    const selectedNames = context.only.length > 0 ? context.only : defaultNames;
    const cases = ALL_ROUTER_CASES.filter(({ name }) => selectedNames.some((selectedName) => selectedName === name));
    await installRouterCrds(context);
    await startDataPlanes(
      context,
      cases.flatMap(({ plane }) => plane ?? []),
    );
    for (const routerCase of cases)
      if (routerCase.plane !== undefined) await runMirrorCase(context, routerCase, routerCase.plane);
  },
};
