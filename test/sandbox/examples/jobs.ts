// Runs the jobs of a workflow in file order, with `needs`, `if`, `outputs`, `environment`, `run` steps and a matrix,
// whose jobs run in parallel.
import type { RunResult } from '../runner/index.ts';
import { type Contexts, evaluate, holds, interpolate } from './expressions.ts';
import type { ShellResult } from './shell.ts';

type Values = Readonly<Record<string, unknown>>;
type Texts = Readonly<Record<string, string>>;

export interface Step {
  readonly id?: string;
  readonly if?: string;
  readonly uses?: string;
  readonly with?: Values;
  readonly run?: string;
  readonly env?: Values;
}

export interface Job {
  readonly needs?: string | readonly string[];
  readonly if?: string;
  readonly environment?: string;
  readonly strategy?: { readonly matrix: Readonly<Record<string, readonly unknown[] | string>> };
  readonly outputs?: Texts;
  readonly steps: readonly Step[];
}

export interface WorkflowFile {
  readonly file: string;
  readonly on: Values;
  readonly jobs: Readonly<Record<string, Job>>;
}

export interface Runner {
  /** One step of this action. */
  action(inputs: Texts, isCheckedOut: boolean): Promise<RunResult>;
  /** One `run` step. */
  shell(script: string, env: Texts, isCheckedOut: boolean): ShellResult;
  /** The decision of an environment's reviewers. */
  review(environment: string): Promise<boolean>;
}

/** One run of the action. */
export interface StepRun extends RunResult {
  readonly job: string;
}

interface JobResult {
  readonly runs: readonly RunResult[];
  readonly outputs: Texts;
}

const interpolateAll = (values: Values | undefined, contexts: Contexts): Texts =>
  Object.fromEntries(Object.entries(values ?? {}).map(([name, value]) => [name, interpolate(value, contexts)]));

/** A list, or an expression such as `fromJSON(…)`. GitHub fails a job whose matrix has an empty list. */
const valuesOf = (values: readonly unknown[] | string, contexts: Contexts): readonly unknown[] => {
  const list = typeof values === 'string' ? evaluate(values.replace(/^\$\{\{(.*)\}\}$/s, '$1'), contexts) : values;
  if (!Array.isArray(list) || list.length === 0) throw new Error(`The matrix has no values: ${JSON.stringify(list)}`);
  return list;
};

const combinations = ({ strategy }: Job, contexts: Contexts): readonly Values[] =>
  Object.entries(strategy?.matrix ?? {}).reduce<readonly Values[]>(
    (all, [key, values]) => all.flatMap((one) => valuesOf(values, contexts).map((value) => ({ ...one, [key]: value }))),
    [{}],
  );

const runJob = async (job: Job, given: Contexts, runner: Runner): Promise<JobResult> => {
  const steps: Record<string, ShellResult> = {};
  const contexts = { ...given, steps };
  const runs: RunResult[] = [];
  let isCheckedOut = false;
  for (const step of job.steps) {
    if (!holds(step.if, contexts)) continue;
    if (step.uses?.startsWith('actions/checkout@')) isCheckedOut = true;
    else if (step.uses?.includes('/canary-rollout@')) {
      const run = await runner.action(interpolateAll(step.with, contexts), isCheckedOut);
      runs.push(run);
      if (step.id !== undefined) steps[step.id] = run;
      if (run.code !== 0) break;
    } else if (step.run !== undefined) {
      const run = runner.shell(interpolate(step.run, contexts), interpolateAll(step.env, contexts), isCheckedOut);
      if (run.code !== 0) throw new Error(`A run step exited with ${run.code}:\n${run.stdout}`);
      if (step.id !== undefined) steps[step.id] = run;
    } else throw new Error(`test/sandbox/examples/jobs.ts cannot play this step: ${JSON.stringify(step)}`);
  }
  return { runs, outputs: interpolateAll(job.outputs, contexts) };
};

export const runWorkflow = async (workflow: WorkflowFile, given: Contexts, runner: Runner): Promise<StepRun[]> => {
  /** Only the jobs that succeeded. */
  const needs: Record<string, Pick<JobResult, 'outputs'>> = {};
  const contexts = { ...given, needs };
  const all: StepRun[] = [];
  for (const [name, job] of Object.entries(workflow.jobs)) {
    if (![job.needs ?? []].flat().every((one) => one in needs) || !holds(job.if, contexts)) continue;
    if (job.environment !== undefined && !(await runner.review(job.environment))) continue;
    const results = await Promise.all(
      combinations(job, contexts).map((matrix) => runJob(job, { ...contexts, matrix }, runner)),
    );
    const runs = results.flatMap((result) => result.runs);
    all.push(...runs.map((run) => ({ ...run, job: name })));
    if (runs.every(({ code }) => code === 0)) needs[name] = { outputs: results.at(-1)?.outputs ?? {} };
  }
  return all;
};
