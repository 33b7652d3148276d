// Reports the pre-flight findings for pods that cannot be listed or scraped.

import type { ReportFinding } from '../../../base/findings/finding.ts';
import { MAX_PODS_PER_ROUND, type ScrapeRound } from './rounds.ts';

type CompletedRound = ScrapeRound & { readonly kind: 'read' };

/** Only the first pod's error is shown, because the pods of one version usually fail in the same way. */
export const describeUnresponsivePods = (failedPods: CompletedRound['failedPods']): string => {
  const [first] = failedPods;
  const podsText = failedPods.length === 1 ? 'the only pod scraped' : `any of the ${failedPods.length} pods scraped`;
  return `no metrics from ${podsText}: ${first?.pod}: ${first?.problem.message}`;
};

interface ScrapeSourceInfo {
  readonly inputName: 'scrape' | 'scrape-router';
  readonly podsDescription: string;
  readonly bytesPerSecond: number;
}

/** Reports problems with listing or scraping the pods, independent of any query. */
export const checkPodScrapeResults = (source: ScrapeSourceInfo, round: ScrapeRound, report: ReportFinding): void => {
  if (round.kind === 'unlisted') {
    reportPodListFailed(source, round, report);
  } else if (round.podCount === 0) {
    report('scrape-unreachable', {
      where: source.inputName,
      message: round.endpointErrors[0] ?? `Found none of ${source.podsDescription}.`,
    });
  } else if (round.podScrapes.length === 0) {
    reportNoPodResponded(source, round, report);
  } else {
    checkPodsHaveMetricsEndpoint(source, round, report);
    checkAllPodsResponded(source, round, report);
    checkResponsesFitByteBudget(source, round, report);
  }
};

const reportPodListFailed = (
  source: ScrapeSourceInfo,
  { problem }: ScrapeRound & { readonly kind: 'unlisted' },
  report: ReportFinding,
): void => {
  const message = `Could not find ${source.podsDescription}: ${problem.message}.`;
  if (problem.kind === 'forbidden' || problem.kind === 'unauthorised') {
    const advice = 'Grant `list` on `pods`. With `scrape-router`, also grant `get` on `services`.';
    report('scrape-forbidden', { where: source.inputName, message, advice });
  } else {
    report('scrape-unreachable', { where: source.inputName, message });
  }
};

const reportNoPodResponded = (
  source: ScrapeSourceInfo,
  { failedPods, postponedCount }: CompletedRound,
  report: ReportFinding,
): void => {
  const forbiddenPod = failedPods.find(({ problem }) => problem.kind === 'forbidden');
  if (forbiddenPod !== undefined) {
    report('scrape-forbidden', {
      where: source.inputName,
      message: `Pod ${forbiddenPod.pod} is unreachable at its IP, and the API server denied proxy access: ${forbiddenPod.problem.message}.`,
      advice: 'Grant `get` on `pods/proxy`, or use a runner that can reach pod IPs.',
    });
    return;
  }
  const message =
    failedPods.length === 0
      ? `${postponedCount === 1 ? '1 pod has' : `${postponedCount} pods have`} not been scraped yet.`
      : `Got ${describeUnresponsivePods(failedPods)}.`;
  report('scrape-unreachable', { where: source.inputName, message, advice: 'Check the metrics port and path.' });
};

const checkPodsHaveMetricsEndpoint = (
  source: ScrapeSourceInfo,
  { endpointErrors, podCount }: CompletedRound,
  report: ReportFinding,
): void => {
  const [firstError] = endpointErrors;
  if (firstError === undefined) return;
  const message = `${endpointErrors.length} of ${endpointErrors.length + podCount} pods cannot be scraped. ${firstError}`;
  report('scrape-partial', { where: source.inputName, message });
};

const checkAllPodsResponded = (
  source: ScrapeSourceInfo,
  { failedPods, podScrapes }: CompletedRound,
  report: ReportFinding,
): void => {
  const [first] = failedPods;
  if (first === undefined) return;
  const message = `${failedPods.length} of ${failedPods.length + podScrapes.length} scraped pods did not respond. ${first.pod}: ${first.problem.message}.`;
  report('scrape-partial', {
    where: source.inputName,
    message,
    advice: 'Their requests are not included in the analysis.',
  });
};

/**
 * Reports metrics responses that are too large to scrape every pod each second within the bandwidth limit. This is
 * checked only in pre-flight, although responses may still grow during the rollout.
 */
const checkResponsesFitByteBudget = (
  source: ScrapeSourceInfo,
  { podScrapes, podCount }: CompletedRound,
  report: ReportFinding,
): void => {
  const meanBytes = podScrapes.reduce((total, reading) => total + reading.responseBytes, 0) / podScrapes.length;
  const podsPerRound = Math.min(podCount, MAX_PODS_PER_ROUND);
  if (meanBytes * podsPerRound <= source.bytesPerSecond) return;
  const podsWithinBudget = Math.max(1, Math.floor(source.bytesPerSecond / meanBytes));
  report('scrape-large-response', {
    where: source.inputName,
    message: `Each pod exposes about ${Math.round(meanBytes / 1024)} KiB of metrics, so only ${podsWithinBudget} of ${podCount} pods are scraped each second, in rotation.`,
    advice: 'Use a metrics path with fewer series to scrape faster.',
  });
};
