// Plays a workflow from a guide as a runner would, with real checkouts and shell steps.

import fs from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parse } from 'yaml';
import {
  type ExpressionContexts,
  evaluateIfCondition,
  interpolateExpressions,
} from '../../../sandbox/examples/expressions.ts';
import type { ExampleJob, ExampleStep } from '../../../sandbox/examples/jobs.ts';
import { type ActionRun, startAction } from '../../harness/action.ts';
import { readAuditEvents, selectWriteEvents } from '../../harness/audit.ts';
import { issueAccountKubeconfig } from '../../harness/shop.ts';
import { CLI, runProgram, type Strings, type Team } from './team.ts';

export const GITOPS_GUIDE = 'docs/guides/gitops.md';
export const SERVICE_ACCOUNT = 'canary-rollout';

export type Jobs = Readonly<Record<string, ExampleJob>>;

/** Returns the only YAML block of a guide that contains this text. */
export const readGuideBlock = (team: Team, guide: string, text: string): string => {
  const blocks = [...team.readDocument(guide).matchAll(/^```yaml\n(.*?)^```$/gms)].map(([, block = '']) => block);
  const [block, ...others] = blocks.filter((candidate) => candidate.includes(text));
  if (block === undefined || others.length > 0) throw new Error(`${guide} must have one YAML block with "${text}"`);
  return block;
};

export const readGuideJobs = (team: Team, guide: string): Jobs => parse(readGuideBlock(team, guide, 'jobs:')).jobs;

const isCheckoutStep = ({ uses }: ExampleStep): boolean => uses?.startsWith('actions/checkout@') === true;
const isCanaryStep = ({ uses }: ExampleStep): boolean => uses?.includes('/canary-rollout@') === true;

/** Makes a job of a list of steps, with the checkout, the login and the metrics of the guide's complete workflow. */
export const completeSteps = (team: Team, yaml: string): Jobs => {
  const guideSteps = readGuideJobs(team, GITOPS_GUIDE)['release']?.steps ?? [];
  const { kubeconfig, prometheus, metrics } = guideSteps.find(isCanaryStep)?.with ?? {};
  const steps = (parse(yaml) as readonly ExampleStep[]).map((step) =>
    isCanaryStep(step) ? { ...step, with: { kubeconfig, prometheus, metrics, ...step.with } } : step,
  );
  if (!steps.some(isCheckoutStep)) steps.unshift(...guideSteps.filter(isCheckoutStep));
  return { release: { steps } };
};

/** Lists the writes of the action's ServiceAccount since a time, as `VERB RESOURCE/NAME`. */
export const listActionWrites = ({ context, namespace }: Team, since: number): readonly string[] =>
  selectWriteEvents(readAuditEvents(context.stack.auditLog, `system:serviceaccount:${namespace}:${SERVICE_ACCOUNT}`))
    .filter(({ at }) => at >= since)
    .map(({ verb, resource, name }) => `${verb} ${resource}/${name}`);

const interpolateAll = (values: ExampleStep['with'], contexts: ExpressionContexts): Strings =>
  Object.fromEntries(
    Object.entries(values ?? {}).map(([key, value]) => [key, interpolateExpressions(value, contexts)]),
  );

const formatOutcome = ({ outputs: { status = 'crashed', 'reason-code': code }, exitCode }: ActionRun): string =>
  exitCode !== 0 || code === 'nothing-to-test' ? `${status} (${code})` : status;

export interface RunOptions {
  /** Gives the commit an id with `bad`, so that pods with that image tag fail half of their requests. */
  readonly isBad?: boolean;
  /** Inputs that the team adds to the action's step for this run. */
  readonly addedInputs?: Strings;
  /** Is called once the canary has traffic. */
  readonly duringCanary?: () => Promise<void>;
}

export interface WorkflowRun {
  readonly sha: string;
  /** The status of each step with the action, and the error of a shell step that failed. */
  readonly outcome: string;
}

export class Workflow {
  private readonly team: Team;
  private readonly jobs: Jobs;
  private readonly secrets = { KUBECONFIG: '' };
  private runId = 0;

  constructor(team: Team, jobs: Jobs) {
    this.team = team;
    this.jobs = jobs;
  }

