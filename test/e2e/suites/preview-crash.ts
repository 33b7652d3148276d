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

/** One for each router that has a data plane here. */
const ROUTES = ['httproute-traefik', 'virtualservice-host', 'ingressroute', 'nginx', 'httpproxy'];
/** Of users, and of testers: a dozen shops wait for their sweep at any time. */
const RPS = { users: 5, testers: 5 };
const RELEASES_AT_ONCE = 4;

type Scenario = 'good' | 'cancelled';

interface Scene {
  readonly context: Context;
  readonly opened: Opened;
  readonly plane: Plane;
}

const open = async (shared: Context, one: RouterCase, plane: Plane, name: string, title: string): Promise<Scene> => {
  const claim: Context['claims']['claim'] = (what, ...rest) => shared.claims.claim(`${title}: ${what}`, ...rest);
  const context = { ...shared, claims: { ...shared.claims, claim } };
  const shop = await openIn(context, one, `killed-${one.name}-${name}`);
  return { context, plane, opened: { one, shop, before: await before(context, one, shop) } };
};

/** A release with a preview, which dies at the point if there is one. */
const live = async (scene: Scene, scenario: Scenario, point: CrashPoint | null): Promise<CrashProxy> => {
  const { context, opened, plane } = scene;
  let isCancelled = false;
  const isAt = (write: Write): boolean => {
    if (scenario === 'cancelled' && !isCancelled && write.stage === 'progressing/bake to 50 %') {
      isCancelled = true;
      action.kill('SIGINT');
    }
    return point?.isAt(write) === true;
  };
  const { certificate } = context.stack;
  const proxy = await startCrashProxy({ certificate, point: { isAt, when: 'after' }, strike: () => kill(action) });
  const kubeconfig = opened.shop.kubeconfig.replaceAll(API_URL, proxy.url);
  const inputs = { ...inputsFor(opened, plane, BY_HEADER), interval: '1s', metrics: '', prometheus: '', kubeconfig };
  const action = startAction(inputs, context.github.url);
  await action.done;
  proxy.close();
  return proxy;
};

const isEffect = ({ request }: Write): boolean => !/configmaps|leases/.test(request);

/** Which of them adds the pods for the next weight is a matter of time. The suite `preview` kills while a weight is held. */
const ADDS_PODS = /\/(bake|scale|capacity)\b/;

/** The stages that change something in the cluster, as a release that nobody kills goes through them. */
const placesOf = async (context: Context, one: RouterCase, plane: Plane, scenario: Scenario): Promise<Place[]> => {
  const scene = await open(context, one, plane, scenario, one.name);
  const { writes } = await live(scene, scenario, null);
  await abandon(context, scene.opened.shop.namespace, one.watched);
  const phases = scenario === 'good' ? /^(preparing|progressing|promoting)\// : /^rolling-back\//;
  const effects = writes.filter((write) => isEffect(write) && phases.test(write.stage) && !ADDS_PODS.test(write.stage));
  const stages = [...new Set(effects.map(({ stage }) => stage))];
  scene.context.claims.claim(`a ${scenario} release has stages that write`, stages.length > 3, stages);
  const named = context.only.filter((name) => name.includes('/'));
  return stages
    .filter((stage) => named.length === 0 || named.includes(stage))
    .map((stage) => ({
      ...placeIn(scenario, stage),
      crash: { isAt: (write) => isEffect(write) && write.stage === stage, when: 'after' },
    }));
};

interface Counted {
  readonly sent: number;
  readonly lost: number;
}

const sweep = async ({ context, opened }: Scene, { isPastReturn }: Place): Promise<void> => {
  const { namespace, kubeconfig } = opened.shop;
  claimStatus(context, await runAction(context, { command: 'sweep', namespace, kubeconfig }), 'accepted', 'swept', 0);
  const stable = await context.kube.get(`${paths.deployments(namespace)}/${STABLE}`);
  const image = textAt(stable, 'spec', 'template', 'spec', 'containers', 0, 'image');
  const isPromoted = image.endsWith(`:${NEW}`);
  context.claims.claim('it is promoted only past the point of no return', isPastReturn !== !isPromoted, image);
  await claimBack(context, opened, isPromoted);
};

/** The gate is for what costs the machine, not for the half minute in which a sweep watches the lock. */
const killAt = async (gate: Gate, opening: () => Promise<Scene>, place: Place): Promise<Counted> => {
  const leave = await gate.enter();
  try {
    const scene = await opening();
    const { context, opened, plane } = scene;
    const played = await startUsers(context, plane, opened.shop.namespace, BY_HEADER, RPS);
    const proxy = await live(scene, place.scenario as Scenario, place.crash);
    leave();
    context.claims.claim('it dies there', proxy.struck() !== undefined, proxy.struck()?.write.request ?? 'not reached');
    await sweep(scene, place);
    const [users, testers] = await Promise.all([played.users.end(), played.testers.end()]);
    claimNoneLost(context, users);
    claimNoneLost(context, testers, 'no request of testers is lost');
    await abandon(context, opened.shop.namespace, opened.one.watched);
    return { sent: users.sent + testers.sent, lost: lost(users) + lost(testers) };
  } finally {
    leave();
  }
};

const rowOf = async (context: Context, gate: Gate, one: RouterCase, plane: Plane): Promise<readonly string[]> => {
  const scenarios: readonly Scenario[] = ['good', 'cancelled'];
  const places = (await Promise.all(scenarios.map((scenario) => placesOf(context, one, plane, scenario)))).flat();
  const counted = await Promise.all(
    places.map((place, index) =>
      killAt(gate, () => open(context, one, plane, `${index}`, `${one.name}, ${place.name}`), place),
    ),
  );
  const sum = (key: keyof Counted): number => counted.reduce((all, each) => all + each[key], 0);
  return [one.name, ...[places.length, sum('sent'), sum('lost')].map(String)];
};

/** `--only` takes routes, and stages such as `preparing/canary`. */
export const previewCrash: Suite = {
  name: 'preview-crash',
  title: 'a release with a preview is killed in each stage, and a sweep leaves the route as it was',
  alone: true,
  components: ['meshes', 'routers'],
  run: async (context) => {
    const named = context.only.filter((name) => !name.includes('/'));
    const cases = CASES.filter(({ name }) => (named.length > 0 ? named : ROUTES).includes(name));
    await defineRoutes(context);
    await startPlanes(
      context,
      cases.flatMap(({ plane }) => plane ?? []),
    );
    const gate = createGate(RELEASES_AT_ONCE);
    const rows = cases.flatMap((one) => (one.plane === undefined ? [] : rowOf(context, gate, one, one.plane)));
    context.claims.print(
      `\n${aligned([['route', 'killed in stages', 'requests', 'lost'], ...(await Promise.all(rows))])}\n`,
    );
  },
};
