import { parseArgs } from 'node:util';
import { CPU_COUNT } from './workers.ts';

export const EXPLORE_HELP = `npm run explore -- [OPTIONS]

Whole releases with random faults, latencies, kills, commands, changes by others and second runs, in virtual time. Each is
held against what users were promised; one that breaks a promise is shrunk to the shortest schedule that still does.

  --from N         the first seed (1)
  --count N        how many releases (80, about a minute)
  --seed N         one release, with its whole story
  --schedule JSON  the same for a schedule as a finding prints it
  --each           a line for every release, with a hash of its story
  --defects        plants known defects in turn; each must be found within --count releases (200)
  --only WORDS     only defects whose name has these words
  --workers N      processes (${CPU_COUNT})
  --help           this text

Exit code 1 when a promise was broken, or a planted defect was not found.
`;

export interface ExploreOptions {
  readonly from: number;
  readonly count: number | null;
  readonly seed: number | null;
  readonly schedule: string | null;
  readonly each: boolean;
  readonly defects: boolean;
  readonly only: string;
  readonly workers: number;
  readonly help: boolean;
}

const parsePositiveIntegerFlag = (name: string, text: string | undefined): number | null => {
  if (text === undefined) return null;
  const number = Number(text);
  if (!Number.isInteger(number) || number < 1) throw new Error(`--${name} is ${text}; it takes a whole number from 1`);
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
      each: flag,
      defects: flag,
      help: flag,
    },
  });
  const { schedule = null, only = '', each, defects, help } = values;
  return {
    from: parsePositiveIntegerFlag('from', values.from) ?? 1,
    count: parsePositiveIntegerFlag('count', values.count),
    seed: parsePositiveIntegerFlag('seed', values.seed),
    workers: parsePositiveIntegerFlag('workers', values.workers) ?? CPU_COUNT,
    ...{ schedule, only, each, defects, help },
  };
};
