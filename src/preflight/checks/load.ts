// Plans the requests in the `load` input, and tries them on stable.

import type { ReportFinding } from '../../base/findings/finding.ts';
import { isReadyConditionTrue } from '../../base/kube/conditions.ts';
import type { ObjectCache, Permission } from '../../base/kube/objects.ts';
import {
  formatLoadRequest,
  isSafeHttpMethod,
  LOAD_ROUND_MS,
  type LoadMethod,
  type LoadResponse,
  type PlannedLoad,
  type PlannedRequest,
  type UnsentLoadRequest,
} from '../../base/model/load.ts';
import type { Plan } from '../../base/model/plan.ts';
import type { Spec } from '../../base/model/spec.ts';
import type { Target } from '../../base/model/target.ts';
import type { Cluster } from '../../base/ports/cluster.ts';
import type { LoadSender } from '../../base/ports/load-sender.ts';
import type { Workload } from '../../base/ports/workload.ts';
import { describeLoadError } from '../../core/analysis/load.ts';
import { findLoadTarget } from '../../core/rollout/rehearsal.ts';
import { findDefaultHttpPort, withDefaultPort } from './smoke.ts';

/**
 * The RBAC verb that each HTTP method needs:
 * https://kubernetes.io/docs/reference/access-authn-authz/authorization/#determine-the-request-verb
 */
const RBAC_VERB_BY_METHOD: Readonly<Record<LoadMethod, string>> = {
  GET: 'get',
  HEAD: 'get',
  POST: 'create',
  PUT: 'update',
  PATCH: 'patch',
  DELETE: 'delete',
};

export const listLoadTestPermissions = ({ load }: Pick<Spec, 'load'>): readonly Permission[] => {
  if (load === undefined || load.url !== null) return [];
  const verbs = [...new Set(load.requests.map(({ method }) => RBAC_VERB_BY_METHOD[method]))];
  return [{ group: '', resource: 'pods/proxy', verbs, why: 'send the HTTP requests in `load` to both versions' }];
};

/**
 * The minimum and maximum length, in seconds, of the load test that runs before the first step. Within these limits,
 * the test lasts as long as that step.
 */
const LOAD_ROUND_LIMITS = { min: 10, max: 60 } as const;

/**
 * Plans the generated requests. Returns undefined if the `load` input is not set, or if a request has no port.
 * `checkLoadRequests` reports the missing port.
 */
export const planLoadTest = (
  { load, steps }: Pick<Spec, 'load' | 'steps'>,
  target: Target,
  cache: ObjectCache,
): PlannedLoad | undefined => {
  if (load === undefined) return undefined;
  const defaultPort = load.url === null ? findDefaultHttpPort(target, cache) : ({ port: '', scheme: 'http' } as const);
  const requests = load.requests.flatMap(({ body: _body, ...request }) => withDefaultPort(request, defaultPort) ?? []);
  if (requests.length < load.requests.length) return undefined;
  return {
    requests,
    minRounds: Math.min(
      LOAD_ROUND_LIMITS.max,
      Math.max(LOAD_ROUND_LIMITS.min, Math.ceil((steps[0]?.intervalMs ?? 0) / LOAD_ROUND_MS)),
    ),
    ...(load.url !== null && { hasUrl: true }),
    ...(load.headers.length > 0 && { hasHeaders: true }),
  };
};

interface LoadCheckInput {
  readonly spec: Pick<Spec, 'load'>;
  readonly cluster: Cluster;
  readonly workload: Workload;
  readonly loadSender?: LoadSender;
  readonly signal: AbortSignal;
}

interface LoadTrial {
  readonly request: PlannedRequest;
  readonly response: LoadResponse | UnsentLoadRequest;
}

/**
 * Tries the `load` input's requests on stable. Only GET and HEAD requests are sent, because pre-flight checks must not
 * change anything.
 */
