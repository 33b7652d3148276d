import { claimNoneLost, claimPromoted, claimRestored, claimStatus, openCase, runAction } from '../harness/case.ts';
import { listAt, numberAt, textAt } from '../harness/json.ts';
import { paths } from '../harness/kube.ts';
import { deployment, httpRoute, imageOf, service } from '../harness/objects.ts';
import { type Context, releaseInputs } from '../harness/shop.ts';
import type { Suite } from '../harness/suite.ts';
import { type Answered, fits, percent, shareOf } from '../harness/traffic.ts';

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
const countReadyEndpoints = async ({ kube }: Context): Promise<EndpointCounts> => {
  const slices = await kube.list(paths.endpointSlices(NAMESPACE));
  const names = slices
    .filter(({ metadata }) => metadata.labels?.['kubernetes.io/service-name'] === 'web')
    .flatMap((slice) => listAt(slice, 'endpoints'))
    .filter((endpoint) => textAt(endpoint, 'conditions', 'ready') === 'true')
    .map((endpoint) => textAt(endpoint, 'targetRef', 'name'));
  const canary = names.filter((name) => name.startsWith('web-canary-')).length;
  return { at: Date.now(), canary, stable: names.length - canary, pods: names.toSorted().join(' ') };
};

const startEndpointPolling = (context: Context): { seen: readonly EndpointCounts[]; stop(): void } => {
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
  context: Context,
  samples: readonly EndpointCounts[],
  answers: readonly Answered[],
  canary: number,
  stable: number,
): void => {
  const firstSample = samples.find((sample) => sample.canary === canary && sample.stable === stable);
  const samePodSamples = samples.filter(({ pods }) => pods === firstSample?.pods);
  const from = (samePodSamples.at(0)?.at ?? 0) + SETTLE_MS;
  const to = samePodSamples.at(-1)?.at ?? 0;
  const share = shareOf(answers, '2.0', from, to);
  const expected = canary / (canary + stable);
  const measured = `${percent(share.share)} of ${share.requests} requests with ${canary} + ${stable} pods`;
  context.claims.figure({ kind: 'share-error', value: Math.abs(share.share - expected) });
  context.claims.claim(`${percent(expected)} by pods is what users get`, fits(share, expected), measured);
};

const runReplicasRelease = async (context: Context): Promise<void> => {
  const labels = { app: 'web', track: 'stable' };
  const route = httpRoute(NAMESPACE, 'web', [{ backendRefs: [{ name: 'web', port: 80 }] }]);
  const objects = [
    deployment({ namespace: NAMESPACE, name: 'web', version: '1.0', labels }),
    service(NAMESPACE, 'web'),
    route,
  ];
  const image = imageOf('web', '2.0');

  const opened = await openCase(context, { namespace: NAMESPACE, objects, rps: 100 });
  const polling = startEndpointPolling(context);
  const inputs = { ...releaseInputs(opened.shop, image, 'web'), route: 'replicas', weights: '25, 50' };
  const run = await runAction(context, inputs);
  polling.stop();
  const report = await opened.traffic.end();

  claimStatus(context, run, 'promoted', 'completed', 0);
  claimNoneLost(context, report);
  expectShareMatchesPodCounts(context, polling.seen, opened.traffic.answers, 1, 3);
  expectShareMatchesPodCounts(context, polling.seen, opened.traffic.answers, 3, 3);
  const fewestReadyPods = Math.min(...polling.seen.map(({ stable, canary }) => stable + canary));
  context.claims.claim(
    'there are never fewer ready pods than before',
    fewestReadyPods >= 3,
    `at least ${fewestReadyPods}`,
  );
  const steps = listAt(run.result, 'steps').map((step) => numberAt(step, 'weight'));
  context.claims.claim('the steps are those that pods can express', steps.join() === '25,50', steps);
  await claimPromoted(context, opened, 'web', image);
  await claimRestored(context, opened, ['Service/web', 'HTTPRoute/web']);
};

export const replicas: Suite = {
  name: 'replicas',
  title: 'without a router the number of pods is the weight',
  alone: false,
  run: runReplicasRelease,
};
