import type { Rollout } from '../../../src/base/model/rollout.ts';
import { promotedRollout, type ReportFixture, rolledBackRollout } from '../../fakes/report-fixtures.ts';
import { buildTestRollout, toEpochMs } from '../../fakes/rollout.ts';
import {
  buildAcceptedCommandOutcome,
  buildOpenRolloutEntry,
  rolloutPausedAtWeight,
  toFinishedReportFixture,
} from './open-rollouts.ts';

export const withClusterName = (rollout: Rollout, cluster: string): Rollout => ({
  ...rollout,
  plan: { ...rollout.plan, run: { ...rollout.plan.run, cluster } },
});

/** Report fixtures for rollouts whose workflow gave the cluster a name. */
export const NAMED_CLUSTER_FIXTURES: Readonly<Record<string, ReportFixture>> = {
  'cluster-promoted': toFinishedReportFixture(withClusterName(promotedRollout, 'eu-west')),
  'cluster-rolled-back': toFinishedReportFixture(withClusterName(rolledBackRollout, 'us-east/production')),
  'cluster-status': {
    now: toEpochMs('10:20:00'),
    situation: buildAcceptedCommandOutcome('listed', '3 rollouts are open', [
      buildOpenRolloutEntry('checkout', withClusterName(buildTestRollout(), 'eu-west'), { lock: 'held' }),
      buildOpenRolloutEntry('catalogue', withClusterName(rolloutPausedAtWeight, 'eu-west')),
      buildOpenRolloutEntry('cart', rolloutPausedAtWeight),
    ]),
  },
};
