// Releases of the realistic application at 12 requests/s after an incident on stable, and equal versions behind a proxy that retries.
import { parseArgs } from 'node:util';
import { markdownTable } from 'markdown-table';
import { afterIncident, behindRetryingProxy, INCIDENTS, type Incident } from '../../../sandbox/app/incidents.ts';
import { scrapeMsOf } from '../../../sandbox/app/release.ts';
import type { Scenario } from '../../../sandbox/app/scenario.ts';
import { type Ending, release } from './release.ts';

const OPTIONS = {
  /** Releases for each incident, fault, exporter and scrape interval. */
  runs: { type: 'string', default: '5' },
  /** Only the rows whose name contains this text. */
  only: { type: 'string', default: '' },
} as const;
const { values } = parseArgs({ options: OPTIONS });

const MAX_COST = 25;

const playSeeds = async (create: () => Scenario, seeds: readonly number[]): Promise<readonly Ending[]> => {
  const endings: Ending[] = [];
  for (const seed of seeds) endings.push(await release(create(), seed));
  return endings;
};

const listSeeds = (count: number): readonly number[] => Array.from({ length: count }, (_, index) => index + 1);

/** Plays each seed with the router's counters and with the pods'. */
const playIncident = async (incident: Incident, errorRate: number, seeds: readonly number[]) => [
  ...(await playSeeds(() => afterIncident(incident, errorRate, { exporter: 'traefik' }), seeds)),
  ...(await playSeeds(() => afterIncident(incident, errorRate, { exporter: 'pods' }), seeds)),
];

const formatSpread = (numbers: readonly number[]): string => {
  const sorted = numbers.map((number) => Number(number.toFixed(1))).sort((a, b) => a - b);
  return `${sorted[sorted.length >> 1]}, ${sorted.at(-1)}`;
};

const formatRollbacks = (endings: readonly Ending[]): string =>
  `${endings.filter(({ reason }) => reason !== null).length}/${endings.length}`;

const formatCost = (endings: readonly Ending[]): string => {
  const costs = endings.map(({ harmed }) => harmed);
  return `${formatSpread(costs)} (${costs.filter((cost) => cost > MAX_COST).length})`;
};

const measureIncident = async (name: string, incident: Incident): Promise<string[]> => {
  const seeds = listSeeds(2 * Number(values.runs));
  const seedsAt = (ms: number): readonly number[] => seeds.filter((seed) => scrapeMsOf(seed) === ms);
  const at15 = await playIncident(incident, 1, seedsAt(15_000));
  const at30 = await playIncident(incident, 1, seedsAt(30_000));
  const partial = await playIncident(incident, 0.2, seeds.slice(0, seeds.length / 2));
  const good = await playIncident(incident, 0, seeds.slice(0, seeds.length / 2));
  const phi = formatSpread([...at15, ...at30].map((ending) => ending.phi));
  return [name, phi, formatCost(at15), formatCost(at30), formatRollbacks(partial), formatRollbacks(good)];
};

const incidents = [['Incident', '`phi`', 'Total failure, 15s', 'Total failure, 30s', '20% errors', 'Good release']];
for (const [name, incident] of Object.entries(INCIDENTS))
  if (name.includes(values.only)) incidents.push(await measureIncident(name, incident));
console.log(markdownTable(incidents, { alignDelimiters: false }));
console.log(
  `\nMedian and maximum; in brackets, releases that cost more than ${MAX_COST} requests. Fractions are rollbacks.\n`,
);

for (const retries of 'retries'.includes(values.only) ? [1, 2] : []) {
  const endings = await playSeeds(() => behindRetryingProxy(retries), listSeeds(10 * Number(values.runs)));
  const phi = formatSpread(endings.map((ending) => ending.phi));
  console.log(`Equal versions, proxy retries: ${retries}. \`phi\` ${phi}. Rolled back: ${formatRollbacks(endings)}`);
}
