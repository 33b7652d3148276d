// Renders the live view of one rollout.

import { plain } from '../report/escape.ts';
import { headline } from '../report/headline.ts';
import { toPlain } from '../report/inline.ts';
import { measured, progress } from '../report/numbers.ts';
import { acceptedLine, isAbandoned } from '../report/overview.ts';
import { plainText } from '../report/plain-text.ts';
import { latencyQuantile } from '../report/responses.ts';
import { subjectLine } from '../report/sections.ts';
import { currentStep, extraTrafficText, shareOfNew } from '../report/subject.ts';
import { passedWithoutData } from '../rollout/machine/steps.ts';
import type { RolloutEntry } from '../rollout/model/outcome.ts';
import type { Rollout, StepMetric, StepRecord } from '../rollout/model/rollout.ts';
import { formatNumber, formatRate, formatWeight } from '../util/format.ts';
import { ALL_TRAFFIC, type Arm, type Ms } from '../util/units.ts';
import type { Paint, Style } from './terminal.ts';

const BAR_CELLS = 30;
const NAME_LIMIT = 40;
const ARMS = ['canary', 'stable'] as const;
const UNKNOWN = '–';

const trafficLine = (rollout: Rollout, paint: Paint): string => {
  const share = shareOfNew(rollout);
  if (share === null) return 'Traffic  not confirmed yet';
  const filled = Math.ceil((share / ALL_TRAFFIC) * BAR_CELLS);
  const bar = paint('yellow', '█'.repeat(filled)) + paint('dim', '░'.repeat(BAR_CELLS - filled));
  return `Traffic  ${bar}  ${formatWeight(share)} on the new version`;
};

const STEP_SIGNS: Readonly<Record<StepRecord['verdict'], readonly [Style, string]>> = {
  running: ['yellow', '●'],
  passed: ['green', '✓'],
  failed: ['red', '✗'],
  aborted: ['red', '■'],
  skipped: ['dim', '»'],
};

const NOT_ANALYSED: readonly [Style, string] = ['dim', '–'];

const stepsLine = (rollout: Rollout, paint: Paint): string => {
  const { plan, steps } = rollout;
  const cells = Array.from({ length: Math.max(plan.steps.length, steps.length) }, (_, index) => {
    const [planned, record] = [plan.steps[index], steps[index]];
    const weight = `${formatWeight(record?.weight ?? planned?.weight ?? 0)}${extraTrafficText(planned ?? {})}`;
    if (record === undefined) return paint('dim', `○ ${weight}`);
    const [style, sign] = passedWithoutData(rollout, record) ? NOT_ANALYSED : STEP_SIGNS[record.verdict];
    const isTimed = record.verdict === 'running' && record.intervalMs > 0;
    return paint(style, `${sign} ${weight}${isTimed ? ` (${progress(record.heldMs, record.intervalMs)})` : ''}`);
  });
  return `Steps    ${cells.join('  ')}`;
};

interface Row {
  readonly cells: readonly string[];
  readonly note?: readonly [Style, string] | undefined;
}

const VERDICTS: Readonly<Record<StepMetric['verdict'], readonly [Style, string]>> = {
  pass: ['green', 'healthy'],
  pending: ['dim', 'measuring'],
  held: ['yellow', 'inconclusive'],
  failed: ['red', 'failed'],
  ignored: ['dim', 'not analysed'],
};

const metricValue = (metric: StepMetric, arm: Arm): string => {
  const value = metric[arm];
  if (value === null) return UNKNOWN;
  const { failures, requests } = metric;
  return failures === null || requests === null
    ? measured(value, metric.unit)
    : formatRate(failures[arm], requests[arm]);
};

/** A latency metric counts the requests that are slower than its first bound. */
const metricName = ({ plan, metrics }: Rollout, name: string): string => {
  const spec = plan.metrics.find((one) => one.name === name);
  const bound = metrics.find((one) => one.name === name)?.streams[0]?.bound ?? null;
  const slow =
    spec?.kind !== 'latency' ? '' : bound === null ? ' (slow)' : ` > ${formatNumber(bound, spec.unit ?? '')}`;
  return plain(`${plain(name, NAME_LIMIT)}${slow}`);
};