const sendTrialRequestsToStable = async (
  { cluster, workload, loadSender: sender, signal }: LoadCheckInput,
  target: Target,
  load: PlannedLoad,
  cache: ObjectCache,
): Promise<readonly LoadTrial[]> => {
  const podList = load.hasUrl ? null : await cluster.list(workload.getPodsRef(cache, target, 'stable'), signal);
  const pod =
    podList?.kind === 'ok'
      ? podList.value.find((candidate) => isReadyConditionTrue(candidate) && !candidate.metadata.deletionTimestamp)
      : undefined;
  if (sender === undefined || (pod === undefined && !load.hasUrl)) return [];
  const trials = load.requests.map(async (request, index): Promise<readonly LoadTrial[]> => {
    if (!isSafeHttpMethod(request.method)) return [];
    const destination = findLoadTarget(target, request.port, 'stable', pod);
    if (destination === null)
      return [{ request, response: { kind: 'unsent', reason: `the pods have no port named ${request.port}` } }];
    return [{ request, response: await sender.send(load, index, destination, signal) }];
  });
  return (await Promise.all(trials)).flat();
};

const describeFailedTrialRequest = ({ request, response }: LoadTrial): string | null => {
  const error = response.kind === 'unsent' ? response.reason : describeLoadError(request, response);
  return error === null ? null : `${formatLoadRequest(request)}: ${error}`;
};

/** The HTTP status codes that redirect a request: https://www.rfc-editor.org/rfc/rfc9110#name-redirection-3xx */
const REDIRECT_STATUSES = [301, 302, 303, 307, 308];

/**
 * Warns about `load` requests that stable redirects. Requests with `status` are skipped, because they either expect the
 * redirect or fail on it.
 */
const checkLoadRedirects = (trials: readonly LoadTrial[], { hasUrl }: PlannedLoad, report: ReportFinding): void => {
  const redirects: string[] = [];
  for (const { request, response } of trials) {
    if (request.expectedStatus === null && response.kind === 'response' && REDIRECT_STATUSES.includes(response.status))
      redirects.push(`${formatLoadRequest(request)}: status ${response.status}`);
  }
  if (redirects.length === 0) return;
  const message = `Stable answers requests in \`load\` with a redirect: ${redirects.join('; ')}. Redirects count as successes and are not followed, so the page behind them is not tested.`;
  const authAdvice = hasUrl ? '' : ' The API server does not forward `Authorization`, so use a cookie or `load-url`.';
  const advice = `Request the redirect's target, or pass credentials in \`load-headers\`.${authAdvice} If the redirect is what you test, set \`status\`.`;
  report('load-redirected', { where: 'load', message, advice });
};

export const checkLoadRequests = async (
  input: LoadCheckInput,
  { target, load, capabilities }: Plan,
  cache: ObjectCache,
  report: ReportFinding,
): Promise<void> => {
  if (input.spec.load === undefined) return;
  if (load === undefined) {
    const message = 'A request has no port. There is no Service, and the containers do not declare a port.';
    return report('load-no-port', { where: 'load', message, advice: 'Set `port` next to `path`.' });
  }
  const trials = await sendTrialRequestsToStable(input, target, load, cache);
  const failures = trials.map(describeFailedTrialRequest).filter((failure) => failure !== null);
  if (failures.length > 0) {
    const message = `Requests in \`load\` fail on stable: ${failures.join('; ')}.`;
    const advice =
      'Ignore this if only the new version is expected to answer. Otherwise fix the request. If the API server cannot reach the pods, set `load-url`.';
    const rollbackRisk = { cause: 'check', isCertain: false } as const;
    report('load-fails-on-stable', { where: 'load', message, advice, rollbackRisk });
  }
  checkLoadRedirects(trials, load, report);
  if (capabilities.splitUnit === 'pods' && target.service !== null) {
    const message =
      'Traffic is split by pod count, so a canary pod gets users as soon as it is ready. `load` analyses it from then on, not before.';
    const advice = 'To analyse the canary before its first user, use a route that splits requests.';
    report('load-after-first-user', { where: 'load', message, advice });
  }
};
