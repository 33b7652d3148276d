import { abandon } from '../harness/abandon.ts';
import { type ActionRun, type Inputs, startAction } from '../harness/action.ts';
import { claimNoneLost, claimStatus, runAction, SETTLE_MS } from '../harness/case.ts';
import { createGate } from '../harness/gate.ts';
import { listAt, textAt } from '../harness/json.ts';
import type { Context } from '../harness/shop.ts';
import type { Suite } from '../harness/suite.ts';
import { type Answered, type Headers, startTraffic, type Traffic, untilServed } from '../harness/traffic.ts';
import { hostOf, type Plane, type RouterCase } from './routers/case.ts';
import { CASES } from './routers/cases/index.ts';
import { claimBack } from './routers/claims.ts';
import { defineRoutes, startPlanes } from './routers/definitions.ts';
import { before, inputsOf, type Opened, openIn } from './routers/open.ts';

/** One of each kind that leads chosen requests elsewhere, on a data plane that runs here. */
const SEEN = [
  'httproute-traefik',
  'httproute-istio',
  'virtualservice-host',
  'ingressroute',
  'nginx',
  'httpproxy',
  'grpcroute',
] as const;

interface Way {
  readonly input: 'preview' | 'match';
  readonly who: string;
  readonly headers: Headers;
}

export const BY_HEADER: Way = { input: 'preview', who: 'header x-canary=always', headers: { 'x-canary': 'always' } };

const WAYS: readonly Way[] = [
  BY_HEADER,
  { input: 'preview', who: 'cookie canary=always', headers: { cookie: 'theme=dark; canary=always; lang=en' } },
  { input: 'match', who: 'header x-plan=beta', headers: { 'x-plan': 'beta' } },
];

export const NEW = '2.0';
const LONG_MS = 60_000;

interface Played {
  readonly users: Traffic;
  readonly testers: Traffic;
}

export const startUsers = async (
  context: Context,
  plane: Plane,
  namespace: string,
  { headers }: Way,
  rps = { users: context.full ? 200 : 50, testers: 20 },
): Promise<Played> => {
  const host = hostOf(namespace);
  const [user, tester] = [plane.sender(host), plane.sender(host, headers)];
  await Promise.all([untilServed(user), untilServed(tester)]);
  return {
    users: startTraffic({ sender: user, rps: rps.users, seed: `${context.seed} ${namespace}` }),
    testers: startTraffic({ sender: tester, rps: rps.testers, seed: `${context.seed} ${namespace} testers` }),
  };
};

const versionsIn = (answers: readonly Answered[], from: number, to: number): Readonly<Record<string, number>> => {
  const counts: Record<string, number> = {};
  for (const { version, sentAt, endedAt } of answers)
    if (sentAt >= from && endedAt < to) counts[version] = (counts[version] ?? 0) + 1;
  return counts;
};

const stepAt = ({ result }: ActionRun, index: number, field: 'startedAt' | 'endedAt'): number =>
  Date.parse(textAt(listAt(result, 'steps')[index], field));

/** From the first step on, which no user meets, until everybody has the new version. */
const claimSeen = (context: Context, run: ActionRun, { users, testers }: Played, { input }: Way): void => {
  const [opened, first] = [stepAt(run, 0, 'startedAt') + SETTLE_MS, stepAt(run, 1, 'startedAt')];
  const tried = versionsIn(testers.answers, opened, stepAt(run, input === 'match' ? 0 : 1, 'endedAt'));
  if (input === 'match') {
    const split = versionsIn(testers.answers, first + SETTLE_MS, stepAt(run, 1, 'endedAt'));
    context.claims.claim('after its time the cohort is split like all users', Object.keys(split).length === 2, split);
  }
  context.claims.claim(
    'testers get the new version and no other',
    (tried[NEW] ?? 0) > 20 && Object.keys(tried).length === 1,
    tried,
  );
  const met = versionsIn(users.answers, 0, first);
  context.claims.claim(
    'no user meets it before its first weight',
    (met[NEW] ?? 0) === 0 && (met['1.0'] ?? 0) > 100,
    met,
  );
};

