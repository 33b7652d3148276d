import { type Finding, finding } from '../../findings/finding.ts';
import { predictingRollback } from '../../findings/rollback-risk.ts';
import type { MetricsProvider } from '../../ports/metrics-provider.ts';
import { shortestDuration } from '../../rollout/machine/make-plan.ts';
import type { Plan } from '../../rollout/model/plan.ts';
import { formatDuration } from '../../util/format.ts';
import type { Ms } from '../../util/units.ts';

const ADVICE =
  'Use longer-lived credentials (`kubectl create token NAME --duration=…` for a ServiceAccount) or credentials that refresh (an `exec` plugin or a `tokenFile` in the kubeconfig), or shorten the rollout.';

/**
 * Credentials that expire during the rollout make a rollback impossible. `endsAt`: epoch ms; null if they refresh or
 * have no known expiry. The time that pods may take to become ready is added as a reserve.
 */
export const credentialsEnd = (endsAt: Ms | null, now: Ms, plan: Plan): readonly Finding[] => {
  if (endsAt === null) return [];
  const left = Math.max(0, endsAt - now);
  const needed = shortestDuration(plan) + plan.timings.readyMs;
  const ends = `The cluster credentials expire in ${inMinutes(left)}`;
  if (left < needed) {
    const message = `${ends}, but the rollout needs about ${inMinutes(needed)}. It could be neither finished nor rolled back after that.`;
    return [finding('kubeconfig-expiry', 'kubeconfig', message, ADVICE)];
  }
  const { timeoutMs } = plan.timings;
  if (left >= timeoutMs) return [];
  const message = `${ends}, and the rollout may take up to ${formatDuration(timeoutMs)} (\`timeout\`).`;
  return [finding('kubeconfig-expiry', 'kubeconfig', message, ADVICE, { severity: 'warning' })];
};

/**
 * The same for the metrics provider's credentials, whose expiry would roll back a good version for lack of data. An
 * estimated expiry only warns, and a header token is rejected only if expiry is certain. `hasPods`: counters are also
 * scraped from the pods.
 */
export const sourceCredentialsEnd = (
  { source, now }: { readonly source: Pick<MetricsProvider, 'credentialEnds'> | null; readonly now: Ms },
  plan: Plan | null,
  hasPods: boolean,
): readonly Finding[] => {
  if (plan === null) return [];
  const { readyMs, timeoutMs } = plan.timings;
  const deciding =
    plan.judgement.mode === 'decide' ? plan.metrics.filter((one) => !one.dryRun && one.onNoData !== 'ignore') : [];
  const isMissed = deciding.some(({ kind }) => kind === 'measured' || !hasPods);
  return (source?.credentialEnds?.() ?? []).flatMap(({ where, at, isKnown, from, advice }): readonly Finding[] => {
    const left = Math.max(0, at - now);
    const needed = shortestDuration(plan) + (from === 'login' ? readyMs : 0);
    const when = isKnown ? `expire in ${inMinutes(left)}` : 'usually expire one hour after they are issued';
    const ends = `The metrics credentials cannot be refreshed and ${when}`;
    if (left < needed && isKnown && (from === 'login' || isMissed)) {
      const message = `${ends}. The rollout needs about ${inMinutes(needed)}, so the canary analysis could not finish.`;
      return [finding('provider-credentials-expiry', where, message, advice)];
    }
    const message = `${ends}. The rollout may take up to ${formatDuration(timeoutMs)} (\`timeout\`).`;
    if (isKnown && left >= timeoutMs) return [];
    const found = finding('provider-credentials-expiry', where, message, advice, { severity: 'warning' });
    return [left < needed && isMissed ? predictingRollback(found, 'no-series') : found];
  });
};

/** Rounds long durations to whole minutes. */
const inMinutes = (duration: Ms): string =>
  formatDuration(duration < 600_000 ? Math.round(duration / 1_000) * 1_000 : Math.round(duration / 60_000) * 60_000);
