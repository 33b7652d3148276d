// Plans the requests in `load`, and tries them on stable.

import { errorOf } from '../analysis/load.ts';
import { type Finding, finding } from '../findings/finding.ts';
import { predictingRollback } from '../findings/rollback-risk.ts';
import { isReady } from '../kube/objects/conditions.ts';
import type { ObjectCache, Permission } from '../kube/objects/objects.ts';
import type { Cluster } from '../ports/cluster.ts';
import type { LoadSender } from '../ports/load-sender.ts';
import type { Workload } from '../ports/workload.ts';
import {
  isSafeMethod,
  type LoadMethod,
  type LoadResponse,
  type PlannedLoad,
  type PlannedRequest,
  ROUND_MS,
  requestText,
  type Unsent,
} from '../rollout/model/load.ts';
import type { Plan, Target } from '../rollout/model/plan.ts';
import type { Spec } from '../rollout/model/spec.ts';
import { loadTargetOf } from '../rollout/reconciler/load.ts';
import { placeOf, withPort } from './smoke.ts';

/** https://kubernetes.io/docs/reference/access-authn-authz/authorization/#determine-the-request-verb */
const VERBS: Readonly<Record<LoadMethod, string>> = {
  GET: 'get',
  HEAD: 'get',
  POST: 'create',
  PUT: 'update',
  PATCH: 'patch',
  DELETE: 'delete',
};

export const loadPermissions = ({ load }: Pick<Spec, 'load'>): readonly Permission[] => {
  if (load === undefined || load.url !== null) return [];
  const verbs = [...new Set(load.requests.map(({ method }) => VERBS[method]))];
  return [{ group: '', resource: 'pods/proxy', verbs, why: 'send the HTTP requests in `load` to both versions' }];
};

/** The first analysis lasts as long as the first step, within these bounds. */
const ROUNDS = { least: 10, most: 60 } as const;

/** undefined: there is no `load`, or a request has no port, which `tryLoad` reports. */
export const plannedLoad = (
  { load, steps }: Pick<Spec, 'load' | 'steps'>,
  target: Target,
  cache: ObjectCache,
): PlannedLoad | undefined => {
  if (load === undefined) return undefined;
  const place = load.url === null ? placeOf(target, cache) : ({ port: '', scheme: 'http' } as const);
  const requests = load.requests.flatMap(({ body: _body, ...request }) => withPort(request, place) ?? []);
  if (requests.length < load.requests.length) return undefined;
  return {
    requests,
    rounds: Math.min(ROUNDS.most, Math.max(ROUNDS.least, Math.ceil((steps[0]?.intervalMs ?? 0) / ROUND_MS))),
    ...(load.url !== null && { hasUrl: true }),
    ...(load.headers.length > 0 && { hasHeaders: true }),
  };
};

interface Input {
  readonly spec: Pick<Spec, 'load'>;
  readonly cluster: Cluster;
  readonly workload: Workload;
  readonly load?: LoadSender;
  readonly signal: AbortSignal;
}

interface Trial {
  readonly request: PlannedRequest;
  readonly response: LoadResponse | Unsent;
}

/** Only GET and HEAD are tried, because a plan changes nothing. */
const tryOnStable = async (
  { cluster, workload, load: sender, signal }: Input,
  target: Target,
  load: PlannedLoad,
  cache: ObjectCache,
): Promise<readonly Trial[]> => {
  const listed = load.hasUrl ? null : await cluster.list(workload.podsOf(cache, target, 'stable'), signal);
  const pod =
    listed?.kind === 'ok' ? listed.value.find((one) => isReady(one) && !one.metadata.deletionTimestamp) : undefined;
  if (sender === undefined || (pod === undefined && !load.hasUrl)) return [];
  const trials = load.requests.map(async (request, index): Promise<readonly Trial[]> => {
    if (!isSafeMethod(request.method)) return [];
    const to = loadTargetOf(target, request.port, 'stable', pod);
    if (to === null)
      return [{ request, response: { kind: 'unsent', why: `the pods have no port named ${request.port}` } }];
    return [{ request, response: await sender.send(load, index, to, signal) }];
  });
  return (await Promise.all(trials)).flat();
};

const describeFailure = ({ request, response }: Trial): readonly string[] => {
  const error = response.kind === 'unsent' ? response.why : errorOf(request, response);
  return error === null ? [] : [`${requestText(request)}: ${error}`];
};

/** https://www.rfc-editor.org/rfc/rfc9110#name-redirection-3xx */
const REDIRECTS = [301, 302, 303, 307, 308];

/** A request with `status` expects its redirect, or fails on it. */
const findRedirects = (trials: readonly Trial[], { hasUrl }: PlannedLoad): readonly Finding[] => {
  const redirects = trials.flatMap(({ request, response }) =>
    request.status === null && response.kind === 'response' && REDIRECTS.includes(response.status)
      ? [`${requestText(request)}: status ${response.status}`]
      : [],
  );
  if (redirects.length === 0) return [];
  const message = `Stable answers requests in \`load\` with a redirect: ${redirects.join('; ')}. Redirects count as successes and are not followed, so the page behind them is not tested.`;
  const login = hasUrl ? '' : ' The API server does not forward `Authorization`, so use a cookie or `load-url`.';
  const advice = `Request the redirect's target, or pass credentials in \`load-headers\`.${login} If the redirect is what you test, set \`status\`.`;
  return [finding('load-redirected', 'load', message, advice)];
};

export const tryLoad = async (
  input: Input,
  { target, load, abilities }: Plan,
  cache: ObjectCache,
): Promise<readonly Finding[]> => {
  if (input.spec.load === undefined) return [];
  if (load === undefined) {
    const message = 'A request has no port. There is no Service, and the containers do not declare a port.';
    return [finding('load-no-port', 'load', message, 'Set `port` next to `path`.')];
  }
  const trials = await tryOnStable(input, target, load, cache);
  const failures = trials.flatMap(describeFailure);
  const failing = finding(
    'load-fails-on-stable',
    'load',
    `Requests in \`load\` fail on stable: ${failures.join('; ')}.`,
    'Ignore this if only the new version is expected to answer. Otherwise fix the request. If the API server cannot reach the pods, set `load-url`.',
  );
  const late = finding(
    'load-after-first-user',
    'load',
    'Traffic is split by pod count, so a canary pod gets users as soon as it is ready. `load` analyses it from then on, not before.',
    'To analyse the canary before its first user, use a route that splits requests.',
  );
  return [
    ...(failures.length === 0 ? [] : [predictingRollback(failing, 'check')]),
    ...findRedirects(trials, load),
    ...(abilities.unit === 'pods' && target.service !== null ? [late] : []),
  ];
};
