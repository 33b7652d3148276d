import { deleteCostlyObjects } from '../harness/abandon.ts';
import { startAction } from '../harness/action.ts';
import { expectNoLostRequests, expectRunStatus, runActionOnStack } from '../harness/case.ts';
import { buildCrashSiteByStage, type CrashSite } from '../harness/crash-points.ts';
import { type CrashPoint, type CrashProxy, type ProxiedWrite, startCrashProxy } from '../harness/crash-proxy.ts';
import { getStringAtPath } from '../harness/json.ts';
import { apiPaths } from '../harness/kube.ts';
import { killActionProcess } from '../harness/scene.ts';
import { createSemaphore, type Semaphore } from '../harness/semaphore.ts';
import type { SuiteContext } from '../harness/shop.ts';
import type { E2eSuite } from '../harness/suite.ts';
import { formatAlignedTable } from '../harness/table.ts';
import { countLostRequests } from '../harness/traffic.ts';
import { API_URL } from '../stack/settings.ts';
import { buildPreviewInputs, HEADER_PREVIEW_SELECTOR, PREVIEW_VERSION, startUsersAndTesters } from './preview.ts';
import { expectRouterObjectsRestored } from './routers/assertions.ts';
import { type RouterCase, type RouterDataPlane, STABLE_NAME } from './routers/case.ts';
import { ALL_ROUTER_CASES } from './routers/cases/index.ts';
import { installRouterCrds, startDataPlanes } from './routers/definitions.ts';
import { deployRouterCase, type OpenedRouterCase, snapshotRouterCase } from './routers/open.ts';

/** One router case for each router that has a data plane on the stack. */
const DEFAULT_ROUTER_CASES = ['httproute-traefik', 'virtualservice-host', 'ingressroute', 'nginx', 'httpproxy'];
/** The request rates are low, because about a dozen shops are waiting for their sweep at any time. */
const RPS = { users: 5, testers: 5 };
const MAX_CONCURRENT_RELEASES = 4;

type PreviewScenario = 'good' | 'cancelled';

interface PreviewScene {
  readonly context: SuiteContext;
  readonly opened: OpenedRouterCase;
  readonly plane: RouterDataPlane;
}

const openPreviewScene = async (
  suiteContext: SuiteContext,
  routerCase: RouterCase,
  plane: RouterDataPlane,
  name: string,
  title: string,
): Promise<PreviewScene> => {
  const claim: SuiteContext['claims']['claim'] = (label, ...rest) =>
    suiteContext.claims.claim(`${title}: ${label}`, ...rest);
  const context = { ...suiteContext, claims: { ...suiteContext.claims, claim } };
  const shop = await deployRouterCase(context, routerCase, `killed-${routerCase.name}-${name}`);
  return {
    context,
    plane,
    opened: { routerCase, shop, before: await snapshotRouterCase(context, routerCase, shop) },
  };
};

/** Runs a release with a preview. If `point` is set, the action is killed there. */
const runPreviewRelease = async (
  scene: PreviewScene,
  scenario: PreviewScenario,
  point: CrashPoint | null,
): Promise<CrashProxy> => {
  const { context, opened, plane } = scene;
  let isCancelled = false;
  const isCrashWrite = (write: ProxiedWrite): boolean => {
    if (scenario === 'cancelled' && !isCancelled && write.stage === 'progressing/bake to 50 %') {
      isCancelled = true;
      action.kill('SIGINT');
    }
    return point?.isAt(write) === true;
  };
  const { certificate } = context.stack;
  const proxy = await startCrashProxy({
    certificate,
    point: { isAt: isCrashWrite, when: 'after' },
    crash: () => killActionProcess(action),
  });
  const kubeconfig = opened.shop.kubeconfig.replaceAll(API_URL, proxy.url);
  const inputs = {
    ...buildPreviewInputs(opened, plane, HEADER_PREVIEW_SELECTOR),
    interval: '1s',
    metrics: '',
    prometheus: '',
    kubeconfig,
  };
  const action = startAction(inputs, context.github.url);
  await action.done;
  proxy.close();
  return proxy;
};

const isClusterChange = ({ request }: ProxiedWrite): boolean => !/configmaps|leases|events/.test(request);

/**
 * Timing decides which of these stages adds the pods for the next weight, so they are skipped. The `preview` suite
 * kills the action while a weight is held.
 */
const POD_ADDING_STAGE_PATTERN = /\/(bake|scale|capacity)\b/;

/** Runs a release without a crash, and returns a crash point for each stage that changes the cluster. */
const discoverCrashStages = async (
  context: SuiteContext,
  routerCase: RouterCase,
  plane: RouterDataPlane,
  scenario: PreviewScenario,
): Promise<CrashSite[]> => {
  const scene = await openPreviewScene(context, routerCase, plane, scenario, routerCase.name);
  const { writes } = await runPreviewRelease(scene, scenario, null);
  await deleteCostlyObjects(context, scene.opened.shop.namespace, routerCase.watched);
  const phases = scenario === 'good' ? /^(preparing|progressing|promoting)\// : /^rolling-back\//;
  const effects = writes.filter(
    (write) => isClusterChange(write) && phases.test(write.stage) && !POD_ADDING_STAGE_PATTERN.test(write.stage),
  );
  const stages = [...new Set(effects.map(({ stage }) => stage))];
  scene.context.claims.claim(
    `a ${scenario} release has more than 3 stages that change the cluster`,
    stages.length > 3,
    stages,
  );
  const selectedStages = context.only.filter((name) => name.includes('/'));
  return stages
    .filter((stage) => selectedStages.length === 0 || selectedStages.includes(stage))
    .map((stage) => ({
      ...buildCrashSiteByStage(scenario, stage),
      crash: { isAt: (write) => isClusterChange(write) && write.stage === stage, when: 'after' },
    }));
};

