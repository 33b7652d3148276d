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

/** One router case for each kind that can route by header or cookie and has a data plane on the stack. */
const PREVIEW_CASE_NAMES = [
  'httproute-traefik',
  'httproute-istio',
  'virtualservice-host',
  'ingressroute',
  'nginx',
  'httpproxy',
  'grpcroute',
] as const;

interface PreviewSelector {
  readonly input: 'preview' | 'match';
  readonly who: string;
  readonly headers: Headers;
}

export const BY_HEADER: PreviewSelector = {
  input: 'preview',
  who: 'header x-canary=always',
  headers: { 'x-canary': 'always' },
};

const PREVIEW_SELECTORS: readonly PreviewSelector[] = [
  BY_HEADER,
  { input: 'preview', who: 'cookie canary=always', headers: { cookie: 'theme=dark; canary=always; lang=en' } },
  { input: 'match', who: 'header x-plan=beta', headers: { 'x-plan': 'beta' } },
];

export const NEW = '2.0';
const PREVIEW_TIMEOUT_MS = 60_000;

interface PreviewTraffic {
  readonly users: Traffic;
  readonly testers: Traffic;
}

export const startUsers = async (
  context: Context,
  plane: Plane,
  namespace: string,
  { headers }: PreviewSelector,
  rps = { users: context.full ? 200 : 50, testers: 20 },
): Promise<PreviewTraffic> => {
  const host = hostOf(namespace);
  const [user, tester] = [plane.sender(host), plane.sender(host, headers)];
  await Promise.all([untilServed(user), untilServed(tester)]);
  return {
    users: startTraffic({ sender: user, rps: rps.users, seed: `${context.seed} ${namespace}` }),
    testers: startTraffic({ sender: tester, rps: rps.testers, seed: `${context.seed} ${namespace} testers` }),
  };
};

const countResponsesByVersion = (
  answers: readonly Answered[],
  from: number,
  to: number,
): Readonly<Record<string, number>> => {
  const counts: Record<string, number> = {};
  for (const { version, sentAt, endedAt } of answers)
    if (sentAt >= from && endedAt < to) counts[version] = (counts[version] ?? 0) + 1;
  return counts;
};

const readStepTime = ({ result }: ActionRun, index: number, field: 'startedAt' | 'endedAt'): number =>
  Date.parse(textAt(listAt(result, 'steps')[index], field));

/** Asserts that testers get only the new version, and that users do not get it before its first weight. */
const expectOnlyTestersSeePreview = (
  context: Context,
  run: ActionRun,
  { users, testers }: PreviewTraffic,
  { input }: PreviewSelector,
): void => {
  const [previewStartedAt, firstWeightAt] = [
    readStepTime(run, 0, 'startedAt') + SETTLE_MS,
    readStepTime(run, 1, 'startedAt'),
  ];
  const testerVersions = countResponsesByVersion(
    testers.answers,
    previewStartedAt,
    readStepTime(run, input === 'match' ? 0 : 1, 'endedAt'),
  );
  if (input === 'match') {
    const cohortVersions = countResponsesByVersion(
      testers.answers,
      firstWeightAt + SETTLE_MS,
      readStepTime(run, 1, 'endedAt'),
    );
    context.claims.claim(
      'after its time the cohort is split like all users',
      Object.keys(cohortVersions).length === 2,
      cohortVersions,
    );
  }
  context.claims.claim(
    'testers get the new version and no other',
    (testerVersions[NEW] ?? 0) > 20 && Object.keys(testerVersions).length === 1,
    testerVersions,
  );
  const userVersions = countResponsesByVersion(users.answers, 0, firstWeightAt);
  context.claims.claim(
    'no user meets it before its first weight',
    (userVersions[NEW] ?? 0) === 0 && (userVersions['1.0'] ?? 0) > 100,
    userVersions,
  );
};

export const inputsFor = (opened: Opened, plane: Plane, selector: PreviewSelector): Inputs => ({
  ...inputsOf(opened.one, opened.shop, NEW),
  ...(plane.metrics === undefined ? {} : { metrics: plane.metrics }),
  [selector.input]: selector.who,
  weights: '0, 50',
  interval: '5s',
  drain: '2s',
  ...(opened.one.name === 'nginx' && selector.input === 'preview' ? { allow: 'counted-preview' } : {}),
});

