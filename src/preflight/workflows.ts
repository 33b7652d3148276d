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

/** What was checked of the cluster, with the workflows that test the canary: their mistakes are told with all others. */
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

/** What keeps a test from running is no reason to hold up the way back to the old version: it goes without it. */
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
  'a workflow can only be started with a token, and this job has no `github-token`',
  "Leave `github-token` out: the job's own token will do.",
);

const noPermission = (why: string): Finding =>
  finding(
    'workflow-permission',
    'checks',
    `the job's token may not start workflows: ${why}`,
    'Add `actions: write` to the `permissions` of the job, beside those that it has.',
  );

const findingsOf = ({ file }: WorkflowCheck, found: WorkflowFound): readonly Finding[] => {
  const where = pathOf(file);
  switch (found.kind) {
    case 'missing':
      return [
        finding(
          'workflow-missing',
          where,
          `it is not on the default branch, where GitHub looks for workflows that can be started${suggestionFor(file, found.others)}`,
          'Merge it there first, or name one that is there.',
        ),
      ];
    case 'unknown':
      return found.ref === null
        ? [
            finding(
              'workflow-ref-unknown',
              where,
              `which branch it would run on is not known: ${found.why}`,
              'Run again.',
            ),
          ]
        : [finding('workflow-unchecked', where, `whether it can be started could not be checked: ${found.why}`)];
    case 'there':
      return [
        ...(found.isDisabled
          ? [finding('workflow-disabled', where, 'it is disabled', "Enable it on the repository's tab Actions.")]
          : []),
        ...(found.file === null
          ? [
              finding(
                'workflow-unchecked',
                where,
                'it could not be read, so that its trigger and its inputs were not checked',
                'give the job `contents: read`',
              ),
            ]
          : ofFile(found.file, found.ref, where)),
      ];
  }
};

const suggestionFor = (file: string, others: readonly string[]): string => {
  const near = nearest(file, others);
  if (near !== null) return `; did you mean \`${near}\`?`;
  return others.length === 0 ? '' : `; there are: ${someOf(others)}`;
};

const ofFile = ({ inputs }: WorkflowFile, ref: string, where: string): readonly Finding[] => {
  if (inputs === null)
    return [
      finding(
        'workflow-no-dispatch',
        where,
        `on \`${ref}\` it has no trigger \`workflow_dispatch\``,
        'Add `workflow_dispatch:` below its `on:`.',
      ),
    ];
  const foreign = inputs.filter(({ name, isNeeded }) => isNeeded && !OWN.includes(name)).map(({ name }) => name);
  if (foreign.length === 0) return [];
  const message = `it needs inputs that a rollout does not hand over: ${foreign.join(', ')}; it hands over ${OWN.join(', ')}`;
  return [
    finding('workflow-required-inputs', where, message, 'Give them a `default`, or do without `required: true`.'),
  ];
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
            'it has no input that tells it which canary it tests, and at which weight',
            `declare those that it needs as its \`inputs\`: ${OWN.join(', ')}`,
          ),
        ]
      : []),
    ...(isLost
      ? [
          finding(
            'workflow-run-name',
            pathOf(file),
            'GitHub Enterprise Server up to 3.19 does not tell which run it started: it is known by its name alone',
            'declare the input `check-id`, and write it into `run-name`',
          ),
        ]
      : []),
  ];
};
