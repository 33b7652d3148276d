import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { abandon } from '../../harness/abandon.ts';
import type { ActionRun } from '../../harness/action.ts';
import { claimNoneLost, claimStatus, runAction } from '../../harness/case.ts';
import { at, listAt, textAt } from '../../harness/json.ts';
import { paths } from '../../harness/kube.ts';
import { imageOf } from '../../harness/objects.ts';
import { type Context, openShop, type Shop, untilMeasured } from '../../harness/shop.ts';
import type { Suite } from '../../harness/suite.ts';
import { aligned } from '../../harness/table.ts';
import { lost, startTraffic, type Traffic, untilServed } from '../../harness/traffic.ts';
import { startIstio } from '../../stack/meshes/istio.ts';
import { startRivals } from '../../stack/rivals.ts';
import { createHttpSender } from '../../stack/senders.ts';
import { GATEWAY_URL, PORT } from '../../stack/settings.ts';
import { ARGO_CASES } from './argo-cases.ts';
import { APP, type Case, STABLE } from './case.ts';
import { FLAGGER_CASES } from './flagger-cases.ts';
import { blocksIn, runScript, runWorkflow } from './printed.ts';

const CASES = [...FLAGGER_CASES, ...ARGO_CASES];
/** These also show a failed release before, and what it costs to just delete the engine's object. */
const THOROUGH = ['flagger-traefik', 'argo-traefik'];
const RPS = 100;
const AT_ONCE = 3;
/** Longer than a tick of Flagger: an engine that had not let go would show. */
const AFTER_MS = 12_000;

const ENGINES = {
  flagger: { api: 'flagger.app/v1beta1', plural: 'canaries', idle: 'Initialized', failed: 'Failed' },
  argo: { api: 'argoproj.io/v1alpha1', plural: 'rollouts', idle: 'Healthy', failed: 'Degraded' },
} as const;

interface Scene {
  readonly context: Context;
  readonly one: Case;
  readonly shop: Shop;
  /** Of the Canary or Rollout. */
  readonly path: string;
}

const untilPhase = ({ context: { kube }, path }: Scene, phase: string): Promise<void> =>
  kube.until(`${path} ${phase}`, async () => textAt(await kube.get(path), 'status', 'phase') === phase, 120_000);

/** Only the pods that serve are left. */
const untilQuiet = ({ context: { kube }, shop }: Scene): Promise<void> =>
  kube.until(
    `one set of pods in ${shop.namespace}`,
    async () => (await kube.list(paths.pods(shop.namespace))).length === 3,
    120_000,
  );

const open = async (shared: Context, one: Case, namespace: string): Promise<Scene> => {
  const claim: Context['claims']['claim'] = (what, ...rest) => shared.claims.claim(`${one.name}: ${what}`, ...rest);
  const context = { ...shared, claims: { ...shared.claims, claim } };
  const shop = await openShop(context, namespace, []);
  await context.stack.kubectl(
    ['apply', '-f', '-'],
    JSON.stringify({ apiVersion: 'v1', kind: 'List', items: one.objects(namespace) }),
  );
  const { api, plural, idle } = ENGINES[one.engine];
  const scene = { context, one, shop, path: `/apis/${api}/namespaces/${namespace}/${plural}/${APP}` };
  await untilPhase(scene, idle);
  await untilQuiet(scene);
  return scene;
};

const users = async ({ context, one, shop }: Scene): Promise<Traffic> => {
  const url = one.isOfIstio ? `http://127.0.0.1:${PORT.istioGateway}` : GATEWAY_URL;
  const sender = createHttpSender({ url, host: shop.host, method: 'POST' });
  await untilServed(sender);
  return startTraffic({ sender, rps: RPS, seed: `${context.seed} ${shop.namespace}` });
};

const ask = ({ context, shop }: Scene): Promise<ActionRun> =>
  runAction(context, { command: 'migrate', from: 'cluster', kubeconfig: shop.kubeconfig });

/** The template then has a version that must not get the traffic. Flagger fails one without users; Argo is told to. */
const afterFailure = async (scene: Scene): Promise<void> => {
  const { context, one, shop, path } = scene;
  const isArgo = one.engine === 'argo';
  const setImage = (version: string): Promise<unknown> =>
    context.kube.call(
      'PATCH',
      isArgo ? path : `${paths.deployments(shop.namespace)}/${APP}`,
      [{ op: 'replace', path: '/spec/template/spec/containers/0/image', value: imageOf(APP, version) }],
      'application/json-patch+json',
    );
  const [earlier = ''] = blocksIn(await ask(scene), 'sh');
  await setImage(isArgo ? '2.0-never' : '2.0-bad');
  await untilPhase(scene, 'Progressing');
  if (isArgo) await context.kube.merge(`${path}/status`, { status: { abort: true } });
  await untilPhase(scene, ENGINES[one.engine].failed);
  const stale = await runScript(context, earlier);
  const isStopped =
    !stale.isDone && /\+ test [^\n]*\n$/.test(stale.output) && !/ (?:patch|delete|create) /.test(stale.output);
  context.claims.claim(
    'an order of before a release stops before its first write',
    isStopped,
    stale.output.trim().split('\n').at(-1),
  );
  const refused = await ask(scene);
  const why = /No cutover script was generated.*/.exec(refused.summary)?.[0] ?? null;
  context.claims.claim(
    'after a failed release no order is printed',
    why !== null && blocksIn(refused, 'sh').length === 0,
    why,
  );
  await setImage(STABLE);
  if (isArgo) await untilPhase(scene, 'Healthy');
  await untilQuiet(scene);
};

