// The limits that the metrics of several proxies share.
import { asBuiltInKind } from '../../../base/kube/built-in.ts';
import { readNginxAnnotation } from '../../../base/kube/nginx-ingress.ts';
import { SERVICE } from '../../../base/kube/objects.ts';
import { createListRef, formatObjectRef } from '../../../base/kube/refs.ts';
import { specMentionsService } from '../../../base/kube/service-host.ts';
import type { MetricsLimit, RouteInRollout } from '../../../base/ports/data-plane.ts';
import { asArray, asRecord, isRecord } from '../../../base/util/shape.ts';

export const APP_METRICS_ADVICE = 'Use application metrics, with `preset: http` or `preset: otel`.';

const appearsToCarryGrpc = ({ object, target, cache }: RouteInRollout): boolean => {
  if (/^grpc/i.test(readNginxAnnotation(object, 'backend-protocol') ?? '')) return true;
  const services = cache.list(createListRef(SERVICE, target.namespace));
  const service = services.find(({ metadata }) => metadata.name === target.service);
  if (service === undefined) return false;
  const protocols = (asBuiltInKind('Service', service).spec?.ports ?? [])
    .filter(({ name = '' }) => !name.includes('metrics'))
    .map(({ appProtocol = '', name = '' }) => `${appProtocol} ${name}`);
  return protocols.length > 0 && protocols.every((protocol) => /\bgrpc\b/i.test(protocol));
};

export const GRPC_FAILURES_AS_200: MetricsLimit = {
  summary: 'failed gRPC calls',
  detect: (route) => {
    if (!appearsToCarryGrpc(route)) return null;
    return {
      rule: 'preset-hides-errors',
      message: `Service ${route.target.service} appears to serve gRPC. The router counts a failed call as HTTP 200`,
      advice: APP_METRICS_ADVICE,
      isHttpOnly: true,
    };
  },
};

export const BROKEN_BODY_AS_200: MetricsLimit = { summary: 'responses that break in the body' };
export const ABANDONED_REQUESTS: MetricsLimit = { summary: 'requests that the client abandons' };
export const UNMESHED_CALLERS: MetricsLimit = { summary: 'callers outside the mesh' };
export const NO_ENDPOINT_RESPONSES: MetricsLimit = { summary: 'the 503s of a version without endpoints' };

interface RetryPolicy {
  readonly attempts?: number;
  readonly count?: number;
  readonly retryOn?: string | readonly string[];
}

/** Where each route kind configures retries, and whether they cover a 5xx if the policy names no condition. */
const RETRY_FIELDS = [
  { kind: 'HTTPRoute', list: 'rules', field: 'retry', retriesErrorsByDefault: true },
  { kind: 'HTTPProxy', list: 'routes', field: 'retryPolicy', retriesErrorsByDefault: true },
  { kind: 'VirtualService', list: 'http', field: 'retries', retriesErrorsByDefault: false },
] as const;
const SERVER_ERROR_CONDITION = /5xx|5\d\d|gateway-error|retriable-status-codes/;

const findFieldThatRetriesErrors = ({ object, target }: RouteInRollout): string | null => {
  const fields = RETRY_FIELDS.find(({ kind }) => kind === object.kind);
  if (fields === undefined) return null;
  const service = { namespace: target.namespace, name: target.service ?? '' };
  for (const [index, rule] of asArray(asRecord(object['spec'])[fields.list]).entries()) {
    const policy = asRecord(rule)[fields.field];
    if (!isRecord(policy) || !specMentionsService({ ...object, spec: rule }, service)) continue;
    const { attempts, count, retryOn }: RetryPolicy = policy;
    // Contour turns retries off with a count of -1.
    if (attempts === 0 || count === -1) continue;
    const retriesErrors =
      retryOn === undefined ? fields.retriesErrorsByDefault : SERVER_ERROR_CONDITION.test(String(retryOn));
    if (retriesErrors) return `spec.${fields.list}[${index}].${fields.field}`;
  }
  return null;
};

/** Envoy counts only the last attempt of a request (source/common/router/router.cc, onUpstreamHeaders). */
export const RETRIED_ATTEMPTS: MetricsLimit = {
  summary: 'retried attempts',
  detect: (route) => {
    const field = findFieldThatRetriesErrors(route);
    if (field === null) return null;
    return {
      rule: 'preset-hides-errors',
      message: `${formatObjectRef(route.ref)} has ${field}, and the router counts only the last attempt of a request. A canary that fails more often can look healthy`,
      advice: 'To count every attempt, add application metrics, with `preset: http` or `preset: otel`.',
    };
  },
};
