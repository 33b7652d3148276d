// Fills in the flags that a command leaves out from the release step of the repository's workflow.
//
// The config file cannot hold `namespace` or `helm`, because a job may run with a pull request's files and the
// repository's credentials. The same holds for a checked-out workflow, so nothing is read from it in CI.

import { randomBytes } from 'node:crypto';
import type { ConnectedCluster } from '../../adapters/cluster/cluster.ts';
import { findProxyForUrl } from '../../adapters/system/http/proxy.ts';
import { DEPLOYMENT } from '../../base/kube/objects.ts';
import { createObjectRef } from '../../base/kube/refs.ts';
import type { EnvironmentVariables } from '../../base/ports/host.ts';
import { asString } from '../../base/util/shape.ts';
import { ok, problem, type Result } from '../../base/util/units.ts';
import { DEFAULT_CONFIG_PATHS } from '../../config/text/path.ts';
import type { Invocation } from '../bootstrap/invocation.ts';
import { withInputValues } from './invocation.ts';
import type { CliContext } from './subcommand.ts';
import {
  describeStepTargets,
  describeTakenInputs,
  hasWorkflowExpression,
  listConfiguredDeployments,
  listReleaseSteps,
  type ReleaseStep,
  replaceWorkflowExpressions,
} from './workflow-steps.ts';

type InputValues = ReleaseStep['inputs'];
type CommandContext = Pick<CliContext, 'run' | 'workspace' | 'options'>;

const COMMANDS_WITHOUT_DEFAULTS = ['init', 'kubeconfig', 'migrate', 'completion'];
/** These inputs can name their own namespace, or install the app for the first time in that of the context. */
const FILE_INPUTS = ['helm', 'apply', 'manifest'];
/** These can change the running version, so they never leave a namespace that the user has chosen in the context. */
const RELEASING_COMMANDS = ['plan', 'run', 'rollback', 'sweep'];
/** Most systems set `CI`. The others are for Jenkins, TeamCity, Azure Pipelines and CodeBuild. */
const CI_VARIABLES = ['CI', 'GITHUB_ACTIONS', 'BUILD_ID', 'BUILD_NUMBER', 'TF_BUILD', 'CODEBUILD_BUILD_ID'];

export const findCiVariable = (environment: EnvironmentVariables): string | undefined =>
  CI_VARIABLES.find((name) => environment[name]);

/** Lists the steps that agree with the flags, and with the config file that the command reads. */
export const listMatchingSteps = (workspace: string, values: InputValues): readonly ReleaseStep[] => {
  const names = listConfiguredDeployments(workspace, values);
  const candidates = listReleaseSteps(workspace).filter(({ inputs }) => {
    const differs = (name: string): boolean => {
      const stepValue = inputs[name];
      return (
        name in values && stepValue !== undefined && !hasWorkflowExpression(stepValue) && stepValue !== values[name]
      );
    };
    return !['namespace', 'config', 'environment'].some(differs);
  });
  // A step without `config` uses the default file, so a step that names the flag's file is the better match.
  const withSameConfig = candidates.filter(({ inputs }) => 'config' in values && inputs['config'] === values['config']);
  return (withSameConfig.length > 0 ? withSameConfig : candidates).filter(
    ({ deployments }) => deployments.length === 0 || names.every((name) => deployments.includes(name)),
  );
};

/** Lists the steps that release none of the command's Deployments. */
const listStepsOfOtherApps = (workspace: string, values: InputValues): readonly ReleaseStep[] => {
  const names = listConfiguredDeployments(workspace, values);
  if (names.length === 0 || 'config' in values) return [];
  return listReleaseSteps(workspace).filter(
    ({ deployments }) => deployments.length > 0 && !deployments.some((name) => names.includes(name)),
  );
};

const warnOfUnknownDeployment = ({ run, workspace }: CommandContext): void => {
  const { values } = run.inputs;
  const others = listStepsOfOtherApps(workspace, values);
  if (others.length > 0 && 'deployment' in values && !('namespace' in values))
    run.log.warning(`No workflow here releases ${values['deployment']}. They release ${describeStepTargets(others)}`);
};

const findSharedInput = (steps: readonly ReleaseStep[], name: string): string | undefined => {
  const [value, ...others] = new Set(steps.map(({ inputs }) => inputs[name]));
  return others.length > 0 || hasWorkflowExpression(value ?? '') ? undefined : value;
};

