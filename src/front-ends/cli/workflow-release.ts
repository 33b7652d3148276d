// Implements `--tag`, which runs the workflow's release step from a terminal.

import { ok, problem, type Result } from '../../base/util/units.ts';
import { INPUTS } from '../../config/inputs/inputs.ts';
import { NOTIFIER_INPUTS } from '../../config/inputs/notifier-inputs.ts';
import { listInputSecrets } from '../../config/secrets/secrets.ts';
import { parseHelmCommand } from '../../releases/whole-release/helm.ts';
import { loadConfiguration } from '../bootstrap/configure.ts';
import type { Invocation } from '../bootstrap/invocation.ts';
import { listScriptCommands, parseImageEdits, writeManifestsWithTag } from './init/image-step.ts';
import { isWatchdogInput, PLACEHOLDER_WATCHDOG_IMAGE } from './init/watchdog.ts';
import { withInputValues } from './invocation.ts';
import type { CliContext } from './subcommand.ts';
import {
  describeStepTargets,
  describeTakenInputs,
  hasCommitSha,
  hasWorkflowExpression,
  listConfiguredDeployments,
  listReleaseSteps,
  type ReleaseStep,
  replaceCommitSha,
  replaceWorkflowExpressions,
} from './workflow-steps.ts';

type CommandContext = Pick<CliContext, 'run' | 'workspace' | 'options'>;

const IMAGE_TAG = /^\w[\w.-]{0,127}(?:@sha256:[0-9a-f]{64})?$/;
const VERSION_INPUTS = ['image', 'helm', 'apply', 'manifest'];
/**
 * A terminal has its own cluster and credentials, and does not report to GitHub or send the workflow's notifications.
 */
const WORKFLOW_ONLY_INPUTS: readonly string[] = [
  'command',
  'kubeconfig',
  'context',
  'github-token',
  'comment',
  'commit-status',
  'deployment-record',
  ...NOTIFIER_INPUTS.map(({ name }) => name),
];

const usesCommitSha = ({ inputs, earlierScripts }: ReleaseStep): boolean =>
  VERSION_INPUTS.some((name) => hasCommitSha(inputs[name] ?? '')) || parseImageEdits(earlierScripts).length > 0;

const continuesRollout = ({ inputs }: Invocation): boolean =>
  ['resume', 'promote'].includes(inputs.values['command'] ?? '');

/** These commands log in or build an image, so they leave the chart and the manifests as they are. */
const UNRELATED_COMMAND =
  /^\s*(?:aws eks|az aks|gcloud container|kubelogin|docker (?:buildx?|push|login|tag)|helm registry|cd) /;

const warnOfSkippedScripts = ({ log }: Invocation, { path, inputs, earlierScripts }: ReleaseStep): void => {
  const mayEditFiles = (command: string): boolean =>
    !UNRELATED_COMMAND.test(command) && parseImageEdits([command]).length === 0;
  if (!('image' in inputs) && listScriptCommands(earlierScripts).some(mayEditFiles))
    log.warning(
      `--tag does not run the earlier steps in ${path}. If they edit the chart or the manifests, this release lacks those edits`,
    );
};

/** Adds the step's inputs that no flag sets. `evaluate` replaces the workflow expressions that it knows. */
const withStepInputs = (
  run: Invocation,
  { path, inputs }: ReleaseStep,
  evaluate: (text: string, input: string) => string,
): Result<Invocation, string> => {
  const defaults: Record<string, string> = {};
  const lacksWatchdogImage = hasWorkflowExpression(
    run.inputs.values['watchdog-image'] ?? inputs['watchdog-image'] ?? '',
  );
  for (const { name, secret } of INPUTS) {
    const text = inputs[name];
    if (text === undefined || name in run.inputs.values || WORKFLOW_ONLY_INPUTS.includes(name)) continue;
    // The step's `until` would pause a resumed rollout again.
    if (name === 'until' && continuesRollout(run)) continue;
    if (isWatchdogInput(name) && lacksWatchdogImage) continue;
    if (secret) {
      run.log.warning(`\`${name}\` in ${path} is a secret, and is left out. Pass it with --${name}-file`);
      continue;
    }
    const value = evaluate(text, name);
    if (hasWorkflowExpression(value)) {
      const advice = VERSION_INPUTS.includes(name) ? `Use --${name} instead of --tag` : `Add --${name}`;
      return problem(`\`${name}\` in ${path} has an expression that only GitHub can evaluate. ${advice}`);
    }
    defaults[name] = value;
  }
  const helm = parseHelmCommand(defaults['helm'] ?? '', run.env, run.env['HELM_KUBECONTEXT']);
  if (helm.ok && helm.value.flags.some(({ name }) => name === '--post-renderer'))
    return problem(`\`helm\` in ${path} runs a post-renderer. To run that program here, pass the command with --helm`);
  run.maskSecrets(listInputSecrets(defaults));
  if (Object.keys(defaults).length > 0) run.log.headline(describeTakenInputs(path, defaults));
  if (lacksWatchdogImage && run.inputs.values['command'] === 'run')
    run.log.headline(
      'This run has no watchdog, because only GitHub knows its image. To start one, add --watchdog-image',
    );
  return ok(withInputValues(run, defaults));
};

