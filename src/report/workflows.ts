import { markdownTable } from 'markdown-table';
import { buildCheckJobRef } from '../base/kube/check-job.ts';
import { describeCheckKind, isJobCheck, type RequestedCheck } from '../base/model/checks.ts';
import type { Plan } from '../base/model/plan.ts';
import type { Rollout } from '../base/model/rollout.ts';
import { formatDuration, formatWeight } from '../base/util/format.ts';
import { getCheckDeadline } from '../core/rollout/status.ts';
import { buildReportSection, type ReportSection } from './document.ts';
import {
  buildWorkflowRunLink,
  EMPTY_INLINE_TEXT,
  type InlineText,
  inlineCode,
  inlineMessage,
  inlineText,
  toMarkdown,
} from './inline.ts';
import { formatIsoTimestamp, formatUtcTimeToMinute } from './numbers.ts';

/** Describes which check workflows and Jobs will be started, when, and how long each may take. */
export const describePlannedCheckWorkflows = ({ workflows = [], capabilities }: Plan): readonly InlineText[] =>
  workflows.map(({ file, trigger, timeoutMs, ref }) => {
    const timingText = capabilities.splitUnit === 'requests' ? 'before the canary gets traffic' : 'at the first weight';
    const repeatText = trigger === 'start' ? '' : ', and again at each weight';
    const refText = isJobCheck({ file }) ? EMPTY_INLINE_TEXT : inlineText` on ${inlineCode(ref)}`;
    return inlineText`The ${describeCheckKind({ file })} ${inlineCode(file)} is started${refText} ${timingText}${repeatText}. It must pass within ${formatDuration(timeoutMs)} (${inlineCode('checks')}).`;
  });

const getCheckStepWeight = ({ plan }: Rollout, { step }: RequestedCheck): number => plan.steps[step]?.weight ?? 0;

const getCheckJobName = ({ plan }: Rollout, check: RequestedCheck): string =>
  buildCheckJobRef(plan.target, check.file, check).name;

const CHECK_STATE_LABELS: Readonly<Record<RequestedCheck['state'], string>> = {
  asked: 'not started yet',
  started: 'running',
  unheard: 'running (status unavailable)',
  passed: 'passed',
  failed: 'failed',
  unasked: 'could not be started',
  dropped: 'cancelled, no longer needed',
};

/** A check's URL only becomes a link if it points to a workflow run, because the saved state is untrusted. */
const buildLinkToCheckWorkflowRun = ({ run }: RequestedCheck): InlineText =>
  run === null ? EMPTY_INLINE_TEXT : (buildWorkflowRunLink(run.url) ?? EMPTY_INLINE_TEXT);

/**
 * Lists the workflow and Job checks that are currently testing the canary. The report shows them because a check's run
 * may be waiting for a person's approval.
 */
export const describeRunningChecks = ({ checks: { workflows = [] }, phase, plan }: Rollout): readonly string[] =>
  workflows
    .filter(({ endedAt }) => endedAt === null && ['preparing', 'progressing'].includes(phase))
    .map((check) => {
      const run = check.run === null ? EMPTY_INLINE_TEXT : inlineText` (${buildLinkToCheckWorkflowRun(check)})`;
      const reasonText = check.why === null ? EMPTY_INLINE_TEXT : inlineText`: ${inlineMessage(check.why)}`;
      const planned = plan.workflows?.find(({ file }) => file === check.file);
      const deadlineText =
        planned === undefined
          ? ''
          : ` Unless it passes by ${formatUtcTimeToMinute(getCheckDeadline(planned, check), check.requestedAt)}, the canary is rolled back.`;
      return toMarkdown(
        inlineText`The ${describeCheckKind(check)} ${inlineCode(check.file)} is testing the canary${run}${reasonText}.${deadlineText}`,
      );
    });

/** Lists every check workflow or Job that was requested, with its result and run. */
export const buildCheckWorkflowsSection = (rollout: Rollout): ReportSection | null => {
  const { workflows = [] } = rollout.checks;
  if (workflows.length === 0) return null;
  const rows = workflows.map((check) => [
    formatWeight(getCheckStepWeight(rollout, check)),
    toMarkdown(inlineText`${inlineCode(check.file)}`),
    CHECK_STATE_LABELS[check.state],
    check.endedAt === null ? '' : formatDuration(check.endedAt - check.requestedAt),
    toMarkdown(
      isJobCheck(check)
        ? inlineText`${inlineCode(getCheckJobName(rollout, check))}`
        : buildLinkToCheckWorkflowRun(check),
    ),
  ]);
  const [title, column] = workflows.some(isJobCheck) ? ['Checks', 'Check'] : ['Workflows', 'Workflow'];
  const table = markdownTable([['Weight', column, 'Result', 'Duration', 'Run'], ...rows], {
    align: ['r', 'l', 'l', 'r', 'l'],
    alignDelimiters: false,
  });
  return buildReportSection(inlineText`${title} that tested the canary`, [table]);
};

/** One entry of `workflows` in the `result` output. */
export interface ResultWorkflow {
  readonly workflow: string;
  /** The name of the Kubernetes Job, if the check is one. `workflow` then holds the Job's manifest file. */
  readonly job?: string;
  /** The canary's weight in percent. It is 0 for a check that ran before the canary had users. */
  readonly weight: number;
  readonly state: RequestedCheck['state'];
  readonly url: string | null;
  readonly startedAt: string | null;
  readonly endedAt: string | null;
}

export const buildCheckWorkflowsOutput = (rollout: Rollout): readonly ResultWorkflow[] =>
  (rollout.checks.workflows ?? []).map((check) => ({
    workflow: check.file,
    ...(isJobCheck(check) && { job: getCheckJobName(rollout, check) }),
    weight: getCheckStepWeight(rollout, check) / 100,
    state: check.state,
    url: check.run?.url ?? null,
    startedAt: formatIsoTimestamp(check.requestedAt),
    endedAt: formatIsoTimestamp(check.endedAt),
  }));
