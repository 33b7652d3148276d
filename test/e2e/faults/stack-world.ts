import fs from 'node:fs';
import { join } from 'node:path';
import { type ActionInputs, type ActionRun, startAction } from '../harness/action.ts';
import { type E2eCase, openCase } from '../harness/case.ts';
import { getNumberAtPath, getStringAtPath } from '../harness/json.ts';
import { apiPaths } from '../harness/kube.ts';
import { expectNoLeftoverObjects } from '../harness/leftovers.ts';
import { buildAppDeployment, buildAppHttpRoute, buildHttpService, buildImageRef } from '../harness/objects.ts';
import { buildShortReleaseInputs, type SuiteContext } from '../harness/shop.ts';
import { listLostRequestsSince } from '../harness/traffic.ts';
import { type WeightWatch, watchWeights } from '../harness/weight-watch.ts';
import { API_URL, PROMETHEUS_URL } from '../stack/settings.ts';
import type { FaultEnvironment, FaultRunHandle, FaultRunOutcome, FaultRunRequest } from './world.ts';

const RPS = 50;
/** No server listens on this port. */
const UNREACHABLE_URL = 'http://127.0.0.1:9';

const buildActionInputs = (testCase: E2eCase, request: FaultRunRequest): ActionInputs => ({
  ...buildShortReleaseInputs(testCase.shop, request.image, 'checkout'),
  kubeconfig: request.kubeconfig,
  prometheus: request.prometheus,
  weights: '50',
  interval: '2s',
  drain: '2s',
  'no-data-timeout': '10s',
});

const toRunOutcome = ({ outputs, log, startedAt, endedAt }: ActionRun): FaultRunOutcome => ({
  status: outputs['status'] ?? '',
  reasonCode: outputs['reason-code'] ?? '',
  reason: outputs['reason'] ?? '',
  finalWeight: outputs['final-weight'] ?? '',
  log,
  startedAt,
  endedAt,
});

const startStackRun = (context: SuiteContext, inputs: ActionInputs, gitHubIsDead: boolean): FaultRunHandle => {
  const action = startAction(inputs, gitHubIsDead ? UNREACHABLE_URL : context.github.url);
  return { done: action.done.then(toRunOutcome), kill: () => action.kill('SIGKILL') };
};

/** Collects the failed cleanup assertions as text, so that the caller can report them in a single assertion. */
const listLeftovers = async (context: SuiteContext, { shop, before }: E2eCase): Promise<readonly string[]> => {
  const failed: string[] = [];
  const claims = {
    ...context.claims,
    claim: (_description: string, holds: boolean, measured: unknown): void => {
      if (!holds) failed.push(JSON.stringify(measured));
    },
  };
  await expectNoLeftoverObjects({ ...context, claims }, shop, before, shop.namespace);
  return failed;
};

const createStackEnvironment = (context: SuiteContext, testCase: E2eCase, weights: WeightWatch): FaultEnvironment => {
  const { stack, kube } = context;
  const { shop, traffic } = testCase;
  const certs = join(stack.folders.run, 'certs');
  return {
    // The proxy uses the API server's own certificate, which clients trust and which is valid for 127.0.0.1.
    api: {
      upstream: API_URL,
      upstreamCa: stack.certificate,
      tls: { key: fs.readFileSync(join(certs, 'apiserver.key'), 'utf8'), certificate: stack.certificate },
    },
    metrics: { upstream: PROMETHEUS_URL },
    kubeconfig: (url) => shop.kubeconfig.replaceAll(API_URL, url),
    imageOf: (tag) => buildImageRef('checkout', tag),
    start: (request) => startStackRun(context, buildActionInputs(testCase, request), request.gitHubIsDead),
    users: (since, failingVersion) => {
      const lost = listLostRequestsSince(traffic.answers, since, failingVersion);
      const sent = traffic.answers.filter(({ sentAt }) => sentAt >= since).length;
      return { sent, lost: lost.length, text: `${lost.length} of ${sent}: ${JSON.stringify(lost.slice(0, 3))}` };
    },
    weight: () => {
      const { weight, from } = weights.held().at(-1) ?? { weight: 0, from: 0 };
      return { weight, since: from };
    },
    stable: async () => {
      const stableDeployment = await kube.get(`${apiPaths.deployments(shop.namespace)}/checkout`);
      return {
        image: getStringAtPath(stableDeployment, 'spec', 'template', 'spec', 'containers', 0, 'image'),
        ready: ['readyReplicas', 'updatedReplicas', 'replicas'].every(
          (key) => getNumberAtPath(stableDeployment, 'status', key) === 3,
        ),
      };
    },
    leftovers: () => listLeftovers(context, testCase),
  };
};

/**
 * Creates a test environment in its own namespace on the e2e stack. It receives user traffic until `close` is called.
 */
export const openStackEnvironment = async (
  context: SuiteContext,
  namespace: string,
): Promise<{ readonly world: FaultEnvironment; close(): Promise<void> }> => {
  const route = buildAppHttpRoute(namespace, 'checkout', [{ backendRefs: [{ name: 'checkout', port: 80 }] }]);
  const objects = [
    buildAppDeployment({ namespace, name: 'checkout', version: '1.0' }),
    buildHttpService(namespace, 'checkout'),
    route,
  ];
  const testCase = await openCase(context, { namespace, objects, rps: RPS });
  const weights = await watchWeights(context.kube, route, 'checkout-canary');
  return {
    world: createStackEnvironment(context, testCase, weights),
    close: async () => {
      weights.stop();
      await testCase.traffic.end();
    },
  };
};
