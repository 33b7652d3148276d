import { findMapEntry, parseYaml, type Tree } from '../text/tree.ts';
import { findClosestName, quoteUserValue } from '../text/words.ts';
import { INPUT_NAMES } from './inputs.ts';

// The context needed to find this action's step in the workflow file.
//
// The GitHub runner passes `with:` keys as `INPUT_*` environment variables (actions/runner 02835c2, ActionRunner.cs).
// Only the workflow file shows whether an undeclared input is a `with:` key or an unrelated variable of the job.

export interface ActionStepContext {
  /** The text of the workflow file, or the empty string if it is not in the workspace. */
  readonly workflowText: string;
  /** The id of the current job, from `GITHUB_JOB`. */
  readonly job: string;
  /** This action's repository as `owner/name`, or the empty string if the workflow uses it by local path. */
  readonly actionRepository: string;
}

const findChildNode = (tree: Tree | null, key: string): Tree | null =>
  tree?.kind === 'map' ? (findMapEntry(tree, key)?.value ?? null) : null;

/**
 * Lists the `with:` keys of the job's steps that use this action. They are spelled like their `INPUT_*` variable names,
 * in lowercase and without the prefix.
 */
export const listStepInputKeys = ({ workflowText, job, actionRepository }: ActionStepContext): readonly string[] => {
  const steps = findChildNode(findChildNode(findChildNode(parseYaml('', workflowText, '').tree, 'jobs'), job), 'steps');
  if (steps?.kind !== 'list') return [];
  const keys: string[] = [];
  for (const step of steps.items) {
    const [uses, withBlock] = [findChildNode(step, 'uses'), findChildNode(step, 'with')];
    const usesThisAction =
      uses?.kind === 'scalar' && uses.text.toLowerCase().startsWith(`${actionRepository.toLowerCase()}@`);
    if (!usesThisAction || withBlock?.kind !== 'map') continue;
    keys.push(...withBlock.entries.map(({ key }) => key.replaceAll(' ', '_').toLowerCase()));
  }
  return keys;
};

/**
 * Input names and keywords of other deploy actions, without `-` or `_`. Ignoring such an input could release a version
 * in another way, or to another cluster, than the step asks for.
 */
const DEPLOY_INPUT_PATTERNS = [
  /^(?:dryrun|autorollback|privatecluster|resourcegroup|canaryanalysis|metricsserver|base64kubeconfig)$/,
  /^(?:image(?:tag|name)|values?files?|(?:container|app|release|deployment|ingress|httproute|virtualservice)name)$/,
  /^(?:kube(?:rnetes)?|k8s|cluster|api)?(?:server(?:url)?|host|ca(?:cert|data)?|cert(?:ificate)?(?:authority)?(?:data)?)$/,
  /^(?:kube(?:rnetes)?|k8s|cluster)(?:url|token|secret)$|^(?:kubeconfig|prometheus)/,
  /insecure|skiptls|tlsverify|verifyssl|threshold|errorrate|successrate|latency|query|percent|weight|traffic/,
  /duration|window|bake|soak|pause|waittime|health|smoke|probe|replicas/,
];

/**
 * Returns true if an unknown input such as `dry-run` must come from the step's `with:`, not from an `INPUT_*` variable
 * of the job. Its name must contain a hyphen, which shell variables cannot, and be about a deployment.
 */
export const isUnknownInputSetInWithBlock = (name: string): boolean =>
  name.includes('-') && DEPLOY_INPUT_PATTERNS.some((pattern) => pattern.test(name.toLowerCase().replace(/[-_]/g, '')));

const suggestFixForUnknownInput = (name: string): string => {
  const closestName = findClosestName(name, INPUT_NAMES);
  return closestName === null ? 'Remove it' : `Did you mean \`${closestName}\`?`;
};

/**
 * Builds the warning for unknown inputs that are ignored, because they may just be unrelated `INPUT_*` environment
 * variables of the job.
 */
export const formatIgnoredInputsWarning = (names: readonly string[]): string =>
  [
    `Ignoring unknown inputs: ${names.map((name) => quoteUserValue(name)).join(', ')}.`,
    'If they come from `INPUT_*` environment variables of the job, no change is needed.',
    ...names.map(
      (name) =>
        `If ${quoteUserValue(name)} is under \`with:\`: ${suggestFixForUnknownInput(name).replace(/(?<!\?)$/, '.')}`,
    ),
  ].join(' ');