/** Returns null for an invalid kubeconfig, which the command reports itself. */
const connectQuietly = ({ connectToCluster, inputs, env }: Invocation): ConnectedCluster | null => {
  const connection = connectToCluster?.({
    kubeconfig: inputs.values['kubeconfig'] ?? null,
    contextName: inputs.values['context'] ?? null,
    env,
    userAgent: `canary-rollout/${randomBytes(4).toString('hex')}`,
    findProxy: (url) => findProxyForUrl(url, env),
  });
  return connection?.ok ? connection.value : null;
};

/**
 * The context's namespace wins if it has the Deployment too. A command that was meant for a staging copy must not go to
 * production.
 */
const findNamespaceDefault = async (
  { run, workspace, options }: CommandContext,
  steps: readonly ReleaseStep[],
): Promise<string | undefined> => {
  const namespace = findSharedInput(steps, 'namespace');
  if (namespace === undefined) {
    if (steps.some(({ inputs }) => 'namespace' in inputs))
      run.log.warning(
        `The workflows release ${describeStepTargets(steps)}, so the context's namespace is used. Add -n to choose`,
      );
    return undefined;
  }
  if (options['offline'] === true) return namespace;
  const cluster = connectQuietly(run);
  if (cluster === null || cluster.defaultNamespace === namespace) return undefined;
  if (cluster.defaultNamespace !== 'default' && RELEASING_COMMANDS.includes(run.inputs.values['command'] ?? '')) {
    run.log.warning(
      `Using the context's namespace ${cluster.defaultNamespace}. For the workflow's, add -n ${namespace}`,
    );
    return undefined;
  }
  const [name = steps[0]?.deployments[0]] = listConfiguredDeployments(workspace, run.inputs.values);
  // Only a Deployment can be looked up here. A name such as `ksvc/web` is another kind.
  if (name === undefined || !/^[a-z0-9][a-z0-9.-]*$/.test(name)) return undefined;
  const read = (where: string) => cluster.read(createObjectRef(DEPLOYMENT, where, name), run.cancelSignal);
  const [inContext, inWorkflow] = await Promise.all([read(cluster.defaultNamespace), read(namespace)]);
  if (inContext.kind === 'missing' || inContext.kind === 'forbidden')
    return inWorkflow.kind === 'missing' ? undefined : namespace;
  if (inContext.kind === 'ok')
    run.log.warning(
      `Using the context's namespace ${cluster.defaultNamespace}, which also has a Deployment ${name}. For the workflow's, add -n ${namespace}`,
    );
  return undefined;
};

/** A laptop and a runner can have different names for one cluster, so a difference is only a warning. */
const warnIfContextDiffers = (run: Invocation, steps: readonly ReleaseStep[]): void => {
  const cluster = connectQuietly(run);
  if (cluster === null) return;
  const [context, namespace] = [findSharedInput(steps, 'context'), findSharedInput(steps, 'namespace')];
  if (context !== undefined && context !== cluster.contextName)
    run.log.warning(
      `The workflow's settings are for the context ${context}, but this command uses ${cluster.contextName}`,
    );
  const isNamespaceFromWorkflow = namespace !== undefined && !('namespace' in run.inputs.values);
  if (isNamespaceFromWorkflow && !['default', namespace].includes(cluster.defaultNamespace))
    run.log.warning(`Using the workflow's namespace ${namespace}, and not the context's ${cluster.defaultNamespace}`);
};

/** Only a release that Helm made is rolled back through Helm. After `run --image`, that would skip a version. */
const wasReleasedByHelm = async (run: Invocation, namespace: string | undefined, name: string): Promise<boolean> => {
  const cluster = connectQuietly(run);
  const ref = createObjectRef(DEPLOYMENT, namespace ?? cluster?.defaultNamespace ?? '', name);
  const stable = await cluster?.read(ref, run.cancelSignal);
  const { readReleaseRecord } = await import('../../releases/whole-release/record.ts');
  return stable?.kind === 'ok' && readReleaseRecord(stable.value)?.via === 'helm';
};

/** True if a step for another app or another namespace releases with the default config file. */
const isDefaultConfigForOtherStep = ({ workspace }: CommandContext, matching: readonly ReleaseStep[]): boolean => {
  const matchingTargets = matching.map((step) => describeStepTargets([step]));
  return listReleaseSteps(workspace).some(
    (step) => !('config' in step.inputs) && !matchingTargets.includes(describeStepTargets([step])),
  );
};

