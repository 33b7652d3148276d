import type { Cluster } from '../../base/ports/cluster.ts';
import type { HttpResult } from '../../base/ports/http.ts';

/** Converts the result of a request to a `service://` address to that of a direct request. */
export const toHttpResult = (result: Awaited<ReturnType<Cluster['proxy']>>): HttpResult => {
  if (result.kind === 'ok') return { kind: 'answer', retryAfterMs: null, ...result.value };
  const failure = { kind: 'unreachable', message: `API server proxy: ${result.message}` } as const;
  return result.kind === 'unreachable' && result.isTooLarge ? { ...failure, cause: 'too-large' } : failure;
};
