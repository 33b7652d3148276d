// Benchmarks the realistic application at 12 requests/s: releases after an incident on stable, and A/A releases behind
// a retrying proxy.
import { parseArgs } from 'node:util';
import { markdownTable } from 'markdown-table';
import {
  buildAfterIncidentScenario,
  buildRetryingProxyScenario,
  INCIDENTS,
  type Incident,
} from '../../../sandbox/app/incidents.ts';
import { getScrapeIntervalMs } from '../../../sandbox/app/release.ts';
import type { Scenario } from '../../../sandbox/app/scenario.ts';
import { type AnalysedReleaseResult, runAnalysedRelease } from './release.ts';

const OPTIONS = {
  /** The number of releases for each incident, fault, exporter and scrape interval. */
  runs: { type: 'string', default: '5' },
  /** Runs only the rows whose name contains this text. */
  only: { type: 'string', default: '' },
} as const;
const { values } = parseArgs({ options: OPTIONS });

const MAX_HARMED_REQUESTS = 25;

const runReleasesForSeeds = async (
  create: () => Scenario,
  seeds: readonly number[],
): Promise<readonly AnalysedReleaseResult[]> => {
  const results: AnalysedReleaseResult[] = [];
  for (const seed of seeds) results.push(await runAnalysedRelease(create(), seed));
  return results;
};

const listSeeds = (count: number): readonly number[] => Array.from({ length: count }, (_, index) => index + 1);

/** Runs each seed twice, once with the router's counters and once with the pods' counters. */
const runReleasesAfterIncident = async (incident: Incident, errorRate: number, seeds: readonly number[]) => [
  ...(await runReleasesForSeeds(() => buildAfterIncidentScenario(incident, errorRate, { exporter: 'traefik' }), seeds)),
  ...(await runReleasesForSeeds(() => buildAfterIncidentScenario(incident, errorRate, { exporter: 'pods' }), seeds)),
];

const formatMedianAndMax = (numbers: readonly number[]): string => {
  const sorted = numbers.map((number) => Number(number.toFixed(1))).sort((a, b) => a - b);
  return `${sorted[sorted.length >> 1]}, ${sorted.at(-1)}`;
};

const formatRollbackCount = (results: readonly AnalysedReleaseResult[]): string =>
  `${results.filter(({ reason }) => reason !== null).length}/${results.length}`;

const formatHarm = (results: readonly AnalysedReleaseResult[]): string => {
  const costs = results.map(({ harmed }) => harmed);
  return `${formatMedianAndMax(costs)} (${costs.filter((cost) => cost > MAX_HARMED_REQUESTS).length})`;
};

const measureIncident = async (name: string, incident: Incident): Promise<string[]> => {
  const seeds = listSeeds(2 * Number(values.runs));
  const selectSeedsByScrapeInterval = (ms: number): readonly number[] =>
    seeds.filter((seed) => getScrapeIntervalMs(seed) === ms);
  const resultsAt15s = await runReleasesAfterIncident(incident, 1, selectSeedsByScrapeInterval(15_000));
  const resultsAt30s = await runReleasesAfterIncident(incident, 1, selectSeedsByScrapeInterval(30_000));
  const partialFailureResults = await runReleasesAfterIncident(incident, 0.2, seeds.slice(0, seeds.length / 2));
  const goodResults = await runReleasesAfterIncident(incident, 0, seeds.slice(0, seeds.length / 2));
  const dispersion = formatMedianAndMax([...resultsAt15s, ...resultsAt30s].map((result) => result.phi));
  return [
    name,
    dispersion,
    formatHarm(resultsAt15s),
    formatHarm(resultsAt30s),
    formatRollbackCount(partialFailureResults),
    formatRollbackCount(goodResults),
  ];
};

const tableRows = [['Incident', '`phi`', 'Total failure, 15s', 'Total failure, 30s', '20% errors', 'Good release']];
for (const [name, incident] of Object.entries(INCIDENTS))
  if (name.includes(values.only)) tableRows.push(await measureIncident(name, incident));
console.log(markdownTable(tableRows, { alignDelimiters: false }));
console.log(
  `\nMedian and maximum; in brackets, releases that cost more than ${MAX_HARMED_REQUESTS} requests. Fractions are rollbacks.\n`,
);

for (const retries of 'retries'.includes(values.only) ? [1, 2] : []) {
  const results = await runReleasesForSeeds(
    () => buildRetryingProxyScenario(retries),
    listSeeds(10 * Number(values.runs)),
  );
  const dispersionFactor = formatMedianAndMax(results.map((result) => result.phi));
  console.log(
    `Equal versions, proxy retries: ${retries}. \`phi\` ${dispersionFactor}. Rolled back: ${formatRollbackCount(results)}`,
  );
}
