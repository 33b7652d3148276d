import { markdownTable } from 'markdown-table';
import { checkJobRef } from '../kube/objects/check-job.ts';
import { type AskedWorkflow, isJob, testKind } from '../rollout/model/checks.ts';
import type { Plan } from '../rollout/model/plan.ts';
import type { Rollout } from '../rollout/model/rollout.ts';
import { formatDuration, formatWeight } from '../util/format.ts';
import { type Section, section } from './document.ts';
import { code, type Inline, NOTHING, prose, runLink, say, toMarkdown } from './inline.ts';
import { isoTime } from './numbers.ts';

/** Describes which check workflows and Jobs will be started, when, and how long each may take. */
export const plannedWorkflows = ({ workflows = [], abilities }: Plan): readonly Inline[] =>
  workflows.map(({ file, at, withinMs, ref }) => {
    const timingText = abilities.unit === 'requests' ? 'before the canary gets traffic' : 'at the first weight';
    const repeatText = at === 'start' ? '' : ', and again at each weight';
    const refText = isJob({ file }) ? NOTHING : say` on ${code(ref)}`;
    return say`The ${testKind({ file })} ${code(file)} is started${refText} ${timingText}${repeatText}. It must pass within ${formatDuration(withinMs)} (${code('checks')}).`;
  });

const getCheckStepWeight = ({ plan }: Rollout, { step }: AskedWorkflow): number => plan.steps[step]?.weight ?? 0;

const getCheckJobName = ({ plan }: Rollout, { file, step }: AskedWorkflow): string =>
  checkJobRef(plan.target, file, step).name;

const CHECK_STATE_LABELS: Readonly<Record<AskedWorkflow['state'], string>> = {
  asked: 'not started yet',
  started: 'running',
  unheard: 'running (status unavailable)',
  passed: 'passed',
  failed: 'failed',
  unasked: 'could not be started',
  dropped: 'cancelled, no longer needed',
};

/** A check's URL only becomes a link if it points to a workflow run, because the saved state is untrusted. */
const buildCheckRunLink = ({ run }: AskedWorkflow): Inline => (run === null ? NOTHING : (runLink(run.url) ?? NOTHING));

/** Lists the checks that are currently testing the canary, because one of them may be waiting for approval. */
export const testingLines = ({ workflows = [], phase }: Rollout): readonly string[] =>
  workflows
    .filter(({ endedAt }) => endedAt === null && ['preparing', 'progressing'].includes(phase))
    .map((check) => {
      const run = check.run === null ? NOTHING : say` (${buildCheckRunLink(check)})`;
      const reasonText = check.why === null ? NOTHING : say`: ${prose(check.why)}`;
      return toMarkdown(say`The ${testKind(check)} ${code(check.file)} is testing the canary${run}${reasonText}.`);
    });

/** Lists every check workflow or Job that was requested, with its result and run. */
export const workflowSection = (rollout: Rollout): Section | null => {
  const { workflows = [] } = rollout;
  if (workflows.length === 0) return null;
  const rows = workflows.map((check) => [
    formatWeight(getCheckStepWeight(rollout, check)),
    toMarkdown(say`${code(check.file)}`),
    CHECK_STATE_LABELS[check.state],
    check.endedAt === null ? '' : formatDuration(check.endedAt - check.askedAt),
    toMarkdown(isJob(check) ? say`${code(getCheckJobName(rollout, check))}` : buildCheckRunLink(check)),
  ]);
  const [title, column] = workflows.some(isJob) ? ['Checks', 'Check'] : ['Workflows', 'Workflow'];
  const table = markdownTable([['Weight', column, 'Result', 'Duration', 'Run'], ...rows], {
    align: ['r', 'l', 'l', 'r', 'l'],
    alignDelimiters: false,
  });
  return section(say`${title} that tested the canary`, [table]);
};

/** One entry of `workflows` in the `result` output. */
export interface ResultWorkflow {
  readonly workflow: string;
  /** The name of the Kubernetes Job, if the check is one. `workflow` then holds the Job's manifest file. */
  readonly job?: string;
  /** The canary's weight in percent. It is 0 for a check that ran before the canary had users. */
  readonly weight: number;
  readonly state: AskedWorkflow['state'];
  readonly url: string | null;
  readonly startedAt: string | null;
  readonly endedAt: string | null;
}

export const resultWorkflows = (rollout: Rollout): readonly ResultWorkflow[] =>
  (rollout.workflows ?? []).map((check) => ({
    workflow: check.file,
    ...(isJob(check) && { job: getCheckJobName(rollout, check) }),
    weight: getCheckStepWeight(rollout, check) / 100,
    state: check.state,
    url: check.run?.url ?? null,
    startedAt: isoTime(check.askedAt),
    endedAt: isoTime(check.endedAt),
  }));
