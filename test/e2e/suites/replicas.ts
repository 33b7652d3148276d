import {
  expectClusterRestored,
  expectNoLostRequests,
  expectRunStatus,
  expectStablePromoted,
  openCase,
  runActionOnStack,
} from '../harness/case.ts';
import { getArrayAtPath, getNumberAtPath, getStringAtPath } from '../harness/json.ts';
import { apiPaths } from '../harness/kube.ts';
import { buildAppDeployment, buildAppHttpRoute, buildHttpService, buildImageRef } from '../harness/objects.ts';
import { buildShortReleaseInputs, type SuiteContext } from '../harness/shop.ts';
import type { E2eSuite } from '../harness/suite.ts';
import {
  formatSharePercent,
  isShareWithinTolerance,
  measureVersionShare,
  type UserResponse,
} from '../harness/traffic.ts';

const NAMESPACE = 'replicas';
/** This is longer than Traefik needs to apply an endpoint change. */
const SETTLE_MS = 1000;

interface EndpointCounts {
  readonly at: number;
  readonly canary: number;
  readonly stable: number;
  /** The sorted pod names. Counts alone would not show that one pod replaced another. */
  readonly pods: string;
}

/** Counts the Service's ready endpoints by version, as kube-proxy would see them. */
const countReadyEndpoints = async ({ kube }: SuiteContext): Promise<EndpointCounts> => {
  const slices = await kube.list(apiPaths.endpointSlices(NAMESPACE));
  const names = slices
    .filter(({ metadata }) => metadata.labels?.['kubernetes.io/service-name'] === 'web')
    .flatMap((slice) => getArrayAtPath(slice, 'endpoints'))
    .filter((endpoint) => getStringAtPath(endpoint, 'conditions', 'ready') === 'true')
    .map((endpoint) => getStringAtPath(endpoint, 'targetRef', 'name'));
  const canary = names.filter((name) => name.startsWith('web-canary-')).length;
  return { at: Date.now(), canary, stable: names.length - canary, pods: names.toSorted().join(' ') };
};

const startEndpointPolling = (context: SuiteContext): { seen: readonly EndpointCounts[]; stop(): void } => {
  const samples: EndpointCounts[] = [];
  const timer = setInterval(() => {
    countReadyEndpoints(context).then(
      (sample) => samples.push(sample),
      () => {}, // The next poll counts again.
    );
  }, 250);
  return { seen: samples, stop: () => clearInterval(timer) };
};

/**
 * Measures only while the first set of pods with these counts was serving, because later stable pods run the new
 * version too.
 */
const expectShareMatchesPodCounts = (
  context: SuiteContext,
  samples: readonly EndpointCounts[],
  answers: readonly UserResponse[],
  canary: number,
  stable: number,
): void => {
  const firstSample = samples.find((sample) => sample.canary === canary && sample.stable === stable);
  const samePodSamples = samples.filter(({ pods }) => pods === firstSample?.pods);
  const from = (samePodSamples.at(0)?.at ?? 0) + SETTLE_MS;
  const to = samePodSamples.at(-1)?.at ?? 0;
  const share = measureVersionShare(answers, '2.0', from, to);
  const expected = canary / (canary + stable);
  const measured = `${formatSharePercent(share.share)} of ${share.requests} requests with ${canary} + ${stable} pods`;
  context.claims.figure({ kind: 'share-error', value: Math.abs(share.share - expected) });
  context.claims.claim(
    `the canary's share of requests matches its ${formatSharePercent(expected)} share of the pods`,
    isShareWithinTolerance(share, expected),
    measured,
  );
};

const runReplicasRelease = async (context: SuiteContext): Promise<void> => {
  const labels = { app: 'web', track: 'stable' };
  const route = buildAppHttpRoute(NAMESPACE, 'web', [{ backendRefs: [{ name: 'web', port: 80 }] }]);
  const objects = [
    buildAppDeployment({ namespace: NAMESPACE, name: 'web', version: '1.0', labels }),
    buildHttpService(NAMESPACE, 'web'),
    route,
  ];
  const image = buildImageRef('web', '2.0');

  const opened = await openCase(context, { namespace: NAMESPACE, objects, rps: 100 });
  const polling = startEndpointPolling(context);
  const inputs = { ...buildShortReleaseInputs(opened.shop, image, 'web'), route: 'replicas', weights: '25, 50' };
  const run = await runActionOnStack(context, inputs);
  polling.stop();
  const report = await opened.traffic.end();

  expectRunStatus(context, run, 'promoted', 'completed', 0);
  expectNoLostRequests(context, report);
  expectShareMatchesPodCounts(context, polling.seen, opened.traffic.answers, 1, 3);
  expectShareMatchesPodCounts(context, polling.seen, opened.traffic.answers, 3, 3);
  const fewestReadyPods = Math.min(...polling.seen.map(({ stable, canary }) => stable + canary));
  context.claims.claim(
    'the Service never has fewer ready pods than at the start',
    fewestReadyPods >= 3,
    `at least ${fewestReadyPods}`,
  );
  const steps = getArrayAtPath(run.result, 'steps').map((step) => getNumberAtPath(step, 'weight'));
  context.claims.claim(
    'the reported steps are 25% and 50%, which whole pods can represent',
    steps.join() === '25,50',
    steps,
  );
  await expectStablePromoted(context, opened, 'web', image);
  await expectClusterRestored(context, opened, ['Service/web', 'HTTPRoute/web']);
};

export const replicasSuite: E2eSuite = {
  name: 'replicas',
  title: "without a router, the pod counts set the canary's weight",
  runsAlone: false,
  run: runReplicasRelease,
};
