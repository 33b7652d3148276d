// Saves the objects that a released version leaves in a cluster, so that tests can check that later versions can resume
// from them.
//
//    ACCEPTANCE_BUNDLE=<a checkout of the release>/dist/index.js node test/released/capture.ts <release> [case]
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { inControllerShop } from '../acceptance/harness/controller-shop.ts';
import { buildGroupRelease, inGroupShop } from '../acceptance/harness/group-shop.ts';
import { AWAITING_STABLE, HOLDING_TRICKLE, HOLDING_WEIGHT } from '../acceptance/harness/log-lines.ts';
import { startShopRelease } from '../acceptance/harness/rollout-control.ts';
import { GOOD_IMAGE, openShop, type Shop, type ShopOptions, type StepInputs } from '../acceptance/harness/shop.ts';
import { inTeam } from '../acceptance/harness/team.ts';
import { buildShopWithSearch } from '../sandbox/manifests.ts';
import { installApplication, type ReleaseMethod } from '../sandbox/released-app.ts';
import { buildShopObjects, ERRORS_METRIC } from '../sandbox/shop.ts';
import { takeReleasedSnapshot } from './snapshot.ts';

const [release = '', onlyCase] = process.argv.slice(2);
const folder = join(import.meta.dirname, release);

const createKilledRunCase =
  (inputs: StepInputs, killAtLine: RegExp) =>
  async (shop: Shop): Promise<void> => {
    const run = startShopRelease(shop, inputs);
    await run.waitForLogLine(killAtLine);
    await run.die();
  };
const createPausedRunCase =
  (inputs: StepInputs) =>
  async (shop: Shop): Promise<void> => {
    const { outputs } = await shop.release(inputs);
    if (outputs['status'] !== 'paused') throw new Error(`it ended as ${JSON.stringify(outputs)}`);
  };

const createWholeReleaseCase =
  (via: ReleaseMethod, inputs: StepInputs, status: string) =>
  async (shop: Shop): Promise<void> => {
    const app = installApplication(shop.cluster, via, buildShopObjects());
    await shop.ready('shop', 'checkout');
    const { outputs } = await shop.release({ ...app.inputs(GOOD_IMAGE), ...inputs }, app.run).finally(app.close);
    if (outputs['status'] !== status) throw new Error(`it ended as ${JSON.stringify(outputs)}`);
  };

const pauseRollbackAfterApply = async (shop: Shop): Promise<void> => {
  await createWholeReleaseCase('apply', {}, 'promoted')(shop);
  await createPausedRunCase({ command: 'rollback', image: '', weights: '20, 60', until: '20' })(shop);
};

const INGRESS = {
  apiVersion: 'networking.k8s.io/v1',
  kind: 'Ingress',
  metadata: { name: 'checkout', namespace: 'shop' },
  spec: {
    ingressClassName: 'nginx',
    rules: [
      {
        host: 'checkout.example',
        http: {
          paths: [{ path: '/', pathType: 'Prefix', backend: { service: { name: 'checkout', port: { number: 80 } } } }],
        },
      },
    ],
  },
};

const QUERIES = `
- name: error rate
  query: sum(rate(http_requests_total{pod=~"{{pods}}", code=~"5.."}[{{window}}])) / sum(rate(http_requests_total{pod=~"{{pods}}"}[{{window}}]))
  max: 1%
- name: p99
  query: histogram_quantile(0.99, sum by (le) (rate(http_request_duration_seconds_bucket{pod=~"{{pods}}"}[{{window}}])))
  max: 500ms
  failure-limit: 2`;