const KINDS = 'deployments,services,configmaps,secrets,hpa,httproutes,ingresses,traefikservices,canaries,rollouts';

const claimLeft = async ({ context, one, shop }: Scene): Promise<void> => {
  const kinds = `${KINDS}${one.isOfIstio ? ',virtualservices.networking.istio.io,destinationrules' : ''}`;
  const all = listAt(
    JSON.parse(await context.stack.kubectl(['-n', shop.namespace, 'get', kinds, '-o', 'json'])),
    'items',
  ).filter((object) => textAt(object, 'metadata', 'name').includes(APP));
  const found = all.map((object) => {
    const spec = at(object, 'spec');
    const traces = JSON.stringify(spec ?? null).match(/checkout-(?:primary|canary)|pod-template-hash/g) ?? [];
    const range = [at(spec, 'scaleTargetRef', 'kind'), at(spec, 'minReplicas'), at(spec, 'maxReplicas')];
    return [at(object, 'kind'), ...range, ...traces, at(object, 'metadata', 'ownerReferences', 0, 'kind')]
      .filter(Boolean)
      .join(' ');
  });
  context.claims.claim(
    'nothing of the engine is left',
    isDeepStrictEqual(found.sort(), ['Deployment', 'Service', ...one.left].sort()),
    found,
  );
};

const release = async (scene: Scene, printed: ActionRun): Promise<string> => {
  const { context, one, shop } = scene;
  const traffic = await users(scene);
  await untilMeasured(shop);
  const run = await runWorkflow(context, shop, printed, '3.0', one.byPods ? {} : { command: 'run' });
  claimStatus(context, run, one.byPods ? 'planned' : 'promoted', one.byPods ? 'planned' : 'completed', 0);
  claimNoneLost(context, await traffic.end(), 'the printed workflow loses no request');
  return run.outputs['status'] ?? '';
};

const leave = async (shared: Context, one: Case): Promise<readonly string[]> => {
  const scene = await open(shared, one, `leave-${one.name}`);
  const { context } = scene;
  if (THOROUGH.includes(one.name)) await afterFailure(scene);
  const traffic = await users(scene);
  const printed = await ask(scene);
  claimStatus(context, printed, 'accepted', 'translated', 0);
  if (context.only.length === 1) context.claims.print(printed.summary);
  const [script = 'echo no order >&2; false'] = blocksIn(printed, 'sh');
  const { isDone, output } = await runScript(context, script);
  context.claims.claim(
    'the printed order runs to its end',
    isDone,
    isDone ? `${output.match(/^\+ kubectl/gm)?.length} calls of kubectl` : output.slice(-1000),
  );
  await sleep(AFTER_MS);
  const report = await traffic.end();
  claimNoneLost(context, report, 'leaving loses no request');
  await claimLeft(scene);
  const then = await release(scene, printed);
  await abandon(context, scene.shop.namespace);
  return [one.name, 'the printed order', String(report.sent), String(lost(report)), then];
};

/** Shows that these users would notice. */
const justDelete = async (shared: Context, one: Case): Promise<readonly string[]> => {
  const scene = await open(shared, one, `delete-${one.name}`);
  const traffic = await users(scene);
  await shared.kube.call('DELETE', scene.path);
  await sleep(AFTER_MS);
  const report = await traffic.end();
  scene.context.claims.claim(
    'just deleting its object loses requests',
    lost(report) > 0,
    `${lost(report)} of ${report.sent}`,
  );
  return [one.name, 'kubectl delete', String(report.sent), String(lost(report)), ''];
};

export const migrate: Suite = {
  name: 'migrate',
  title: 'the printed order leaves Flagger and Argo Rollouts without losing a request, and the printed files release',
  alone: true,
  components: ['rivals', 'meshes'],
  run: async (context) => {
    const cases = CASES.filter(({ name }) => context.only.length === 0 || context.only.includes(name));
    const { stack } = context;
    if (cases.some(({ isOfIstio }) => isOfIstio)) await startIstio(stack);
    await startRivals(stack);
    const queue = [
      ...cases.map((one) => () => leave(context, one)),
      ...cases.filter(({ name }) => THOROUGH.includes(name)).map((one) => () => justDelete(context, one)),
    ].values();
    const rows: (readonly string[])[] = [];
    const work = async (): Promise<void> => {
      for (const next of queue)
        await next().then(
          (row) => rows.push(row),
          (error: unknown) => context.claims.claim('a case runs to its end', false, String(error)),
        );
    };
    await Promise.all(Array.from({ length: AT_ONCE }, work));
    context.claims.print(aligned([['case', 'left by', 'requests', 'lost', 'printed workflow'], ...rows.sort()]));
  },
};
