import { setTimeout as sleep } from 'node:timers/promises';
import { expectNoLostRequests, openCase } from '../harness/case.ts';
import { getNumberAtPath, getStringAtPath } from '../harness/json.ts';
import { apiPaths } from '../harness/kube.ts';
import { buildAppDeployment, buildAppHttpRoute, buildHttpService, buildImageRef } from '../harness/objects.ts';
import { deployShop, type SuiteContext } from '../harness/shop.ts';
import type { E2eSuite } from '../harness/suite.ts';
import {
  countLostRequests,
  createGatewayHttpSender,
  formatLostRequests,
  startUserTraffic,
} from '../harness/traffic.ts';
import { createWordSeededRandom } from '../stack/random.ts';
import { createHttpSender } from '../stack/senders.ts';
import { PORT } from '../stack/settings.ts';

const updateTemplateAndWait = async (context: SuiteContext, namespace: string, template: object): Promise<void> => {
  const path = `${apiPaths.deployments(namespace)}/checkout`;
  const { metadata } = await context.kube.merge(path, { spec: { template } });
  await context.kube.until('the rolling update to finish', async () => {
    const { status } = await context.kube.get(path);
    const generation = getNumberAtPath(metadata, 'generation');
    const counts = ['observedGeneration', 'updatedReplicas', 'readyReplicas', 'replicas'].map((key) =>
      getNumberAtPath(status, key),
    );
    return counts.join() === [generation, 3, 3, 3].join();
  });
  await sleep(3000); // Waits until the old pods are gone.
};

const buildFitnessShop = (namespace: string) => [
  buildAppDeployment({ namespace, name: 'checkout', version: '1.0' }),
  buildHttpService(namespace, 'checkout'),
  buildAppHttpRoute(namespace, 'checkout', [{ backendRefs: [{ name: 'checkout', port: 80 }] }]),
];

/** "0 lost" proves nothing unless the stack can show a lost request. */
const expectStackDetectsLostRequests = async (context: SuiteContext): Promise<void> => {
  const namespace = 'fitness-loss';
  const drainingCase = await openCase(context, { namespace, objects: buildFitnessShop(namespace), rps: 100 });
  await updateTemplateAndWait(context, namespace, { metadata: { annotations: { 'farm/drain': '0s' } } });
  expectNoLostRequests(
    context,
    await drainingCase.traffic.end(),
    'a rolling update loses no requests if the app drains',
  );

  const abruptStopTraffic = startUserTraffic({
    sender: createGatewayHttpSender(drainingCase.shop.host),
    rps: 200,
    seed: context.seed,
  });
  await updateTemplateAndWait(context, namespace, { metadata: { annotations: { 'farm/drain': null } } });
  const report = await abruptStopTraffic.end();
  context.claims.claim(
    'a rolling update loses requests if the app stops without draining',
    countLostRequests(report) > 0,
    formatLostRequests(report),
  );
};

/** A pod's responses can be predicted from the seed, so repeating a run gives the same failures. */
const expectFailuresFollowSeed = async (context: SuiteContext): Promise<void> => {
  const namespace = 'fitness-seed';
  const app = buildAppDeployment({ namespace, name: 'checkout', version: '1.0-bad20', replicas: 1 });
  await deployShop(context, namespace, [app]);
  const [pod] = await context.kube.list(apiPaths.pods(namespace));
  const url = `http://${getStringAtPath(pod, 'status', 'podIP')}:${PORT.farm}`;
  const sender = createHttpSender({ url, host: 'checkout' });
  const codes: number[] = [];
  for (let index = 0; index < 200; index += 1) codes.push((await sender.send()).code);
  sender.close();

  const random = createWordSeededRandom(context.seed, `${namespace} ${buildImageRef('checkout', '1.0-bad20')}`, 0);
  const predictedCodes = codes.map(() => {
    const code = random() < 0.2 ? 500 : 200;
    random(); // The second random number of each request decides its latency.
    return code;
  });
  const failures = codes.filter((code) => code === 500).length;
  context.claims.claim(
    'the seed predicts which requests a pod fails',
    codes.join() === predictedCodes.join(),
    `${failures} of ${codes.length} failed`,
  );
};

export const fitnessSuite: E2eSuite = {
  name: 'fitness',
  title: 'the test stack itself detects lost requests, and its failures are reproducible from the seed',
  runsAlone: false,
  releases: 2,
  run: async (context) => {
    await Promise.all([expectStackDetectsLostRequests(context), expectFailuresFollowSeed(context)]);
  },
};
