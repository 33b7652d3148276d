// Builds the pre-flight findings for pods that cannot be listed or scraped.

import type { Finding } from '../../findings/finding.ts';
import { createFinding } from '../../findings/finding.ts';
import type { ScrapeRound } from './rounds.ts';
import { MAX_PODS_PER_ROUND } from './rounds.ts';

type CompletedRound = ScrapeRound & { readonly kind: 'read' };

/** Only the first pod's error is shown, because the pods of one version usually fail in the same way. */
export const describeUnresponsivePods = (silent: CompletedRound['silent']): string => {
  const [first] = silent;
  const podsText = silent.length === 1 ? 'the only pod scraped' : `any of the ${silent.length} pods scraped`;
  return `no metrics from ${podsText}: ${first?.pod}: ${first?.problem.message}`;
};

interface ScrapeSourceInfo {
  readonly name: 'scrape' | 'scrape-router';
  readonly whose: string;
  readonly bytesPerSecond: number;
}

/** Reports problems with listing or scraping the pods, independent of any query. */
export const checkScrapeRound = (source: ScrapeSourceInfo, round: ScrapeRound): readonly Finding[] => {
  if (round.kind === 'unlisted') return [buildPodListFailedFinding(source, round)];
  if (round.pods === 0) {
    return [createFinding('scrape-unreachable', source.name, round.unknown[0] ?? `Found none of ${source.whose}.`)];
  }
  if (round.readings.length === 0) return [buildNoPodRespondedFinding(source, round)];
  return [
    ...checkPodsHaveMetricsEndpoint(source, round),
    ...checkAllPodsResponded(source, round),
    ...checkResponsesFitByteBudget(source, round),
  ];
};

const buildPodListFailedFinding = (
  source: ScrapeSourceInfo,
  { problem }: ScrapeRound & { readonly kind: 'unlisted' },
): Finding => {
  const message = `Could not find ${source.whose}: ${problem.message}.`;
  if (problem.kind === 'forbidden' || problem.kind === 'unauthorised') {
    const advice = 'Grant `list` on `pods`. With `scrape-router`, also grant `get` on `services`.';
    return createFinding('scrape-forbidden', source.name, message, advice);
  }
  return createFinding('scrape-unreachable', source.name, message);
};

const buildNoPodRespondedFinding = (source: ScrapeSourceInfo, { silent, postponed }: CompletedRound): Finding => {
  const forbiddenPod = silent.find(({ problem }) => problem.kind === 'forbidden');
  if (forbiddenPod !== undefined)
    return createFinding(
      'scrape-forbidden',
      source.name,
      `Pod ${forbiddenPod.pod} is unreachable at its IP, and the API server denied proxy access: ${forbiddenPod.problem.message}.`,
      'Grant `get` on `pods/proxy`, or use a runner that can reach pod IPs.',
    );
  const message =
    silent.length === 0 ? `${postponed} pods have not been scraped yet.` : `Got ${describeUnresponsivePods(silent)}.`;
  return createFinding('scrape-unreachable', source.name, message, 'Check the metrics port and path.');
};

const checkPodsHaveMetricsEndpoint = (
  source: ScrapeSourceInfo,
  { unknown, pods }: CompletedRound,
): readonly Finding[] => {
  const [firstError] = unknown;
  if (firstError === undefined) return [];
  const message = `${unknown.length} of ${unknown.length + pods} pods cannot be scraped. ${firstError}`;
  return [createFinding('scrape-partial', source.name, message)];
};

const checkAllPodsResponded = (source: ScrapeSourceInfo, { silent, readings }: CompletedRound): readonly Finding[] => {
  const [first] = silent;
  if (first === undefined) return [];
  const message = `${silent.length} of ${silent.length + readings.length} scraped pods did not respond. ${first.pod}: ${first.problem.message}.`;
  return [createFinding('scrape-partial', source.name, message, 'Their requests are not included in the analysis.')];
};

/** Large responses are reported only once, in pre-flight, although they may still grow during the rollout. */
const checkResponsesFitByteBudget = (
  source: ScrapeSourceInfo,
  { readings, pods }: CompletedRound,
): readonly Finding[] => {
  const meanBytes = readings.reduce((total, reading) => total + reading.bytes, 0) / readings.length;
  const podsPerRound = Math.min(pods, MAX_PODS_PER_ROUND);
  if (meanBytes * podsPerRound <= source.bytesPerSecond) return [];
  const podsWithinBudget = Math.max(1, Math.floor(source.bytesPerSecond / meanBytes));
  return [
    createFinding(
      'scrape-large-response',
      source.name,
      `Each pod exposes about ${Math.round(meanBytes / 1024)} KiB of metrics, so only ${podsWithinBudget} of ${pods} pods are scraped each second, in rotation.`,
      'Use a metrics path with fewer series to scrape faster.',
    ),
  ];
};
