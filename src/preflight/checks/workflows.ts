// Validates the GitHub workflows that the `checks` input names.

import { withoutAllowedWarnings } from '../../base/findings/allow.ts';
import { type Finding, hasErrors, type ReportFinding, reportTo } from '../../base/findings/finding.ts';
import {
  type PlannedWorkflow,
  WORKFLOW_INPUT_NAMES,
  type WorkflowCheck,
  type WorkflowFile,
} from '../../base/model/checks.ts';
import type { Spec } from '../../base/model/spec.ts';
import type { WorkflowLookupResult, Workflows } from '../../base/ports/workflows.ts';
import { findClosestName, formatNameList } from '../../base/util/name-suggestions.ts';
import type { PreflightResult } from '../preflight.ts';

interface WorkflowCheckInput {
  readonly spec: Pick<Spec, 'command' | 'workflows' | 'clusterOptions'>;
  /** The GitHub workflows client. Unset if there is no token. */
  readonly workflowClient?: Workflows;
}

interface WorkflowCheckResult {
  readonly plannedChecks: readonly PlannedWorkflow[];
  readonly findings: readonly Finding[];
}

/**
 * Validates the workflows in `checks` during pre-flight, so that their errors are reported together with all others.
 */
export const withWorkflowChecks = async (
  input: WorkflowCheckInput,
  preflight: Promise<PreflightResult>,
): Promise<PreflightResult> => {
  const [result, { plannedChecks, findings: workflowFindings }] = await Promise.all([
    preflight,
    validateWorkflowsInChecksInput(input),
  ]);
  const findings = withoutAllowedWarnings(workflowFindings, input.spec.clusterOptions.allow);
  if (result.kind === 'rejected') return { ...result, findings: [...result.findings, ...findings] };
  if (result.kind !== 'ready') return result;
  const allFindings = [...result.findings, ...findings];
  if (hasErrors(findings)) return { kind: 'rejected', findings: allFindings };
  const plan = plannedChecks.length === 0 ? result.plan : { ...result.plan, workflows: plannedChecks };
  return { ...result, plan, findings: allFindings };
};

/** The inputs that a rollout passes to a dispatched workflow. */
const PROVIDED_INPUT_NAMES: readonly string[] = WORKFLOW_INPUT_NAMES;

const getWorkflowPath = (file: string): string => `.github/workflows/${file}`;

/** Validates the workflows in `checks` as far as possible without dispatching them. */
export const validateWorkflowsInChecksInput = async ({
  spec,
  workflowClient: github,
}: WorkflowCheckInput): Promise<WorkflowCheckResult> => {
  const { workflows: checks = [], command } = spec;
  const [first] = checks;
  if (first === undefined) return { plannedChecks: [], findings: [] };
  const findings: Finding[] = [];
  const report = reportTo(findings);
  if (github === undefined) {
    const message = 'Starting a workflow requires a token, but `github-token` is empty.';
    const advice = "Remove `github-token` to use the job's own token.";
    report('workflow-no-token', { where: 'checks', message, advice });
    return skipBrokenWorkflowsOnRollback(command, [], findings);
  }
  const [permissionProblem, ...lookups] = await Promise.all([
    github.explainCannotDispatch(first.file),
    ...checks.map(async (check) => ({ check, lookup: await github.find(check.file) })),
  ]);
  const planned: PlannedWorkflow[] = [];
  if (permissionProblem !== null) {
    const message = `The job's token is not allowed to start workflows: ${permissionProblem}`;
    const advice = "Add `actions: write` to the job's existing `permissions`.";
    report('workflow-permission', { where: 'checks', message, advice });
  }
  for (const { check, lookup } of lookups) {
    if (lookup.kind !== 'missing' && lookup.ref !== null) planned.push({ ...check, ref: lookup.ref });
    checkWorkflowCanBeDispatched(check, lookup, report);
    if (command === 'plan' && lookup.kind === 'there') suggestWorkflowImprovements(check, lookup.file, github, report);
  }
  return skipBrokenWorkflowsOnRollback(command, planned, findings);
};

