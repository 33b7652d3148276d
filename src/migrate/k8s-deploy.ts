import { stripImageTagAndDigest } from '../base/kube/image-name.ts';
import { DEPLOYMENT } from '../base/kube/objects.ts';
import { getRootField, getSpecField, parseFiniteNumber, type SourceField, type SourceObject } from './read/field.ts';
import { isSourceOfKind } from './read/sources.ts';
import { buildImageInputRow, type MigrationContext, type SourceRelease } from './release.ts';
import {
  applyFieldMappings,
  buildUnrecognisedFieldRows,
  type FieldMappings,
  mapDurationToConfig,
  Row,
  toActionsExpression,
} from './row.ts';
import {
  APPROVAL_STEP_NOTE,
  buildReplicaSplitRow,
  type ConvertedStep,
  convertStepsToConfigRows,
  ONE_MINUTE_MS,
} from './steps.ts';

// The inputs of Azure/k8s-deploy, each with its note for the migration report. Source: Azure/k8s-deploy 4fa6d56,
// action.yml.
const INPUT_MAPPINGS: FieldMappings = [
  ['action strategy', Row.converted, 'The steps.'],
  ['token', Row.converted, "`github-token` defaults to the job's token."],
  ['imagepullsecrets', Row.manual, 'Add them to the manifest as `imagePullSecrets`.'],
  [
    'baseline-and-canary-replicas',
    Row.changed,
    'There is no baseline. The canary is compared with stable, and scaled to match its weight.',
  ],
  ['traffic-split-annotations', Row.manual, 'Add them to the TrafficSplit in your manifests.'],
  [
    'route-method',
    Row.manual,
    "The Service's selector is not switched. It needs a route that can split traffic, which the action discovers.",
  ],
  ['version-switch-buffer', Row.manual, 'Set `interval`, with a unit, for the time before the switch.'],
  ['force server-side', Row.manual, 'Pass this to the `kubectl apply` step for your other objects.'],
  [
    'annotate-resources annotate-namespace pull-images',
    Row.unsupported,
    'The action leaves no run annotations on objects.',
  ],
  [
    'private-cluster resource-group name resource-type',
    Row.manual,
    'Commands are not tunnelled through Azure. The runner must be able to reach the API server.',
  ],
  ['skip-tls-verify', Row.manual, 'TLS verification is configured in the kubeconfig.'],
  ['kubectl-version', Row.converted, 'Not needed, because the action does not run kubectl.'],
];

interface DeployStep {
  readonly job: SourceField;
  readonly step: SourceField;
}

/**
 * Reads a step's input with `env` expressions substituted, because the generated workflow does not define those
 * variables.
 */
const readDeployStepInput = ({ job, step }: DeployStep, name: string): string =>
  step
    .text('with', name)
    .replace(
      /\$\{\{\s*env\.([\w-]+)\s*\}\}/g,
      (match: string, key: string) =>
        [step, job, getRootField(step.source)].map((scope) => scope.text('env', key)).find(Boolean) ?? match,
    );

const readMultilineStepInput = (deployStep: DeployStep, name: string): readonly string[] =>
  readDeployStepInput(deployStep, name)
    .split('\n')
    .map((line) => line.trim())
    .filter(Boolean);

const getDeployStepAction = (deployStep: DeployStep): string =>
  /^(?:promote|reject)$/.exec(readDeployStepInput(deployStep, 'action').toLowerCase())?.[0] ?? 'deploy';

const listManifestPaths = (deployStep: DeployStep): readonly string[] =>
  readMultilineStepInput(deployStep, 'manifests')
    .flatMap((line) => line.split(/[,;]/))
    .map((path) => path.trim().replace(/^(?:\.|\$\{\{\s*github\.workspace\s*\}\})\/|\/$/g, ''));

const findDeploymentsInManifests = (deployStep: DeployStep, { sources }: MigrationContext): readonly SourceObject[] => {
  const paths = listManifestPaths(deployStep);
  return sources.filter(
    (source) =>
      isSourceOfKind(source, DEPLOYMENT) &&
      !source.file?.includes('{') &&
      paths.some((path) => path === '.' || `${source.file}/`.startsWith(`${path}/`)),
  );
};

