// Validates the workflows in `checks`.
import { withoutAcknowledged } from '../findings/allow.ts';
import { type Finding, finding, hasErrors } from '../findings/finding.ts';
import type { WorkflowFound, Workflows } from '../ports/workflows.ts';
import { INPUT_NAMES, type PlannedWorkflow, type WorkflowCheck, type WorkflowFile } from '../rollout/model/checks.ts';
import type { Spec } from '../rollout/model/spec.ts';
import { nearest, someOf } from '../util/nearest.ts';
import type { Preflight } from './preflight.ts';

interface Input {
  readonly spec: Pick<Spec, 'command' | 'workflows' | 'surroundings'>;
  /** Absent: there is no token to ask with. */
  readonly workflows?: Workflows;
}

interface Checked {
  readonly planned: readonly PlannedWorkflow[];
  readonly findings: readonly Finding[];
}

/** Adds the checks of the workflows in `checks`, so that their errors are reported with all others. */
export const withWorkflows = async (input: Input, preflight: Promise<Preflight>): Promise<Preflight> => {
  const [checked, { planned, findings: found }] = await Promise.all([preflight, checkWorkflows(input)]);
  const findings = withoutAcknowledged(found, input.spec.surroundings.allow);
  if (checked.kind === 'rejected') return { ...checked, findings: [...checked.findings, ...findings] };
  if (checked.kind !== 'ready') return checked;
  const all = [...checked.findings, ...findings];
  if (hasErrors(findings)) return { kind: 'rejected', findings: all };
  const plan = planned.length === 0 ? checked.plan : { ...checked.plan, workflows: planned };
  return { ...checked, plan, findings: all };
};

/** What a rollout hands over. */
const OWN: readonly string[] = INPUT_NAMES;

const pathOf = (file: string): string => `.github/workflows/${file}`;

/** As far as it can be known without starting one. */
export const checkWorkflows = async ({ spec, workflows: github }: Input): Promise<Checked> => {
  const { workflows: checks = [], command } = spec;
  const [first] = checks;
  if (first === undefined) return { planned: [], findings: [] };
  if (github === undefined) return settled(command, [], [NO_TOKEN]);
  const [lack, ...found] = await Promise.all([
    github.lack(first.file),
    ...checks.map(async (check) => ({ check, found: await github.find(check.file) })),
  ]);
  const planned = found.flatMap(({ check, found: one }): readonly PlannedWorkflow[] =>
    one.kind === 'missing' || one.ref === null ? [] : [{ ...check, ref: one.ref }],
  );
  const findings = found.flatMap(({ check, found: one }) => [
    ...findingsOf(check, one),
    ...(command === 'plan' && one.kind === 'there' ? hintsOf(check, one.file, github) : []),
  ]);
  return settled(command, planned, [...(lack === null ? [] : [noPermission(lack)]), ...findings]);
};

/** `command: rollback` skips a workflow that cannot run instead of failing. */
const settled = (
  command: Spec['command'],
  planned: readonly PlannedWorkflow[],
  findings: readonly Finding[],
): Checked => {
  if (command !== 'rollback') return { planned, findings };
  const isHopeless = findings.some(({ severity, where }) => severity === 'error' && where === 'checks');
  const broken = new Set(findings.flatMap(({ severity, where }) => (severity === 'error' ? [where] : [])));
  return {
    planned: isHopeless ? [] : planned.filter(({ file }) => !broken.has(pathOf(file))),
    findings: findings.map((one) => ({ ...one, severity: 'warning' })),
  };
};

const NO_TOKEN = finding(
  'workflow-no-token',
  'checks',
  'Starting a workflow requires a token, but `github-token` is empty.',
  "Remove `github-token` to use the job's own token.",
);

const noPermission = (why: string): Finding =>
  finding(
    'workflow-permission',
    'checks',
    `The job's token is not allowed to start workflows: ${why}`,
    "Add `actions: write` to the job's existing `permissions`.",
  );

const findingsOf = ({ file }: WorkflowCheck, found: WorkflowFound): readonly Finding[] => {
  const where = pathOf(file);
  switch (found.kind) {
    case 'missing':
      return [
        finding(
          'workflow-missing',
          where,
          `The workflow is not on the default branch, so GitHub cannot dispatch it.${suggestionFor(file, found.others)}`,
          'Merge it into the default branch first, or use an existing workflow.',
        ),
      ];
    case 'unknown':
      return found.ref === null
        ? [
            finding(
              'workflow-ref-unknown',
              where,
              `Could not determine which branch the workflow would run on: ${found.why}`,
              'Re-run the job.',
            ),
          ]
        : [finding('workflow-unchecked', where, `Could not check whether the workflow can be started: ${found.why}`)];
    case 'there':
      return [
        ...(found.isDisabled
          ? [
              finding(
                'workflow-disabled',
                where,
                'The workflow is disabled.',
                "Enable it in the repository's Actions tab.",
              ),
            ]
          : []),
        ...(found.file === null
          ? [
              finding(
                'workflow-unchecked',
                where,
                'The workflow file could not be read, so its trigger and inputs were not checked.',
                "Add `contents: read` to the job's `permissions`.",
              ),
            ]
          : ofFile(found.file, found.ref, where)),
      ];
  }
};

const suggestionFor = (file: string, others: readonly string[]): string => {
  const near = nearest(file, others);
  if (near !== null) return ` Did you mean \`${near}\`?`;
  return others.length === 0 ? '' : ` Available workflows: ${someOf(others)}.`;
};

const ofFile = ({ inputs }: WorkflowFile, ref: string, where: string): readonly Finding[] => {
  if (inputs === null)
    return [
      finding(
        'workflow-no-dispatch',
        where,
        `The workflow has no \`workflow_dispatch\` trigger on \`${ref}\`.`,
        'Add `workflow_dispatch:` under `on:`.',
      ),
    ];
  const foreign = inputs.filter(({ name, isNeeded }) => isNeeded && !OWN.includes(name)).map(({ name }) => name);
  if (foreign.length === 0) return [];
  const message = `The workflow requires inputs that a rollout does not provide: ${foreign.join(', ')}. A rollout provides ${OWN.join(', ')}.`;
  return [finding('workflow-required-inputs', where, message, 'Give them a `default`, or remove `required: true`.')];
};

/** What would make a plan better, and keeps nothing from running. */
const hintsOf = ({ file }: WorkflowCheck, read: WorkflowFile | null, github: Workflows): readonly Finding[] => {
  if (read === null || read.inputs === null) return [];
  const names = read.inputs.map(({ name }) => name);
  const isBlind = !names.some((name) => OWN.includes(name));
  const isLost = github.needsRunName && !(names.includes('check-id') && /inputs\.check-id\b/.test(read.runName));
  return [
    ...(isBlind
      ? [
          finding(
            'workflow-no-inputs',
            pathOf(file),
            'The workflow has no input that identifies the canary or its weight.',
            `Declare the \`inputs\` that it needs: ${OWN.join(', ')}.`,
          ),
        ]
      : []),
    ...(isLost
      ? [
          finding(
            'workflow-run-name',
            pathOf(file),
            'GitHub Enterprise Server 3.19 and earlier do not return the ID of a dispatched run, so the run can only be found by name.',
            'Declare the `check-id` input, and include it in `run-name`.',
          ),
        ]
      : []),
  ];
};
