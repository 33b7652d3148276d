import type { RunInfo } from '../../base/model/plan.ts';
import { isTerminalPhase, type Rollout } from '../../base/model/rollout.ts';
import { updateRollout } from '../../base/model/update-rollout.ts';
import type { Clock } from '../../base/ports/clock.ts';
import type { Http } from '../../base/ports/http.ts';
import type { NotificationTarget, NotificationTargetContext, Notifier } from '../../base/ports/notification-target.ts';
import type { Reporter } from '../../base/ports/reporter.ts';
import type { StateStore } from '../../base/ports/state-store.ts';
import { toCanonicalJson } from '../../base/util/shape.ts';
import type { Ms } from '../../base/util/units.ts';
import { buildReleaseNotification } from '../../report/notification/notification.ts';
import { createReleaseTimeline, listActiveTimelineSpans } from '../../report/notification/timeline.ts';
import { findReportedRollout, type ReportSubject } from '../../report/subject.ts';
import { NOTIFICATION_TARGETS } from './index.ts';
import {
  createNotificationDispatcher,
  type DeliveryContext,
  type NotificationDispatcher,
} from './shared/dispatcher.ts';

interface NotifierOptions extends NotificationTargetContext {
  readonly http: Http<string | Buffer>;
  readonly clock: Clock;
  readonly run: RunInfo;
  readonly cancelSignal: AbortSignal;
}

type GetDispatcher = (rollout: Rollout | null, id?: string) => NotificationDispatcher;

/**
 * How long after a cancellation the action waits for notifications. `stateSave` is the limit before it saves the
 * notification state, and `lastWord` the limit for the final notification. GitHub kills a cancelled step after 10s, and
 * by then the lock must be released and the outputs written.
 */
const CANCEL_GRACE_MS = { stateSave: 3_000, lastWord: 8_500 } as const;

const createDelayedCancelSignal = ({ cancelSignal, clock }: NotifierOptions, delayMs: Ms): AbortSignal => {
  const controller = new AbortController();
  const startTimer = (): void =>
    void clock.sleepUntil(clock.now() + delayMs, controller.signal).then(() => controller.abort());
  if (cancelSignal.aborted) startTimer();
  else cancelSignal.addEventListener('abort', startTimer, { once: true });
  return controller.signal;
};

const createNotificationDeliveryContext = (options: NotifierOptions): DeliveryContext => {
  const warnedKeys = new Set<string>();
  const warnOnce = (key: string, text: string): void => {
    if (!warnedKeys.has(key)) options.warn(text);
    warnedKeys.add(key);
  };
  const targets = NOTIFICATION_TARGETS.flatMap((target) => {
    const notify = target.open({ ...options, warn: (text) => warnOnce(text, text) });
    return notify === null ? [] : [{ receiver: target, notify }];
  });
  const warnDeliveryFailed = ({ name, title }: NotificationTarget, why: string): void =>
    warnOnce(name, `Could not notify ${title}: ${why}. The release is not affected.`);
  return { targets, http: options.http, clock: options.clock, reportFailure: warnDeliveryFailed };
};

/**
 * Saves the record of sent notifications with the rollout. When the run ends, it is saved again after the final
 * notifications, so that the next workflow job does not repeat them.
 */
const withNotifierStateSaved = (
  store: StateStore,
  getDispatcher: GetDispatcher,
  giveUpSignal: AbortSignal,
): StateStore => ({
  ...store,
  save: async (rollout, signal) => {
    const dispatcher = getDispatcher(rollout);
    const notifierState = dispatcher.notifierState();
    const saveResult = await store.save(updateRollout(rollout, { record: { notifierState } }), signal);
    if (saveResult.kind !== 'saved' || !isTerminalPhase(rollout.phase)) return saveResult;
    await dispatcher.waitForDelivery(giveUpSignal);
    if (toCanonicalJson(dispatcher.notifierState()) !== toCanonicalJson(notifierState))
      await store.save(updateRollout(rollout, { record: { notifierState: dispatcher.notifierState() } }), signal);
    return saveResult;
  },
});

const dispatchNotification = (subject: ReportSubject, options: NotifierOptions, getDispatcher: GetDispatcher): void => {
  const notification = buildReleaseNotification(subject, options.run, options.clock.now());
  if (notification === null) return;
  const rollout = findReportedRollout(subject);
  const dispatcher = getDispatcher(rollout, notification.facts.id);
  // The first release of a new Deployment has no rollout state, and therefore no phases or steps to record on the
  // timeline.
  if (rollout !== null) dispatcher.recordActivities(listActiveTimelineSpans(rollout));
  // After losing the rollout's lock, this run sends no more notifications, because the run that took over updates the
  // messages.
  if (notification.facts.reasonCode === 'lock-lost') dispatcher.close();
  else dispatcher.notify(notification);
};

/**
 * Combines all configured notification targets into one reporter, or returns null if there are none. Each release gets
 * its own delivery queues, because `command: sweep` reports on many releases at once.
 */
export const createNotificationReporter = (options: NotifierOptions): (Reporter & Notifier) | null => {
  const deliveryContext = createNotificationDeliveryContext(options);
  if (deliveryContext.targets.length === 0) return null;
  const jobStartedAt = options.clock.now();
  const [stateSaveDeadline, finalDeliveryDeadline] = [
    createDelayedCancelSignal(options, CANCEL_GRACE_MS.stateSave),
    createDelayedCancelSignal(options, CANCEL_GRACE_MS.lastWord),
  ];
  const dispatchers = new Map<string, NotificationDispatcher>();
  const getDispatcher = (
    rollout: Rollout | null,
    id = rollout?.plan.target.rolloutId ?? '',
  ): NotificationDispatcher => {
    const dispatcher =
      dispatchers.get(id) ??
      createNotificationDispatcher(
        deliveryContext,
        rollout?.record.notifierState ?? {},
        createReleaseTimeline(rollout, jobStartedAt),
      );
    dispatchers.set(id, dispatcher);
    return dispatcher;
  };
  const report = async (rollout: Rollout): Promise<void> =>
    dispatchNotification({ kind: 'running', rollout }, options, getDispatcher);
  return {
    name: 'notifications',
    onRolloutEvent: (rollout) => getDispatcher(rollout).recordActivities(listActiveTimelineSpans(rollout)),
    withNotifierState: (store) => withNotifierStateSaved(store, getDispatcher, stateSaveDeadline),
    notifierState: (rollout) => getDispatcher(rollout).notifierState(),
    reportAndFlush: (rollout) =>
      report(rollout).then(
        () => getDispatcher(rollout).waitForDelivery(stateSaveDeadline),
        () => undefined,
      ),
    report,
    conclude: async (outcome) => {
      dispatchNotification(outcome, options, getDispatcher);
      await Promise.all(
        [...dispatchers.values()].map((dispatcher) => dispatcher.waitForDelivery(finalDeliveryDeadline)),
      );
      for (const dispatcher of dispatchers.values()) dispatcher.close();
    },
  };
};
