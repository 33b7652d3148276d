// Finds the steps in the repository's workflows that release with this action.
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import { asArray, asRecord, asString, type UnknownRecord } from '../../base/util/shape.ts';
import { DEFAULT_CONFIG_PATHS } from '../../config/text/path.ts';
import { readWorkspaceFile } from '../bootstrap/files/workspace-file.ts';

export interface ReleaseStep {
  /** The workflow's path in the workspace. */
  readonly path: string;
  readonly inputs: Readonly<Record<string, string>>;
  /** The Deployments that the step or its config file names. */
  readonly deployments: readonly string[];
  /** The scripts of the job's earlier steps, which may set the image in the manifests. */
  readonly earlierScripts: readonly string[];
}

const WORKFLOWS_FOLDER = '.github/workflows';
const COMMIT_SHA = /\$\{\{\s*github\.sha\s*\}\}|\$GITHUB_SHA\b|\$\{GITHUB_SHA\}/g;

export const hasCommitSha = (text: string): boolean => text.search(COMMIT_SHA) >= 0;
export const replaceCommitSha = (text: string, tag: string): string => text.replace(COMMIT_SHA, () => tag);
export const hasWorkflowExpression = (text: string): boolean => text.includes('${{');
export const replaceWorkflowExpressions = (text: string, word: string): string =>
  replaceCommitSha(text, word).replace(/\$\{\{.*?\}\}/gs, () => word);

/** A file that is missing, unreadable or not one YAML map counts as empty. The `failsafe` schema reads only strings. */
export const readYamlMap = (workspace: string, path: string, schema: 'failsafe' | 'yaml-1.1'): UnknownRecord => {
  try {
    const file = readWorkspaceFile(workspace, path);
    return file.kind === 'read' ? asRecord(parse(file.text, { schema, logLevel: 'error' })) : {};
  } catch {
    return {};
  }
};

/** Lists the Deployments that the inputs name, or else those of their config file. */
export const listConfiguredDeployments = (workspace: string, inputs: ReleaseStep['inputs']): readonly string[] => {
  let names: unknown = inputs['deployment'];
  for (const path of inputs['config'] === undefined ? DEFAULT_CONFIG_PATHS : [inputs['config']])
    names ??= readYamlMap(workspace, path, 'failsafe')['deployment'];
  if (typeof names !== 'string' || hasWorkflowExpression(names)) return [];
  return (names.match(/[^\s,]+/g) ?? []).map((name) => name.replace(/^deploy(ments?)?(\.apps)?\//i, ''));
};

const listWorkflowPaths = (workspace: string): readonly string[] => {
  try {
    const names = readdirSync(join(workspace, WORKFLOWS_FOLDER)).filter((name) => /\.ya?ml$/.test(name));
    return names.sort().map((name) => `${WORKFLOWS_FOLDER}/${name}`);
  } catch {
    return [];
  }
};

const readStepInputs = (step: UnknownRecord): ReleaseStep['inputs'] => {
  const entries = Object.entries(asRecord(step['with'])).map(([name, value]) => [name, asString(value)?.trim()]);
  return Object.fromEntries(entries.filter(([, value]) => value));
};

/** Lists the steps with `command: run`, or those with `command: plan` if the repository does not release yet. */
export const listReleaseSteps = (workspace: string): readonly ReleaseStep[] => {
  const found: ReleaseStep[] = [];
  for (const path of listWorkflowPaths(workspace)) {
    const workflow = readYamlMap(workspace, path, 'failsafe');
    // `init --action` can give the action any name, so its workflow is also recognised by its concurrency group.
    const isFromInit = path === `${WORKFLOWS_FOLDER}/${asString(asRecord(workflow['concurrency'])['group'])}.yml`;
    for (const job of Object.values(asRecord(workflow['jobs']))) {
      const steps = asArray(asRecord(job)['steps']).map(asRecord);
      for (const [index, step] of steps.entries()) {
        const isAction = /\/canary-rollout(?:@|\/?$)/i.test(asString(step['uses']) ?? '');
        const inputs = readStepInputs(step);
        if (!isAction && !(isFromInit && 'namespace' in inputs)) continue;
        const deployments = listConfiguredDeployments(workspace, inputs);
        if (!isAction && !asString(workflow['name'])?.startsWith(`release ${deployments[0]}`)) continue;
        const earlierScripts = steps.slice(0, index).flatMap(({ run }) => asString(run) ?? []);
        found.push({ path, inputs, deployments, earlierScripts });
      }
    }
  }
  const releases = found.filter(({ inputs }) => (inputs['command'] ?? 'run') === 'run');
  return releases.length > 0 ? releases : found.filter(({ inputs }) => inputs['command'] === 'plan');
};

/** Only these values are printed, because others can be long or hold a secret. */
const TARGET_INPUTS = ['namespace', 'deployment', 'config', 'environment'];

export const describeTakenInputs = (path: string, inputs: ReleaseStep['inputs']): string => {
  const taken = Object.entries(inputs).map(([name, value]) =>
    TARGET_INPUTS.includes(name) ? `${name} ${value}` : `the ${name} input`,
  );
  return `From ${path}: ${taken.join(', ')}`;
};

/** Returns a text such as `web, api in shop; cart in carts`. */
export const describeStepTargets = (steps: readonly ReleaseStep[]): string => {
  const targets = steps.map(({ deployments, inputs: { namespace }, path }) => {
    const names = deployments.join(', ') || `the Deployment of ${path}`;
    return namespace === undefined ? names : `${names} in ${namespace}`;
  });
  return [...new Set(targets)].join('; ');
};