const buildStepInputRow = (field: SourceField, name: string, value: string): Row => {
  const addedInputs = { [name]: value };
  const isComputedByWorkflow = /\$\{\{(?!\s*(?:secrets|vars|github)\.)/.test(value);
  if (!isComputedByWorkflow) return { ...Row.converted(field, `\`${name}\``), addedInputs };
  const text = `\`${name}\` uses a value computed by your workflow. Copy the step that produces it.`;
  return { ...Row.manual(field, text), addedInputs };
};

/** k8s-deploy sets each image on the containers that use the same image repository. */
const convertImagesInput = (deployStep: DeployStep, deployment: SourceObject | null): readonly Row[] => {
  const field = deployStep.step.get('with', 'images');
  const images = readMultilineStepInput(deployStep, 'images');
  if (images.length === 0) return deployment === null ? [buildImageInputRow(field, null, '')] : [];
  const containers = deployment === null ? [] : getSpecField(deployment).items('template', 'spec', 'containers');
  const containerImages: string[] = [];
  for (const container of containers) {
    const repository = stripImageTagAndDigest(container.text('image'));
    const image = images.find((candidate) => stripImageTagAndDigest(candidate) === repository);
    if (image === undefined) continue;
    const name = container.text('name').replace(/[^\w-]/g, '');
    containerImages.push(containers.length > 1 ? `${name}=${image}` : image);
  }
  if (containerImages.length > 0) return [buildStepInputRow(field, 'image', containerImages.join('\n'))];
  const unmatchedImage = images.find((image) => deployment === null || stripImageTagAndDigest(image).includes('${{'));
  if (unmatchedImage === undefined)
    return [
      Row.changed(
        field,
        'No container in the Deployment uses these repositories, so the manifest is released unchanged.',
      ),
    ];
  return [
    buildStepInputRow(field, 'image', unmatchedImage),
    Row.manual(field, 'The sources do not show which container gets which image. Check `image`.'),
  ];
};

const OTHER_OBJECTS_NOTE =
  "Only the Deployment's pod template is released. Apply other objects in an earlier step with `kubectl apply`.";

const convertWorkloadInputs = (deployStep: DeployStep, deployment: SourceObject | null): readonly Row[] => {
  const field = deployStep.step.get('with', 'manifests');
  const rows: Row[] = [];
  if (deployment === null) {
    const noDeploymentNote =
      'No Deployment was found there. Create the variable `DEPLOYMENT` with its name. To release more than the image, pass its file as `manifest`.';
    rows.push({
      ...Row.manual(field, `${noDeploymentNote} ${OTHER_OBJECTS_NOTE}`),
      addedInputs: { deployment: toActionsExpression('vars.DEPLOYMENT') },
    });
  } else {
    rows.push({
      ...Row.manual(field, OTHER_OBJECTS_NOTE, { deployment: deployment.name }),
      addedInputs: { manifest: deployment.file ?? '' },
    });
  }
  const namespace =
    readDeployStepInput(deployStep, 'namespace') || (deployment?.namespace ?? '').replace(/.*\{.*/s, '');
  if (namespace !== '') {
    rows.push(buildStepInputRow(deployStep.step.get('with', 'namespace'), 'namespace', namespace));
  }
  rows.push(...convertImagesInput(deployStep, deployment));
  return rows;
};

/** Returns the job and all jobs that it depends on through `needs`, directly or indirectly. */
const listJobWithDependencies = (job: SourceField): readonly SourceField[] => {
  const names = new Set([job.key]);
  const getJobField = (name: string): SourceField => getRootField(job.source).get('jobs', name);
  for (const name of names) {
    // `needs` is either one job's name or a list of names.
    const needs = getJobField(name).get('needs');
    for (const dependency of [needs, ...needs.items()]) names.add(dependency.text());
  }
  return [...names].map(getJobField).filter((field) => field.isSet());
};

/** Lists the GitHub environments of the jobs between two steps. Each of them may require a reviewer's approval. */
const listGitHubEnvironmentsBetweenSteps = (previous: DeployStep, next: DeployStep): readonly SourceField[] => {
  const earlierJobs = listJobWithDependencies(previous.job).map((field) => field.key);
  return listJobWithDependencies(next.job)
    .filter((job) => !earlierJobs.includes(job.key))
    .map((job) => job.get('environment'))
    .filter((field) => field.isSet());
};

const convertStrategyToSteps = (first: DeployStep, deploySteps: readonly DeployStep[]): readonly Row[] => {
  const strategy = readDeployStepInput(first, 'strategy').toLowerCase();
  const field = first.step.get('with', 'strategy');
  if (!['canary', 'blue-green'].includes(strategy)) return convertStepsToConfigRows(field, []);
  const forwardSteps = deploySteps.filter((deployStep) => getDeployStepAction(deployStep) !== 'reject');
  const canarySteps: ConvertedStep[] = [];
  const rows: Row[] = [];
  for (const [index, deployStep] of forwardSteps.entries()) {
    if (getDeployStepAction(deployStep) !== 'deploy') continue;
    const percentage = parseFiniteNumber(readDeployStepInput(deployStep, 'percentage'));
    if (percentage) {
      rows.push(...applyFieldMappings(deployStep.step, [['with.percentage', Row.converted, 'The weights.']]));
    } else {
      rows.push(
        Row.changed(
          deployStep.step.get('with', 'percentage'),
          'The percentage is not a literal number, so the first step uses 5%.',
        ),
      );
    }
    const next = forwardSteps[index + 1];
    const gates =
      next === undefined ? [deployStep.step.get('uses')] : listGitHubEnvironmentsBetweenSteps(deployStep, next);
    rows.push(...gates.map((gate) => Row.changed(gate, `Promotion is manual. ${APPROVAL_STEP_NOTE}`)));
    canarySteps.push({ weight: percentage || 5, intervalMs: ONE_MINUTE_MS, needsApproval: gates.length > 0 });
  }

  const steps = canarySteps.filter(({ weight }, index) => weight < 100 && weight !== canarySteps[index + 1]?.weight);
  if (strategy === 'blue-green') steps.push({ weight: 100, intervalMs: 10 * ONE_MINUTE_MS, needsApproval: false });
  return [...rows, ...convertStepsToConfigRows(field, steps)];
};

const convertTrafficSplitMethod = (deployStep: DeployStep): readonly Row[] => {
  const field = deployStep.step.get('with', 'traffic-split-method');
  if (readDeployStepInput(deployStep, 'strategy').toLowerCase() !== 'canary')
    return applyFieldMappings(deployStep.step.get('with'), [
      ['traffic-split-method percentage', Row.converted, 'Not used with this strategy.'],
    ]);
  if (readDeployStepInput(deployStep, 'traffic-split-method').toLowerCase() !== 'smi')
    return [buildReplicaSplitRow(field)];
  // The names of the SMI objects are from Azure/k8s-deploy, src/strategyHelpers/canary/smiCanaryHelper.ts.
  return [
    Row.manual(
      field,
      'k8s-deploy created the TrafficSplit `SERVICE-workflow-rollout` and objects ending in `-stable`. Keep only the `-stable` backend, and set `route`, `service` and `deployment` to these objects.',
    ),
  ];
};

/** In k8s-deploy's `timeout`, a number without a unit means minutes. */
const convertTimeoutInput = (timeout: SourceField): readonly Row[] => {
  const text = timeout.text();
  if (parseFiniteNumber(text) === null) return mapDurationToConfig(timeout, 'ready-timeout');
  return [Row.config(timeout, { 'ready-timeout': `${text}m` })];
};

/** A `promote` step deploys its own manifests, which need not be the canary's. */
const promotesOtherFiles = (deployStep: DeployStep, first: DeployStep): boolean =>
  getDeployStepAction(deployStep) === 'promote' &&
  listManifestPaths(deployStep).some((path) => !listManifestPaths(first).includes(path));

const convertDeployStep = (
  deployStep: DeployStep,
  first: DeployStep,
  deployment: SourceObject | null,
): readonly Row[] => {
  if (promotesOtherFiles(deployStep, first))
    return [
      Row.manual(
        deployStep.step,
        "This step deploys other files than the canary step. The new step releases this step's Deployment if it is in the sources, and makes the canary from it. Check `deployment`, `manifest` and `image`, and then remove this step.",
      ),
    ];
  if (getDeployStepAction(deployStep) !== 'deploy')
    return [
      Row.changed(
        deployStep.step,
        'Remove this step. The action promotes or rolls back automatically. Add the tests that gated it to `checks`.',
      ),
    ];
  const inputs = deployStep.step.get('with');
  return [
    ...convertWorkloadInputs(deployStep, deployment),
    ...convertTrafficSplitMethod(deployStep),
    ...convertTimeoutInput(inputs.get('timeout')),
    ...applyFieldMappings(inputs, INPUT_MAPPINGS),
    ...applyFieldMappings(deployStep.step, [
      ['uses name id', Row.converted, 'The new step.'],
      ['if env continue-on-error timeout-minutes', Row.manual, 'Copy this to the new step.'],
    ]),
  ];
};

const convertDeployStepsOfRelease = (
  first: DeployStep,
  deploySteps: readonly DeployStep[],
  deployment: SourceObject | null,
): readonly Row[] => {
  const workflowNote =
    "This workflow's triggers, environment, build and login steps are not copied. Consider replacing this step in place with the new one. After a login step, it does not need `kubeconfig`.";
  const rows = [
    ...deploySteps.flatMap((deployStep) => convertDeployStep(deployStep, first, deployment)),
    ...convertStrategyToSteps(first, deploySteps),
    Row.remark(Row.manual(first.step, workflowNote)),
  ];
  return [...rows, ...deploySteps.flatMap(({ step }) => buildUnrecognisedFieldRows(step, rows))];
};

/** A k8s-deploy step belongs to an earlier release if it promotes or rejects that release, or raises its percentage. */
const isDeployStepOfSameRelease = (deployStep: DeployStep, [first, ...others]: readonly DeployStep[]): boolean => {
  if (first === undefined || readDeployStepInput(deployStep, 'namespace') !== readDeployStepInput(first, 'namespace'))
    return false;
  if (getDeployStepAction(deployStep) !== 'deploy') return true;
  const last = others.at(-1) ?? first;
  const getPercentage = (candidate: DeployStep): number =>
    parseFiniteNumber(readDeployStepInput(candidate, 'percentage')) ?? Number.NaN;
  return (
    getDeployStepAction(last) === 'deploy' &&
    readDeployStepInput(deployStep, 'manifests') === readDeployStepInput(first, 'manifests') &&
    getPercentage(deployStep) > getPercentage(last)
  );
};

/** Returns one release for each Deployment that the k8s-deploy steps of a workflow or a composite action deploy. */
export const convertK8sDeployWorkflow = (source: SourceObject, context: MigrationContext): readonly SourceRelease[] => {
  const deploySteps = [...getRootField(source).children('jobs'), getRootField(source).get('runs')]
    .flatMap((job) => job.items('steps').map((step) => ({ job, step })))
    .filter(({ step }) => /^azure\/k8s-deploy@/i.test(step.text('uses')));
  const groups: [DeployStep, ...DeployStep[]][] = [];
  for (const deployStep of deploySteps) {
    const matchingGroups = groups.filter((group) => isDeployStepOfSameRelease(deployStep, group));
    const group =
      matchingGroups.findLast(
        ([first]) => readDeployStepInput(first, 'manifests') === readDeployStepInput(deployStep, 'manifests'),
      ) ?? matchingGroups.at(-1);
    if (group === undefined) groups.push([deployStep]);
    else group.push(deployStep);
  }
  return groups.flatMap((group) => {
    const [first] = group;
    const promotion = group.findLast((deployStep) => promotesOtherFiles(deployStep, first)) ?? first;
    const promoted = findDeploymentsInManifests(promotion, context);
    const deployments = promoted.length > 0 ? promoted : findDeploymentsInManifests(first, context);
    return (deployments.length === 0 ? [null] : deployments).map((deployment) => ({
      tool: 'k8s-deploy' as const,
      field: first.step,
      rows: convertDeployStepsOfRelease(first, group, deployment),
    }));
  });
};
