// Defines the subcommands that set up a repository. Each loads its implementation only when it runs, so that the other
// subcommands and the help start quickly.
import { Option } from 'commander';
import type { Subcommand } from '../subcommand.ts';

const buildCiUserOption = (): Option =>
  new Option('--ci-user <name>', "The workflow's Kubernetes user with OIDC, in place of a ServiceAccount.");

export const INIT_SUBCOMMAND: Subcommand = {
  name: 'init',
  activity: 'Inspecting the app and its metrics',
  summary: 'Write workflows, a config file and RBAC for a running app',
  details:
    'Finds the Deployment, its Helm release or kustomization, its route and its metrics, and asks if there are several. Any other input is copied into the files, with references to repository secrets in place of credentials. Nothing is written to the cluster.',
  inputsInHelp: [
    'deployment',
    'image',
    'helm',
    'apply',
    'service',
    'route',
    'prometheus',
    'scrape',
    'metrics',
    'load',
    'weights',
    'interval',
    'config',
  ],
  options: [
    new Option('--chart <path|url>', "The Helm release's chart: a path, an oci:// URL or a chart repository's URL."),
    new Option(
      '--values <path>',
      'A values file of the Helm release. Repeatable. Default: the files that match it.',
    ).argParser((path, earlier: readonly string[] = []) => [...earlier, path]),
    new Option('--auth <method>', 'How the workflow logs in. oidc detects the cloud.').choices([
      'token',
      'oidc',
      'eks',
      'gke',
      'aks',
    ]),
    buildCiUserOption(),
    new Option('--force', 'Overwrite existing files.'),
    new Option('--without-metrics', 'Do not look for metrics, and do not analyse logs.'),
    new Option('--action <owner/repo@ref>', "The workflow's `uses`.").default('OWNER/canary-rollout@v1'),
  ],
  examples: [
    ['Set up a Deployment of the current context', ''],
    ['A Helm release whose chart is in a registry', '-n shop --chart oci://ghcr.io/acme/charts/checkout'],
    [
      'Without questions',
      'checkout -n shop --route httproute/checkout --prometheus service://monitoring/prometheus:9090',
    ],
  ],
  run: async (cli) => (await import('./init.ts')).runInit(cli),
};

export const RBAC_SUBCOMMAND: Subcommand = {
  name: 'rbac',
  activity: 'Collecting the RBAC permissions',
  summary: 'Print the ServiceAccount and Roles that a configuration needs',
  details: 'Reads the route, the autoscaler and the policies from the cluster, and changes nothing.',
  inputsInHelp: ['deployment', 'config', 'route', 'helm', 'apply'],
  options: [
    buildCiUserOption(),
    new Option('--offline', 'Do not connect. Rules that depend on the cluster are marked as conditional.'),
  ],
  examples: [
    ['Update the permissions after a change to .github/canary.yml', '-n shop | kubectl apply -f -'],
    ['Without a cluster', 'checkout -n shop --route httproute/checkout --offline'],
  ],
  run: async (cli) => (await import('./rbac.ts')).printRbac(cli),
};

export const KUBECONFIG_SUBCOMMAND: Subcommand = {
  name: 'kubeconfig',
  activity: null,
  summary: 'Print a kubeconfig for CI, from a token on standard input',
  details: 'It has the server and CA of the current context, and none of your own credentials.',
  inputsInHelp: [],
  examples: [['Store a token as the secret KUBECONFIG', '-n shop < token.txt | gh secret set KUBECONFIG']],
  run: async (cli) => (await import('./kubeconfig.ts')).printKubeconfig(cli),
};
