// Runs the jobs of a workflow in file order, with `needs`, `if`, `outputs`, `environment`, `run` steps and a matrix,
// whose jobs run in parallel.

import type { RunResult } from '../runner/index.ts';
import { dropOutputsWithSecrets, REGISTRY_SECRETS } from '../runner/secrets.ts';
import {
  type ExpressionContexts,
  evaluateIfCondition,
  evaluateWorkflowExpression,
  interpolateExpressions,
} from './expressions.ts';
import type { ShellResult } from './shell.ts';

type Values = Readonly<Record<string, unknown>>;
type StringMap = Readonly<Record<string, string>>;

export interface ExampleStep {
  readonly id?: string;
  readonly if?: string;
  readonly 'continue-on-error'?: boolean;
  readonly uses?: string;
  readonly with?: Values;
  readonly run?: string;
  readonly env?: Values;
}

export interface ExampleJob {
  readonly needs?: string | readonly string[];
  readonly if?: string;
  readonly environment?: string;
  readonly strategy?: { readonly matrix: Readonly<Record<string, readonly unknown[] | string>> };
  readonly outputs?: StringMap;
  readonly steps: readonly ExampleStep[];
}

export interface ExampleWorkflow {
  readonly file: string;
  readonly on: Values;
  readonly jobs: Readonly<Record<string, ExampleJob>>;
}

export interface StepRunner {
  /** Runs a step that uses this action. */
  action(inputs: StringMap, isCheckedOut: boolean): Promise<RunResult>;
  /** Runs a `run` step. */
  shell(script: string, env: StringMap, isCheckedOut: boolean): ShellResult;
  /** Resolves to true if the environment's reviewers approve the job. */
  review(environment: string): Promise<boolean>;
}

/** The result of one run of the action, with the name of its job. */
export interface StepRun extends RunResult {
  readonly job: string;
}

interface JobResult {
  readonly runs: readonly RunResult[];
  readonly outputs: StringMap;
}

const interpolateAll = (values: Values | undefined, contexts: ExpressionContexts): StringMap =>
  Object.fromEntries(
    Object.entries(values ?? {}).map(([name, value]) => [name, interpolateExpressions(value, contexts)]),
  );

/**
 * A matrix dimension is a list, or an expression such as `fromJSON(…)`. GitHub fails a job whose matrix has an empty
 * list.
 */
const resolveMatrixValues = (values: readonly unknown[] | string, contexts: ExpressionContexts): readonly unknown[] => {
  const list =
    typeof values === 'string'
      ? evaluateWorkflowExpression(values.replace(/^\$\{\{(.*)\}\}$/s, '$1'), contexts)
      : values;
  if (!Array.isArray(list) || list.length === 0) throw new Error(`The matrix has no values: ${JSON.stringify(list)}`);
  return list;
};

const expandMatrix = ({ strategy }: ExampleJob, contexts: ExpressionContexts): readonly Values[] =>
  Object.entries(strategy?.matrix ?? {}).reduce<readonly Values[]>(
    (combinations, [key, values]) =>
      combinations.flatMap((combination) =>
        resolveMatrixValues(values, contexts).map((value) => ({ ...combination, [key]: value })),
      ),
    [{}],
  );

const runJob = async (job: ExampleJob, baseContexts: ExpressionContexts, runner: StepRunner): Promise<JobResult> => {
  const steps: Record<string, ShellResult & { readonly outcome?: string }> = {};
  const contexts = { ...baseContexts, steps };
  const runs: RunResult[] = [];
  let isCheckedOut = false;
  for (const step of job.steps) {
    if (!evaluateIfCondition(step.if, contexts)) continue;
    if (step.uses?.startsWith('actions/checkout@')) isCheckedOut = true;
    else if (step.uses?.includes('/canary-rollout@')) {
      const run = await runner.action(interpolateAll(step.with, contexts), isCheckedOut);
      runs.push(run);
      if (step.id !== undefined) steps[step.id] = { ...run, outcome: run.code === 0 ? 'success' : 'failure' };
      if (run.code !== 0 && step['continue-on-error'] !== true) break;
    } else if (step.run !== undefined) {
      const run = runner.shell(
        interpolateExpressions(step.run, contexts),
        interpolateAll(step.env, contexts),
        isCheckedOut,
      );
      if (run.code !== 0) throw new Error(`A run step exited with ${run.code}:\n${run.stdout}`);
      if (step.id !== undefined) steps[step.id] = run;
    } else throw new Error(`test/sandbox/examples/jobs.ts cannot simulate this step: ${JSON.stringify(step)}`);
  }
  const secrets = [
    ...REGISTRY_SECRETS,
    ...Object.values<string>(Object(baseContexts['secrets'])),
    ...runs.flatMap(({ masks }) => masks),
  ];
  return { runs, outputs: dropOutputsWithSecrets(interpolateAll(job.outputs, contexts), secrets) };
};

export const runWorkflow = async (
  workflow: ExampleWorkflow,
  baseContexts: ExpressionContexts,
  runner: StepRunner,
): Promise<StepRun[]> => {
  /** The `needs` context, which holds only the jobs that succeeded. */
  const needs: Record<string, Pick<JobResult, 'outputs'>> = {};
  const contexts = { ...baseContexts, needs };
  const stepRuns: StepRun[] = [];
  for (const [name, job] of Object.entries(workflow.jobs)) {
    if (![job.needs ?? []].flat().every((neededJob) => neededJob in needs) || !evaluateIfCondition(job.if, contexts))
      continue;
    if (job.environment !== undefined && !(await runner.review(job.environment))) continue;
    const results = await Promise.all(
      expandMatrix(job, contexts).map((matrix) => runJob(job, { ...contexts, matrix }, runner)),
    );
    const runs = results.flatMap((result) => result.runs);
    stepRuns.push(...runs.map((run) => ({ ...run, job: name })));
    if (runs.every(({ code }) => code === 0)) needs[name] = { outputs: results.at(-1)?.outputs ?? {} };
  }
  return stepRuns;
};