const TWO_STEP_INPUTS = { weights: '20, 60', metrics: ERRORS_METRIC, interval: '2s' };
const CASES: readonly (readonly [name: string, options: ShopOptions, act: (shop: Shop) => Promise<void>])[] = [
  ['dead-at-20', { rps: 100 }, createKilledRunCase({ ...TWO_STEP_INPUTS, interval: '60s' }, HOLDING_WEIGHT)],
  ['dead-in-trickle', { rps: 100 }, createKilledRunCase({ ...TWO_STEP_INPUTS, interval: '60s' }, HOLDING_TRICKLE)],
  ['paused-at-20', { rps: 100 }, createPausedRunCase({ ...TWO_STEP_INPUTS, until: '20' })],
  [
    'preset-paused-at-20',
    { rps: 100 },
    createPausedRunCase({ ...TWO_STEP_INPUTS, metrics: '- preset: auto', until: '20' }),
  ],
  ['queries-paused-at-20', { rps: 100 }, createPausedRunCase({ ...TWO_STEP_INPUTS, metrics: QUERIES, until: '20' })],
  [
    'header-pattern-paused-at-20',
    { rps: 100 },
    createPausedRunCase({ ...TWO_STEP_INPUTS, preview: 'header x-user prefix qa-', until: '20' }),
  ],
  ['until-promotion', { rps: 100 }, createPausedRunCase({ ...TWO_STEP_INPUTS, until: 'promotion' })],
  ['dead-while-promoting', { rps: 20, pace: { startDelayMs: 1_000 } }, createKilledRunCase({}, AWAITING_STABLE)],
  [
    'halted-image-moved',
    { rps: 20, pace: { startDelayMs: 1_000 } },
    async (shop) => {
      const run = startShopRelease(shop);
      await run.waitForLogLine(AWAITING_STABLE);
      shop.cluster.movedImages.set(GOOD_IMAGE, 'pushed again');
      const { outputs } = await run.ended;
      if (outputs['status'] !== 'halted') throw new Error(`it ended as ${JSON.stringify(outputs)}`);
    },
  ],
  [
    'ingress-paused-at-0.5',
    { objects: [...buildShopObjects({ route: null }), INGRESS] },
    createPausedRunCase({ route: 'nginx/checkout', weights: '0.5, 20', until: '0.5', prometheus: '' }),
  ],
  [
    'apply-paused-at-20',
    { objects: [] },
    createWholeReleaseCase('apply', { weights: '20, 60', until: '20' }, 'paused'),
  ],
  ['apply-promoted', { objects: [] }, createWholeReleaseCase('apply', {}, 'promoted')],
  ['followers-promoted', { objects: [] }, createWholeReleaseCase('followers', {}, 'promoted')],
  ['apply-rollback-paused-at-20', { objects: [] }, pauseRollbackAfterApply],
];
const GROUP_CASES: readonly (readonly [name: string, inputs: StepInputs, status: string])[] = [
  ['group-paused-at-20', { weights: '20, 60', until: '20' }, 'paused'],
  ['group-promoted', {}, 'promoted'],
];

const isSelected = ([name]: readonly [string, ...unknown[]]): boolean => onlyCase === undefined || name === onlyCase;
const saveSnapshot = (shop: Shop, name: string): void => {
  writeFileSync(join(folder, `${name}.json`), `${JSON.stringify(takeReleasedSnapshot(shop, release), null, 2)}\n`);
  console.log(name);
};

mkdirSync(folder, { recursive: true });
for (const [name, options, runCase] of CASES.filter(isSelected)) {
  const shop = await openShop(options);
  try {
    if (options.objects?.length !== 0) await shop.ready('shop', 'checkout');
    await runCase(shop);
    saveSnapshot(shop, name);
  } finally {
    await shop.stop();
  }
}
for (const [name, inputs, status] of GROUP_CASES.filter(isSelected))
  await inGroupShop('apply', async (team) => {
    const { outputs } = await team.deploy(buildGroupRelease('2'), inputs);
    if (outputs['status'] !== status) throw new Error(`it ended as ${JSON.stringify(outputs)}`);
    saveSnapshot(team, name);
  });
if (isSelected(['pruned-service']))
  await inTeam(
    // As with kubectl, the old Service may be pruned before the gateway has followed the route.
    { tool: 'apply', inputs: { deployment: 'web' }, installed: buildShopWithSearch('1', 'search'), hasOutage: true },
    async (team) => {
      await team.deploy(buildShopWithSearch('2', 'finder'), { prune: 'part=shop' });
      saveSnapshot(team, 'pruned-service');
    },
  );
if (isSelected(['flagger-paused-at-20']))
  await inControllerShop('Flagger', async (shop) => {
    await shop.users();
    await shop.start({ metrics: '- preset: auto', until: '20' }).ended;
    await shop.give('pause');
    saveSnapshot(shop, 'flagger-paused-at-20');
  })();