const runPreviewPromotion = async (
  context: Context,
  opened: Opened,
  plane: Plane,
  selector: PreviewSelector,
): Promise<void> => {
  const traffic = await startUsers(context, plane, opened.shop.namespace, selector);
  const run = await runAction(context, inputsFor(opened, plane, selector));
  const [users, testers] = await Promise.all([traffic.users.end(), traffic.testers.end()]);
  claimStatus(context, run, 'promoted', 'completed', 0);
  claimNoneLost(context, users);
  claimNoneLost(context, testers, 'no request of testers is lost');
  expectOnlyTestersSeePreview(context, run, traffic, selector);
  await claimBack(context, opened, true);
};

/**
 * Kills the action while only testers get the new version. For `preview`, kills it again with a first weight of 50%.
 */
const runKilledPreview = async (
  context: Context,
  opened: Opened,
  plane: Plane,
  selector: PreviewSelector,
): Promise<void> => {
  const { namespace } = opened.shop;
  const traffic = await startUsers(context, plane, namespace, selector);
  for (const weights of selector.input === 'match' ? ['0, 50'] : ['0, 50', '50']) {
    const action = startAction({ ...inputsFor(opened, plane, selector), weights, interval: '60s' }, context.github.url);
    const isPreviewServed = (): boolean => {
      const answer = traffic.testers.answers.at(-1);
      return answer?.version === NEW;
    };
    const deadline = Date.now() + PREVIEW_TIMEOUT_MS;
    while (!isPreviewServed() && Date.now() < deadline) await new Promise((resolve) => setTimeout(resolve, 50));
    context.claims.claim(`a tester sees it at ${weights}`, isPreviewServed(), traffic.testers.answers.at(-1));
    action.kill('SIGKILL');
    await action.done;
    const { prometheus = '', kubeconfig = '' } = inputsFor(opened, plane, selector);
    const sweepRun = await runAction(context, { command: 'sweep', namespace, kubeconfig, prometheus });
    claimStatus(context, sweepRun, 'accepted', 'swept', 0);
    await claimBack(context, opened, false);
  }
  claimNoneLost(context, await traffic.users.end(), 'no request is lost by the kills');
  claimNoneLost(context, await traffic.testers.end(), 'none of testers either');
};

const runPreviewCase = async (context: Context, routerCase: RouterCase, plane: Plane): Promise<void> => {
  for (const [index, selector] of PREVIEW_SELECTORS.entries()) {
    const namespace = `preview-${routerCase.name}-${index}`;
    const claims = {
      ...context.claims,
      claim: (label: string, holds: boolean, measured: unknown) =>
        context.claims.claim(
          `${routerCase.name}, ${selector.input} by ${selector.who.split(' ')[0]}: ${label}`,
          holds,
          measured,
        ),
    };
    const caseContext = { ...context, claims };
    const shop = await openIn(caseContext, routerCase, namespace);
    const opened = { one: routerCase, shop, before: await before(caseContext, routerCase, shop) };
    // The kill and its sweep come first, because a promotion changes the Deployment that they are compared with.
    if (context.full || index === 0) await runKilledPreview(caseContext, opened, plane, selector);
    await runPreviewPromotion(caseContext, opened, plane, selector);
    await abandon(context, namespace, routerCase.watched);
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
    const cases = CASES.filter(({ name }) =>
      (only.length > 0 ? only : PREVIEW_CASE_NAMES).some((selectedName) => selectedName === name),
    );
    await defineRoutes(context);
    await startPlanes(
      context,
      cases.flatMap(({ plane }) => plane ?? []),
    );
    const gate = createGate(4);
    await Promise.all(
      cases.map(async (routerCase) => {
        const freeSlot = await gate.enter();
        try {
          if (routerCase.plane !== undefined) await runPreviewCase(context, routerCase, routerCase.plane);
        } finally {
          freeSlot();
        }
      }),
    );
  },
};
