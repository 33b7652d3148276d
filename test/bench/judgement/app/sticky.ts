// The realistic application with sticky clients, analysed as if its requests were independent, and as with `sticky: true`.
import { parseArgs } from 'node:util';
import { markdownTable } from 'markdown-table';
import { type Exporter, HANGS, type Scenario } from '../../../sandbox/app/scenario.ts';
import type { Sessions } from '../../../sandbox/app/sessions.ts';
import { type Ending, release } from './release.ts';

const EXPORTERS: readonly Exporter[] = ['pods', 'express', 'traefik', 'istio'];
const RPS = [5, 20, 50];
const VISITS: Sessions = { gapSeconds: 5, seconds: 120 };

const failing =
  (share: number, code = 500): NonNullable<Scenario['change']> =>
  (_response, { isNew, random }) =>
    isNew && random() < share ? { code, harmed: true } : null;

const MIXED: Partial<Scenario> = { sessions: { ...VISITS, failing: 0.01, spread: 0.3 }, errorRate: 0.002 };

const WORLDS: Readonly<Record<string, Partial<Scenario>>> = {
  'A/A: 2m sessions, independent errors': { sessions: VISITS },
  'A/A: errors and latency differ by client': MIXED,
  'A/A: few clients, 20m sessions': {
    ...MIXED,
    sessions: { gapSeconds: 1, seconds: 1_200, failing: 0.01, spread: 0.3 },
  },
  'Bad: 5% errors': { ...MIXED, change: failing(0.05) },
  'Bad: 50% errors': { ...MIXED, change: failing(0.5) },
  'Bad: hangs': { ...MIXED, change: failing(1, HANGS) },
};

const OPTIONS = {
  runs: { type: 'string', default: '96' },
  from: { type: 'string', default: '1' },
  /** The rows whose name has this text. */
  only: { type: 'string', default: '' },
  /** `false` or `true`: only that column. */
  sticky: { type: 'string', default: '' },
  /** Prints the reason of every rollback. */
  reasons: { type: 'boolean', default: false },
} as const;
const { values } = parseArgs({ options: OPTIONS });

const median = (numbers: readonly number[]): number => numbers.toSorted((a, b) => a - b)[numbers.length >> 1] ?? 0;

const cellOf = async (name: string, sticky: string): Promise<string> => {
  const isBad = name.startsWith('Bad');
  const runs = Math.ceil(Number(values.runs) / (isBad ? 4 : 1));
  const rolledBack: Ending[] = [];
  for (let seed = Number(values.from); seed < Number(values.from) + runs; seed += 1) {
    const [rps = 0, exporter = 'pods'] = [RPS[seed % RPS.length], EXPORTERS[(seed >> 1) % EXPORTERS.length]];
    const ending = await release(
      { name, expect: 'promoted', exporter, rps, ...WORLDS[name], inputs: { sticky } },
      seed,
    );
    if (ending.reason === null) continue;
    rolledBack.push(ending);
    if (values.reasons)
      console.log(`${name}, ${sticky}, seed ${seed}, ${rps}/s, ${ending.weight}%: ${ending.reason.text}`);
  }
  const rate = `${Number(((100 * rolledBack.length) / runs).toFixed(1))}% (${rolledBack.length}/${runs})`;
  const noData = rolledBack.filter(({ reason }) => reason?.code === 'metric-no-data').length;
  return isBad
    ? `${rate}, median ${median(rolledBack.map(({ harmed }) => harmed))} requests harmed`
    : `${rate}, ${noData} without data`;
};

const columns = ['false', 'true'].filter((one) => one.includes(values.sticky));
const rows = [['Rolled back', ...columns.map((one) => (one === 'true' ? 'With the correction' : 'Without'))]];
for (const name of Object.keys(WORLDS).filter((one) => one.includes(values.only))) {
  const row = [name];
  for (const sticky of columns) row.push(await cellOf(name, sticky));
  rows.push(row);
}
console.log(markdownTable(rows, { alignDelimiters: false }));
