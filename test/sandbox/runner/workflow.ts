import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import { evaluateIfCondition, interpolateExpressions } from '../examples/expressions.ts';
import { dropOutputsWithSecrets, REGISTRY_SECRETS } from './secrets.ts';

type StringMap = Readonly<Record<string, string>>;

export interface DocumentedJob {
  readonly needs?: string | readonly string[];
  readonly if?: string;
  readonly strategy?: { readonly matrix: { readonly cluster: readonly string[] }; readonly 'fail-fast'?: boolean };
  readonly outputs?: StringMap;
  readonly steps: readonly {
    readonly id?: string;
    readonly uses?: string;
    readonly with?: Readonly<Record<string, unknown>>;
  }[];
}

export interface DocumentedWorkflow {
  readonly name: string;
  readonly jobs: Readonly<Record<string, DocumentedJob>>;
}

export interface ClusterStepResult {
  readonly code: number | null;
  readonly outputs: StringMap;
}

/** Runs the action and its post step against one cluster of the matrix. */
export type ClusterStepRunner = (cluster: string, inputs: StringMap, cancel: AbortSignal) => Promise<ClusterStepResult>;

/** Parses the YAML blocks on a page of docs/, so that tests use the same text that users copy. */
export const readDocsYamlBlocks = <Block>(page: string): readonly Block[] => {
  const text = readFileSync(join(import.meta.dirname, '../../../docs', page), 'utf8');
  return [...text.matchAll(/^```yaml\n([\s\S]*?)^```$/gm)].map(([, block = '']) => parse(block) as Block);
};

export const readDocumentedWorkflow = (page: string, name: string): DocumentedWorkflow => {
  const workflow = readDocsYamlBlocks<DocumentedWorkflow>(page).find((block) => block.name === name);
  if (workflow === undefined) throw new Error(`docs/${page} has no workflow "${name}"`);
  return workflow;
};

/** The inputs of the action's steps in a job. An expression that `values` lacks is empty, as on GitHub. */
export const getActionStepInputs = (job: DocumentedJob | undefined, values: StringMap): readonly StringMap[] =>
  (job?.steps ?? [])
    .filter(({ uses }) => uses?.includes('/canary-rollout@'))
    .map((step) => {
      const interpolate = (value: unknown): string =>
        String(value).replace(/\$\{\{ (.*?) \}\}/g, (_, name: string) => values[name] ?? '');
      return Object.fromEntries(Object.entries(step.with ?? {}).map(([name, value]) => [name, interpolate(value)]));
    });

type ResultsByJob = Readonly<Record<string, readonly ClusterStepResult[]>>;

const readJobOutputs = (job: DocumentedJob | undefined, result: ClusterStepResult | undefined): StringMap => {
  const steps = Object.fromEntries((job?.steps ?? []).map(({ id }) => [id, result]));
  const outputs = Object.entries(job?.outputs ?? {}).map(([name, value]) => [
    name,
    interpolateExpressions(value, { steps }),
  ]);
  return dropOutputsWithSecrets(Object.fromEntries(outputs), REGISTRY_SECRETS);
};

const canJobStart = (job: DocumentedJob, { jobs }: DocumentedWorkflow, resultsByJob: ResultsByJob): boolean => {
  const needs = [job.needs ?? []].flat().map((name) => resultsByJob[name] ?? []);
  const hasFailed = needs.flat().some(({ code }) => code !== 0);
  if (job.if === 'failure() || cancelled()') return hasFailed;
  if (hasFailed || needs.some((results) => results.length === 0)) return false;
  const neededJobs = [job.needs ?? []]
    .flat()
    .map((name) => [name, { outputs: readJobOutputs(jobs[name], resultsByJob[name]?.at(-1)) }]);
  return evaluateIfCondition(job.if, { needs: Object.fromEntries(neededJobs) });
};

/**
 * Runs a multi-cluster workflow's jobs in order, honouring `needs`, `if` and `fail-fast`. Returns each job's `status`
 * outputs, which are empty for a skipped job.
 */
export const runDocumentedWorkflow = async (
  workflow: DocumentedWorkflow,
  run: ClusterStepRunner,
): Promise<Readonly<Record<string, readonly string[]>>> => {
  const resultsByJob: Record<string, readonly ClusterStepResult[]> = {};
  for (const [name, job] of Object.entries(workflow.jobs)) {
    const failFast = new AbortController();
    const runOnCluster = async (cluster: string): Promise<ClusterStepResult> => {
      const [inputs = {}] = getActionStepInputs(job, { 'matrix.cluster': cluster });
      const result = await run(cluster, inputs, failFast.signal);
      if (result.code !== 0 && job.strategy?.['fail-fast'] !== false) failFast.abort();
      return result;
    };
    resultsByJob[name] = canJobStart(job, workflow, resultsByJob)
      ? await Promise.all((job.strategy?.matrix.cluster ?? []).map(runOnCluster))
      : [];
  }
  return Object.fromEntries(
    Object.entries(resultsByJob).map(([name, results]) => [
      name,
      results.map(({ outputs }) => outputs['status'] ?? ''),
    ]),
  );
};
