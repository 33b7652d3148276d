// One generated request to a pod, through the API server's proxy.
import type { IncomingMessage } from 'node:http';
import type { Cluster } from '../../ports/cluster.ts';
import { errorText } from '../../util/format.ts';
import { retryAfterMs } from '../../util/retry-after.ts';
import { podPath } from './paths.ts';
import { problemOf, statusIn } from './responses.ts';
import { type Call, type ClusterOptions, isConnectionReset, open, type Sender } from './sender.ts';

/** The rest of a larger body is not read, so that it does not pass through the API server. */
const LARGEST_BYTES = 1024 * 1024;
/** Enough for a Status object. */
const KEPT_BYTES = 4_096;
/** The API server could not connect to the pod: k8s.io/apimachinery v0.36.1, pkg/util/proxy/transport.go, `RoundTrip`. */
const POD_UNREACHABLE = 'error trying to reach service';

/** null: the connection broke. */
const readBody = async (response: IncomingMessage): Promise<{ bytes: number; start: string } | null> => {
  const kept: Buffer[] = [];
  let bytes = 0;
  try {
    for await (const chunk of response) {
      if (bytes < KEPT_BYTES) kept.push(chunk);
      bytes += chunk.length;
      if (bytes >= LARGEST_BYTES) break;
    }
  } catch {
    return null;
  }
  return { bytes, start: Buffer.concat(kept).toString('utf8') };
};

/** Bypasses `sender.send`, which would take an app's 401 for expired credentials and send the request again. */
export const podRequester =
  (sender: Sender, options: ClusterOptions): Cluster['podRequest'] =>
  async (pod, { method, path: own, headers, body }, signal) => {
    const path = podPath(pod, own);
    if (path === null) return { kind: 'invalid', message: 'the request path points outside the pod', causes: [] };
    const accept = headers.find(([name]) => name.toLowerCase() === 'accept')?.[1] ?? '*/*';
    const call: Call = { method, path, headers, body, accept, contentType: null };
    const { loaded, redact } = sender.session();
    options.onRequest?.('proxied');
    try {
      const response = await open(loaded, call, options.userAgent, signal);
      const [status, read] = [response.statusCode ?? 0, await readBody(response)];
      signal.throwIfAborted();
      const ofServer = read !== null && status >= 400 ? statusIn(read.start) : null;
      if (read === null || ofServer?.message.startsWith(POD_UNREACHABLE)) return { kind: 'ok', value: null };
      if (ofServer === null) return { kind: 'ok', value: { status, bytes: read.bytes } };
      const wait = retryAfterMs(response.headers['retry-after'] ?? null, Date.now());
      return problemOf(call, { status, body: read.start, retryAfterMs: wait }, redact);
    } catch (error) {
      // The API server holds a response with Content-Length for 200ms, and closes our connection without a header if the pod
      // breaks off meanwhile (k8s.io/apimachinery v0.36.1, pkg/util/proxy/upgradeaware.go, `defaultFlushInterval`). Its own
      // outage looks the same, but hits both versions, and the pods cannot be listed afterwards.
      if (isConnectionReset(error)) return { kind: 'ok', value: null };
      return { kind: 'unreachable', message: redact(`${loaded.server}: ${errorText(error)}`) };
    }
  };
