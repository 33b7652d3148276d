// Defines the CLI subcommands that act on rollouts. Each loads its code when it runs, so that `--help` starts fast.
import { Option } from 'commander';
import { stripLeadingEquals } from './flags.ts';
import type { Subcommand } from './subcommand.ts';

const buildOutputOption = (): Option => {
  const option = new Option('-o, --output <format>', 'The output format.').choices(['text', 'json']);
  const parseChoice = option.parseArg;
  return option.argParser((value) => parseChoice?.(stripLeadingEquals(value), ''));
};

const buildAllNamespacesOption = (): Option =>
  new Option('-A, --all-namespaces', 'Cover every namespace.').implies({ namespace: '*' });

const buildTagOption = (): Option =>
  new Option(
    '--tag <tag>',
    "Release as the repository's workflow does, with this image tag instead of the commit's SHA.",
  );

const TARGET_INPUTS = ['deployment', 'config', 'environment'];
/** A command that takes over a rollout also needs the inputs for the metrics provider. */
const TAKEOVER_INPUTS = [...TARGET_INPUTS, 'prometheus', 'prometheus-headers', 'fail-on-rollback'];
const ANALYSIS_INPUTS = ['weights', 'interval', 'route', 'prometheus', 'metrics'];
const RELEASE_INPUTS = ['image', 'helm', 'apply', ...ANALYSIS_INPUTS];
const TAKEOVER_HELP = 'If no process is running the rollout, this one takes over, with the flags of `run`.';
const EXAMPLE_IMAGE_FLAG = '--image ghcr.io/acme/checkout:1.4.2';

const defineRolloutSubcommand = (definition: Omit<Subcommand, 'run'> & Partial<Subcommand>): Subcommand => ({
  run: async (cli) => (await import('./run.ts')).runRolloutSubcommand(cli),
  ...definition,
  options: [...(definition.options ?? []), buildOutputOption()],
});

export const ROLLOUT_SUBCOMMANDS: readonly Subcommand[] = [
  defineRolloutSubcommand({
    name: 'plan',
    activity: 'Running the pre-flight checks',
    summary: 'Run the pre-flight checks and print the plan, without changing anything',
    inputsInHelp: RELEASE_INPUTS,
    options: [buildTagOption()],
    examples: [
      ['Check a release in a repository that init set up', '--tag 1.4.2'],
      ['Check a release', `checkout -n shop ${EXAMPLE_IMAGE_FLAG}`],
      [
        'Check the RBAC permissions of CI',
        `checkout -n shop ${EXAMPLE_IMAGE_FLAG} --as system:serviceaccount:shop:deployer`,
      ],
    ],
  }),
  defineRolloutSubcommand({
    name: 'run',
    activity: 'Running the pre-flight checks',
    summary: 'Release a new version',
    details: 'Prints the plan and asks first. Ctrl-C returns all traffic to stable.',
    inputsInHelp: RELEASE_INPUTS,
    options: [buildTagOption(), new Option('-y, --yes', 'Start without asking. Required without a terminal.')],
    examples: [
      ['Release from a repository that init set up', '--tag 1.4.2'],
      [
        'Release from any CI',
        `checkout -n shop ${EXAMPLE_IMAGE_FLAG} --weights 10,50 --metrics 'preset: pods' --yes -o json`,
      ],
    ],
    run: async (cli) => (await import('./run.ts')).confirmAndRunRelease(cli),
  }),
  defineRolloutSubcommand({
    name: 'status',
    activity: 'Reading the rollouts',
    summary: 'Show open rollouts',
    inputsInHelp: [...TARGET_INPUTS, 'page', 'cluster-name'],
    options: [new Option('-w, --watch', 'Keep updating until Ctrl-C. Changes nothing.'), buildAllNamespacesOption()],
    examples: [
      ['Follow one rollout', 'checkout -n shop --watch'],
      ['List the rollouts of all namespaces', '-A'],
    ],
    run: async (cli) => (await import('./status.ts')).runStatusSubcommand(cli),
  }),
  defineRolloutSubcommand({
    name: 'history',
    activity: 'Reading the release history',
    summary: 'List the last 20 releases, with their outcomes',
    inputsInHelp: TARGET_INPUTS,
    options: [buildAllNamespacesOption()],
    examples: [
      ['List the releases of one Deployment', 'checkout -n shop'],
      ['Find the latest releases in the cluster', '-A'],
    ],
    run: async (cli) => (await import('./history.ts')).runHistorySubcommand(cli),
  }),
  defineRolloutSubcommand({
    name: 'pause',
    activity: 'Pausing the rollout',
    summary: 'Hold a rollout at its current weight',
    inputsInHelp: TARGET_INPUTS,
    examples: [['Hold the weight', 'checkout -n shop']],
  }),
  defineRolloutSubcommand({
    name: 'resume',
    activity: 'Resuming the rollout',
    summary: 'Continue a paused rollout, or approve its step',
    details: TAKEOVER_HELP,
    inputsInHelp: [...TAKEOVER_INPUTS, 'until'],
    options: [buildTagOption()],
    examples: [['Continue up to 50%', 'checkout -n shop --until 50']],
  }),
  defineRolloutSubcommand({
    name: 'promote',
    activity: 'Promoting the rollout',
    summary: 'Skip the remaining steps and promote',
    details: TAKEOVER_HELP,
    inputsInHelp: TAKEOVER_INPUTS,
    options: [buildTagOption()],
    examples: [['Promote now', 'checkout -n shop']],
  }),
  defineRolloutSubcommand({
    name: 'abort',
    activity: 'Aborting the rollout',
    summary: 'Return all traffic to stable and remove the canary',
    inputsInHelp: TARGET_INPUTS,
    examples: [['Stop a rollout, wherever it was started', 'checkout -n shop']],
  }),
  defineRolloutSubcommand({
    name: 'rollback',
    activity: 'Checking and releasing the previous version',
    summary: 'Release the previous version again',
    details: 'For a release that is already promoted. Use `abort` for an open rollout.',
    inputsInHelp: [...TARGET_INPUTS, 'helm', 'apply', 'skip-analysis', ...ANALYSIS_INPUTS],
    options: [new Option('-y, --yes', 'Has no effect, because `rollback` never asks.')],
    examples: [
      ['Undo the last release, with canary steps and analysis', 'checkout -n shop'],
      ['In an incident, shift all traffic as soon as the pods are ready', 'checkout -n shop --skip-analysis'],
    ],
  }),
  defineRolloutSubcommand({
    name: 'sweep',
    activity: 'Checking and recovering rollouts',
    summary: 'Recover orphaned rollouts',
    inputsInHelp: TAKEOVER_INPUTS,
    options: [buildAllNamespacesOption()],
    examples: [['Recover every rollout whose runner died', '-A']],
  }),
  defineRolloutSubcommand({
    name: 'migrate',
    activity: 'Converting the configuration',
    summary: 'Convert the configuration of Flagger, Argo Rollouts or k8s-deploy',
    inputsInHelp: ['from', 'deployment'],
    examples: [
      ['Convert the manifests of a folder', '--from k8s/'],
      ['Convert live objects, with a cutover script', '--from cluster -n shop'],
    ],
    run: async (cli) => (await import('./migrate.ts')).runMigrateSubcommand(cli),
  }),
];
