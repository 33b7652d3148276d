import type { ServerResponse } from 'node:http';
import { buildSelectorFilter, toResponseObject } from './handlers.ts';
import type { JsonObject, KubeObject } from './objects.ts';
import type { RequestTarget } from './requests.ts';
import type { ApiResource } from './resources.ts';
import { ApiError, buildExpiredStatus, toStatusBody } from './status.ts';
import type { ObjectStore, StoreEvent } from './store.ts';
import { listStoredObjects } from './store.ts';

type WatchEventType = 'ADDED' | 'MODIFIED' | 'DELETED';

/** An object that starts or stops matching the selector is reported to the watcher as ADDED or DELETED. */
const getWatchEventType = (event: StoreEvent, selects: (object: KubeObject) => boolean): WatchEventType | null => {
  const matchesNow = event.type !== 'DELETED' && selects(event.object);
  const matchedBefore = event.before !== null && selects(event.before);
  if (matchesNow) return matchedBefore ? 'MODIFIED' : 'ADDED';
  return matchedBefore ? 'DELETED' : null;
};

const parseStartResourceVersion = (target: RequestTarget): number | null => {
  const text = target.query.get('resourceVersion') ?? '';
  if (text === '' || text === '0') return null;
  if (/^\d+$/.test(text)) return Number(text);
  throw new ApiError({
    code: 500,
    reason: '',
    message: `resourceVersion: Invalid value: "${text}": strconv.ParseUint: parsing "${text}": invalid syntax`,
  });
};

/**
 * Streams one JSON event per line until the client disconnects, `timeoutSeconds` pass, or the server closes
 * `openWatches`.
 */
export const serveWatch = (
  store: ObjectStore,
  resource: ApiResource,
  target: RequestTarget,
  response: ServerResponse,
  openWatches: Set<ServerResponse>,
): ServerResponse => {
  const selects = buildSelectorFilter(target);
  const from = parseStartResourceVersion(target);
  const isInWatchedNamespace = ({ metadata }: KubeObject): boolean =>
    target.namespace === '' || metadata.namespace === target.namespace;
  const writeEvent = (type: string, object: JsonObject): boolean =>
    response.write(`${JSON.stringify({ type, object })}\n`);
  const onStoreEvent = (event: StoreEvent): void => {
    if (event.resource !== resource || !isInWatchedNamespace(event.object)) return;
    const eventType = getWatchEventType(event, selects);
    if (eventType !== null) writeEvent(eventType, toResponseObject(event.object, target.apiVersion));
  };
  response.writeHead(200, { 'content-type': 'application/json' });
  response.flushHeaders();
  if (from !== null && from < store.counter.forgotten) {
    writeEvent('ERROR', toStatusBody(buildExpiredStatus(String(from), store.counter.forgotten)));
    return response.end();
  }
  if (from === null) {
    for (const object of listStoredObjects(store, resource, target.namespace))
      if (selects(object)) writeEvent('ADDED', toResponseObject(object, target.apiVersion));
  } else {
    store.history.filter(({ revision }) => revision > from).forEach(onStoreEvent);
  }
  store.listeners.add(onStoreEvent);
  openWatches.add(response);
  const seconds = Number(target.query.get('timeoutSeconds') ?? '0');
  const timer = seconds > 0 ? setTimeout(() => response.end(), seconds * 1000) : undefined;
  response.on('close', () => {
    clearTimeout(timer);
    store.listeners.delete(onStoreEvent);
    openWatches.delete(response);
  });
  return response;
};
