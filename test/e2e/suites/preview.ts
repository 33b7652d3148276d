import { deleteCostlyObjects } from '../harness/abandon.ts';
import { type ActionInputs, type ActionRun, startAction } from '../harness/action.ts';
import { expectNoLostRequests, expectRunStatus, ROUTE_SETTLE_MS, runActionOnStack } from '../harness/case.ts';
import { getArrayAtPath, getStringAtPath } from '../harness/json.ts';
import { createSemaphore } from '../harness/semaphore.ts';
import { type SuiteContext, waitForRouterSamples } from '../harness/shop.ts';
import type { E2eSuite } from '../harness/suite.ts';
import { skipE2eAuditCheck } from '../harness/suite-audit.ts';
import {
  type RequestHeaders,
  startUserTraffic,
  type UserResponse,
  type UserTraffic,
  waitUntilAppResponds,
} from '../harness/traffic.ts';
import { listRouterComponents } from '../stack/routers/index.ts';
import { expectRouterObjectsRestored } from './routers/assertions.ts';
import { getShopHost, type RouterCase, type RouterDataPlane } from './routers/case.ts';
import { ALL_ROUTER_CASES } from './routers/cases/index.ts';
import { installRouterCrds, startDataPlanes } from './routers/definitions.ts';
import { buildRouterCaseInputs, deployRouterCase, type OpenedRouterCase, snapshotRouterCase } from './routers/open.ts';

/** One router case for each kind that can route by header or cookie on Traefik, Istio or Contour. */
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
  readonly condition: string;
  readonly headers: RequestHeaders;
}

export const HEADER_PREVIEW_SELECTOR: PreviewSelector = {
  input: 'preview',
  condition: 'header x-canary=always',
  headers: { 'x-canary': 'always' },
};

const PREVIEW_SELECTORS: readonly PreviewSelector[] = [
  HEADER_PREVIEW_SELECTOR,
  { input: 'preview', condition: 'cookie canary=always', headers: { cookie: 'theme=dark; canary=always; lang=en' } },
  { input: 'match', condition: 'header x-plan=beta', headers: { 'x-plan': 'beta' } },
];

export const PREVIEW_VERSION = '2.0';
const PREVIEW_TIMEOUT_MS = 60_000;

interface PreviewTraffic {
  readonly users: UserTraffic;
  readonly testers: UserTraffic;
}

export const startUsersAndTesters = async (
  context: SuiteContext,
  plane: RouterDataPlane,
  namespace: string,
  { headers }: PreviewSelector,
  rps = { users: context.full ? 200 : 50, testers: 20 },
): Promise<PreviewTraffic> => {
  const host = getShopHost(namespace);
  const [user, tester] = [plane.sender(host), plane.sender(host, headers)];
  await Promise.all([waitUntilAppResponds(user, plane.others?.version), waitUntilAppResponds(tester)]);
  return {
    users: startUserTraffic({ sender: user, rps: rps.users, seed: `${context.seed} ${namespace}` }),
    testers: startUserTraffic({ sender: tester, rps: rps.testers, seed: `${context.seed} ${namespace} testers` }),
  };
};

const countResponsesByVersion = (
  answers: readonly UserResponse[],
  from: number,
  to: number,
): Readonly<Record<string, number>> => {
  const counts: Record<string, number> = {};
  for (const { version, sentAt, endedAt } of answers)
    if (sentAt >= from && endedAt < to) counts[version] = (counts[version] ?? 0) + 1;
  return counts;
};

const readStepTime = ({ result }: ActionRun, index: number, field: 'startedAt' | 'endedAt'): number =>
  Date.parse(getStringAtPath(getArrayAtPath(result, 'steps')[index], field));

/** Asserts that testers get only the new version, and that users do not get it before its first weight. */
const expectOnlyTestersSeePreview = (
  context: SuiteContext,
  run: ActionRun,
  { users, testers }: PreviewTraffic,
  { input }: PreviewSelector,
  { lagMs = ROUTE_SETTLE_MS }: RouterDataPlane,
): void => {
  const [previewStartedAt, firstWeightAt] = [
    readStepTime(run, 0, 'startedAt') + lagMs,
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
      firstWeightAt + lagMs,
      readStepTime(run, 1, 'endedAt'),
    );
    context.claims.claim(
      "after the `match` step, the cohort's traffic is split between both versions",
      Object.keys(cohortVersions).length === 2,
      cohortVersions,
    );
  }
  context.claims.claim(
    'testers get only the new version',
    (testerVersions[PREVIEW_VERSION] ?? 0) > 20 && Object.keys(testerVersions).length === 1,
    testerVersions,
  );
  const userVersions = countResponsesByVersion(users.answers, 0, firstWeightAt);
  context.claims.claim(
    'no other user gets the new version while its weight is 0',
    (userVersions[PREVIEW_VERSION] ?? 0) === 0 && (userVersions['1.0'] ?? 0) > 100,
    userVersions,
  );
};

const doTestersShareCanaryPods = ({ routerCase }: OpenedRouterCase, { input }: PreviewSelector): boolean =>
  routerCase.route.startsWith('nginx/') && input === 'preview';