const withTargetDefaults = async (cli: CommandContext, steps: readonly ReleaseStep[]): Promise<Invocation> => {
  const { run, workspace } = cli;
  const { values } = run.inputs;
  const defaults: Record<string, string> = {};
  const namespace = 'namespace' in values ? undefined : await findNamespaceDefault(cli, steps);
  if (namespace !== undefined) defaults['namespace'] = namespace;

  // Without a Deployment, these commands cover the namespace.
  const needsDeployment = !['status', 'history', 'sweep'].includes(values['command'] ?? '');
  const [configuredName] = listConfiguredDeployments(workspace, values);
  if (needsDeployment) {
    // A command that names its target keeps its own settings, unless the default config file belongs to another step.
    const takesSettings =
      namespace !== undefined || configuredName === undefined || isDefaultConfigForOtherStep(cli, steps);
    for (const name of ['deployment', 'config', 'environment']) {
      const value = findSharedInput(steps, name);
      if (value === undefined || name in values || DEFAULT_CONFIG_PATHS.some((path) => path === value)) continue;
      if (takesSettings) defaults[name] = value;
      else if (name !== 'deployment')
        run.log.warning(`The workflow's ${name} is not used. To use it, add --${name} ${value}`);
    }
  }

  const [step, ...otherSteps] = steps;
  const helm = step?.inputs['helm'];
  const name = configuredName ?? step?.deployments[0];
  if (values['command'] === 'rollback' && helm !== undefined && name !== undefined && otherSteps.length === 0) {
    // `helm rollback` gets neither the chart nor its values, so their expressions do not matter.
    if (await wasReleasedByHelm(run, namespace ?? values['namespace'], name))
      defaults['helm'] = replaceWorkflowExpressions(helm, 'unused');
  }

  if (step !== undefined && Object.keys(defaults).length > 0)
    run.log.headline(describeTakenInputs(step.path, defaults));
  return { ...run, inputs: { ...run.inputs, values: { ...defaults, ...values } } };
};

/** Returns the invocation with the workflow's defaults, or an error message. Flags always win. */
export const withRepositoryDefaults = async (cli: CommandContext): Promise<Result<Invocation, string>> => {
  const { workspace, options } = cli;
  let { run } = cli;
  const { values } = run.inputs;
  const command = values['command'] ?? '';
  const tag = asString(options['tag']);
  const ciVariable = findCiVariable(run.env);
  const versionInput = [...FILE_INPUTS, 'image'].find((name) => name in values);

  if (tag !== null) {
    if (ciVariable !== undefined)
      return problem(
        `--tag reads the workflow, which is not trusted in CI ($${ciVariable} is set). Use -n with --image, --helm or --apply`,
      );
    if (versionInput !== undefined)
      return problem(`--tag cannot be combined with --${versionInput}. Remove one of them`);
    const { withWorkflowRelease } = await import('./workflow-release.ts');
    const steps = listMatchingSteps(workspace, values);
    if (options['offline'] !== true) warnIfContextDiffers(run, steps);
    return withWorkflowRelease(cli, steps, tag);
  }

  if (ciVariable !== undefined || COMMANDS_WITHOUT_DEFAULTS.includes(command)) return ok(run);
  const steps = listMatchingSteps(workspace, values);
  if (command === 'rbac') run = (await import('./workflow-release.ts')).withWorkflowWatchdog(run, steps);
  if (FILE_INPUTS.includes(versionInput ?? '') || values['namespace'] === '*') return ok(run);
  if (steps.length === 0) {
    warnOfUnknownDeployment(cli);
    return ok(run);
  }
  const targetRun = await withTargetDefaults({ ...cli, run }, steps);
  if (versionInput !== undefined || !['plan', 'run', 'rbac'].includes(command)) return ok(targetRun);
  const { withUntaggedWorkflowRelease } = await import('./workflow-release.ts');
  return withUntaggedWorkflowRelease({ ...cli, run: targetRun }, steps);
};

/** Returns a `status` invocation for each app of the repository that a command without a target would miss. */
export const listOtherApps = async (cli: CommandContext): Promise<readonly Invocation[]> => {
  const { run, workspace } = cli;
  const { values } = run.inputs;
  const hasTarget =
    ['deployment', 'page', ...FILE_INPUTS].some((name) => name in values) || values['namespace'] === '*';
  const isCovered = ['status', 'history', 'abort', 'pause', 'sweep'].includes(values['command'] ?? '');
  if (hasTarget || !isCovered || findCiVariable(run.env) !== undefined) return [];
  const apps: Invocation[] = [];
  for (const deployment of new Set(
    listStepsOfOtherApps(workspace, values).map(({ deployments }) => deployments.join()),
  )) {
    const app = withInputValues(run, { command: 'status', deployment });
    const steps = listMatchingSteps(workspace, app.inputs.values);
    if (steps.length > 0) apps.push(await withTargetDefaults({ ...cli, run: app }, steps));
  }
  return apps;
};
