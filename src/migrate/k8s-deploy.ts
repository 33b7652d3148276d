import { DEPLOYMENT } from '../kube/objects/objects.ts';
import { APPROVAL, byPodsRow, courseRows, MINUTE } from './course.ts';
import {
  at,
  type Field,
  isGiven,
  itemsOf,
  keyOf,
  numberIn,
  partsOf,
  type Source,
  specOf,
  textAt,
  wholeOf,
} from './read/field.ts';
import { isA } from './read/sources.ts';
import { imageRow, type Release, type World } from './release.ts';
import {
  becomes,
  becomesDuration,
  byHand,
  carried,
  changed,
  expression,
  type Fates,
  fatesIn,
  lost,
  type Row,
  remark,
  unaccounted,
} from './row.ts';

// These inputs are defined in Azure/k8s-deploy 4fa6d56, action.yml.
const INPUT_MAPPINGS: Fates = [
  ['action strategy', carried, 'The steps.'],
  ['token', carried, "`github-token` defaults to the job's token."],
  ['imagepullsecrets', byHand, 'Add them to the manifest as `imagePullSecrets`.'],
  [
    'baseline-and-canary-replicas',
    changed,
    'There is no baseline. The canary is compared with stable, and scaled to match its weight.',
  ],
  ['traffic-split-annotations', byHand, 'Add them to the TrafficSplit in your manifests.'],
  [
    'route-method',
    byHand,
    "The Service's selector is not switched. It needs a route that can split traffic, which the action discovers.",
  ],
  ['version-switch-buffer', byHand, 'Set `interval`, with a unit, for the time before the switch.'],
  ['force server-side', byHand, 'Pass this to the `kubectl apply` step for your other objects.'],
  ['annotate-resources annotate-namespace pull-images', lost, 'The action leaves no run annotations on objects.'],
  [
    'private-cluster resource-group name resource-type',
    byHand,
    'Commands are not tunnelled through Azure. The runner must be able to reach the API server.',
  ],
  ['skip-tls-verify', byHand, 'TLS verification is configured in the kubeconfig.'],
  ['kubectl-version', carried, 'Not needed, because the action does not run kubectl.'],
];

interface DeployStep {
  readonly job: Field;
  readonly step: Field;
}

/**
 * Reads a step's input with `env` expressions substituted, because the generated workflow does not define those
 * variables.
 */
const readDeployStepInput = ({ job, step }: DeployStep, name: string): string =>
  textAt(step, 'with', name).replace(
    /\$\{\{\s*env\.([\w-]+)\s*\}\}/g,
    (match: string, key: string) =>
      [step, job, wholeOf(step.source)].map((scope) => textAt(scope, 'env', key)).find(Boolean) ?? match,
  );

const readMultilineStepInput = (deployStep: DeployStep, name: string): readonly string[] =>
  readDeployStepInput(deployStep, name)
    .split('\n')
    .map((line) => line.trim())
    .filter(Boolean);

const getDeployStepAction = (deployStep: DeployStep): string =>
  /^(?:promote|reject)$/.exec(readDeployStepInput(deployStep, 'action').toLowerCase())?.[0] ?? 'deploy';

const findDeploymentsInManifests = (deployStep: DeployStep, { sources }: World): readonly Source[] => {
  const paths = readMultilineStepInput(deployStep, 'manifests')
    .flatMap((line) => line.split(/[,;]/))
    .map((path) => path.trim().replace(/^(?:\.|\$\{\{\s*github\.workspace\s*\}\})\/|\/$/g, ''));
  return sources.filter(
    (source) =>
      isA(source, DEPLOYMENT) &&
      !source.file?.includes('{') &&
      paths.some((path) => path === '.' || `${source.file}/`.startsWith(`${path}/`)),
  );
};

