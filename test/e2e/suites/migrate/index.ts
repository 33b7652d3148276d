import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { isReleaseHistory } from '../../../sandbox/last-release.ts';
import { deleteCostlyObjects } from '../../harness/abandon.ts';
import type { ActionRun } from '../../harness/action.ts';
import { expectNoLostRequests, expectRunStatus, runActionOnStack } from '../../harness/case.ts';
import { getArrayAtPath, getStringAtPath, getValueAtPath } from '../../harness/json.ts';
import { apiPaths } from '../../harness/kube.ts';
import { buildImageRef } from '../../harness/objects.ts';
import { deployShop, type E2eShop, type SuiteContext, waitForPrometheusSamples } from '../../harness/shop.ts';
import type { E2eSuite } from '../../harness/suite.ts';
import { formatAlignedTable } from '../../harness/table.ts';
import { countLostRequests, startUserTraffic, type UserTraffic, waitUntilAppResponds } from '../../harness/traffic.ts';
import { startIstio } from '../../stack/meshes/istio.ts';
import { startFlaggerAndArgoRollouts } from '../../stack/rivals.ts';
import { startIngressNginx } from '../../stack/routers/ingress-nginx.ts';
import { createHttpSender } from '../../stack/senders.ts';
import { GATEWAY_URL, PORT } from '../../stack/settings.ts';
import { ARGO_MIGRATION_CASES } from './argo-cases.ts';
import { MIGRATED_APP, MIGRATED_APP_VERSION, type MigrationCase } from './case.ts';
import { FLAGGER_MIGRATION_CASES } from './flagger-cases.ts';
import { listSummaryCodeBlocks, runPrintedScript, runPrintedWorkflow } from './printed.ts';

const CASES = [...FLAGGER_MIGRATION_CASES, ...ARGO_MIGRATION_CASES];
/**
 * These cases also test a failed release before the migration, and the requests lost by simply deleting the Canary or
 * Rollout.
 */
const THOROUGH_CASE_NAMES = ['flagger-traefik', 'argo-traefik'];
const RPS = 100;
const MAX_CONCURRENT_CASES = 3;
/** Longer than Flagger's reconcile interval, so that a controller that still manages the app would show. */
const OBSERVATION_MS = 12_000;

const GATEWAY_URLS = {
  traefik: GATEWAY_URL,
  istio: `http://127.0.0.1:${PORT.istioGateway}`,
  'ingress-nginx': `http://127.0.0.1:${PORT.ingressNginx}`,
} as const;

const CONTROLLERS = {
  flagger: { api: 'flagger.app/v1beta1', plural: 'canaries', idle: 'Initialized', failed: 'Failed' },
  argo: { api: 'argoproj.io/v1alpha1', plural: 'rollouts', idle: 'Healthy', failed: 'Degraded' },
} as const;

interface MigrationScene {
  readonly context: SuiteContext;
  /** The migration case that is being run. */
  readonly migrationCase: MigrationCase;
  readonly shop: E2eShop;
  /** The API path of the Canary or Rollout. */
  readonly path: string;
}

const waitForControllerPhase = ({ context: { kube }, path }: MigrationScene, phase: string): Promise<void> =>
  kube.until(
    `${path} to reach the phase ${phase}`,
    async () => getStringAtPath(await kube.get(path), 'status', 'phase') === phase,
    120_000,
  );

/** Waits until only the pods that serve traffic are left. */
const waitForSingleSetOfPods = ({ context: { kube }, shop }: MigrationScene): Promise<void> =>
  kube.until(
    `only the serving pods to remain in ${shop.namespace}`,
    async () => (await kube.list(apiPaths.pods(shop.namespace))).length === 3,
    120_000,
  );

const openMigrationScene = async (
  suiteContext: SuiteContext,
  migrationCase: MigrationCase,
  namespace: string,
): Promise<MigrationScene> => {
  const claim: SuiteContext['claims']['claim'] = (label, ...rest) =>
    suiteContext.claims.claim(`${migrationCase.name}: ${label}`, ...rest);
  const context = { ...suiteContext, claims: { ...suiteContext.claims, claim } };
  const shop = await deployShop(context, namespace, []);
  await context.stack.kubectl(
    ['apply', '-f', '-'],
    JSON.stringify({ apiVersion: 'v1', kind: 'List', items: migrationCase.objects(namespace) }),
  );
  const { api, plural, idle } = CONTROLLERS[migrationCase.engine];
  const scene = {
    context,
    migrationCase,
    shop,
    path: `/apis/${api}/namespaces/${namespace}/${plural}/${MIGRATED_APP}`,
  };
  await waitForControllerPhase(scene, idle);
  await waitForSingleSetOfPods(scene);
  return scene;
};