  /** Runs the workflow for the head of main. */
  async run(options: RunOptions = {}): Promise<WorkflowRun> {
    this.runId += 1;
    const head = await this.team.readHead();
    const sha = options.isBad ? `bad50f${head.slice(6)}` : head.replaceAll('bad', 'bed');
    const needs: Record<string, { readonly outputs: Strings }> = {};
    const outcomes: string[] = [];
    for (const [name, job] of Object.entries(this.jobs)) {
      if (![job.needs ?? []].flat().every((id) => id in needs) || !evaluateIfCondition(job.if, { needs })) continue;
      const temp = join(this.team.folder, `run-${this.runId}-${name}`);
      const workspace = join(temp, 'workspace');
      fs.mkdirSync(workspace, { recursive: true });
      const env = {
        PATH: this.team.env['PATH'] ?? '',
        GITHUB_SHA: sha,
        GITHUB_RUN_ID: `${this.runId}`,
        GITHUB_JOB: name,
        GITHUB_WORKSPACE: workspace,
        RUNNER_TEMP: temp,
      };
      const steps: Record<string, ActionRun> = {};
      let hasFailed = false;
      const statusFunctions = { failure: () => hasFailed, cancelled: () => false };
      const contexts = { github: { sha }, secrets: this.secrets, steps, ...statusFunctions };
      for (const step of job.steps) {
        if ((hasFailed && !step.if?.includes('failure()')) || !evaluateIfCondition(step.if, contexts)) continue;
        if (isCheckoutStep(step)) {
          const depth = step.with?.['fetch-depth'] === 0 ? '' : '--depth=1';
          await this.team.shell(`git clone ${depth} file://${this.team.remote} .`, workspace);
        } else if (isCanaryStep(step)) {
          await this.grantPermissions(interpolateAll(step.with, contexts), workspace);
          const run = await this.runAction(
            { ...interpolateAll(step.with, contexts), ...options.addedInputs },
            env,
            options,
          );
          fs.appendFileSync(join(this.team.context.stack.folders.run, `logs/${this.team.namespace}.log`), run.log);
          if (step.id !== undefined) steps[step.id] = run;
          outcomes.push(formatOutcome(run));
          hasFailed ||= run.exitCode !== 0;
        } else if (step.run !== undefined) {
          const shellEnv = { ...this.team.env, ...env, ...interpolateAll(step.env, contexts) };
          const { exitCode, stderr } = await runProgram(['bash', '-ec', step.run], workspace, shellEnv);
          if (exitCode !== 0) outcomes.push(`a shell step failed: ${stderr.slice(-1000)}`);
          hasFailed ||= exitCode !== 0;
        } else throw new Error(`cannot play this step: ${JSON.stringify(step)}`);
      }
      if (!hasFailed) needs[name] = { outputs: interpolateAll(job.outputs, contexts) };
    }
    return { sha, outcome: outcomes.join(', ') };
  }

  /** Applies the output of `rbac` before the first release, and before each one whose files may add a kind. */
  private async grantPermissions({ kubeconfig, ...inputs }: Strings, workspace: string): Promise<void> {
    if (kubeconfig !== '' && !('apply' in inputs || 'helm' in inputs)) return;
    const { context, namespace } = this.team;
    const flags = Object.entries(inputs).map(([name, value]) => `--${name}=${value}`);
    const objects = await this.team.run([process.execPath, CLI, 'rbac', ...flags], workspace);
    await context.stack.kubectl(['apply', '-f', '-'], objects);
    this.secrets.KUBECONFIG = await issueAccountKubeconfig(context, namespace, SERVICE_ACCOUNT);
  }

  private async runAction(inputs: Strings, env: Strings, { duringCanary }: RunOptions): Promise<ActionRun> {
    const { done } = startAction(inputs, this.team.context.github.url, null, env);
    if (duringCanary === undefined || 'command' in inputs) return done;
    const [deployment = ''] = (inputs['deployment'] ?? '').split(',');
    while (!(await this.team.hasCanaryTraffic(deployment))) {
      if ((await Promise.race([done, sleep(250)])) === undefined) continue;
      this.team.expect('the canary gets traffic', false, true);
      return done;
    }
    await duringCanary();
    return done;
  }
}
