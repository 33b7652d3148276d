// Reads a report's step table, and checks that it shows the figures of `result`.
import type { ClaimedMetric, ClaimedRelease, Role } from './claims.ts';

export interface PrintedColumn {
  readonly title: string;
  /** The figures of each step. A column that is not by version has its one figure as stable's, as `result` does. */
  readonly steps: readonly Readonly<Record<Role, string>>[];
  readonly overall: Readonly<Record<Role, string>> | undefined;
}

/** Returns the report from a Deployment's steps on. In a group, all but the first have theirs under a heading. */
export const selectDeploymentReport = (summary: string, deployment: string): string =>
  summary
    .slice(Math.max(0, summary.indexOf(`Steps of ${deployment}<`)))
    .replaceAll('\u00a0', ' ')
    .replaceAll('&#62;', '>');

export const readStepTable = (summary: string, deployment = ''): readonly PrintedColumn[] => {
  const [table = ''] = /^\| \| Weight \|.*(?:\n\|.*)+/m.exec(selectDeploymentReport(summary, deployment)) ?? [];
  const [header = [], , ...rows] = table
    .replaceAll('**', '')
    .split('\n')
    .map((line) =>
      line
        .split('|')
        .slice(1, -1)
        .map((cell) => cell.trim()),
    );
  return header.flatMap((heading, index) => {
    const [title = '', versions] = heading.split('<br>');
    if (versions === undefined) return [];
    const readFigures = (row: readonly string[]): Record<Role, string> => {
      const [first = '', second = ''] = row[index]?.split(' · ') ?? [];
      return versions.includes('canary · stable') ? { canary: first, stable: second } : { canary: '', stable: first };
    };
    const steps = rows.filter((row) => row[0] !== '' && !row.at(-1)?.endsWith('at full load')).map(readFigures);
    return [{ title, steps, overall: rows.filter(([icon]) => icon === '').map(readFigures)[0] }];
  });
};

/** The factors from a value in `result` to each printed unit. A query may return seconds or milliseconds, for example. */
const UNIT_FACTORS: Readonly<Record<string, readonly number[]>> = {
  '%': [100, 1],
  ms: [1_000, 1],
  s: [1, 0.001],
  KiB: [2 ** -10, 1],
  MiB: [2 ** -20, 1],
  GiB: [2 ** -30, 1],
};

const isPrintedAs = (value: number | null, figure: string): boolean => {
  const [, digits, unit = ''] = /^(-?[\d.]+(?:e[-+]\d+)?) ?(\S*)/.exec(figure.replaceAll(',', '')) ?? [];
  if (value === null || digits === undefined) return value === null && digits === undefined;
  // A figure has at least two significant digits.
  return (UNIT_FACTORS[unit] ?? [1]).some(
    (factor) => Math.abs(factor * value - Number(digits)) <= 0.05 * Math.abs(factor * value),
  );
};

/** A preset's latency has no match, because `result` has its share of slow requests and not its p99. */
const findColumnMetric = (title: string, metrics: readonly ClaimedMetric[]): ClaimedMetric | undefined => {
  const label = title.replace(/ [≤≥>] .*/, '');
  return metrics.find(({ name }) => name === label || (label === 'Error rate' && name.endsWith(': failures')));
};

export const checkStepTable = (summary: string, { rollout, steps }: ClaimedRelease): string[] => {
  const faults: string[] = [];
  if (steps.length === 0) return faults;
  for (const { title, steps: rows } of readStepTable(summary, rollout.deployment)) {
    if (rows.length !== steps.length) return [`the table has ${rows.length} steps, and \`result\` has ${steps.length}`];
    for (const [index, { weight, metrics }] of steps.entries()) {
      const metric = findColumnMetric(title, metrics);
      for (const role of ['canary', 'stable'] as const) {
        // A query on the whole service has one figure, which `result` gives for both versions.
        const figure = rows[index]?.[role] || (metric?.[role] === null ? '' : (rows[index]?.stable ?? ''));
        if (metric !== undefined && !isPrintedAs(metric[role], figure))
          faults.push(
            `at ${weight}%, ${title} of ${role} is "${figure}" in the table, and ${metric[role]} in \`result\``,
          );
      }
    }
  }
  return faults;
};