const startGatewayTraffic = async ({ context, migrationCase, shop }: MigrationScene): Promise<UserTraffic> => {
  const url = GATEWAY_URLS[migrationCase.dataPlane ?? 'traefik'];
  const sender = createHttpSender({ url, host: shop.host, method: 'POST' });
  await waitUntilAppResponds(sender);
  return startUserTraffic({ sender, rps: RPS, seed: `${context.seed} ${shop.namespace}` });
};

const runMigrateCommand = ({ context, shop }: MigrationScene): Promise<ActionRun> =>
  runActionOnStack(context, { command: 'migrate', from: 'cluster', kubeconfig: shop.kubeconfig });

/**
 * After a failed release, the pod template has a version that must not get traffic. Flagger fails the release because
 * it has no traffic, and the test aborts Argo's.
 */
const expectNoCutoverAfterFailedRelease = async (scene: MigrationScene): Promise<void> => {
  const { context, migrationCase, shop, path } = scene;
  const isArgo = migrationCase.engine === 'argo';
  const setImage = (version: string): Promise<unknown> =>
    context.kube.call(
      'PATCH',
      isArgo ? path : `${apiPaths.deployments(shop.namespace)}/${MIGRATED_APP}`,
      [{ op: 'replace', path: '/spec/template/spec/containers/0/image', value: buildImageRef(MIGRATED_APP, version) }],
      'application/json-patch+json',
    );
  const [earlierScript = ''] = listSummaryCodeBlocks(await runMigrateCommand(scene), 'sh');
  await setImage(isArgo ? '2.0-never' : '2.0-bad');
  await waitForControllerPhase(scene, 'Progressing');
  if (isArgo) await context.kube.merge(`${path}/status`, { status: { abort: true } });
  await waitForControllerPhase(scene, CONTROLLERS[migrationCase.engine].failed);
  const staleResult = await runPrintedScript(context, earlierScript);
  const isStopped =
    !staleResult.isDone &&
    /\+ test [^\n]*\n$/.test(staleResult.output) &&
    !/ (?:patch|delete|create) /.test(staleResult.output);
  context.claims.claim(
    'a cutover script that predates a release stops before its first write',
    isStopped,
    staleResult.output.trim().split('\n').at(-1),
  );
  const migrateRun = await runMigrateCommand(scene);
  const explanation = /No cutover script was generated.*/.exec(migrateRun.summary)?.[0] ?? null;
  context.claims.claim(
    'no cutover script is printed after a failed release',
    explanation !== null && listSummaryCodeBlocks(migrateRun, 'sh').length === 0,
    explanation,
  );
  await setImage(MIGRATED_APP_VERSION);
  if (isArgo) await waitForControllerPhase(scene, 'Healthy');
  await waitForSingleSetOfPods(scene);
};

const INSPECTED_KINDS =
  'deployments,services,configmaps,secrets,hpa,httproutes,ingresses,traefikservices,canaries,rollouts';

const expectNoControllerLeftovers = async ({ context, migrationCase, shop }: MigrationScene): Promise<void> => {
  const kinds = `${INSPECTED_KINDS}${migrationCase.dataPlane === 'istio' ? ',virtualservices.networking.istio.io,destinationrules' : ''}`;
  const objects = getArrayAtPath(
    JSON.parse(await context.stack.kubectl(['-n', shop.namespace, 'get', kinds, '-o', 'json'])),
    'items',
  ).filter((object) => {
    const name = getStringAtPath(object, 'metadata', 'name');
    return name.includes(MIGRATED_APP) && !isReleaseHistory({ metadata: { name } });
  });
  const descriptions = objects.map((object) => {
    const spec = getValueAtPath(object, 'spec');
    const traces = JSON.stringify(spec ?? null).match(/checkout-(?:primary|canary)|pod-template-hash/g) ?? [];
    const range = [
      getValueAtPath(spec, 'scaleTargetRef', 'kind'),
      getValueAtPath(spec, 'minReplicas'),
      getValueAtPath(spec, 'maxReplicas'),
    ];
    return [
      getValueAtPath(object, 'kind'),
      ...range,
      ...traces,
      getValueAtPath(object, 'metadata', 'ownerReferences', 0, 'kind'),
    ]
      .filter(Boolean)
      .join(' ');
  });
  context.claims.claim(
    'no object or reference from Flagger or Argo Rollouts remains',
    isDeepStrictEqual(descriptions.sort(), ['Deployment', 'Service', ...migrationCase.remainingObjects].sort()),
    descriptions,
  );
};

