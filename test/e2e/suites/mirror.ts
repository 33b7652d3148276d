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

/** What copies requests here: Traefik's provider of the Gateway API does not. */
const COPYING = ['virtualservice-host', 'httproute-istio'] as const;
const BAD = '3.0-bad50';
const GOOD = '2.0';

const caseOf = async (context: Context, one: RouterCase, plane: Plane): Promise<void> => {
  const namespace = `mirror-${one.name}`;
  const shop = await openIn(context, one, namespace);
  const sender = plane.sender(hostOf(namespace));
  await untilServed(sender);
  for (const version of [BAD, GOOD]) {
    const opened = { one, shop, before: await before(context, one, shop) };
    const users = startTraffic({ sender, rps: context.full ? 200 : 50, seed: `${context.seed} ${version}` });
    const run = await runAction(context, {
      ...inputsOf(one, shop, version),
      ...(plane.metrics === undefined ? {} : { metrics: plane.metrics }),
      mirror: '50%',
      allow: 'repeated-requests',
      weights: '50',
      interval: '10s',
      drain: '2s',
    });
    const report = await users.end();
    const isBad = version === BAD;
    if (isBad) claimStatus(context, run, 'rolled-back', 'metric-failed', 1);
    else claimStatus(context, run, 'promoted', 'completed', 0);
    claimNoneLost(context, report, `no user request fails by ${isBad ? 'the bad' : 'the good'} version`);
    if (isBad) {
      const met = users.answers.filter((answer) => answer.version === BAD).length;
      context.claims.claim('no user ever meets the bad version', met === 0, `${met} of ${users.answers.length}`);
    }
    await claimBack(context, opened, !isBad);
  }
  await abandon(context, namespace, one.watched);
};

export const mirror: Suite = {
  name: 'mirror',
  title: 'a total failure is found on copies of requests, before any user has met it',
  alone: false,
  components: ['meshes', 'routers'],
  run: async (context) => {
    const wanted = context.only.length > 0 ? context.only : context.full ? COPYING : COPYING.slice(0, 1);
    const cases = CASES.filter(({ name }) => wanted.some((one) => one === name));
    await defineRoutes(context);
    await startPlanes(
      context,
      cases.flatMap(({ plane }) => plane ?? []),
    );
    for (const one of cases) if (one.plane !== undefined) await caseOf(context, one, one.plane);
  },
};
