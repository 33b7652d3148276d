import { setTimeout as sleep } from 'node:timers/promises';
import { claimNoneLost, openCase } from '../harness/case.ts';
import { numberAt, textAt } from '../harness/json.ts';
import { paths } from '../harness/kube.ts';
import { deployment, httpRoute, imageOf, service } from '../harness/objects.ts';
import { type Context, openShop } from '../harness/shop.ts';
import type { Suite } from '../harness/suite.ts';
import { httpSender, lost, lostText, startTraffic } from '../harness/traffic.ts';
import { randomOf } from '../stack/random.ts';
import { createHttpSender } from '../stack/senders.ts';
import { PORT } from '../stack/settings.ts';

const updateTemplateAndWait = async (context: Context, namespace: string, template: object): Promise<void> => {
  const path = `${paths.deployments(namespace)}/checkout`;
  const { metadata } = await context.kube.merge(path, { spec: { template } });
  await context.kube.until('the update', async () => {
    const { status } = await context.kube.get(path);
    const generation = numberAt(metadata, 'generation');
    const counts = ['observedGeneration', 'updatedReplicas', 'readyReplicas', 'replicas'].map((key) =>
      numberAt(status, key),
    );
    return counts.join() === [generation, 3, 3, 3].join();
  });
  await sleep(3000); // Waits until the old pods are gone.
};

const buildFitnessShop = (namespace: string) => [
  deployment({ namespace, name: 'checkout', version: '1.0' }),
  service(namespace, 'checkout'),
  httpRoute(namespace, 'checkout', [{ backendRefs: [{ name: 'checkout', port: 80 }] }]),
];

/** "0 lost" proves nothing unless the stack can show a lost request. */
const expectStackDetectsLostRequests = async (context: Context): Promise<void> => {
  const namespace = 'fitness-loss';
  const drainingCase = await openCase(context, { namespace, objects: buildFitnessShop(namespace), rps: 100 });
  await updateTemplateAndWait(context, namespace, { metadata: { annotations: { 'farm/drain': '0s' } } });
  claimNoneLost(context, await drainingCase.traffic.end(), 'a rolling update of an app that drains loses nothing');

  const abruptStopTraffic = startTraffic({ sender: httpSender(drainingCase.shop.host), rps: 200, seed: context.seed });
  await updateTemplateAndWait(context, namespace, { metadata: { annotations: { 'farm/drain': null } } });
  const report = await abruptStopTraffic.end();
  context.claims.claim('one of an app that stops at once loses some', lost(report) > 0, lostText(report));
};

/** A pod's responses can be predicted from the seed, so repeating a run gives the same failures. */
const expectFailuresFollowSeed = async (context: Context): Promise<void> => {
  const namespace = 'fitness-seed';
  const app = deployment({ namespace, name: 'checkout', version: '1.0-bad20', replicas: 1 });
  await openShop(context, namespace, [app]);
  const [pod] = await context.kube.list(paths.pods(namespace));
  const url = `http://${textAt(pod, 'status', 'podIP')}:${PORT.farm}`;
  const sender = createHttpSender({ url, host: 'checkout' });
  const codes: number[] = [];
  for (let index = 0; index < 200; index += 1) codes.push((await sender.send()).code);
  sender.close();

  const random = randomOf(context.seed, `${namespace} ${imageOf('checkout', '1.0-bad20')}`, 0);
  const predictedCodes = codes.map(() => {
    const code = random() < 0.2 ? 500 : 200;
    random(); // The second random number of each request decides its latency.
    return code;
  });
  const failures = codes.filter((code) => code === 500).length;
  context.claims.claim(
    'failures follow the seed',
    codes.join() === predictedCodes.join(),
    `${failures} of ${codes.length} failed`,
  );
};

export const fitness: Suite = {
  name: 'fitness',
  title: 'the stack itself: losses show, failures follow the seed',
  alone: false,
  releases: 2,
  run: async (context) => {
    await Promise.all([expectStackDetectsLostRequests(context), expectFailuresFollowSeed(context)]);
  },
};
