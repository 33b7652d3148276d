// The subcommands that are values of the action's `command` input.
import { Option } from 'commander';
import { withoutEquals } from './flags.ts';
import { migrate } from './migrate.ts';
import { confirmAndRun, runCommand } from './run.ts';
import { status } from './status.ts';
import type { Subcommand } from './subcommand.ts';

const output = (): Option => {
  const option = new Option('-o, --output <format>', 'json prints the result output.').choices(['text', 'json']);
  const choose = option.parseArg;
  return option.argParser((value) => choose?.(withoutEquals(value), ''));
};

const allNamespaces = (): Option =>
  new Option('-A, --all-namespaces', 'Cover every namespace.').implies({ namespace: '*' });

const TARGET = ['deployment', 'config', 'environment'];
/** A command that takes a rollout over needs the metrics provider too. */
const TAKEOVER = [...TARGET, 'prometheus', 'prometheus-headers', 'fail-on-rollback'];
const TAKES_OVER = 'If no process is running the rollout, this one takes over, with the flags of `run`.';
const IMAGE = '--image ghcr.io/acme/checkout:1.4.2';

const subcommand = (given: Omit<Subcommand, 'run'> & Partial<Subcommand>): Subcommand => ({
  run: runCommand,
  ...given,
  options: [...(given.options ?? []), output()],
});

export const ROLLOUT_SUBCOMMANDS: readonly Subcommand[] = [
  subcommand({
    name: 'plan',
    summary: 'Run the pre-flight checks and print the plan, without changing anything',
    inputs: 'all',
    examples: [
      ['Check a release', `checkout -n shop ${IMAGE}`],
      ['Check the RBAC permissions of CI', `checkout -n shop ${IMAGE} --as system:serviceaccount:shop:deployer`],
    ],
  }),
  subcommand({
    name: 'run',
    summary: 'Release a new version',
    details: 'Prints the plan and asks first. Ctrl-C returns all traffic to stable.',
    inputs: 'all',
    options: [new Option('-y, --yes', 'Start without asking. Required without a terminal.')],
    examples: [
      ['Release with the settings of .github/canary.yml', `-n shop ${IMAGE}`],
      ['Release from any CI', `checkout -n shop ${IMAGE} --weights 10,50 --metrics 'preset: pods' --yes -o json`],
    ],
    run: confirmAndRun,
  }),
  subcommand({
    name: 'status',
    summary: 'Show open rollouts',
    inputs: [...TARGET, 'page', 'cluster-name'],
    options: [new Option('-w, --watch', 'Keep updating until Ctrl-C. Changes nothing.'), allNamespaces()],
    examples: [
      ['Follow one rollout', 'checkout -n shop --watch'],
      ['List the rollouts of all namespaces', '-A'],
    ],
    run: status,
  }),
  subcommand({
    name: 'pause',
    summary: 'Hold a rollout at its current weight',
    inputs: TARGET,
    examples: [['Hold the weight', 'checkout -n shop']],
  }),
  subcommand({
    name: 'resume',
    summary: 'Continue a paused rollout, or approve its step',
    details: TAKES_OVER,
    inputs: [...TAKEOVER, 'until'],
    examples: [['Continue up to 50%', 'checkout -n shop --until 50']],
  }),
  subcommand({
    name: 'promote',
    summary: 'Skip the remaining steps and promote',
    details: TAKES_OVER,
    inputs: TAKEOVER,
    examples: [['Promote now', 'checkout -n shop']],
  }),
  subcommand({
    name: 'abort',
    summary: 'Return all traffic to stable and remove the canary',
    inputs: TARGET,
    examples: [['Stop a rollout, wherever it was started', 'checkout -n shop']],
  }),
  subcommand({
    name: 'rollback',
    summary: 'Release the previous version again',
    details: 'For a release that is already promoted. Use `abort` for an open rollout.',
    inputs: 'all',
    examples: [['Undo the last release', 'checkout -n shop']],
  }),
  subcommand({
    name: 'sweep',
    summary: 'Recover orphaned rollouts',
    inputs: TAKEOVER,
    options: [allNamespaces()],
    examples: [['Recover every rollout whose runner died', '-A']],
  }),
  subcommand({
    name: 'migrate',
    summary: 'Convert the configuration of Flagger, Argo Rollouts or k8s-deploy',
    inputs: ['from', 'deployment'],
    examples: [
      ['Convert the manifests of a folder', '--from k8s/'],
      ['Convert live objects, with a cutover script', '--from cluster -n shop'],
    ],
    run: migrate,
  }),
];