const explainMissingStep = ({ inputs: { values } }: Invocation, workspace: string): string => {
  const steps = listReleaseSteps(workspace);
  const otherFlags = 'use --image, --helm or --apply';
  if (steps.length === 0) return `--tag needs a release step in .github/workflows. Run \`init\`, or ${otherFlags}`;
  const names = listConfiguredDeployments(workspace, values).join(', ') || 'a Deployment';
  const where = 'namespace' in values ? ` in namespace ${values['namespace']}` : '';
  return `--tag found no step that releases ${names}${where}. The workflows release ${describeStepTargets(steps)}. Name one of those, or ${otherFlags}`;
};

export const withWorkflowRelease = (
  { run, workspace }: CommandContext,
  steps: readonly ReleaseStep[],
  tag: string,
): Result<Invocation, string> => {
  const [step] = steps;
  if (!IMAGE_TAG.test(tag)) return problem('--tag takes an image tag such as 1.4.2, without the repository');
  if (step === undefined) return problem(explainMissingStep(run, workspace));
  if (steps.length > 1) {
    const paths = [...new Set(steps.map(({ path }) => path))].join(', ');
    return problem(`Found ${steps.length} release steps in ${paths}. Name the Deployment, or add -n or --environment`);
  }
  if (continuesRollout(run) && 'image' in step.inputs)
    return problem('An open rollout already has its image, which `status` shows. Remove --tag');
  warnOfSkippedScripts(run, step);
  const stepRun = withStepInputs(run, step, (text) => replaceCommitSha(text, tag));
  if (!stepRun.ok || ['image', 'helm'].some((name) => hasCommitSha(step.inputs[name] ?? ''))) return stepRun;

  const config = loadConfiguration(withInputValues(stepRun.value, { command: 'plan' }));
  // The command reports an invalid configuration itself.
  if (config.kind !== 'release') return stepRun;
  const paths = config.spec.wholeRelease?.applyPaths ?? [];
  const edits = parseImageEdits(step.earlierScripts);
  if (paths.length === 0 || edits.length === 0)
    return problem(
      `Cannot tell where ${step.path} sets the image tag. Use --image, --helm or --apply instead of --tag`,
    );
  const copies = writeManifestsWithTag(workspace, paths, edits, tag);
  if (!copies.ok) return copies;
  const commandLinePaths = [...(run.commandLinePaths ?? []), ...copies.value];
  return ok({ ...withInputValues(stepRun.value, { apply: copies.value.join('\n') }), commandLinePaths });
};

/** Gives `rbac` the workflow's watchdog, so that the new Roles keep its permissions. */
export const withWorkflowWatchdog = (run: Invocation, steps: readonly ReleaseStep[]): Invocation => {
  const account = steps
    .map(({ inputs }) => inputs['watchdog-service-account'])
    .find((name) => name !== undefined && !hasWorkflowExpression(name));
  if (account === undefined) return run;
  const defaults = { 'watchdog-image': PLACEHOLDER_WATCHDOG_IMAGE, 'watchdog-service-account': account };
  return withInputValues(run, { ...defaults, ...run.inputs.values });
};

/** Handles `plan`, `run` and `rbac` without a flag for the version. */
export const withUntaggedWorkflowRelease = (
  { run, options }: CommandContext,
  [step, ...otherSteps]: readonly ReleaseStep[],
): Result<Invocation, string> => {
  if (step === undefined || otherSteps.length > 0 || options['offline'] === true) return ok(run);
  // The namespace is already chosen, and may be that of the context.
  const { namespace: _namespace, ...inputs } = step.inputs;
  if (run.inputs.values['command'] === 'rbac') {
    if (!('helm' in inputs || 'apply' in inputs)) return ok(run);
    // Permissions depend on neither the tag nor the secrets.
    const stepRun = withStepInputs(run, { ...step, inputs }, (text, input) =>
      input === 'helm' || /\{\{\s*secrets\./.test(text) ? replaceWorkflowExpressions(text, 'unused') : text,
    );
    if (!stepRun.ok) run.log.warning(`The Role does not cover the workflow's inputs. ${stepRun.problem}`);
    return stepRun.ok ? stepRun : ok(run);
  }
  // If a step sets the image, the files have an old tag, even though `apply` in the config file makes a valid release.
  const filesLackTag = parseImageEdits(step.earlierScripts).length > 0;
  if (!usesCommitSha(step)) return ok(run);
  if (loadConfiguration(run).kind === 'release') {
    if (filesLackTag)
      run.log.warning(
        `Without --tag, this releases the tag in your files, which may be old. ${step.path} replaces it on each release`,
      );
    return ok(run);
  }
  return problem(
    `${step.path} takes the image tag from the commit. Add --tag TAG. To change only the config, use the tag that is running`,
  );
};
