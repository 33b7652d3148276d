// Chooses the advice after a rollback from what the run has seen. The advice never names an input that the router would
// reject, or one that would promote the version that has just failed. The linked page lists those for false positives.

import { getNextStepForReason, NO_USERS_ADVICE } from '../base/findings/advice-by-reason.ts';
import type { Reason } from '../base/model/reason.ts';
import type { Rollout } from '../base/model/rollout.ts';
import { isWorker } from '../base/model/worker.ts';
import { findJobsBeforeCanaries, wasStableBroken } from './broken-stable.ts';
import { findMainClientError, wereCallsCancelled } from './client-errors.ts';

/** Every rollback report links to this documentation page. */
export const ROLLBACK_DOCS_PAGE = 'docs/operate/rolled-back.md';

const HANG_ADVICE =
  "Look for a deadlock or an exhausted connection pool in the canary's logs, and release the fixed version";
const SLOW_WORKER_ADVICE = "Look for slow or stuck jobs in the canary's logs, and release the fixed version";

/**
 * The advice after a rollback caused by the `load` input or by logs. Each key is a reason code, a space, and the name
 * of the failed metric.
 */
const ADVICE_BY_METRIC: ReadonlyMap<string, string> = new Map([
  [
    'metric-no-data load: errors',
    'Check that the requests in `load` succeed and can reach the pods (the `plan` command tries them on stable), and release again',
  ],
  [
    'metric-failed log errors',
    'Fix the errors that the canary logged, and release again. If they are harmless, log them as warnings',
  ],
  [
    'metric-no-data log errors',
    'Check that both versions have pods that stay ready and that `kubectl logs` works for them, and release again',
  ],
]);

const STICKY_ADVICE = 'set `sticky: true` to keep each user on one version';

const describeHowToSeparateVersions = ({ plan }: Rollout): string => {
  if (plan.canUseSticky) return STICKY_ADVICE;
  const canSwitchSelector = plan.capabilities.splitUnit === 'pods' && plan.target.groupDeployments === undefined;
  return canSwitchSelector
    ? 'move all users at once: replace `route` and `weights` with `strategy: blue-green` and `route: selector`'
    : 'serve the files of both versions from one place, such as a CDN';
};

const adviseOnClientErrors = (rollout: Rollout, { areVersionsMixed }: Reason): string => {
  if (areVersionsMixed)
    return `Each version seems to reject requests that belong to the other, such as those for a page's hashed files. To release this version, ${describeHowToSeparateVersions(rollout)}`;
  if (wereCallsCancelled(rollout)) return HANG_ADVICE;
  // A selector switch is not advised on a guess, because its analysis would miss the 404s of a bad version.
  return rollout.plan.canUseSticky && ['404', '4xx'].includes(findMainClientError(rollout) ?? '')
    ? `Fix the new version and release it. If the requests were for files of the old version, ${STICKY_ADVICE}`
    : 'Unless the new statuses are intended, fix the new version and release it';
};

const adviseOnIdleCanary = ({ plan }: Rollout): string =>
  isWorker(plan)
    ? "Look for jobs in the canary's logs. If it took some, fix the hang. If it took none, check its connection to the queue, and that the queue has a partition for each pod"
    : "Look for requests in the canary's logs. If it got some, fix the hang. If it got none, split the traffic where users connect, or let clients reconnect";

const didServiceRecoverWithoutCanary = ({ analysis }: Rollout): boolean =>
  analysis.rechecks?.at(-1)?.outcome === 'recovered';

const adviseOnDegradedVersions = (rollout: Rollout): string => {
  if (didServiceRecoverWithoutCanary(rollout))
    return "Find the new version's extra load on what both versions share, such as a database, and release the fixed version";
  if (rollout.analysis.metrics.some(({ degraded }) => degraded?.wasRechecked))
    return 'Stable fails without the canary too, so the rollback does not end this. Look for an incident, or for a change to what both versions share, and release again once stable is healthy';
  return 'Check whether stable recovered with the rollback. If it did, the new version overloads a shared dependency. If it did not, release again after the incident';
};

/** Whatever caused the rollback, a stable that a migration has broken is the more urgent problem. */
const adviseOnMigration = (rollout: Rollout): string | null => {
  const jobs = findJobsBeforeCanaries(rollout);
  const degradations = rollout.analysis.metrics.flatMap(({ degraded }) => degraded ?? []);
  const isStillBroken = degradations.length > 0 && !didServiceRecoverWithoutCanary(rollout);
  const isReleaseSuspected = wasStableBroken(rollout) || degradations.some(({ wasRechecked }) => wasRechecked);
  if (jobs === null || !isStillBroken || !isReleaseSuspected) return null;
  const versions = degradations.some(({ canary }) => canary === 'degraded') ? 'both versions' : 'the old version';
  return `${jobs} ran before the canary, and probably broke ${versions}. The rollback does not undo a migration. Revert its change, or release a version that works with it`;
};

const adviseByCause = (rollout: Rollout, reason: Reason): string | null => {
  switch (reason.cause) {
    case 'oom-killed':
      return "Reduce the new version's memory use or raise the container's memory limit, and release again";
    case 'client-errors':
      return adviseOnClientErrors(rollout, reason);
    case 'unanswered':
      return isWorker(rollout.plan) ? SLOW_WORKER_ADVICE : HANG_ADVICE;
    case 'no-users':
      return adviseOnIdleCanary(rollout);
    case 'not-scraped':
      return "Check in the canary's logs whether it hangs under load. If it does not, find out why its scrapes fail, and release again";
    case 'shared-counters':
      return 'Export the sum of all workers, scrape the router or write an access log to stdout, and release again';
    case 'overload':
      return adviseOnDegradedVersions(rollout);
    case 'breaks-stable':
      return 'The new version probably writes data that the old one cannot read. Make both versions read both formats, and release again';
    default:
      return null;
  }
};

/** Clients that reach the canary without the route raise its share, and the router is then not the first suspect. */
const didMostCanaryRequestsFail = ({ plan, analysis }: Rollout): boolean =>
  analysis.metrics.some(
    ({ name, total: { canary } }) =>
      plan.metrics.some((spec) => spec.name === name && spec.kind === 'counted') &&
      2 * canary.failures > canary.requests,
  );

/** Returns the advice to show after a rollback, or null if there is none. */
export const getNextStepAfterRollback = (rollout: Rollout): string | null => {
  const { reason, plan } = rollout;
  if (reason === null) return null;
  const migrationAdvice = adviseOnMigration(rollout);
  if (migrationAdvice !== null) return migrationAdvice;
  if (reason.isServiceIdle)
    return isWorker(plan)
      ? 'Release again while the queue has jobs'
      : `${NO_USERS_ADVICE} (docs/guides/load-testing.md)`;
  if (reason.isClusterFault)
    return 'The cluster kept the pods from running, so the new version may be fine. Find the cause with `kubectl get events` in their namespace. Unless it is a change to their resources, placement or volumes, release the same version again';
  if (reason.code === 'weight-not-confirmed' && didMostCanaryRequestsFail(rollout))
    return "Most of the canary's requests failed, so find the cause in its logs first. Then check for clients that reach the canary without the route";
  if (
    reason.code === 'metric-no-data' &&
    reason.cause === undefined &&
    isWorker(plan) &&
    plan.metrics.some(({ name }) => name === reason.metric)
  )
    return adviseOnIdleCanary(rollout);
  return (
    adviseByCause(rollout, reason) ??
    ADVICE_BY_METRIC.get(`${reason.code} ${reason.metric}`) ??
    getNextStepForReason(reason.code)
  );
};
