import { abandon } from '../harness/abandon.ts';
import { startAction } from '../harness/action.ts';
import { claimNoneLost, claimStatus, runAction } from '../harness/case.ts';
import { type Place, placeIn } from '../harness/crash-points.ts';
import { type CrashPoint, type CrashProxy, startCrashProxy, type Write } from '../harness/crash-proxy.ts';
import { createGate, type Gate } from '../harness/gate.ts';
import { textAt } from '../harness/json.ts';
import { paths } from '../harness/kube.ts';
import { kill } from '../harness/scene.ts';
import type { Context } from '../harness/shop.ts';
import type { Suite } from '../harness/suite.ts';
import { aligned } from '../harness/table.ts';
import { lost } from '../harness/traffic.ts';
import { API_URL } from '../stack/settings.ts';
import { BY_HEADER, inputsFor, NEW, startUsers } from './preview.ts';
import { type Plane, type RouterCase, STABLE } from './routers/case.ts';
import { CASES } from './routers/cases/index.ts';
import { claimBack } from './routers/claims.ts';
import { defineRoutes, startPlanes } from './routers/definitions.ts';
import { before, type Opened, openIn } from './routers/open.ts';

/** One router case for each router that has a data plane on the stack. */
const DEFAULT_ROUTER_CASES = ['httproute-traefik', 'virtualservice-host', 'ingressroute', 'nginx', 'httpproxy'];
/** The request rates are low, because about a dozen shops are waiting for their sweep at any time. */
const RPS = { users: 5, testers: 5 };
const MAX_CONCURRENT_RELEASES = 4;

type PreviewScenario = 'good' | 'cancelled';

interface PreviewScene {
  readonly context: Context;
  readonly opened: Opened;
  readonly plane: Plane;
}

const openPreviewScene = async (
  suiteContext: Context,
  routerCase: RouterCase,
  plane: Plane,
  name: string,
  title: string,
): Promise<PreviewScene> => {
  const claim: Context['claims']['claim'] = (label, ...rest) =>
    suiteContext.claims.claim(`${title}: ${label}`, ...rest);
  const context = { ...suiteContext, claims: { ...suiteContext.claims, claim } };
  const shop = await openIn(context, routerCase, `killed-${routerCase.name}-${name}`);
  return { context, plane, opened: { one: routerCase, shop, before: await before(context, routerCase, shop) } };
};

/** Runs a release with a preview. If `point` is set, the action is killed there. */
const runPreviewRelease = async (
  scene: PreviewScene,
  scenario: PreviewScenario,
  point: CrashPoint | null,
): Promise<CrashProxy> => {
  const { context, opened, plane } = scene;
  let isCancelled = false;
  const isCrashWrite = (write: Write): boolean => {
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
    strike: () => kill(action),
  });
  const kubeconfig = opened.shop.kubeconfig.replaceAll(API_URL, proxy.url);
  const inputs = { ...inputsFor(opened, plane, BY_HEADER), interval: '1s', metrics: '', prometheus: '', kubeconfig };
  const action = startAction(inputs, context.github.url);
  await action.done;
  proxy.close();
  return proxy;
};

const isClusterChange = ({ request }: Write): boolean => !/configmaps|leases/.test(request);

/**
 * Timing decides which of these stages adds the pods for the next weight, so they are skipped. The `preview` suite
 * kills the action while a weight is held.
 */
const POD_ADDING_STAGE_PATTERN = /\/(bake|scale|capacity)\b/;

