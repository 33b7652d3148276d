// Maps API server responses to `CallResult`s.

import type { CallProblem, CallResult, FieldConflict } from '../../base/ports/cluster.ts';
import { isRecord, parseJson, type UnknownRecord } from '../../base/util/shape.ts';
import { truncateWithEllipsis } from '../../base/util/shorten.ts';
import type { ApiCall, ApiResponse } from './transport.ts';

interface StatusCause {
  readonly field: string;
  readonly message: string;
}

interface StatusBody {
  readonly message: string;
  readonly causes: readonly StatusCause[];
}

/**
 * If a patched object cannot be decoded, the API server's error quotes the whole object, including its `env` values.
 * This pattern matches that quote so that it can be removed (k8s.io/apiserver v0.36, pkg/endpoints/handlers/patch.go,
 * `applyPatchToCurrentObject`).
 */
const QUOTED_OBJECT = /(?: ?"" is invalid: patch: )?Invalid value: "(?:\{|map\[)[^"\\]*(?:\\.[^"\\]*)*(?:": |"?$)/gs;

const sanitizeStatusMessage = (message: unknown): string =>
  typeof message === 'string' ? truncateWithEllipsis(message.replace(QUOTED_OBJECT, ''), 2000) : '';

/** Parses a response body as a Kubernetes Status object. Returns null if the body is anything else. */
export const parseKubeStatus = (body: string): StatusBody | null => {
  // Every proxied Prometheus response passes here, and would otherwise be parsed twice.
  if (!body.includes('"Status"')) return null;
  const content = parseJson(body);
  if (!isRecord(content) || content['kind'] !== 'Status' || content['apiVersion'] !== 'v1') return null;
  const details = isRecord(content['details']) ? content['details'] : {};
  const causes = Array.isArray(details['causes']) ? details['causes'].filter(isRecord) : [];
  return {
    message: sanitizeStatusMessage(content['message']),
    causes: causes.map((cause) => ({
      field: String(cause['field'] ?? ''),
      message: sanitizeStatusMessage(cause['message']),
    })),
  };
};

/**
 * A server-side apply conflict names the other field manager only in the message of each cause (apimachinery,
 * pkg/util/managedfields/internal/conflict.go).
 */
const buildApiConflictError = (message: string, status: StatusBody | null): CallProblem => {
  const fields: FieldConflict[] = [];
  for (const cause of status?.causes ?? []) {
    const manager = /^conflict with "((?:[^"\\]|\\.)*)"/.exec(cause.message)?.[1];
    if (manager !== undefined) fields.push({ field: cause.field, manager });
  }
  return fields.length === 0 ? { kind: 'conflict', message } : { kind: 'conflict', message, fields };
};

/** Converts an API server's error response to a `CallProblem`. `redact` removes credentials from the message. */
export const toApiCallError = (call: ApiCall, response: ApiResponse, redact: (text: string) => string): CallProblem => {
  const status = parseKubeStatus(response.body);
  const serverMessage = redact(status?.message ?? '');
  const message = serverMessage === '' ? `the API server returned HTTP ${response.status}` : serverMessage;
  const authHint = response.authHint === undefined ? '' : `. ${response.authHint}`;
  switch (response.status) {
    case 401:
      return { kind: 'unauthorised', message: `the API server rejected the credentials: ${message}${authHint}` };
    case 403:
      return { kind: 'forbidden', message };
    case 404:
      return { kind: 'missing', message };
    case 409:
    case 410:
    case 412:
      return buildApiConflictError(message, status);
    case 422:
      return isFailedPatchTest(call, status)
        ? { kind: 'conflict', message: 'the object changed after the update was planned' }
        : { kind: 'invalid', message, causes: status?.causes ?? [] };
    case 429:
      return { kind: 'throttled', message, retryAfterMs: response.retryAfterMs };
    default:
      return classifyOtherHttpError(response, message, status);
  }
};

/**
 * If a JSON Patch cannot be applied, because a `test` fails or a path is gone, the API server returns 422 with empty
 * details:
 * https://github.com/kubernetes/kubernetes/blob/master/staging/src/k8s.io/apiserver/pkg/endpoints/handlers/patch.go
 *
 * An admission webhook may also return 422 without causes, but its message names the webhook.
 */
const isFailedPatchTest = (call: ApiCall, status: StatusBody | null): boolean =>
  call.contentType === 'application/json-patch+json' &&
  status !== null &&
  status.causes.length === 0 &&
  !status.message.startsWith('admission webhook');

const classifyOtherHttpError = (response: ApiResponse, message: string, status: StatusBody | null): CallProblem => {
  if (response.status === 503 && response.retryAfterMs !== null) {
    return { kind: 'throttled', message, retryAfterMs: response.retryAfterMs };
  }
  if (response.status >= 500) return { kind: 'unreachable', message };
  if (response.status >= 300 && response.status < 400) {
    return {
      kind: 'unreachable',
      message: `the server returned HTTP ${response.status}: redirects are not followed with credentials`,
    };
  }
  return { kind: 'invalid', message, causes: status?.causes ?? [] };
};

/** Sends an API request and parses the response as a JSON object. */
export type RequestJson = (call: ApiCall, signal: AbortSignal) => Promise<CallResult<UnknownRecord>>;

/** Returns the JSON body of a successful API response, and otherwise the error. */
export const parseApiJsonResponse = (
  call: ApiCall,
  response: ApiResponse,
  redact: (text: string) => string,
): CallResult<UnknownRecord> => {
  if (response.status < 200 || response.status >= 300) return toApiCallError(call, response, redact);
  const value = parseJson(response.body);
  return isRecord(value)
    ? { kind: 'ok', value }
    : { kind: 'unreachable', message: 'the server is not a Kubernetes API server: the response is not a JSON object' };
};
