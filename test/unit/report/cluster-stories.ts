import type { Rollout } from '../../../src/model/rollout.ts';
import { aRollout, at } from '../../fakes/rollout.ts';
import { promoted, rolledBack, type Story } from '../../fakes/stories.ts';
import { accepted, entry, finished, left } from './open-rollouts.ts';

export const inCluster = (rollout: Rollout, cluster: string): Rollout => ({
  ...rollout,
  plan: { ...rollout.plan, run: { ...rollout.plan.run, cluster } },
});

/** Report fixtures for rollouts whose workflow gave the cluster a name. */
export const CLUSTER_STORIES: Readonly<Record<string, Story>> = {
  'cluster-promoted': finished(inCluster(promoted, 'eu-west')),
  'cluster-rolled-back': finished(inCluster(rolledBack, 'us-east/production')),
  'cluster-status': {
    now: at('10:20:00'),
    situation: accepted('listed', '3 rollouts are open', [
      entry('checkout', inCluster(aRollout(), 'eu-west'), { lock: 'held' }),
      entry('catalogue', inCluster(left, 'eu-west')),
      entry('cart', left),
    ]),
  },
};
