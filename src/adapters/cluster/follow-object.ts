import type { KubeObject } from '../../base/kube/objects.ts';
import { createListRef, type ObjectRef } from '../../base/kube/refs.ts';
import type { Clock } from '../../base/ports/clock.ts';
import type { Cluster, WatchEvent } from '../../base/ports/cluster.ts';
import type { Ms } from '../../base/util/units.ts';

/**
 * The poll interval if a watch is unavailable. Its 15 requests a minute fit into a rollout's budget of 60 API requests
 * a minute during a step.
 */
const POLL_INTERVAL_MS: Ms = 4_000;
/** After a watch fails, the object is polled for this long before a watch is tried again. */
const WATCH_RETRY_MS: Ms = 60_000;
/**
 * A watch starts with an event for the existing object. If that takes longer than this, a proxy may be buffering the
 * watch.
 */
const FIRST_EVENT_TIMEOUT_MS: Ms = 1_000;
/**
 * A watch connection can die unnoticed. After this long without an event, the object is read to check for missed
 * changes. A running rollout updates its state ConfigMap more often, so a healthy watch on that ConfigMap does not time
 * out.
 */
const WATCH_IDLE_TIMEOUT_MS: Ms = 12_000;
/**
 * If reading the object shows a change that the watch has not delivered, the event may still be in flight. The watch
 * gets this much extra time to deliver it.
 */
const EVENT_GRACE_MS: Ms = 1_000;
/** A watch that ends sooner than this counts as failed, and is not reopened immediately. */
const MIN_HEALTHY_WATCH_MS: Ms = 10_000;

interface FollowObjectOptions {
  readonly cluster: Cluster;
  readonly ref: ObjectRef;
  readonly clock: Clock;
  readonly signal: AbortSignal;
}

/**
 * Yields an object each time it may have changed, or null if it does not exist, until the signal aborts. While the
 * watch is forbidden or failing, the object is polled every four seconds.
 *
 * The object is watched by name, so an RBAC rule limited by `resourceNames` is enough:
 * https://kubernetes.io/docs/reference/access-authn-authz/rbac/#referring-to-resources
 */
export async function* followObjectChanges(options: FollowObjectOptions): AsyncGenerator<KubeObject | null> {
  while (!options.signal.aborted) {
    const wasHealthy = yield* watchUntilClosed(options);
    if (!wasHealthy) yield* pollUntilWatchRetry(options);
  }
}

/** Yields the object at each watch event. Returns true if the watch was healthy until it ended. */
async function* watchUntilClosed(options: FollowObjectOptions): AsyncGenerator<KubeObject | null, boolean> {
  const { cluster, ref, clock, signal } = options;
  const watchAbort = new AbortController();
  const listByName = { ...createListRef(ref, ref.namespace), fieldSelector: `metadata.name=${ref.name}` };
  const openedAt = clock.now();
  const events = cluster.watch(listByName, AbortSignal.any([signal, watchAbort.signal]))[Symbol.asyncIterator]();
  let nextEvent = readNextWatchEvent(events);
  let version: string | null = null;
  let eventCount = 0;
  let isOverdue = false;
  const wasWatchHealthy = (): boolean => eventCount > 0 && clock.now() - openedAt >= MIN_HEALTHY_WATCH_MS;
  try {
    while (!signal.aborted) {
      const timeoutMs = eventCount === 0 ? FIRST_EVENT_TIMEOUT_MS : WATCH_IDLE_TIMEOUT_MS;
      const event = await waitForEventOrTimeout(nextEvent, isOverdue ? EVENT_GRACE_MS : timeoutMs, options);
      if (event === 'end' || (event === 'silence' && isOverdue)) return wasWatchHealthy();
      if (event === 'silence') {
        const liveVersion = await readResourceVersion(options);
        if (liveVersion === undefined) return false;
        isOverdue = liveVersion !== version;
        continue;
      }
      isOverdue = false;
      const { type, object } = event;
      version = type === 'DELETED' ? null : (object.metadata.resourceVersion ?? null);
      nextEvent = readNextWatchEvent(events);
      eventCount += 1;
      yield type === 'DELETED' ? null : object;
    }
    return true;
  } finally {
    watchAbort.abort();
  }
}

const readNextWatchEvent = (events: AsyncIterator<WatchEvent>): Promise<WatchEvent | 'end'> =>
  events.next().then(
    ({ done, value }) => (done === true ? 'end' : value),
    () => 'end',
  );

const waitForEventOrTimeout = async (
  nextEvent: Promise<WatchEvent | 'end'>,
  timeoutMs: Ms,
  { clock, signal }: FollowObjectOptions,
): Promise<WatchEvent | 'end' | 'silence'> => {
  const timerAbort = new AbortController();
  const timeout = clock.sleepUntil(clock.now() + timeoutMs, AbortSignal.any([signal, timerAbort.signal])).then(
    () => 'silence' as const,
    () => 'end' as const,
  );
  try {
    return await Promise.race([nextEvent, timeout]);
  } finally {
    timerAbort.abort();
  }
};

/** Reads the object's resourceVersion. Returns null if the object does not exist, and undefined if the read failed. */
const readResourceVersion = async ({
  cluster,
  ref,
  signal,
}: FollowObjectOptions): Promise<string | null | undefined> => {
  const result = await cluster.read(ref, signal);
  if (result.kind === 'ok') return result.value.metadata.resourceVersion ?? null;
  return result.kind === 'missing' ? null : undefined;
};

async function* pollUntilWatchRetry({
  cluster,
  ref,
  clock,
  signal,
}: FollowObjectOptions): AsyncGenerator<KubeObject | null> {
  const retryWatchAt = clock.now() + WATCH_RETRY_MS;
  while (clock.now() < retryWatchAt && !signal.aborted) {
    const result = await cluster.read(ref, signal);
    if (result.kind === 'ok') yield result.value;
    if (result.kind === 'missing') yield null;
    try {
      await clock.sleepUntil(clock.now() + POLL_INTERVAL_MS, signal);
    } catch {
      return;
    }
  }
}