/** The numbers of the latest step. Before the first step, only the names. */
const metricRows = (rollout: Rollout): readonly Row[] =>
  rollout.plan.metrics.map(({ name }) => {
    const metric = currentStep(rollout)?.metrics.find((one) => one.name === name);
    const values = ARMS.map((arm) => (metric === undefined ? UNKNOWN : plain(metricValue(metric, arm))));
    return { cells: [metricName(rollout, name), ...values], note: metric && VERDICTS[metric.verdict] };
  });

/** Of the whole rollout, from the first latency histogram. */
const quantileRows = ({ plan, metrics }: Rollout): readonly Row[] => {
  const spec = plan.metrics.find((one) => one.kind === 'latency');
  const counts = metrics.find(({ name }) => name === spec?.name)?.counts;
  if (spec === undefined || counts === undefined) return [];
  return [50, 99].map((percentile) => ({
    cells: [
      `latency p${percentile}`,
      ...ARMS.map((arm) => latencyQuantile(spec, counts[arm], percentile / 100) ?? UNKNOWN),
    ],
  }));
};

const podRows = ({ observation, pods }: Rollout): readonly Row[] => {
  const arms = ARMS.map((arm) => observation?.[arm] ?? null);
  const failure = arms.map((arm) => arm?.failure).find((one) => one !== undefined);
  const ready: Row = {
    cells: ['pods ready', ...arms.map((arm) => (arm === null ? UNKNOWN : `${arm.ready}/${arm.replicas}`))],
    note: failure === undefined ? undefined : ['red', plain(failure, NAME_LIMIT)],
  };
  return pods === undefined ? [ready] : [ready, { cells: ['restarts', ...ARMS.map((arm) => `${pods[arm].restarts}`)] }];
};

/** Wide enough for `0.089% (8/9,000)`, so that columns do not jump as counts grow. */
const VALUE_WIDTH = 16;

const tableLines = (title: string, rows: readonly Row[], paint: Paint): readonly string[] => {
  const all: readonly Row[] = [{ cells: [title, 'CANARY', 'STABLE'] }, ...rows];
  const widthOf = (column: number): number =>
    Math.max(column === 0 ? 0 : VALUE_WIDTH, ...all.map(({ cells }) => cells[column]?.length ?? 0));
  return all.map(({ cells, note }, index) => {
    const line = cells.map((cell, column) => cell.padEnd(widthOf(column))).join('  ');
    if (index === 0) return paint('dim', line.trimEnd());
    return note === undefined ? line.trimEnd() : `${line}  ${paint(...note)}`;
  });
};

const bodyLines = (rollout: Rollout, now: Ms, paint: Paint): readonly string[] => [
  paint('dim', plainText(subjectLine(rollout, now))),
  '',
  trafficLine(rollout, paint),
  stepsLine(rollout, paint),
  '',
  ...tableLines(
    currentStep(rollout)?.endedAt == null ? '' : 'LAST STEP',
    [...metricRows(rollout), ...quantileRows(rollout), ...podRows(rollout)],
    paint,
  ),
];

const titleOf = (rollout: Rollout, now: Ms): string =>
  toPlain(headline({ kind: rollout.finishedAt === null ? 'running' : 'finished', rollout }, now));

export const rolloutView = (rollout: Rollout, now: Ms, paint: Paint): string =>
  [paint('bold', titleOf(rollout, now)), ...bodyLines(rollout, now, paint)].join('\n');

/** A saved state is not current if its process is gone, so the title says that first. */
export const entryTitle = (entry: RolloutEntry, now: Ms): string => {
  if (entry.rollout !== null && !isAbandoned(entry)) return titleOf(entry.rollout, now);
  const reason = { code: 'listed', text: '', metric: null } as const;
  const line = toPlain(acceptedLine({ kind: 'accepted', reason, rollouts: [entry], failed: false }, now));
  return entry.rollout === null ? line : `${line}. Orphaned: no process is running it. \`sweep\` recovers it`;
};

export const entryView = (entry: RolloutEntry, now: Ms, paint: Paint): string =>
  [
    paint('bold', entryTitle(entry, now)),
    ...(entry.note === null ? [] : [plain(entry.note)]),
    ...(entry.rollout === null ? [] : bodyLines(entry.rollout, now, paint)),
  ].join('\n');