const buildStepInputRow = (field: Field, name: string, value: string): Row => ({
  ...(/\$\{\{(?!\s*(?:secrets|vars|github)\.)/.test(value)
    ? byHand(field, `\`${name}\` uses a value computed by your workflow. Copy the step that produces it.`)
    : carried(field, `\`${name}\``)),
  inputs: { [name]: value },
});

const getImageRepository = (image: string): string => image.replace(/@.*/, '').replace(/:[^:/]*$/, '');

/** k8s-deploy sets each image on the containers that use the same image repository. */
const convertImagesInput = (deployStep: DeployStep, deployment: Source | null): readonly Row[] => {
  const [field, images] = [at(deployStep.step, 'with', 'images'), readMultilineStepInput(deployStep, 'images')];
  if (images.length === 0) return deployment === null ? [imageRow(field, null, '')] : [];
  const containers = deployment === null ? [] : itemsOf(at(specOf(deployment), 'template', 'spec', 'containers'));
  const containerImages = containers.flatMap((container) => {
    const image = images.find(
      (candidate) => getImageRepository(candidate) === getImageRepository(textAt(container, 'image')),
    );
    const name = textAt(container, 'name').replace(/[^\w-]/g, '');
    return image === undefined ? [] : [containers.length > 1 ? `${name}=${image}` : image];
  });
  if (containerImages.length > 0) return [buildStepInputRow(field, 'image', containerImages.join('\n'))];
  const unmatchedImage = images.find((image) => deployment === null || getImageRepository(image).includes('${{'));
  if (unmatchedImage === undefined)
    return [
      changed(field, 'No container in the Deployment uses these repositories, so the manifest is released unchanged.'),
    ];
  return [
    buildStepInputRow(field, 'image', unmatchedImage),
    byHand(field, 'The sources do not show which container gets which image. Check `image`.'),
  ];
};

const OTHER_OBJECTS_NOTE =
  "Only the Deployment's pod template is released. Apply other objects in an earlier step with `kubectl apply`.";

const convertWorkloadInputs = (deployStep: DeployStep, deployment: Source | null): readonly Row[] => {
  const field = at(deployStep.step, 'with', 'manifests');
  const namespace =
    readDeployStepInput(deployStep, 'namespace') || (deployment?.namespace ?? '').replace(/.*\{.*/s, '');
  const noDeploymentNote =
    'No Deployment was found there. Create the variable `DEPLOYMENT` with its name. To release more than the image, pass its file as `manifest`.';
  return [
    deployment === null
      ? {
          ...byHand(field, `${noDeploymentNote} ${OTHER_OBJECTS_NOTE}`),
          inputs: { deployment: expression('vars.DEPLOYMENT') },
        }
      : {
          ...byHand(field, OTHER_OBJECTS_NOTE, { deployment: deployment.name }),
          inputs: { manifest: deployment.file ?? '' },
        },
    ...(namespace === '' ? [] : [buildStepInputRow(at(deployStep.step, 'with', 'namespace'), 'namespace', namespace)]),
    ...convertImagesInput(deployStep, deployment),
  ];
};

/** Returns the job and all jobs that it depends on through `needs`, directly or indirectly. */
const listJobWithDependencies = (job: Field): readonly Field[] => {
  const names = new Set([keyOf(job)]);
  const getJobField = (name: string): Field => at(wholeOf(job.source), 'jobs', name);
  for (const name of names)
    for (const dependency of [at(getJobField(name), 'needs'), ...itemsOf(at(getJobField(name), 'needs'))])
      names.add(textAt(dependency));
  return [...names].map(getJobField).filter(isGiven);
};

/** Lists the GitHub environments of the jobs between two steps. Each of them may require a reviewer's approval. */
const listEnvironmentsBetweenSteps = (previous: DeployStep, next: DeployStep): readonly Field[] => {
  const earlierJobs = listJobWithDependencies(previous.job).map(keyOf);
  return listJobWithDependencies(next.job)
    .filter((job) => !earlierJobs.includes(keyOf(job)))
    .map((job) => at(job, 'environment'))
    .filter(isGiven);
};

const convertStrategyToSteps = (first: DeployStep, deploySteps: readonly DeployStep[]): readonly Row[] => {
  const strategy = readDeployStepInput(first, 'strategy').toLowerCase();
  const field = at(first.step, 'with', 'strategy');
  if (!['canary', 'blue-green'].includes(strategy)) return courseRows(field, []);
  const forwardSteps = deploySteps.filter((deployStep) => getDeployStepAction(deployStep) !== 'reject');
  const canarySteps = forwardSteps.flatMap((deployStep, index) => {
    if (getDeployStepAction(deployStep) !== 'deploy') return [];
    const next = forwardSteps[index + 1];
    const gates = next === undefined ? [at(deployStep.step, 'uses')] : listEnvironmentsBetweenSteps(deployStep, next);
    const percentage = numberIn(readDeployStepInput(deployStep, 'percentage'));
    const weight = percentage || 5;
    const percentageRows = percentage
      ? fatesIn(deployStep.step, [['with.percentage', carried, 'The weights.']])
      : [
          changed(
            at(deployStep.step, 'with', 'percentage'),
            'The percentage is not a literal number, so the first step uses 5%.',
          ),
        ];
    return [
      {
        weight,
        intervalMs: MINUTE,
        approval: gates.length > 0,
        rows: [...percentageRows, ...gates.map((gate) => changed(gate, `Promotion is manual. ${APPROVAL}`))],
      },
    ];
  });
  const finalSteps = strategy === 'blue-green' ? [{ weight: 100, intervalMs: 10 * MINUTE, approval: false }] : [];
  const steps = canarySteps.filter(({ weight }, index) => weight < 100 && weight !== canarySteps[index + 1]?.weight);
  return [...canarySteps.flatMap(({ rows }) => rows), ...courseRows(field, [...steps, ...finalSteps])];
};

const convertTrafficSplitMethod = (deployStep: DeployStep): readonly Row[] => {
  const field = at(deployStep.step, 'with', 'traffic-split-method');
  if (readDeployStepInput(deployStep, 'strategy').toLowerCase() !== 'canary')
    return fatesIn(at(deployStep.step, 'with'), [
      ['traffic-split-method percentage', carried, 'Not used with this strategy.'],
    ]);
  if (readDeployStepInput(deployStep, 'traffic-split-method').toLowerCase() !== 'smi') return [byPodsRow(field)];
  // The names of the SMI objects are from Azure/k8s-deploy, src/strategyHelpers/canary/smiCanaryHelper.ts.
  return [
    byHand(
      field,
      'k8s-deploy created the TrafficSplit `SERVICE-workflow-rollout` and objects ending in `-stable`. Keep only the `-stable` backend, and set `route`, `service` and `deployment` to these objects.',
    ),
  ];
};

const convertDeploySteps = (
  first: DeployStep,
  deploySteps: readonly DeployStep[],
  deployment: Source | null,
): readonly Row[] => {
  const rows = deploySteps.flatMap((deployStep) => {
    const inputs = at(deployStep.step, 'with');
    if (getDeployStepAction(deployStep) !== 'deploy')
      return [
        changed(
          deployStep.step,
          'Remove this step. The action promotes or rolls back automatically. Add the tests that gated it to `checks`.',
        ),
      ];
    const timeout = at(inputs, 'timeout');
    return [
      ...convertWorkloadInputs(deployStep, deployment),
      ...convertTrafficSplitMethod(deployStep),
      // In k8s-deploy's `timeout`, a number without a unit means minutes.
      ...(numberIn(textAt(timeout)) === null
        ? becomesDuration(timeout, 'ready-timeout')
        : [becomes(timeout, { 'ready-timeout': `${textAt(timeout)}m` })]),
      ...fatesIn(inputs, INPUT_MAPPINGS),
      ...fatesIn(deployStep.step, [
        ['uses name id', carried, 'The new step.'],
        ['if env continue-on-error timeout-minutes', byHand, 'Copy this to the new step.'],
      ]),
    ];
  });
  const workflowNote =
    "This workflow's triggers, environment, build and login steps are not copied. Consider replacing this step in place with the new one. After a login step, it does not need `kubeconfig`.";
  const allRows = [...rows, ...convertStrategyToSteps(first, deploySteps), remark(byHand(first.step, workflowNote))];
  return [...allRows, ...deploySteps.flatMap(({ step }) => unaccounted(step, allRows))];
};

/** A k8s-deploy step belongs to an earlier release if it promotes or rejects that release, or raises its percentage. */
const continuesSameRelease = (deployStep: DeployStep, [first, ...others]: readonly DeployStep[]): boolean => {
  if (first === undefined || readDeployStepInput(deployStep, 'namespace') !== readDeployStepInput(first, 'namespace'))
    return false;
  if (getDeployStepAction(deployStep) !== 'deploy') return true;
  const last = others.at(-1) ?? first;
  const getPercentage = (candidate: DeployStep): number =>
    numberIn(readDeployStepInput(candidate, 'percentage')) ?? Number.NaN;
  return (
    getDeployStepAction(last) === 'deploy' &&
    readDeployStepInput(deployStep, 'manifests') === readDeployStepInput(first, 'manifests') &&
    getPercentage(deployStep) > getPercentage(last)
  );
};

/** Returns one release for each Deployment that the k8s-deploy steps of a workflow or a composite action deploy. */
export const fromWorkflow = (source: Source, context: World): readonly Release[] => {
  const deploySteps = [...partsOf(at(wholeOf(source), 'jobs')), at(wholeOf(source), 'runs')]
    .flatMap((job) => itemsOf(at(job, 'steps')).map((step) => ({ job, step })))
    .filter(({ step }) => /^azure\/k8s-deploy@/i.test(textAt(step, 'uses')));
  const groups: [DeployStep, ...DeployStep[]][] = [];
  for (const deployStep of deploySteps) {
    const matchingGroups = groups.filter((group) => continuesSameRelease(deployStep, group));
    const group =
      matchingGroups.findLast(
        ([first]) => readDeployStepInput(first, 'manifests') === readDeployStepInput(deployStep, 'manifests'),
      ) ?? matchingGroups.at(-1);
    if (group === undefined) groups.push([deployStep]);
    else group.push(deployStep);
  }
  return groups.flatMap((group) => {
    const [first] = group;
    const deployments = findDeploymentsInManifests(first, context);
    return (deployments.length === 0 ? [null] : deployments).map((deployment) => ({
      tool: 'k8s-deploy' as const,
      field: first.step,
      rows: convertDeploySteps(first, group, deployment),
    }));
  });
};
