import { parseArgs } from 'node:util';
import { CPU_COUNT } from './workers.ts';

export const EXPLORE_HELP = `npm run explore -- [OPTIONS]

Runs whole releases in virtual time, with random faults, latencies, kills, commands, external changes and second runs.
Each release is checked against the invariants. A schedule that violates one is shrunk to the shortest that still does.

  --from N         the first seed (1)
  --count N        the number of releases (80, about a minute)
  --seed N         run one release, and print its timeline and logs
  --schedule JSON  run one schedule that a finding printed, and print its timeline and logs
  --several        run only the seeds that release two services in one step
  --each           print a line for every release, with a hash of its trace
  --defects        plant each known defect in turn; each must be found within --count releases (200)
  --only WORDS     plant only the defects whose name contains WORDS
  --workers N      the number of worker processes (${CPU_COUNT})
  --help           print this text

The exit code is 1 if an invariant was violated, or a planted defect was not found.
`;

export interface ExploreOptions {
  readonly from: number;
  readonly count: number | null;
  readonly seed: number | null;
  readonly schedule: string | null;
  readonly several: boolean;
  readonly each: boolean;
  readonly defects: boolean;
  readonly only: string;
  readonly workers: number;
  readonly help: boolean;
}

const parsePositiveIntegerFlag = (name: string, text: string | undefined): number | null => {
  if (text === undefined) return null;
  const number = Number(text);
  if (!Number.isInteger(number) || number < 1) throw new Error(`--${name} must be a positive integer, but is ${text}`);
  return number;
};

export const parseExploreOptions = (args: readonly string[]): ExploreOptions => {
  const text = { type: 'string' } as const;
  const flag = { type: 'boolean', default: false } as const;
  const { values } = parseArgs({
    args: [...args],
    options: {
      from: text,
      count: text,
      seed: text,
      schedule: text,
      only: text,
      workers: text,
      several: flag,
      each: flag,
      defects: flag,
      help: flag,
    },
  });
  const { schedule = null, only = '', several, each, defects, help } = values;
  return {
    from: parsePositiveIntegerFlag('from', values.from) ?? 1,
    count: parsePositiveIntegerFlag('count', values.count),
    seed: parsePositiveIntegerFlag('seed', values.seed),
    workers: parsePositiveIntegerFlag('workers', values.workers) ?? CPU_COUNT,
    ...{ schedule, only, several, each, defects, help },
  };
};
