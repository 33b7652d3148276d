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

// The inputs: Azure/k8s-deploy 4fa6d56, action.yml.
const OF_INPUTS: Fates = [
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

interface Use {
  readonly job: Field;
  readonly step: Field;
}

/** With the values of `env` put in: the new workflow does not have them. */
const inputOf = ({ job, step }: Use, name: string): string =>
  textAt(step, 'with', name).replace(
    /\$\{\{\s*env\.([\w-]+)\s*\}\}/g,
    (whole: string, key: string) =>
      [step, job, wholeOf(step.source)].map((scope) => textAt(scope, 'env', key)).find(Boolean) ?? whole,
  );

const linesOf = (use: Use, name: string): readonly string[] =>
  inputOf(use, name)
    .split('\n')
    .map((line) => line.trim())
    .filter(Boolean);

const actionOf = (use: Use): string =>
  /^(?:promote|reject)$/.exec(inputOf(use, 'action').toLowerCase())?.[0] ?? 'deploy';

const deploymentsOf = (use: Use, { sources }: World): readonly Source[] => {
  const paths = linesOf(use, 'manifests')
    .flatMap((line) => line.split(/[,;]/))
    .map((path) => path.trim().replace(/^(?:\.|\$\{\{\s*github\.workspace\s*\}\})\/|\/$/g, ''));
  return sources.filter(
    (one) =>
      isA(one, DEPLOYMENT) &&
      !one.file?.includes('{') &&
      paths.some((path) => path === '.' || `${one.file}/`.startsWith(`${path}/`)),
  );
};

const inputRow = (field: Field, name: string, value: string): Row => ({
  ...(/\$\{\{(?!\s*(?:secrets|vars|github)\.)/.test(value)
    ? byHand(field, `\`${name}\` uses a value computed by your workflow. Copy the step that produces it.`)
    : carried(field, `\`${name}\``)),
  inputs: { [name]: value },
});

const repositoryOf = (image: string): string => image.replace(/@.*/, '').replace(/:[^:/]*$/, '');

/** k8s-deploy puts each image into the containers that have its repository. */
const imageRows = (use: Use, deployment: Source | null): readonly Row[] => {
  const [field, images] = [at(use.step, 'with', 'images'), linesOf(use, 'images')];
  if (images.length === 0) return deployment === null ? [imageRow(field, null, '')] : [];
  const containers = deployment === null ? [] : itemsOf(at(specOf(deployment), 'template', 'spec', 'containers'));
  const own = containers.flatMap((container) => {
    const image = images.find((one) => repositoryOf(one) === repositoryOf(textAt(container, 'image')));
    const name = textAt(container, 'name').replace(/[^\w-]/g, '');
    return image === undefined ? [] : [containers.length > 1 ? `${name}=${image}` : image];
  });
  if (own.length > 0) return [inputRow(field, 'image', own.join('\n'))];
  const unknown = images.find((image) => deployment === null || repositoryOf(image).includes('${{'));
  if (unknown === undefined)
    return [
      changed(field, 'No container in the Deployment uses these repositories, so the manifest is released unchanged.'),
    ];
  return [
    inputRow(field, 'image', unknown),
    byHand(field, 'The sources do not show which container gets which image. Check `image`.'),
  ];
};

const OTHER_OBJECTS =
  "Only the Deployment's pod template is released. Apply other objects in an earlier step with `kubectl apply`.";

const workloadRows = (use: Use, deployment: Source | null): readonly Row[] => {
  const field = at(use.step, 'with', 'manifests');
  const namespace = inputOf(use, 'namespace') || (deployment?.namespace ?? '').replace(/.*\{.*/s, '');
  const unknown =
    'No Deployment was found there. Create the variable `DEPLOYMENT` with its name. To release more than the image, pass its file as `manifest`.';
  return [
    deployment === null
      ? { ...byHand(field, `${unknown} ${OTHER_OBJECTS}`), inputs: { deployment: expression('vars.DEPLOYMENT') } }
      : {
          ...byHand(field, OTHER_OBJECTS, { deployment: deployment.name }),
          inputs: { manifest: deployment.file ?? '' },
        },
    ...(namespace === '' ? [] : [inputRow(at(use.step, 'with', 'namespace'), 'namespace', namespace)]),
    ...imageRows(use, deployment),
  ];
};

/** The jobs that a job waits for, and itself. */
const jobsUpTo = (last: Field): readonly Field[] => {
  const names = new Set([keyOf(last)]);
  const jobOf = (name: string): Field => at(wholeOf(last.source), 'jobs', name);
  for (const name of names)
    for (const one of [at(jobOf(name), 'needs'), ...itemsOf(at(jobOf(name), 'needs'))]) names.add(textAt(one));
  return [...names].map(jobOf).filter(isGiven);
};

/** The environments between two steps: a reviewer may have to approve each. */
const gatesBetween = (one: Use, next: Use): readonly Field[] => {
  const before = jobsUpTo(one.job).map(keyOf);
  return jobsUpTo(next.job)
    .filter((job) => !before.includes(keyOf(job)))
    .map((job) => at(job, 'environment'))
    .filter(isGiven);
};

const stepRows = (first: Use, uses: readonly Use[]): readonly Row[] => {
  const strategy = inputOf(first, 'strategy').toLowerCase();
  const field = at(first.step, 'with', 'strategy');
  if (!['canary', 'blue-green'].includes(strategy)) return courseRows(field, []);
  const forward = uses.filter((use) => actionOf(use) !== 'reject');
  const held = forward.flatMap((use, index) => {
    if (actionOf(use) !== 'deploy') return [];
    const next = forward[index + 1];
    const gates = next === undefined ? [at(use.step, 'uses')] : gatesBetween(use, next);
    const percentage = numberIn(inputOf(use, 'percentage'));
    const weight = percentage || 5;
    const read = percentage
      ? fatesIn(use.step, [['with.percentage', carried, 'The weights.']])
      : [
          changed(
            at(use.step, 'with', 'percentage'),
            'The percentage is not a literal number, so the first step uses 5%.',
          ),
        ];
    return [
      {
        weight,
        intervalMs: MINUTE,
        approval: gates.length > 0,
        rows: [...read, ...gates.map((gate) => changed(gate, `Promotion is manual. ${APPROVAL}`))],
      },
    ];
  });
  const last = strategy === 'blue-green' ? [{ weight: 100, intervalMs: 10 * MINUTE, approval: false }] : [];
  const steps = held.filter(({ weight }, index) => weight < 100 && weight !== held[index + 1]?.weight);
  return [...held.flatMap(({ rows }) => rows), ...courseRows(field, [...steps, ...last])];
};

const splitRows = (use: Use): readonly Row[] => {
  const field = at(use.step, 'with', 'traffic-split-method');
  if (inputOf(use, 'strategy').toLowerCase() !== 'canary')
    return fatesIn(at(use.step, 'with'), [
      ['traffic-split-method percentage', carried, 'Not used with this strategy.'],
    ]);
  if (inputOf(use, 'traffic-split-method').toLowerCase() !== 'smi') return [byPodsRow(field)];
  // src/strategyHelpers/canary/smiCanaryHelper.ts
  return [
    byHand(
      field,
      'k8s-deploy created the TrafficSplit `SERVICE-workflow-rollout` and objects ending in `-stable`. Keep only the `-stable` backend, and set `route`, `service` and `deployment` to these objects.',
    ),
  ];
};

const rowsOf = (first: Use, uses: readonly Use[], deployment: Source | null): readonly Row[] => {
  const rows = uses.flatMap((use) => {
    const inputs = at(use.step, 'with');
    if (actionOf(use) !== 'deploy')
      return [
        changed(
          use.step,
          'Remove this step. The action promotes or rolls back automatically. Add the tests that gated it to `checks`.',
        ),
      ];
    const timeout = at(inputs, 'timeout');
    return [
      ...workloadRows(use, deployment),
      ...splitRows(use),
      // A number alone is minutes here.
      ...(numberIn(textAt(timeout)) === null
        ? becomesDuration(timeout, 'ready-timeout')
        : [becomes(timeout, { 'ready-timeout': `${textAt(timeout)}m` })]),
      ...fatesIn(inputs, OF_INPUTS),
      ...fatesIn(use.step, [
        ['uses name id', carried, 'The new step.'],
        ['if env continue-on-error timeout-minutes', byHand, 'Copy this to the new step.'],
      ]),
    ];
  });
  const around =
    "This workflow's triggers, environment, build and login steps are not copied. Consider replacing this step in place with the new one. After a login step, it does not need `kubeconfig`.";
  const all = [...rows, ...stepRows(first, uses), remark(byHand(first.step, around))];
  return [...all, ...uses.flatMap(({ step }) => unaccounted(step, all))];
};

/** A step goes on with the release before it where it ends it, or raises its share. */
const goesOn = (use: Use, [first, ...others]: readonly Use[]): boolean => {
  if (first === undefined || inputOf(use, 'namespace') !== inputOf(first, 'namespace')) return false;
  if (actionOf(use) !== 'deploy') return true;
  const last = others.at(-1) ?? first;
  const share = (one: Use): number => numberIn(inputOf(one, 'percentage')) ?? Number.NaN;
  return (
    actionOf(last) === 'deploy' && inputOf(use, 'manifests') === inputOf(first, 'manifests') && share(use) > share(last)
  );
};

/** One release for each Deployment that the steps of a workflow, or of a composite action, bring out. */
export const fromWorkflow = (source: Source, world: World): readonly Release[] => {
  const uses = [...partsOf(at(wholeOf(source), 'jobs')), at(wholeOf(source), 'runs')]
    .flatMap((job) => itemsOf(at(job, 'steps')).map((step) => ({ job, step })))
    .filter(({ step }) => /^azure\/k8s-deploy@/i.test(textAt(step, 'uses')));
  const groups: [Use, ...Use[]][] = [];
  for (const use of uses) {
    const open = groups.filter((group) => goesOn(use, group));
    const group = open.findLast(([first]) => inputOf(first, 'manifests') === inputOf(use, 'manifests')) ?? open.at(-1);
    if (group === undefined) groups.push([use]);
    else group.push(use);
  }
  return groups.flatMap((group) => {
    const [first] = group;
    const found = deploymentsOf(first, world);
    return (found.length === 0 ? [null] : found).map((one) => ({
      tool: 'k8s-deploy' as const,
      field: first.step,
      rows: rowsOf(first, group, one),
    }));
  });
};
