import { abandon } from '../harness/abandon.ts';
import { claimNoneLost, claimStatus, runAction } from '../harness/case.ts';
import type { Context } from '../harness/shop.ts';
import type { Suite } from '../harness/suite.ts';
import { startTraffic, untilServed } from '../harness/traffic.ts';
import { hostOf, type Plane, type RouterCase } from './routers/case.ts';
import { CASES } from './routers/cases/index.ts';
import { claimBack } from './routers/claims.ts';
import { defineRoutes, startPlanes } from './routers/definitions.ts';
import { before, inputsOf, openIn } from './routers/open.ts';

/** The router cases that can mirror requests on the stack. Traefik's Gateway API provider cannot. */
const MIRRORING_CASE_NAMES = ['virtualservice-host', 'httproute-istio'] as const;
const BAD_VERSION = '3.0-bad50';
const GOOD_VERSION = '2.0';

const runMirrorCase = async (context: Context, routerCase: RouterCase, plane: Plane): Promise<void> => {
  const namespace = `mirror-${routerCase.name}`;
  const shop = await openIn(context, routerCase, namespace);
  const sender = plane.sender(hostOf(namespace));
  await untilServed(sender);
  for (const version of [BAD_VERSION, GOOD_VERSION]) {
    const opened = { one: routerCase, shop, before: await before(context, routerCase, shop) };
    const traffic = startTraffic({ sender, rps: context.full ? 200 : 50, seed: `${context.seed} ${version}` });
    const run = await runAction(context, {
      ...inputsOf(routerCase, shop, version),
      ...(plane.metrics === undefined ? {} : { metrics: plane.metrics }),
      mirror: '50%',
      allow: 'repeated-requests',
      weights: '50',
      interval: '10s',
      drain: '2s',
    });
    const report = await traffic.end();
    const isBad = version === BAD_VERSION;
    if (isBad) claimStatus(context, run, 'rolled-back', 'metric-failed', 1);
    else claimStatus(context, run, 'promoted', 'completed', 0);
    claimNoneLost(context, report, `no user request fails by ${isBad ? 'the bad' : 'the good'} version`);
    if (isBad) {
      const badResponseCount = traffic.answers.filter((answer) => answer.version === BAD_VERSION).length;
      context.claims.claim(
        'no user ever meets the bad version',
        badResponseCount === 0,
        `${badResponseCount} of ${traffic.answers.length}`,
      );
    }
    await claimBack(context, opened, !isBad);
  }
  await abandon(context, namespace, routerCase.watched);
};

export const mirror: Suite = {
  name: 'mirror',
  title: 'a total failure is found on copies of requests, before any user has met it',
  alone: false,
  components: ['meshes', 'routers'],
  run: async (context) => {
    const selectedNames =
      context.only.length > 0 ? context.only : context.full ? MIRRORING_CASE_NAMES : MIRRORING_CASE_NAMES.slice(0, 1);
    const cases = CASES.filter(({ name }) => selectedNames.some((selectedName) => selectedName === name));
    await defineRoutes(context);
    await startPlanes(
      context,
      cases.flatMap(({ plane }) => plane ?? []),
    );
    for (const routerCase of cases)
      if (routerCase.plane !== undefined) await runMirrorCase(context, routerCase, routerCase.plane);
  },
};
