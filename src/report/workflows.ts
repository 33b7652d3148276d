import { markdownTable } from 'markdown-table';
import { checkJobRef } from '../kube/objects/check-job.ts';
import { type AskedWorkflow, isJob, testKind } from '../rollout/model/checks.ts';
import type { Plan } from '../rollout/model/plan.ts';
import type { Rollout } from '../rollout/model/rollout.ts';
import { formatDuration, formatWeight } from '../util/format.ts';
import { type Section, section } from './document.ts';
import { code, type Inline, NOTHING, prose, runLink, say, toMarkdown } from './inline.ts';
import { isoTime } from './numbers.ts';

/** Which workflows will be started, when, and how long each is waited for. */
export const plannedWorkflows = ({ workflows = [], abilities }: Plan): readonly Inline[] =>
  workflows.map(({ file, at, withinMs, ref }) => {
    const first = abilities.unit === 'requests' ? 'before the canary gets traffic' : 'at the first weight';
    const again = at === 'start' ? '' : ', and again at each weight';
    const where = isJob({ file }) ? NOTHING : say` on ${code(ref)}`;
    return say`The ${testKind({ file })} ${code(file)} is started${where} ${first}${again}. It must pass within ${formatDuration(withinMs)} (${code('checks')}).`;
  });

const weightOf = ({ plan }: Rollout, { step }: AskedWorkflow): number => plan.steps[step]?.weight ?? 0;

const jobName = ({ plan }: Rollout, { file, step }: AskedWorkflow): string => checkJobRef(plan.target, file, step).name;

const STATES: Readonly<Record<AskedWorkflow['state'], string>> = {
  asked: 'not started yet',
  started: 'running',
  unheard: 'running (status unavailable)',
  passed: 'passed',
  failed: 'failed',
  unasked: 'could not be started',
  dropped: 'cancelled, no longer needed',
};

/** The run is a link where its address is one of a run: the state is hostile. */
const linkOf = ({ run }: AskedWorkflow): Inline => (run === null ? NOTHING : (runLink(run.url) ?? NOTHING));

/** Those that test the canary now: somebody may have to approve one. */
export const testingLines = ({ workflows = [], phase }: Rollout): readonly string[] =>
  workflows
    .filter(({ endedAt }) => endedAt === null && ['preparing', 'progressing'].includes(phase))
    .map((one) => {
      const run = one.run === null ? NOTHING : say` (${linkOf(one)})`;
      const why = one.why === null ? NOTHING : say`: ${prose(one.why)}`;
      return toMarkdown(say`The ${testKind(one)} ${code(one.file)} is testing the canary${run}${why}.`);
    });

/** Every workflow that was asked for, with its run. */
export const workflowSection = (rollout: Rollout): Section | null => {
  const { workflows = [] } = rollout;
  if (workflows.length === 0) return null;
  const rows = workflows.map((one) => [
    formatWeight(weightOf(rollout, one)),
    toMarkdown(say`${code(one.file)}`),
    STATES[one.state],
    one.endedAt === null ? '' : formatDuration(one.endedAt - one.askedAt),
    toMarkdown(isJob(one) ? say`${code(jobName(rollout, one))}` : linkOf(one)),
  ]);
  const [title, column] = workflows.some(isJob) ? ['Checks', 'Check'] : ['Workflows', 'Workflow'];
  const table = markdownTable([['Weight', column, 'Result', 'Duration', 'Run'], ...rows], {
    align: ['r', 'l', 'l', 'r', 'l'],
    alignDelimiters: false,
  });
  return section(say`${title} that tested the canary`, [table]);
};

/** One entry of `workflows` in the output `result`. */
export interface ResultWorkflow {
  readonly workflow: string;
  /** Of a Job: its name in the cluster, while `workflow` is its file. */
  readonly job?: string;
  /** Percent; 0: before the first user. */
  readonly weight: number;
  readonly state: AskedWorkflow['state'];
  readonly url: string | null;
  readonly startedAt: string | null;
  readonly endedAt: string | null;
}

export const resultWorkflows = (rollout: Rollout): readonly ResultWorkflow[] =>
  (rollout.workflows ?? []).map((one) => ({
    workflow: one.file,
    ...(isJob(one) && { job: jobName(rollout, one) }),
    weight: weightOf(rollout, one) / 100,
    state: one.state,
    url: one.run?.url ?? null,
    startedAt: isoTime(one.askedAt),
    endedAt: isoTime(one.endedAt),
  }));
