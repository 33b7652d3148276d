// Saves what a released version leaves in a cluster, for the tests that later versions open it:
//   ACCEPTANCE_BUNDLE=<a checkout of the release>/dist/index.js node test/released/capture.ts <release> [case]
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { AWAITING_STABLE, HOLDING } from '../acceptance/log-lines.ts';
import { GOOD, type Inputs, openShop, type Shop, type ShopOptions } from '../acceptance/shop.ts';
import { begin } from '../acceptance/steering.ts';
import { installApplication, type Via } from '../sandbox/application.ts';
import { ERRORS_METRIC, shopObjects } from '../sandbox/shop.ts';
import { takeSnapshot } from './snapshot.ts';

const [release = '', only] = process.argv.slice(2);
const folder = join(import.meta.dirname, release);

const dies =
  (inputs: Inputs, at: RegExp) =>
  async (shop: Shop): Promise<void> => {
    const run = begin(shop, inputs);
    await run.said(at);
    await run.die();
  };
const leaves =
  (inputs: Inputs) =>
  async (shop: Shop): Promise<void> => {
    const { outputs } = await shop.release(inputs);
    if (outputs['status'] !== 'paused') throw new Error(`it ended as ${JSON.stringify(outputs)}`);
  };

const releasesWhole =
  (via: Via, inputs: Inputs, status: string) =>
  async (shop: Shop): Promise<void> => {
    const app = installApplication(shop.cluster, via, shopObjects());
    await shop.ready('shop', 'checkout');
    const { outputs } = await shop.release({ ...app.inputs(GOOD), ...inputs }, app.run).finally(app.close);
    if (outputs['status'] !== status) throw new Error(`it ended as ${JSON.stringify(outputs)}`);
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

const TWO = { weights: '20, 60', metrics: ERRORS_METRIC, interval: '2s' };
const CASES: readonly (readonly [name: string, options: ShopOptions, act: (shop: Shop) => Promise<void>])[] = [
  ['dead-at-20', { rps: 100 }, dies({ ...TWO, interval: '60s' }, HOLDING)],
  ['paused-at-20', { rps: 100 }, leaves({ ...TWO, until: '20' })],
  ['preset-paused-at-20', { rps: 100 }, leaves({ ...TWO, metrics: '- preset: auto', until: '20' })],
  ['until-promotion', { rps: 100 }, leaves({ ...TWO, until: 'promotion' })],
  ['dead-while-promoting', { rps: 20, pace: { startDelayMs: 1_000 } }, dies({}, AWAITING_STABLE)],
  [
    'halted-image-moved',
    { rps: 20, pace: { startDelayMs: 1_000 } },
    async (shop) => {
      const run = begin(shop);
      await run.said(AWAITING_STABLE);
      shop.cluster.movedImages.set(GOOD, 'pushed again');
      const { outputs } = await run.ended;
      if (outputs['status'] !== 'halted') throw new Error(`it ended as ${JSON.stringify(outputs)}`);
    },
  ],
  [
    'ingress-paused-at-0.5',
    { objects: [...shopObjects({ route: null }), INGRESS] },
    leaves({ route: 'nginx/checkout', weights: '0.5, 20', until: '0.5', prometheus: '' }),
  ],
  ['apply-paused-at-20', { objects: [] }, releasesWhole('apply', { weights: '20, 60', until: '20' }, 'paused')],
  ['apply-promoted', { objects: [] }, releasesWhole('apply', {}, 'promoted')],
  ['followers-promoted', { objects: [] }, releasesWhole('followers', {}, 'promoted')],
];

mkdirSync(folder, { recursive: true });
for (const [name, options, act] of CASES.filter(([name]) => only === undefined || name === only)) {
  const shop = await openShop(options);
  try {
    if (options.objects?.length !== 0) await shop.ready('shop', 'checkout');
    await act(shop);
    writeFileSync(join(folder, `${name}.json`), `${JSON.stringify(takeSnapshot(shop, release), null, 2)}\n`);
    console.log(name);
  } finally {
    await shop.stop();
  }
}
