import type { ReportFinding } from '../../../base/findings/finding.ts';
import type { Plan } from '../../../base/model/plan.ts';
import type { ExpiringLogin } from '../../../base/ports/cluster.ts';
import type { MetricsProvider } from '../../../base/ports/metrics-provider.ts';
import { formatDuration } from '../../../base/util/format.ts';
import type { Ms } from '../../../base/util/units.ts';
import { estimateMinRolloutDuration } from '../../../core/rollout/plan.ts';

const CREDENTIALS_EXPIRY_ADVICE =
  'Use longer-lived credentials (`kubectl create token NAME --duration=…` for a ServiceAccount) or credentials that refresh (an `exec` plugin or a `tokenFile` in the kubeconfig), or shorten the rollout.';
const NO_SERIES_RISK = { rollbackRisk: { cause: 'no-series', isCertain: false } } as const;

/**
 * Reports cluster credentials that expire during the rollout, which makes a rollback impossible. `expiresAt` is in
 * epoch ms, or null if they refresh or have no known expiry. The time that pods may take to become ready is added as a
 * margin.
 */
export const checkCredentialExpiry = (expiresAt: Ms | null, now: Ms, plan: Plan, report: ReportFinding): void => {
  if (expiresAt === null) return;
  const remainingMs = Math.max(0, expiresAt - now);
  const requiredMs = estimateMinRolloutDuration(plan) + plan.timings.readyTimeoutMs;
  const expiryText = `The cluster credentials expire in ${formatRoundedDuration(remainingMs)}`;
  const { timeoutMs } = plan.timings;
  const details = { where: 'kubeconfig', advice: CREDENTIALS_EXPIRY_ADVICE };
  if (remainingMs < requiredMs) {
    const message = `${expiryText}, but the rollout needs about ${formatRoundedDuration(requiredMs)}. It could be neither finished nor rolled back after that.`;
    report('kubeconfig-expiry', { ...details, message });
  } else if (remainingMs < timeoutMs) {
    const message = `${expiryText}, and the rollout may take up to ${formatDuration(timeoutMs)} (\`timeout\`).`;
    report('kubeconfig-expiry', { ...details, message, severity: 'warning' });
  }
};

/** Warns of a cloud login that is unlikely to outlast the rollout. It is an error only if the login cannot do so. */
export const checkCloudLoginExpiry = (
  { expiresAt, isKnown, description, advice }: ExpiringLogin,
  now: Ms,
  plan: Plan,
  report: ReportFinding,
): void => {
  const remainingMs = expiresAt - now;
  const minDurationMs = estimateMinRolloutDuration(plan);
  const approvalsMs = plan.steps.filter(({ needsApproval }) => needsApproval).length * plan.policy.approval.timeoutMs;
  // The canary's pods and stable's each need time to start.
  const likelyMs = Math.min(plan.timings.timeoutMs, minDurationMs + 2 * plan.timings.readyTimeoutMs + approvalsMs);
  if (remainingMs >= likelyMs) return;
  const isCertain = isKnown && remainingMs < minDurationMs && plan.policy.until === null;
  report('kubeconfig-expiry', {
    where: 'kubeconfig',
    message: `${description}, and the rollout may take ${formatRoundedDuration(likelyMs)}. It can be neither finished nor rolled back after the login ends.`,
    advice: `${advice} (docs/guides/cloud-authentication.md).`,
    ...(!isCertain && { severity: 'warning' }),
  });
};

/**
 * Reports metrics provider credentials that expire during the rollout, which would roll back a good version for lack of
 * data.
 *
 * The finding is only a warning if the expiry time is estimated. For a token in a header, it is an error only if the
 * canary analysis depends on the provider. `scrapesPods` is true if counters are also scraped directly from the pods.
 */
export const checkMetricsCredentialsExpiry = (
  { provider, now }: { readonly provider: Pick<MetricsProvider, 'listCredentialExpiries'> | null; readonly now: Ms },
  plan: Plan | null,
  scrapesPods: boolean,
  report: ReportFinding,
): void => {
  if (plan === null) return;
  const { readyTimeoutMs, timeoutMs } = plan.timings;
  const decidingMetrics =
    plan.analysis.mode === 'decide'
      ? plan.metrics.filter((metric) => !metric.dryRun && metric.onNoData !== 'ignore')
      : [];
  const dependsOnProvider = decidingMetrics.some(({ kind }) => kind === 'measured' || !scrapesPods);
  for (const { inputOrHost, expiresAt, isKnown, origin, advice } of provider?.listCredentialExpiries?.() ?? []) {
    const remainingMs = Math.max(0, expiresAt - now);
    const requiredMs = estimateMinRolloutDuration(plan) + (origin === 'login' ? readyTimeoutMs : 0);
    const timingText = isKnown
      ? `expire in ${formatRoundedDuration(remainingMs)}`
      : 'usually expire one hour after they are issued';
    const expiryText = `The metrics credentials cannot be refreshed and ${timingText}`;
    if (remainingMs < requiredMs && isKnown && (origin === 'login' || dependsOnProvider)) {
      const message = `${expiryText}. The rollout needs about ${formatRoundedDuration(requiredMs)}, so the canary analysis could not finish.`;
      report('provider-credentials-expiry', { where: inputOrHost, message, advice });
      continue;
    }
    if (isKnown && remainingMs >= timeoutMs) continue;
    const message = `${expiryText}. The rollout may take up to ${formatDuration(timeoutMs)} (\`timeout\`).`;
    const risk = remainingMs < requiredMs && dependsOnProvider ? NO_SERIES_RISK : {};
    report('provider-credentials-expiry', { where: inputOrHost, message, advice, severity: 'warning', ...risk });
  }
};

/** Formats a duration rounded to seconds, or to whole minutes from 10 minutes up. */
const formatRoundedDuration = (duration: Ms): string =>
  formatDuration(duration < 600_000 ? Math.round(duration / 1_000) * 1_000 : Math.round(duration / 60_000) * 60_000);
