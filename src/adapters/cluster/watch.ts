// Streams the events of a Kubernetes watch.

import type { IncomingMessage } from 'node:http';
import { MAX_API_RESPONSE_BYTES } from '../../base/calls/response-limits.ts';
import type { KubeObject } from '../../base/kube/objects.ts';
import type { ListRef } from '../../base/kube/refs.ts';
import type { WatchEvent } from '../../base/ports/cluster.ts';
import { parseJson } from '../../base/util/shape.ts';
import { buildListPath } from './paths.ts';
import type { ApiSession, ClusterOptions } from './sender.ts';
import { buildApiGetRequest, openApiResponseStream } from './transport.ts';

/** The API server ends a watch after this long. A load balancer that cuts idle connections may end it earlier. */
const WATCH_TIMEOUT_SECONDS = 240;

/**
 * Watches objects, starting with an ADDED event for each existing one. The watch ends if the signal aborts, the API
 * server closes or rejects it, or the connection breaks. The caller must then wait before it lists again.
 */
export async function* watchObjects(
  session: ApiSession,
  options: ClusterOptions,
  ref: ListRef,
  signal: AbortSignal,
): AsyncGenerator<WatchEvent> {
  const path = buildListPath(ref, { watch: '1', timeoutSeconds: WATCH_TIMEOUT_SECONDS });
  options.onRequest?.('api');
  const deadline = AbortSignal.any([signal, AbortSignal.timeout((WATCH_TIMEOUT_SECONDS + 30) * 1000)]);
  try {
    const response = await openApiResponseStream(
      session.kubeconfig,
      buildApiGetRequest(path),
      options.userAgent,
      deadline,
    );
    if (response.statusCode !== 200) {
      response.destroy();
      return;
    }
    for await (const line of readResponseLines(response)) {
      const event = parseWatchEvent(line, ref);
      if (event === null) return;
      yield event;
    }
  } catch {
    // A connection error ends the watch in the same way as a normal close.
  }
}

/**
 * Yields the non-empty lines of a streamed response. The connection is closed if a line is too long, or if the caller
 * stops iterating.
 */
async function* readResponseLines(response: IncomingMessage): AsyncGenerator<string> {
  let partialLine = '';
  response.setEncoding('utf8');
  for await (const chunk of response) {
    const lines: string[] = chunk.split('\n');
    lines[0] = partialLine + lines[0];
    partialLine = lines.pop() ?? '';
    if (partialLine.length > MAX_API_RESPONSE_BYTES) return;
    yield* lines.filter((line) => line !== '');
  }
}

const WATCH_EVENT_TYPES: ReadonlySet<unknown> = new Set(['ADDED', 'MODIFIED', 'DELETED']);

/**
 * Parses one line of a watch stream. Returns null for an ERROR event, such as an expired resourceVersion, or for a line
 * that is not a watch event. In both cases no useful events follow, so the caller ends the watch.
 */
const parseWatchEvent = (line: string, ref: ListRef): WatchEvent | null => {
  const event = parseJson(line);
  return isWatchEvent(event)
    ? { type: event.type, object: { ...event.object, apiVersion: ref.apiVersion, kind: ref.kind } }
    : null;
};

const isWatchEvent = (value: unknown): value is { type: WatchEvent['type']; object: KubeObject } =>
  typeof value === 'object' &&
  value !== null &&
  'type' in value &&
  WATCH_EVENT_TYPES.has(value.type) &&
  'object' in value &&
  typeof value.object === 'object' &&
  value.object !== null &&
  'metadata' in value.object;
