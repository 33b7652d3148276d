// Benchmarks the realistic application with sticky clients. Each release is analysed with and without the `sticky:
// true` correction.
import { parseArgs } from 'node:util';
import { markdownTable } from 'markdown-table';
import { halveEveryTenMinutes } from '../../../sandbox/app/more-scenarios.ts';
import { type Exporter, type Scenario, STATUS_HANGS } from '../../../sandbox/app/scenario.ts';
import type { Sessions } from '../../../sandbox/app/sessions.ts';
import { type AnalysedReleaseResult, runAnalysedRelease } from './release.ts';

const EXPORTERS: readonly Exporter[] = ['pods', 'express', 'traefik', 'istio'];
const REQUEST_RATES = [5, 20, 50];
const TWO_MINUTE_SESSIONS: Sessions = { gapSeconds: 5, seconds: 120 };

const createCanaryFault =
  (share: number, code = 500): NonNullable<Scenario['change']> =>
  (_response, { isNew, random }) =>
    isNew && random() < share ? { code, harmed: true } : null;

const UNEVEN_CLIENTS: Partial<Scenario> = {
  sessions: { ...TWO_MINUTE_SESSIONS, failing: 0.01, spread: 0.3 },
  errorRate: 0.002,
};

const STICKY_SCENARIOS: Readonly<Record<string, Partial<Scenario>>> = {
  'A/A: 2m sessions, independent errors': { sessions: TWO_MINUTE_SESSIONS },
  'A/A: errors and latency differ by client': UNEVEN_CLIENTS,
  'A/A: few clients, 20m sessions': {
    ...UNEVEN_CLIENTS,
    sessions: { gapSeconds: 1, seconds: 1_200, failing: 0.01, spread: 0.3 },
  },
  'A/A: falling traffic': { sessions: TWO_MINUTE_SESSIONS, rpsFactor: halveEveryTenMinutes },
  'A/A: traffic in waves': { sessions: TWO_MINUTE_SESSIONS, rpsFactor: (age) => 1 + 0.5 * Math.sin(age / 30) },
  'Bad: 5% errors': { ...UNEVEN_CLIENTS, change: createCanaryFault(0.05) },
  'Bad: 50% errors': { ...UNEVEN_CLIENTS, change: createCanaryFault(0.5) },
  'Bad: 50% hang': { sessions: TWO_MINUTE_SESSIONS, change: createCanaryFault(0.5, STATUS_HANGS) },
  'Bad: hangs': { ...UNEVEN_CLIENTS, change: createCanaryFault(1, STATUS_HANGS) },
};

const OPTIONS = {
  runs: { type: 'string', default: '96' },
  from: { type: 'string', default: '1' },
  /** Runs only the rows whose name contains this text. */
  only: { type: 'string', default: '' },
  /** Set to `false` or `true` to run only the column without or with the sticky correction. */
  sticky: { type: 'string', default: '' },
  /** Prints the reason of every rollback. */
  reasons: { type: 'boolean', default: false },
} as const;
const { values } = parseArgs({ options: OPTIONS });

const computeMedian = (numbers: readonly number[]): number =>
  numbers.toSorted((a, b) => a - b)[numbers.length >> 1] ?? 0;

const measureRollbackRate = async (name: string, sticky: string): Promise<string> => {
  const isBad = name.startsWith('Bad');
  const runs = Math.ceil(Number(values.runs) / (isBad ? 4 : 1));
  const rolledBack: AnalysedReleaseResult[] = [];
  for (let seed = Number(values.from); seed < Number(values.from) + runs; seed += 1) {
    const [rps = 0, exporter = 'pods'] = [
      REQUEST_RATES[seed % REQUEST_RATES.length],
      EXPORTERS[(seed >> 1) % EXPORTERS.length],
    ];
    const result = await runAnalysedRelease(
      { name, expect: 'promoted', exporter, rps, ...STICKY_SCENARIOS[name], inputs: { sticky } },
      seed,
    );
    if (result.reason === null) continue;
    rolledBack.push(result);
    if (values.reasons)
      console.log(`${name}, ${sticky}, seed ${seed}, ${rps}/s, ${result.weight}%: ${result.reason.text}`);
  }
  const rate = `${Number(((100 * rolledBack.length) / runs).toFixed(1))}% (${rolledBack.length}/${runs})`;
  const noDataCount = rolledBack.filter(({ reason }) => reason?.code === 'metric-no-data').length;
  return isBad
    ? `${rate}, median ${computeMedian(rolledBack.map(({ harmed }) => harmed))} requests harmed`
    : `${rate}, ${noDataCount} without data`;
};

const columns = ['false', 'true'].filter((column) => column.includes(values.sticky));
const rows = [['Rolled back', ...columns.map((column) => (column === 'true' ? 'With the correction' : 'Without'))]];
for (const name of Object.keys(STICKY_SCENARIOS).filter((scenarioName) => scenarioName.includes(values.only))) {
  const row = [name];
  for (const sticky of columns) row.push(await measureRollbackRate(name, sticky));
  rows.push(row);
}
console.log(markdownTable(rows, { alignDelimiters: false }));
