// `sticky: true`.
import { savedIn } from '../journal.ts';
import { CANARY, has, reachesCluster, updatedAt, versionsOf } from '../reading.ts';
import { NAMESPACE } from '../shop.ts';
import type { Story } from '../story.ts';
import { first, type Promised } from './promise.ts';

/** Until the data plane has a route that the API server has. */
const APPLIED_MS = 1_000;

const statesOf = (story: Story) =>
  versionsOf(story, 'ConfigMap', 'canary-rollout-checkout').flatMap((version) => {
    const saved = savedIn(version);
    return saved === null ? [] : [{ at: version.at, saved }];
  });

/** A later rollout draws all clients again, and the updated stable is the same version as the canary. */
const firstRolloutUntil = (story: Story): number => {
  const states = statesOf(story);
  const next = states.find(({ saved }) => saved.plan.target.rolloutId !== states[0]?.saved.plan.target.rolloutId);
  return Math.min(next?.at ?? Number.POSITIVE_INFINITY, updatedAt(story));
};

const isOnCanary = ({ service }: Story['users'][number]): boolean => service === `${NAMESPACE}/${CANARY}`;

const staysOnOneVersion: Promised = {
  says: 'no sticky client goes from the canary to stable and back',
  brokenBy: (story) => {
    if (!story.schedule.shape.sticky || has(story.schedule, 'weights edited', 'entry removed')) return null;
    const until = firstRolloutUntil(story);
    const requests = story.users.filter(({ at }) => at < until);
    return first([...Map.groupBy(requests, ({ client }) => client)], ([client, own]) => {
      const visits = own.filter(
        (one, index) => isOnCanary(one) && !isOnCanary(own[index - 1] ?? { ...one, service: '' }),
      );
      return visits.length > 1 ? `client ${client} came to the canary ${visits.length} times` : null;
    });
  },
};

const releasedFirst: Promised = {
  says: 'a rollback releases all sticky clients before it drains',
  brokenBy: (story) => {
    if (!story.schedule.shape.sticky || !reachesCluster(story.schedule)) return null;
    const until = firstRolloutUntil(story);
    const drain = statesOf(story).find(({ saved }) => saved.phase === 'rolling-back' && saved.stage.name === 'drain');
    if (drain === undefined) return null;
    const late = story.users.filter((one) => one.at > drain.at + APPLIED_MS && one.at < until && isOnCanary(one));
    return late.length === 0 ? null : `${late.length} requests went to the canary afterwards`;
  },
};

export const sticky: readonly Promised[] = [staysOnOneVersion, releasedFirst];