export const buildPreviewInputs = (
  opened: OpenedRouterCase,
  plane: RouterDataPlane,
  selector: PreviewSelector,
): ActionInputs => ({
  ...buildRouterCaseInputs(opened.routerCase, opened.shop, PREVIEW_VERSION),
  ...(plane.metrics === undefined ? {} : { metrics: plane.metrics }),
  [selector.input]: selector.condition,
  weights: '0, 50',
  interval: '5s',
  drain: '2s',
  ...(doTestersShareCanaryPods(opened, selector) ? { allow: 'counted-preview' } : {}),
});

export const runPreviewPromotion = async (
  context: SuiteContext,
  opened: OpenedRouterCase,
  plane: RouterDataPlane,
  selector: PreviewSelector,
): Promise<ActionRun> => {
  const traffic = await startUsersAndTesters(context, plane, opened.shop.namespace, selector);
  if (plane.series !== undefined) await waitForRouterSamples(context, plane.series(opened.shop.namespace));
  const run = await runActionOnStack(context, buildPreviewInputs(opened, plane, selector));
  const [users, testers] = await Promise.all([traffic.users.end(), traffic.testers.end()]);
  expectRunStatus(context, run, 'promoted', 'completed', 0);
  expectNoLostRequests(context, users);
  expectNoLostRequests(context, testers, 'no request from testers is lost');
  expectOnlyTestersSeePreview(context, run, traffic, selector, plane);
  return run;
};

/**
 * Kills the action while only testers get the new version. For `preview`, kills it again with a first weight of 50%.
 */
const runKilledPreview = async (
  context: SuiteContext,
  opened: OpenedRouterCase,
  plane: RouterDataPlane,
  selector: PreviewSelector,
): Promise<void> => {
  const { namespace } = opened.shop;
  if (doTestersShareCanaryPods(opened, selector))
    skipE2eAuditCheck(
      namespace,
      'counts',
      "the canary's pods cannot tell testers from users, who alone are its impact",
    );
  const traffic = await startUsersAndTesters(context, plane, namespace, selector);
  for (const weights of selector.input === 'match' ? ['0, 50'] : ['0, 50', '50']) {
    const action = startAction(
      { ...buildPreviewInputs(opened, plane, selector), weights, interval: '60s' },
      context.github.url,
    );
    const isPreviewServed = (): boolean => {
      const answer = traffic.testers.answers.at(-1);
      return answer?.version === PREVIEW_VERSION;
    };
    const deadline = Date.now() + PREVIEW_TIMEOUT_MS;
    while (!isPreviewServed() && Date.now() < deadline) await new Promise((resolve) => setTimeout(resolve, 50));
    context.claims.claim(
      `a tester gets the new version with weights ${weights}`,
      isPreviewServed(),
      traffic.testers.answers.at(-1),
    );
    action.kill('SIGKILL');
    await action.done;
    const { prometheus = '', kubeconfig = '' } = buildPreviewInputs(opened, plane, selector);
    const sweepRun = await runActionOnStack(context, { command: 'sweep', namespace, kubeconfig, prometheus });
    expectRunStatus(context, sweepRun, 'accepted', 'swept', 0);
    await expectRouterObjectsRestored(context, opened, false);
  }
  expectNoLostRequests(context, await traffic.users.end(), 'no request from users is lost when the action is killed');
  expectNoLostRequests(
    context,
    await traffic.testers.end(),
    'no request from testers is lost when the action is killed',
  );
};

const runPreviewCase = async (context: SuiteContext, routerCase: RouterCase, plane: RouterDataPlane): Promise<void> => {
  for (const [index, selector] of PREVIEW_SELECTORS.entries()) {
    const namespace = `preview-${routerCase.name}-${index}`;
    const claims = {
      ...context.claims,
      claim: (label: string, holds: boolean, measured: unknown) =>
        context.claims.claim(
          `${routerCase.name}, ${selector.input} by ${selector.condition.split(' ')[0]}: ${label}`,
          holds,
          measured,
        ),
    };
    const caseContext = { ...context, claims };
    const shop = await deployRouterCase(caseContext, routerCase, namespace);
    const opened = { routerCase, shop, before: await snapshotRouterCase(caseContext, routerCase, shop) };
    // The kill and its sweep come first, because a promotion changes the Deployment that they are compared with.
    if (context.full || index === 0) await runKilledPreview(caseContext, opened, plane, selector);
    await runPreviewPromotion(caseContext, opened, plane, selector);
    await expectRouterObjectsRestored(caseContext, opened, true);
    await deleteCostlyObjects(context, namespace, routerCase.watched);
  }
};

export const previewSuite: E2eSuite = {
  name: 'preview',
  title: 'header and cookie routing shows the new version to testers before users, on each data plane of the stack',
  runsAlone: 'full',
  releases: 4,
  components: ['meshes', 'routers'],
  fullComponents: listRouterComponents(['ingress-nginx', 'envoy-gateway', 'skipper']),
  run: async (context) => {
    const { only } = context;
    const cases = ALL_ROUTER_CASES.filter(({ name }) =>
      (only.length > 0 ? only : PREVIEW_CASE_NAMES).some((selectedName) => selectedName === name),
    );
    await installRouterCrds(context);
    await startDataPlanes(
      context,
      cases.flatMap(({ plane }) => plane ?? []),
    );
    const gate = createSemaphore(4);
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