/** `command: rollback` skips a workflow that cannot run instead of failing. */
const skipBrokenWorkflowsOnRollback = (
  command: Spec['command'],
  plannedChecks: readonly PlannedWorkflow[],
  findings: readonly Finding[],
): WorkflowCheckResult => {
  if (command !== 'rollback') return { plannedChecks, findings };
  const errorLocations = new Set(findings.filter(({ severity }) => severity === 'error').map(({ where }) => where));
  const areAllBlocked = errorLocations.has('checks');
  return {
    plannedChecks: areAllBlocked ? [] : plannedChecks.filter(({ file }) => !errorLocations.has(getWorkflowPath(file))),
    findings: findings.map((workflowFinding) => ({ ...workflowFinding, severity: 'warning' })),
  };
};

const checkWorkflowCanBeDispatched = (
  { file }: WorkflowCheck,
  lookup: WorkflowLookupResult,
  report: ReportFinding,
): void => {
  const where = getWorkflowPath(file);
  if (lookup.kind === 'missing') {
    const message = `The workflow is not on the default branch, so GitHub cannot dispatch it.${formatWorkflowSuggestion(file, lookup.others)}`;
    const advice = 'Merge it into the default branch first, or use an existing workflow.';
    report('workflow-missing', { where, message, advice });
    return;
  }
  if (lookup.kind === 'unknown') {
    if (lookup.ref === null) {
      const message = `Could not determine which branch the workflow would run on: ${lookup.why}`;
      report('workflow-ref-unknown', { where, message, advice: 'Run again.' });
    } else {
      const message = `Could not check whether the workflow can be started: ${lookup.why}`;
      report('workflow-unchecked', { where, message });
    }
    return;
  }
  if (lookup.isDisabled) {
    const advice = "Enable it in the repository's Actions tab.";
    report('workflow-disabled', { where, message: 'The workflow is disabled.', advice });
  }
  if (lookup.file === null) {
    const message = 'The workflow file could not be read, so its trigger and inputs were not checked.';
    const advice = "Add `contents: read` to the job's `permissions`.";
    report('workflow-unchecked', { where, message, advice });
  } else {
    checkDispatchTrigger(lookup.file, lookup.ref, where, report);
  }
};

const formatWorkflowSuggestion = (file: string, existingFiles: readonly string[]): string => {
  const nearestName = findClosestName(file, existingFiles);
  if (nearestName !== null) return ` Did you mean \`${nearestName}\`?`;
  return existingFiles.length === 0 ? '' : ` Available workflows: ${formatNameList(existingFiles)}.`;
};

const checkDispatchTrigger = ({ inputs }: WorkflowFile, ref: string, where: string, report: ReportFinding): void => {
  if (inputs === null) {
    const message = `The workflow has no \`workflow_dispatch\` trigger on \`${ref}\`.`;
    report('workflow-no-dispatch', { where, message, advice: 'Add `workflow_dispatch:` under `on:`.' });
    return;
  }
  const unprovidedInputs = inputs
    .filter(({ name, isNeeded }) => isNeeded && !PROVIDED_INPUT_NAMES.includes(name))
    .map(({ name }) => name);
  if (unprovidedInputs.length === 0) return;
  const message = `The workflow requires inputs that a rollout does not provide: ${unprovidedInputs.join(', ')}. A rollout provides ${PROVIDED_INPUT_NAMES.join(', ')}.`;
  report('workflow-required-inputs', { where, message, advice: 'Give them a `default`, or remove `required: true`.' });
};

/**
 * Reports hints for `command: plan` about a workflow's inputs and `run-name`. None of them prevents the workflow from
 * starting.
 */
const suggestWorkflowImprovements = (
  { file }: WorkflowCheck,
  workflowFile: WorkflowFile | null,
  github: Workflows,
  report: ReportFinding,
): void => {
  if (workflowFile === null || workflowFile.inputs === null) return;
  const names = workflowFile.inputs.map(({ name }) => name);
  if (!names.some((name) => PROVIDED_INPUT_NAMES.includes(name))) {
    const message = 'The workflow has no input that identifies the canary or its weight.';
    const advice = `Declare the \`inputs\` that it needs: ${PROVIDED_INPUT_NAMES.join(', ')}.`;
    report('workflow-no-inputs', { where: getWorkflowPath(file), message, advice });
  }
  const hasCheckIdInRunName = names.includes('check-id') && /inputs\.check-id\b/.test(workflowFile.runName);
  if (github.needsRunName && !hasCheckIdInRunName) {
    const message =
      'GitHub Enterprise Server 3.19 and earlier do not return the ID of a dispatched run, so the run can only be found by name.';
    const advice = 'Declare the `check-id` input, and include it in `run-name`.';
    report('workflow-run-name', { where: getWorkflowPath(file), message, advice });
  }
};
