import type { KubeObject } from '../../e2e/harness/json.ts';
import { buildAppDeployment } from '../../e2e/harness/objects.ts';
import type { SuiteContext } from '../../e2e/harness/shop.ts';
import type { RequestSender } from '../../e2e/stack/senders.ts';
import { PORT } from '../../e2e/stack/settings.ts';
import type { RouterDataPlane } from '../../e2e/suites/routers/case.ts';

export const CONTENDER_APP_NAME = 'checkout';
export const CONTENDER_RPS = 100;
/** The error rate of both versions. A bad release fails more often than this. */
const BASE_ERROR_RATE = '0.005';

/** The steps and threshold that every contender uses. */
export const CONTENDER_PLAN = {
  /** The canary weights, in percent. */
  weights: [5, 10, 20, 50, 80],
  stepSeconds: 10,
  /** The minimum success rate. Flagger's documentation uses this value, and the base error rate of 0.5% meets it. */
  leastSuccessPercent: 99,
  /** The timeout of a release, which covers five steps and the time before and after them. */
  longestMs: 240_000,
} as const;

/**
 * Which responses a rival counts as successes. `not-5xx` is the usual success rate. `2xx` is the query of a team that
 * has thought of 404s and of a canary without responses.
 */
export type SuccessDefinition = 'not-5xx' | '2xx';

/** Builds a query for the share of 2xx responses, which is 0 if the pods count no response. */
export const build2xxShareQuery = (pods: string): string => {
  const buildRate = (matchers: string): string =>
    `sum(rate(http_requests_total{${matchers}}[${CONTENDER_PLAN.stepSeconds}s]))`;
  return `(${buildRate(`${pods},code=~"2.."`)} / (${buildRate(pods)} > 0)) or vector(0)`;
};

/** Builds the Deployment of the version that serves before the first release. */
export const buildContenderDeployment = (namespace: string): KubeObject =>
  buildAppDeployment({
    namespace,
    name: CONTENDER_APP_NAME,
    version: '1.0',
    podAnnotations: { 'farm/error-rate': BASE_ERROR_RATE, 'prometheus.io/port': String(PORT.farmMetrics) },
  });

/** `no verdict` means that the release was neither promoted nor rolled back within its timeout. */
export type ContenderVerdict = 'promoted' | 'rolled-back' | 'no verdict';

export interface ContenderOutcome {
  readonly verdict: ContenderVerdict;
  /** The reason for the verdict, if the contender reports one. */
  readonly reason: string;
}

/** An app in its own namespace, which one contender releases while it receives traffic. */
export interface InstalledContenderApp {
  /** The Host header of the app's traffic. */
  readonly host: string;
  /** Sends the app's traffic. Unset if the traffic goes through Traefik. */
  readonly sender?: RequestSender;
  /** Releases the version with this tag and waits for the verdict. */
  release(version: string): Promise<ContenderOutcome>;
}

/** A tool that the benchmark compares: Flagger, Argo Rollouts or a configuration of this action. */
export interface Contender {
  readonly name: string;
  readonly key: string;
  /** The data plane that the contender's route needs in addition to Traefik, if any. */
  readonly plane?: RouterDataPlane;
  /** Deploys the app in a new namespace, and resolves when it can receive traffic. */
  install(context: SuiteContext, namespace: string): Promise<InstalledContenderApp>;
}

/** Builds a JSON Patch that sets the image of a Deployment's or Rollout's first container. */
export const buildFirstImagePatch = (image: string): readonly object[] => [
  { op: 'replace', path: '/spec/template/spec/containers/0/image', value: image },
];

/** Sets the image of the workload at this API path. Throws if the API server rejects the patch. */
export const patchWorkloadImage = async ({ kube }: SuiteContext, path: string, image: string): Promise<void> => {
  const { status } = await kube.call('PATCH', path, [...buildFirstImagePatch(image)], 'application/json-patch+json');
  if (status !== 200) throw new Error(`${path}: the image was not changed (${status})`);
};

/** Polls every 200 ms and returns the first result that is not null. Returns null on timeout. */
export const pollUntilNonNull = async <T>(timeoutMs: number, poll: () => Promise<T | null>): Promise<T | null> => {
  const deadline = Date.now() + timeoutMs;
  while (Date.now() < deadline) {
    const result = await poll();
    if (result !== null) return result;
    await new Promise((resolve) => setTimeout(resolve, 200));
  }
  return null;
};

export const applyObjectsServerSide = async ({ stack }: SuiteContext, objects: readonly object[]): Promise<void> => {
  const list = { apiVersion: 'v1', kind: 'List', items: objects };
  await stack.kubectl(['apply', '--server-side', '-f', '-'], JSON.stringify(list));
};
