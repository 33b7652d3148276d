// Maps API server responses to `CallResult`s.

import type { CallProblem, CallResult } from '../../ports/cluster.ts';
import { type Fields, isFields, parseJson } from '../../util/shape.ts';
import type { Answer, Call } from './sender.ts';

interface Cause {
  readonly field: string;
  readonly message: string;
}

interface StatusBody {
  readonly message: string;
  readonly causes: readonly Cause[];
}

/**
 * Where a patched object cannot be decoded, the API server quotes all of it, with the values of its environment, before it says
 * why: k8s.io/apiserver v0.36, pkg/endpoints/handlers/patch.go, `applyPatchToCurrentObject`.
 */
const WHOLE_OBJECT = /(?: ?"" is invalid: patch: )?Invalid value: "(?:\{|map\[)[^"\\]*(?:\\.[^"\\]*)*(?:": |"?$)/gs;

const wordsOf = (message: unknown): string =>
  typeof message === 'string' ? message.replace(WHOLE_OBJECT, '').slice(0, 2000) : '';

/** The Status object of the API server in a body; null when the body is none. */
export const statusIn = (body: string): StatusBody | null => {
  const content = parseJson(body);
  if (!isFields(content) || content['kind'] !== 'Status' || content['apiVersion'] !== 'v1') return null;
  const details = isFields(content['details']) ? content['details'] : {};
  const causes = Array.isArray(details['causes']) ? details['causes'].filter(isFields) : [];
  return {
    message: wordsOf(content['message']),
    causes: causes.map((cause) => ({ field: String(cause['field'] ?? ''), message: wordsOf(cause['message']) })),
  };
};

/** A server-side apply names the other manager only in the text of each cause: apimachinery, pkg/util/managedfields/internal/conflict.go. */
const conflictProblem = (message: string, status: StatusBody | null): CallProblem => {
  const fields = (status?.causes ?? []).flatMap((cause) => {
    const manager = /^conflict with "((?:[^"\\]|\\.)*)"/.exec(cause.message)?.[1];
    return manager === undefined ? [] : [{ field: cause.field, manager }];
  });
  return fields.length === 0 ? { kind: 'conflict', message } : { kind: 'conflict', message, fields };
};

/** What an answer that is no success means; `redact` removes credentials from its message. */
export const problemOf = (call: Call, answer: Answer, redact: (text: string) => string): CallProblem => {
  const status = statusIn(answer.body);
  const said = redact(status?.message ?? '');
  const message = said === '' ? `the API server returned HTTP ${answer.status}` : said;
  const authHint = answer.authHint === undefined ? '' : `. ${answer.authHint}`;
  switch (answer.status) {
    case 401:
      return { kind: 'unauthorised', message: `the API server rejected the credentials: ${message}${authHint}` };
    case 403:
      return { kind: 'forbidden', message };
    case 404:
      return { kind: 'missing', message };
    case 409:
    case 410:
    case 412:
      return conflictProblem(message, status);
    case 422:
      return isFailedTest(call, status)
        ? { kind: 'conflict', message: 'the object changed after the update was planned' }
        : { kind: 'invalid', message, causes: status?.causes ?? [] };
    case 429:
      return { kind: 'throttled', message, retryAfterMs: answer.retryAfterMs };
    default:
      return otherProblem(answer, message, status);
  }
};

/**
 * A JSON Patch that cannot be applied (a `test` that fails, a path that is gone) is answered with 422 and empty details:
 * https://github.com/kubernetes/kubernetes/blob/master/staging/src/k8s.io/apiserver/pkg/endpoints/handlers/patch.go
 * An admission webhook may answer 422 without causes too, and says who it is.
 */
const isFailedTest = (call: Call, status: StatusBody | null): boolean =>
  call.contentType === 'application/json-patch+json' &&
  status !== null &&
  status.causes.length === 0 &&
  !status.message.startsWith('admission webhook');

const otherProblem = (answer: Answer, message: string, status: StatusBody | null): CallProblem => {
  if (answer.status === 503 && answer.retryAfterMs !== null) {
    return { kind: 'throttled', message, retryAfterMs: answer.retryAfterMs };
  }
  if (answer.status >= 500) return { kind: 'unreachable', message };
  if (answer.status >= 300 && answer.status < 400) {
    return {
      kind: 'unreachable',
      message: `the server returned HTTP ${answer.status}: redirects are not followed with credentials`,
    };
  }
  return { kind: 'invalid', message, causes: status?.causes ?? [] };
};

/** Sends a call and reads the JSON object that answers it. */
export type RequestJson = (call: Call, signal: AbortSignal) => Promise<CallResult<Fields>>;

/** The JSON of a success, or why there is none. */
export const jsonOf = (call: Call, answer: Answer, redact: (text: string) => string): CallResult<Fields> => {
  if (answer.status < 200 || answer.status >= 300) return problemOf(call, answer, redact);
  const value = parseJson(answer.body);
  return isFields(value)
    ? { kind: 'ok', value }
    : { kind: 'unreachable', message: 'the server is not a Kubernetes API server: the response is not a JSON object' };
};
