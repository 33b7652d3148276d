import { mkdtemp, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { summary } from '@actions/core';
import type { Reporter } from '../ports/reporter.ts';
import { type Extras, renderSummary } from '../report/comment.ts';
import type { OtherCluster } from '../report/other-cluster.ts';
import type { Situation } from '../report/subject.ts';
import type { Ms } from '../util/units.ts';
import type { RunContext } from './context.ts';
import { latestOnly } from './latest-only.ts';

export interface SummaryOptions {
  readonly context: RunContext;
  readonly podLines: boolean;
  /** What the run calls the cluster; absent: nothing. */
  readonly cluster?: string;
  /** Reports of other clusters on the same Deployment, as far as they were met. */
  readonly others?: readonly OtherCluster[];
  readonly now: () => Ms;
  readonly warn: (text: string) => void;
}

export interface SummaryReporter extends Reporter {
  /** Where the report lies as a file; null before it is written. */
  path(): string | null;
  /** The same once more, with what was found since. */
  again(): Promise<void>;
}

export interface SummaryFile extends Pick<SummaryReporter, 'path'> {
  write(text: string): Promise<void>;
}

/** The job summary (the step's own file, replaced as a whole) and the same text as a file that later steps can use. */
export const createSummaryFile = ({ context, warn }: Pick<SummaryOptions, 'context' | 'warn'>): SummaryFile => {
  let path: string | null = null;
  let said = false;
  // The toolkit's `summary` is a singleton that caches its buffer and its path: each writer gets its own.
  const jobSummary = Object.create(summary) as typeof summary;
  const write = async (text: string): Promise<void> => {
    try {
      if (context.summaryPath !== null) await jobSummary.emptyBuffer().addRaw(text).write({ overwrite: true });
      // A folder of its own: two steps of a job may run side by side.
      path ??= join(await mkdtemp(join(context.temporary ?? tmpdir(), 'canary-rollout-')), 'report.md');
      await writeFile(path, text);
    } catch (error) {
      if (!said) warn(`Could not write the job summary: ${error instanceof Error ? error.message : 'unknown error'}`);
      said = true;
    }
  };
  return { write, path: () => path };
};

export const createSummaryReporter = (options: SummaryOptions): SummaryReporter => {
  const { write, path } = createSummaryFile(options);
  const submit = latestOnly(write);
  const { podLines, cluster = null, others = [] } = options;
  let again = (): Promise<void> => Promise.resolve();
  const show = (situation: Situation, extras: Pick<Extras, 'journal' | 'pods'>): Promise<void> => {
    const now = options.now();
    again = () => submit(renderSummary(situation, { ...extras, now, podLines, cluster, others }));
    return again();
  };
  return {
    name: 'summary',
    report: (rollout, journal) => show({ kind: 'running', rollout }, { journal, pods: [] }),
    conclude: (outcome, journal, pods) => show(outcome, { journal, pods }),
    path,
    again: () => again(),
  };
};