const runPrintedWorkflowUnderLoad = async (scene: MigrationScene, migrateRun: ActionRun): Promise<string> => {
  const { context, migrationCase, shop } = scene;
  const traffic = await startGatewayTraffic(scene);
  await waitForPrometheusSamples(shop);
  const run = await runPrintedWorkflow(
    context,
    shop,
    migrateRun,
    '3.0',
    migrationCase.byPods ? {} : { command: 'run' },
  );
  expectRunStatus(
    context,
    run,
    migrationCase.byPods ? 'planned' : 'promoted',
    migrationCase.byPods ? 'planned' : 'completed',
    0,
  );
  expectNoLostRequests(context, await traffic.end(), 'the printed workflow loses no request');
  return run.outputs['status'] ?? '';
};

const runCutoverCase = async (suiteContext: SuiteContext, migrationCase: MigrationCase): Promise<readonly string[]> => {
  const scene = await openMigrationScene(suiteContext, migrationCase, `leave-${migrationCase.name}`);
  const { context } = scene;
  if (THOROUGH_CASE_NAMES.includes(migrationCase.name)) await expectNoCutoverAfterFailedRelease(scene);
  const traffic = await startGatewayTraffic(scene);
  const migrateRun = await runMigrateCommand(scene);
  expectRunStatus(context, migrateRun, 'accepted', 'translated', 0);
  if (context.only.length === 1) context.claims.print(migrateRun.summary);
  const [script = 'echo no cutover script >&2; false'] = listSummaryCodeBlocks(migrateRun, 'sh');
  const { isDone, output } = await runPrintedScript(context, script);
  context.claims.claim(
    'the cutover script succeeds',
    isDone,
    isDone ? `${output.match(/^\+ kubectl/gm)?.length} kubectl calls` : output.slice(-1000),
  );
  await sleep(OBSERVATION_MS);
  const report = await traffic.end();
  expectNoLostRequests(context, report, 'the cutover loses no requests');
  await expectNoControllerLeftovers(scene);
  const workflowStatus = await runPrintedWorkflowUnderLoad(scene, migrateRun);
  await deleteCostlyObjects(context, scene.shop.namespace);
  return [migrationCase.name, 'cutover script', String(report.sent), String(countLostRequests(report)), workflowStatus];
};

/** Deletes the Canary or Rollout without the cutover script, to show that this test's traffic detects an outage. */
const runPlainDeleteCase = async (
  suiteContext: SuiteContext,
  migrationCase: MigrationCase,
): Promise<readonly string[]> => {
  const scene = await openMigrationScene(suiteContext, migrationCase, `delete-${migrationCase.name}`);
  const traffic = await startGatewayTraffic(scene);
  await suiteContext.kube.call('DELETE', scene.path);
  await sleep(OBSERVATION_MS);
  const report = await traffic.end();
  scene.context.claims.claim(
    'deleting the Canary or Rollout without the cutover script loses requests',
    countLostRequests(report) > 0,
    `${countLostRequests(report)} of ${report.sent}`,
  );
  return [migrationCase.name, 'kubectl delete', String(report.sent), String(countLostRequests(report)), ''];
};

export const migrateSuite: E2eSuite = {
  name: 'migrate',
  title:
    'the cutover script migrates from Flagger and Argo Rollouts without losing requests, and the printed workflow runs',
  runsAlone: true,
  components: ['rivals', 'meshes', 'ingressnginx'],
  run: async (context) => {
    const cases = CASES.filter(({ name }) => context.only.length === 0 || context.only.includes(name));
    const { stack } = context;
    if (cases.some(({ dataPlane }) => dataPlane === 'istio')) await startIstio(stack);
    if (cases.some(({ dataPlane }) => dataPlane === 'ingress-nginx')) await startIngressNginx(stack);
    await startFlaggerAndArgoRollouts(stack);
    const queue = [
      ...cases.map((migrationCase) => () => runCutoverCase(context, migrationCase)),
      ...cases
        .filter(({ name }) => THOROUGH_CASE_NAMES.includes(name))
        .map((migrationCase) => () => runPlainDeleteCase(context, migrationCase)),
    ].values();
    const rows: (readonly string[])[] = [];
    const runWorker = async (): Promise<void> => {
      for (const runNextCase of queue)
        await runNextCase().then(
          (row) => rows.push(row),
          (error: unknown) => context.claims.claim('the case finishes without an exception', false, String(error)),
        );
    };
    await Promise.all(Array.from({ length: MAX_CONCURRENT_CASES }, runWorker));
    context.claims.print(
      formatAlignedTable([['case', 'migrated with', 'requests', 'lost', 'printed workflow'], ...rows.sort()]),
    );
  },
};