export const inputsFor = (opened: Opened, plane: Plane, way: Way): Inputs => ({
  ...inputsOf(opened.one, opened.shop, NEW),
  ...(plane.metrics === undefined ? {} : { metrics: plane.metrics }),
  [way.input]: way.who,
  weights: '0, 50',
  interval: '5s',
  drain: '2s',
  ...(opened.one.name === 'nginx' && way.input === 'preview' ? { allow: 'counted-preview' } : {}),
});

const good = async (context: Context, opened: Opened, plane: Plane, way: Way): Promise<void> => {
  const played = await startUsers(context, plane, opened.shop.namespace, way);
  const run = await runAction(context, inputsFor(opened, plane, way));
  const [users, testers] = await Promise.all([played.users.end(), played.testers.end()]);
  claimStatus(context, run, 'promoted', 'completed', 0);
  claimNoneLost(context, users);
  claimNoneLost(context, testers, 'no request of testers is lost');
  claimSeen(context, run, played, way);
  await claimBack(context, opened, true);
};

/** Killed while nobody but testers has the new version, and again with half of the users on it. */
const killed = async (context: Context, opened: Opened, plane: Plane, way: Way): Promise<void> => {
  const { namespace } = opened.shop;
  const played = await startUsers(context, plane, namespace, way);
  for (const weights of way.input === 'match' ? ['0, 50'] : ['0, 50', '50']) {
    const action = startAction({ ...inputsFor(opened, plane, way), weights, interval: '60s' }, context.github.url);
    const isSeen = (): boolean => {
      const answer = played.testers.answers.at(-1);
      return answer?.version === NEW;
    };
    const until = Date.now() + LONG_MS;
    while (!isSeen() && Date.now() < until) await new Promise((resolve) => setTimeout(resolve, 50));
    context.claims.claim(`a tester sees it at ${weights}`, isSeen(), played.testers.answers.at(-1));
    action.kill('SIGKILL');
    await action.done;
    const { prometheus = '', kubeconfig = '' } = inputsFor(opened, plane, way);
    const swept = await runAction(context, { command: 'sweep', namespace, kubeconfig, prometheus });
    claimStatus(context, swept, 'accepted', 'swept', 0);
    await claimBack(context, opened, false);
  }
  claimNoneLost(context, await played.users.end(), 'no request is lost by the kills');
  claimNoneLost(context, await played.testers.end(), 'none of testers either');
};

const caseOf = async (context: Context, one: RouterCase, plane: Plane): Promise<void> => {
  for (const [index, way] of WAYS.entries()) {
    const namespace = `preview-${one.name}-${index}`;
    const claims = {
      ...context.claims,
      claim: (what: string, holds: boolean, measured: unknown) =>
        context.claims.claim(`${one.name}, ${way.input} by ${way.who.split(' ')[0]}: ${what}`, holds, measured),
    };
    const inside = { ...context, claims };
    const shop = await openIn(inside, one, namespace);
    const opened = { one, shop, before: await before(inside, one, shop) };
    // The sweep comes first: a promoted Deployment is not what it was.
    if (context.full || index === 0) await killed(inside, opened, plane, way);
    await good(inside, opened, plane, way);
    await abandon(context, namespace, one.watched);
  }
};

export const preview: Suite = {
  name: 'preview',
  title: 'the new version is seen by header and cookie before its users get it, on every data plane here',
  alone: 'full',
  releases: 4,
  components: ['meshes', 'routers'],
  run: async (context) => {
    const { only } = context;
    const cases = CASES.filter(({ name }) => (only.length > 0 ? only : SEEN).some((one) => one === name));
    await defineRoutes(context);
    await startPlanes(
      context,
      cases.flatMap(({ plane }) => plane ?? []),
    );
    const gate = createGate(4);
    await Promise.all(
      cases.map(async (one) => {
        const leave = await gate.enter();
        try {
          if (one.plane !== undefined) await caseOf(context, one, one.plane);
        } finally {
          leave();
        }
      }),
    );
  },
};
