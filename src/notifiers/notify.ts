import type { Clock } from '../ports/clock.ts';
import type { Http } from '../ports/http.ts';
import type { Given, Notifier, Receiver } from '../ports/receiver.ts';
import type { Reporter } from '../ports/reporter.ts';
import type { StateStore } from '../ports/state-store.ts';
import { notificationOf } from '../report/notification/notification.ts';
import { activitiesOf, newTimeline } from '../report/notification/timeline.ts';
import { rolloutOf, type Situation } from '../report/subject.ts';
import { isTerminal } from '../rollout/machine/stage.ts';
import type { Run } from '../rollout/model/plan.ts';
import type { Rollout } from '../rollout/model/rollout.ts';
import { canonical } from '../util/shape.ts';
import type { Ms } from '../util/units.ts';
import { RECEIVERS } from './index.ts';
import { type Audience, createAudience, type Reach } from './shared/audience.ts';

interface Parts extends Given {
  readonly http: Http<string | Buffer>;
  readonly clock: Clock;
  readonly run: Run;
  readonly cancelled: AbortSignal;
}

type AudienceOf = (rollout: Rollout | null, id?: string) => Audience;

/** A cancelled step is killed after 10 s, and by then has to give its lock back, and to write its outputs. */
const AFTER_CANCEL_MS = { memos: 3_000, lastWord: 8_500 } as const;

const afterCancel = ({ cancelled, clock }: Parts, ms: Ms): AbortSignal => {
  const late = new AbortController();
  const count = (): void => void clock.sleepUntil(clock.now() + ms, late.signal).then(() => late.abort());
  if (cancelled.aborted) count();
  else cancelled.addEventListener('abort', count, { once: true });
  return late.signal;
};

const reachOf = (parts: Parts): Reach => {
  const said = new Set<string>();
  const once = (key: string, text: string): void => {
    if (!said.has(key)) parts.warn(text);
    said.add(key);
  };
  const receivers = RECEIVERS.flatMap((receiver) => {
    const notify = receiver.open({ ...parts, warn: (text) => once(text, text) });
    return notify === null ? [] : [{ receiver, notify }];
  });
  const complain = ({ name, title }: Receiver, why: string): void =>
    once(name, `Could not notify ${title}: ${why}. The release is not affected.`);
  return { receivers, http: parts.http, clock: parts.clock, complain };
};

/** What stays open is saved at once, and once more when its last words are out: the next job must not say them again. */
const withMemos = (store: StateStore, audienceOf: AudienceOf, impatient: AbortSignal): StateStore => ({
  ...store,
  save: async (rollout, signal) => {
    const audience = audienceOf(rollout);
    const memos = audience.memos();
    const saved = await store.save({ ...rollout, memos }, signal);
    if (saved.kind !== 'saved' || !isTerminal(rollout.phase)) return saved;
    await audience.settled(impatient);
    if (canonical(audience.memos()) !== canonical(memos))
      await store.save({ ...rollout, memos: audience.memos() }, signal);
    return saved;
  },
});

const notify = (situation: Situation, parts: Parts, audienceOf: AudienceOf): void => {
  const notification = notificationOf(situation, parts.run, parts.clock.now());
  if (notification === null) return;
  const rollout = rolloutOf(situation);
  const audience = audienceOf(rollout, notification.facts.id);
  // Of a release that is only followed there is nothing but its reports.
  if (rollout !== null) audience.doing(activitiesOf(rollout));
  // The message is now that of the run which has the lock.
  if (notification.facts.reasonCode === 'lock-lost') audience.close();
  else audience.notify(notification);
};

/** All receivers that are asked for, as one reporter; null: none is. A sweep tells of many releases side by side. */
export const openReceivers = (parts: Parts): (Reporter & Notifier) | null => {
  const reach = reachOf(parts);
  if (reach.receivers.length === 0) return null;
  const jobAt = parts.clock.now();
  const [noMemos, noLastWord] = [
    afterCancel(parts, AFTER_CANCEL_MS.memos),
    afterCancel(parts, AFTER_CANCEL_MS.lastWord),
  ];
  const audiences = new Map<string, Audience>();
  const audienceOf = (rollout: Rollout | null, id = rollout?.plan.target.rolloutId ?? ''): Audience => {
    const known = audiences.get(id) ?? createAudience(reach, rollout?.memos ?? {}, newTimeline(rollout, jobAt));
    audiences.set(id, known);
    return known;
  };
  const report = async (rollout: Rollout): Promise<void> => notify({ kind: 'running', rollout }, parts, audienceOf);
  return {
    name: 'notifications',
    turned: (rollout) => audienceOf(rollout).doing(activitiesOf(rollout)),
    withMemos: (store) => withMemos(store, audienceOf, noMemos),
    memos: (rollout) => audienceOf(rollout).memos(),
    parting: (rollout) =>
      report(rollout).then(
        () => audienceOf(rollout).settled(noMemos),
        () => undefined,
      ),
    report,
    conclude: async (outcome) => {
      notify(outcome, parts, audienceOf);
      await Promise.all([...audiences.values()].map((audience) => audience.settled(noLastWord)));
      for (const audience of audiences.values()) audience.close();
    },
  };
};
