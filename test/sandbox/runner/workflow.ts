import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';

type Texts = Readonly<Record<string, string>>;

export interface Job {
  readonly needs?: string | readonly string[];
  readonly if?: string;
  readonly strategy?: { readonly matrix: { readonly cluster: readonly string[] }; readonly 'fail-fast'?: boolean };
  readonly outputs?: Texts;
  readonly steps: readonly { readonly uses?: string; readonly with?: Readonly<Record<string, unknown>> }[];
}

export interface Workflow {
  readonly name: string;
  readonly jobs: Readonly<Record<string, Job>>;
}

export interface Ended {
  readonly code: number | null;
  readonly outputs: Texts;
}

/** The action and its post step, in a cluster of the matrix. */
export type RunStep = (cluster: string, inputs: Texts, cancel: AbortSignal) => Promise<Ended>;

/** The YAML on a page of docs/: what is tested is what users copy. */
export const blocksOn = <Block>(page: string): readonly Block[] => {
  const text = readFileSync(join(import.meta.dirname, '../../../docs', page), 'utf8');
  return [...text.matchAll(/^```yaml\n([\s\S]*?)^```$/gm)].map(([, block = '']) => parse(block) as Block);
};

export const documented = (page: string, name: string): Workflow => {
  const found = blocksOn<Workflow>(page).find((block) => block.name === name);
  if (found === undefined) throw new Error(`docs/${page} has no workflow "${name}"`);
  return found;
};

/** The inputs of the action's steps in a job. An expression that `values` lacks is empty, as on GitHub. */
export const inputsIn = (job: Job | undefined, values: Texts): readonly Texts[] =>
  (job?.steps ?? [])
    .filter(({ uses }) => uses?.includes('/canary-rollout@'))
    .map((step) => {
      const filled = (value: unknown): string =>
        String(value).replace(/\$\{\{ (.*?) \}\}/g, (_, name: string) => values[name] ?? '');
      return Object.fromEntries(Object.entries(step.with ?? {}).map(([name, value]) => [name, filled(value)]));
    });

type Jobs = Readonly<Record<string, readonly Ended[]>>;

const mayStart = (job: Job, { jobs }: Workflow, ended: Jobs): boolean => {
  const needs = [job.needs ?? []].flat().map((name) => ended[name] ?? []);
  const hasFailed = needs.flat().some(({ code }) => code !== 0);
  if (job.if === 'failure() || cancelled()') return hasFailed;
  if (hasFailed || needs.some((one) => one.length === 0)) return false;
  const holds = (condition: string): boolean => {
    const [, name = '', key = '', value] =
      /^fromJSON\(needs\.(\w+)\.outputs\.result\)\.(\w+) == '(.*)'$/.exec(condition) ?? [];
    if (jobs[name]?.outputs?.['result'] === undefined) throw new Error(`\`if: ${condition}\` is not played`);
    return JSON.parse(ended[name]?.at(-1)?.outputs['result'] ?? '')[key] === value;
  };
  return job.if?.split(' || ').some(holds) ?? true;
};

/** Plays jobs over clusters in their order, with `needs`, `if` and `fail-fast`. The statuses of each; none: it was skipped. */
export const playWorkflow = async (
  workflow: Workflow,
  run: RunStep,
): Promise<Readonly<Record<string, readonly string[]>>> => {
  const ended: Record<string, readonly Ended[]> = {};
  for (const [name, job] of Object.entries(workflow.jobs)) {
    const failed = new AbortController();
    const inCluster = async (cluster: string): Promise<Ended> => {
      const [inputs = {}] = inputsIn(job, { 'matrix.cluster': cluster });
      const end = await run(cluster, inputs, failed.signal);
      if (end.code !== 0 && job.strategy?.['fail-fast'] !== false) failed.abort();
      return end;
    };
    ended[name] = mayStart(job, workflow, ended)
      ? await Promise.all((job.strategy?.matrix.cluster ?? []).map(inCluster))
      : [];
  }
  return Object.fromEntries(
    Object.entries(ended).map(([name, all]) => [name, all.map(({ outputs }) => outputs['status'] ?? '')]),
  );
};
