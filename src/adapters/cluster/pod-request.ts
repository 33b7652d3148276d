// Sends a synthetic HTTP request to a pod through the API server's proxy.
import type { IncomingMessage } from 'node:http';
import type { Cluster } from '../../base/ports/cluster.ts';
import { getErrorMessage } from '../../base/util/format.ts';
import { parseRetryAfter } from '../../base/util/retry-after.ts';
import { buildPodProxyPath } from './paths.ts';
import { parseKubeStatus, toApiCallError } from './responses.ts';
import type { ApiSender, ClusterOptions } from './sender.ts';
import { type ApiCall, isConnectionReset, openApiResponseStream } from './transport.ts';

/**
 * A pod's response is read only up to this size, so that the rest of a large body does not pass through the API server.
 */
const MAX_BODY_BYTES = 1024 * 1024;
/** Only the start of a response is kept, which is enough to parse a Status object. */
const BODY_PREFIX_BYTES = 4_096;
/**
 * The API server's error message if it cannot connect to the pod (k8s.io/apimachinery v0.36.1,
 * pkg/util/proxy/transport.go, `RoundTrip`).
 */
const POD_UNREACHABLE_MESSAGE = 'error trying to reach service';

/** Reads a response body, and returns its size and its beginning. Returns null if the connection breaks first. */
const readBodySizeAndPrefix = async (response: IncomingMessage): Promise<{ bytes: number; start: string } | null> => {
  const prefixChunks: Buffer[] = [];
  let bytes = 0;
  try {
    for await (const chunk of response) {
      if (bytes < BODY_PREFIX_BYTES) prefixChunks.push(chunk);
      bytes += chunk.length;
      if (bytes >= MAX_BODY_BYTES) break;
    }
  } catch {
    return null;
  }
  return { bytes, start: Buffer.concat(prefixChunks).toString('utf8') };
};

/**
 * Creates the function that sends a request to a pod through the API server's proxy. It bypasses `sender.send`, which
 * would mistake the app's 401 for expired cluster credentials and resend the request.
 */
export const createPodRequester =
  (sender: ApiSender, options: ClusterOptions): Cluster['podRequest'] =>
  async (pod, { method, path: requestPath, headers, body }, signal) => {
    const path = buildPodProxyPath(pod, requestPath);
    if (path === null) return { kind: 'invalid', message: 'the request path points outside the pod', causes: [] };
    const acceptHeader = headers.find(([name]) => name.toLowerCase() === 'accept')?.[1] ?? '*/*';
    const call: ApiCall = { method, path, headers, body, acceptHeader, contentType: null };
    const { kubeconfig, redact } = sender.session();
    options.onRequest?.('proxied');
    try {
      const response = await openApiResponseStream(kubeconfig, call, options.userAgent, signal);
      const [status, responseBody] = [response.statusCode ?? 0, await readBodySizeAndPrefix(response)];
      signal.throwIfAborted();
      const apiServerStatus = responseBody !== null && status >= 400 ? parseKubeStatus(responseBody.start) : null;
      if (responseBody === null || apiServerStatus?.message.startsWith(POD_UNREACHABLE_MESSAGE))
        return { kind: 'ok', value: null };
      if (apiServerStatus === null) return { kind: 'ok', value: { status, bytes: responseBody.bytes } };
      const retryDelayMs = parseRetryAfter(response.headers['retry-after'] ?? null, Date.now());
      return toApiCallError(call, { status, body: responseBody.start, retryAfterMs: retryDelayMs }, redact);
    } catch (error) {
      // A connection reset counts as a failure of the pod. The API server buffers a response with Content-Length for
      // 200ms, and closes the connection if the pod disconnects meanwhile. Source: k8s.io/apimachinery v0.36.1,
      // pkg/util/proxy/upgradeaware.go, `defaultFlushInterval`.
      //
      // An API server outage causes resets too. That does not count against the canary alone, because it also affects
      // stable and makes listing the pods fail.
      if (isConnectionReset(error)) return { kind: 'ok', value: null };
      return { kind: 'unreachable', message: redact(`${kubeconfig.server}: ${getErrorMessage(error)}`) };
    }
  };