interface RequestTotals {
  readonly sent: number;
  readonly lost: number;
}

const runSweepAndExpectRecovery = async (
  { context, opened }: PreviewScene,
  { isPastPointOfNoReturn }: CrashSite,
): Promise<void> => {
  const { namespace, kubeconfig } = opened.shop;
  expectRunStatus(
    context,
    await runActionOnStack(context, { command: 'sweep', namespace, kubeconfig }),
    'accepted',
    'swept',
    0,
  );
  const stable = await context.kube.get(`${apiPaths.deployments(namespace)}/${STABLE_NAME}`);
  const image = getStringAtPath(stable, 'spec', 'template', 'spec', 'containers', 0, 'image');
  const isPromoted = image.endsWith(`:${PREVIEW_VERSION}`);
  context.claims.claim(
    'the sweep promotes only if the kill came after the point of no return',
    isPastPointOfNoReturn !== !isPromoted,
    image,
  );
  await expectRouterObjectsRestored(context, opened, isPromoted);
};

/**
 * The concurrency slot is held only until the kill. The half minute in which the sweep watches the lock does not load
 * the machine.
 */
const killReleaseAndSweep = async (
  gate: Semaphore,
  openScene: () => Promise<PreviewScene>,
  crashSite: CrashSite,
): Promise<RequestTotals> => {
  const freeSlot = await gate.enter();
  try {
    const scene = await openScene();
    const { context, opened, plane } = scene;
    const traffic = await startUsersAndTesters(context, plane, opened.shop.namespace, HEADER_PREVIEW_SELECTOR, RPS);
    const proxy = await runPreviewRelease(scene, crashSite.scenario as PreviewScenario, crashSite.crash);
    freeSlot();
    context.claims.claim(
      'the action is killed at the crash point',
      proxy.getCrash() !== undefined,
      proxy.getCrash()?.write.request ?? 'not reached',
    );
    await runSweepAndExpectRecovery(scene, crashSite);
    const [users, testers] = await Promise.all([traffic.users.end(), traffic.testers.end()]);
    expectNoLostRequests(context, users);
    expectNoLostRequests(context, testers, 'no request from testers is lost');
    await deleteCostlyObjects(context, opened.shop.namespace, opened.routerCase.watched);
    return { sent: users.sent + testers.sent, lost: countLostRequests(users) + countLostRequests(testers) };
  } finally {
    freeSlot();
  }
};

const runRouterCrashes = async (
  context: SuiteContext,
  gate: Semaphore,
  routerCase: RouterCase,
  plane: RouterDataPlane,
): Promise<readonly string[]> => {
  const scenarios: readonly PreviewScenario[] = ['good', 'cancelled'];
  const crashSites = (
    await Promise.all(scenarios.map((scenario) => discoverCrashStages(context, routerCase, plane, scenario)))
  ).flat();
  const allTotals = await Promise.all(
    crashSites.map((crashSite, index) =>
      killReleaseAndSweep(
        gate,
        () => openPreviewScene(context, routerCase, plane, `${index}`, `${routerCase.name}, ${crashSite.name}`),
        crashSite,
      ),
    ),
  );
  const sum = (key: keyof RequestTotals): number => allTotals.reduce((total, totals) => total + totals[key], 0);
  return [routerCase.name, ...[crashSites.length, sum('sent'), sum('lost')].map(String)];
};

/** `--only` accepts router case names, and stages such as `preparing/canary`. */
export const previewCrashSuite: E2eSuite = {
  name: 'preview-crash',
  title: 'after a release with a preview is killed in any stage, a sweep restores the route',
  runsAlone: true,
  components: ['meshes', 'routers'],
  run: async (context) => {
    const selectedRoutes = context.only.filter((name) => !name.includes('/'));
    const cases = ALL_ROUTER_CASES.filter(({ name }) =>
      (selectedRoutes.length > 0 ? selectedRoutes : DEFAULT_ROUTER_CASES).includes(name),
    );
    await installRouterCrds(context);
    await startDataPlanes(
      context,
      cases.flatMap(({ plane }) => plane ?? []),
    );
    const gate = createSemaphore(MAX_CONCURRENT_RELEASES);
    const rows = cases.flatMap((routerCase) =>
      routerCase.plane === undefined ? [] : runRouterCrashes(context, gate, routerCase, routerCase.plane),
    );
    context.claims.print(
      `\n${formatAlignedTable([['route', 'crash points', 'requests', 'lost'], ...(await Promise.all(rows))])}\n`,
    );
  },
};