/** Runs a release without a crash, and returns a crash point for each stage that changes the cluster. */
const discoverCrashStages = async (
  context: Context,
  routerCase: RouterCase,
  plane: Plane,
  scenario: PreviewScenario,
): Promise<Place[]> => {
  const scene = await openPreviewScene(context, routerCase, plane, scenario, routerCase.name);
  const { writes } = await runPreviewRelease(scene, scenario, null);
  await abandon(context, scene.opened.shop.namespace, routerCase.watched);
  const phases = scenario === 'good' ? /^(preparing|progressing|promoting)\// : /^rolling-back\//;
  const effects = writes.filter(
    (write) => isClusterChange(write) && phases.test(write.stage) && !POD_ADDING_STAGE_PATTERN.test(write.stage),
  );
  const stages = [...new Set(effects.map(({ stage }) => stage))];
  scene.context.claims.claim(`a ${scenario} release has stages that write`, stages.length > 3, stages);
  const selectedStages = context.only.filter((name) => name.includes('/'));
  return stages
    .filter((stage) => selectedStages.length === 0 || selectedStages.includes(stage))
    .map((stage) => ({
      ...placeIn(scenario, stage),
      crash: { isAt: (write) => isClusterChange(write) && write.stage === stage, when: 'after' },
    }));
};

interface RequestTotals {
  readonly sent: number;
  readonly lost: number;
}

const runSweepAndExpectRecovery = async ({ context, opened }: PreviewScene, { isPastReturn }: Place): Promise<void> => {
  const { namespace, kubeconfig } = opened.shop;
  claimStatus(context, await runAction(context, { command: 'sweep', namespace, kubeconfig }), 'accepted', 'swept', 0);
  const stable = await context.kube.get(`${paths.deployments(namespace)}/${STABLE}`);
  const image = textAt(stable, 'spec', 'template', 'spec', 'containers', 0, 'image');
  const isPromoted = image.endsWith(`:${NEW}`);
  context.claims.claim('it is promoted only past the point of no return', isPastReturn !== !isPromoted, image);
  await claimBack(context, opened, isPromoted);
};

/**
 * The concurrency slot is held only until the kill. The half minute in which the sweep watches the lock does not load
 * the machine.
 */
const killReleaseAndSweep = async (
  gate: Gate,
  openScene: () => Promise<PreviewScene>,
  crashSite: Place,
): Promise<RequestTotals> => {
  const freeSlot = await gate.enter();
  try {
    const scene = await openScene();
    const { context, opened, plane } = scene;
    const traffic = await startUsers(context, plane, opened.shop.namespace, BY_HEADER, RPS);
    const proxy = await runPreviewRelease(scene, crashSite.scenario as PreviewScenario, crashSite.crash);
    freeSlot();
    context.claims.claim('it dies there', proxy.struck() !== undefined, proxy.struck()?.write.request ?? 'not reached');
    await runSweepAndExpectRecovery(scene, crashSite);
    const [users, testers] = await Promise.all([traffic.users.end(), traffic.testers.end()]);
    claimNoneLost(context, users);
    claimNoneLost(context, testers, 'no request of testers is lost');
    await abandon(context, opened.shop.namespace, opened.one.watched);
    return { sent: users.sent + testers.sent, lost: lost(users) + lost(testers) };
  } finally {
    freeSlot();
  }
};

const runRouterCrashes = async (
  context: Context,
  gate: Gate,
  routerCase: RouterCase,
  plane: Plane,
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
export const previewCrash: Suite = {
  name: 'preview-crash',
  title: 'a release with a preview is killed in each stage, and a sweep leaves the route as it was',
  alone: true,
  components: ['meshes', 'routers'],
  run: async (context) => {
    const selectedRoutes = context.only.filter((name) => !name.includes('/'));
    const cases = CASES.filter(({ name }) =>
      (selectedRoutes.length > 0 ? selectedRoutes : DEFAULT_ROUTER_CASES).includes(name),
    );
    await defineRoutes(context);
    await startPlanes(
      context,
      cases.flatMap(({ plane }) => plane ?? []),
    );
    const gate = createGate(MAX_CONCURRENT_RELEASES);
    const rows = cases.flatMap((routerCase) =>
      routerCase.plane === undefined ? [] : runRouterCrashes(context, gate, routerCase, routerCase.plane),
    );
    context.claims.print(
      `\n${aligned([['route', 'killed in stages', 'requests', 'lost'], ...(await Promise.all(rows))])}\n`,
    );
  },
};
