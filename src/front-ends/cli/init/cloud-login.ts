// Logs the workflow in to EKS, GKE or AKS with GitHub's OIDC token, so that no credential is stored.

import { Scalar } from 'yaml';
import { truncateNameWithHash } from '../../../base/kube/fencing-tokens.ts';
import { quoteShellWord } from '../../../base/util/quote.ts';
import { asString, type UnknownRecord } from '../../../base/util/shape.ts';
import { ok, problem, type Result } from '../../../base/util/units.ts';
import { formatWorkflowExpression } from '../../../config/inputs/input-definition.ts';
import type { CliContext } from '../subcommand.ts';
import { promptForChoice, promptForText } from './choose.ts';
import type { StopReason } from './shared.ts';

export interface ClusterAddress {
  readonly server: string;
  readonly contextName: string | null;
}

export interface CloudLogin {
  readonly kubernetesUser: string;
  readonly workflowSteps: readonly UnknownRecord[];
  /** The identity that the user has to create, to complete "Create … that trusts these OIDC subjects". */
  readonly identityToCreate: string;
  readonly setupCommands: readonly string[];
}

interface Cloud {
  readonly name: string;
  /** Patterns for the context's name or the server's URL. Their named groups say where the cluster is. */
  readonly patterns: readonly RegExp[];
  readonly userHint: string;
  readonly suggestUser: (facts: ClusterFacts, namespace: string) => string | null;
  readonly buildLogin: (facts: ClusterFacts, user: string) => Omit<CloudLogin, 'kubernetesUser'>;
}

type ClusterFacts = Readonly<Record<string, string>>;

/** Dependabot and Renovate update a pinned action together with the version in its comment. */
const pinAction = (ref: string, version: string): Scalar<string> =>
  Object.assign(new Scalar(ref), { comment: ` ${version}` });

const formatVariable = (name: string): string => formatWorkflowExpression(`vars.${name}`);

/** An access entry maps the IAM role to a user: https://docs.aws.amazon.com/eks/latest/userguide/create-k8s-group-access-entry.html */
const EKS: Cloud = {
  name: 'eks',
  patterns: [
    /^arn:aws[a-z-]*:eks:(?<region>[a-z0-9-]+):\d+:cluster\/(?<cluster>[\w-]+)$/,
    /@(?<cluster>[\w-]+)\.(?<region>[a-z0-9-]+)\.eksctl\.io$/,
    /\.(?<region>[a-z0-9-]+)\.eks\.amazonaws\.com(?:\.cn)?(?::443)?$/,
  ],
  userHint: "the user name of the IAM role's access entry",
  suggestUser: (_, namespace) => `canary-rollout-${namespace}`,
  buildLogin: ({ cluster, region }, user) => ({
    workflowSteps: [
      {
        uses: pinAction('aws-actions/configure-aws-credentials@e6de054238d6b7531b4efff3b6587d9aade6a06c', 'v6.2.3'),
        with: {
          'role-to-assume': formatVariable('AWS_ROLE_ARN'),
          'aws-region': region ?? formatVariable('AWS_REGION'),
          'role-duration-seconds': 21_600,
        },
      },
      { run: `aws eks update-kubeconfig --name ${cluster ?? formatVariable('EKS_CLUSTER')}` },
    ],
    identityToCreate: 'an IAM role with 6-hour sessions',
    setupCommands: [
      `aws eks create-access-entry --region ${region ?? 'REGION'} --cluster-name ${cluster ?? 'CLUSTER'} --username ${quoteShellWord(user)} --principal-arn ROLE_ARN`,
    ],
  }),
};

const MAX_GOOGLE_ACCOUNT_ID_LENGTH = 30;

/**
 * gcloud writes the kubeconfig, because google-github-actions/get-gke-credentials v3 writes either a token that is not
 * renewed or the `gcp` auth provider, which kubectl has dropped (src/client.ts).
 */
const GKE: Cloud = {
  name: 'gke',
  patterns: [/^gke_(?<project>[a-z0-9-]+)_(?<location>[a-z0-9-]+)_(?<cluster>[a-z0-9-]+)$/, /\.(?<dns>gke)\.goog$/],
  userHint: "the Google service account's email address",
  suggestUser: ({ project }, namespace) => {
    const id = truncateNameWithHash(`canary-rollout-${namespace}`, MAX_GOOGLE_ACCOUNT_ID_LENGTH);
    return project === undefined ? null : `${id}@${project}.iam.gserviceaccount.com`;
  },
  buildLogin: ({ project, location, cluster, dns }, user) => {
    const words = [
      `gcloud container clusters get-credentials ${cluster ?? formatVariable('GKE_CLUSTER')}`,
      `--location ${location ?? formatVariable('GKE_LOCATION')}`,
      `--project ${project ?? formatVariable('GCP_PROJECT')}`,
    ];
    if (dns !== undefined) words.push('--dns-endpoint');
    const provider = formatVariable('GCP_WORKLOAD_IDENTITY_PROVIDER');
    return {
      workflowSteps: [
        {
          uses: pinAction('google-github-actions/auth@7c6bc770dae815cd3e89ee6cdf493a5fab2cc093', 'v3.0.0'),
          with: { workload_identity_provider: provider, service_account: user },
        },
        {
          uses: pinAction('google-github-actions/setup-gcloud@aa5489c8933f4cc7a4f7d45035b3b1440c9c10db', 'v3.0.1'),
          with: { install_components: 'gke-gcloud-auth-plugin' },
        },
        { run: words.join(' ') },
      ],
      identityToCreate: `a service account ${user}`,
      setupCommands: [],
    };
  },
};

/**
 * In the mode `workloadidentity`, kubelogin asks GitHub for a new OIDC token each time (Azure/kubelogin,
 * pkg/internal/token/provider.go). The Azure CLI cannot: https://github.com/Azure/azure-cli/issues/28708
 */
const AKS: Cloud = {
  name: 'aks',
  patterns: [/\.azmk8s\.io(?::443)?$/],
  userHint: "the object ID of the workflow's managed identity or service principal",
  suggestUser: () => null,
  buildLogin: () => {
    const [client, tenant] = [formatVariable('AZURE_CLIENT_ID'), formatVariable('AZURE_TENANT_ID')];
    const subscription = formatVariable('AZURE_SUBSCRIPTION_ID');
    const script = [
      `az aks get-credentials --resource-group "${formatVariable('AKS_RESOURCE_GROUP')}" --name ${formatVariable('AKS_CLUSTER')}`,
      `kubelogin convert-kubeconfig --login workloadidentity --client-id ${client} --tenant-id ${tenant}`,
    ];
    return {
      workflowSteps: [
        {
          uses: pinAction('azure/login@f5d393ae46f8fde4be8b75f32e3fc50e654ad0ca', 'v3.0.1'),
          with: { 'client-id': client, 'tenant-id': tenant, 'subscription-id': subscription },
        },
        {
          uses: pinAction('azure/use-kubelogin@0ce7c36141aa27d4934872cf00b0120804c98a29', 'v1.3'),
          with: { 'kubelogin-version': 'v0.2.19' },
        },
        { run: script.join('\n') },
      ],
      identityToCreate: 'a federated credential',
      setupCommands: [],
    };
  },
};

const CLOUDS: readonly Cloud[] = [EKS, GKE, AKS];

const matchCloud = ({ patterns }: Cloud, { server, contextName }: ClusterAddress): readonly RegExpExecArray[] =>
  patterns.map((pattern) => pattern.exec(contextName ?? '') ?? pattern.exec(server)).filter((match) => match !== null);

/** Without a terminal, the token stays the default, because a script goes on to read it. */
const shouldUseOidc = async (cli: CliContext, { name }: Cloud): Promise<Result<boolean, StopReason>> => {
  if (cli.options['auth'] !== undefined || cli.options['ciUser'] !== undefined) return ok(true);
  if (cli.terminal.isInteractive)
    return promptForChoice(cli, `login to ${name.toUpperCase()} for the workflow`, [
      { value: true, label: 'OIDC, with no stored secret', flags: '--auth oidc' },
      { value: false, label: 'A ServiceAccount token that never expires', flags: '--auth token' },
    ]);
  cli.run.log.warning(
    `The workflow's token never expires. On ${name.toUpperCase()}, --auth oidc needs no stored secret`,
  );
  return ok(false);
};

/** Returns null if the workflow uses a ServiceAccount's token. */
export const chooseCloudLogin = async (
  cli: CliContext,
  address: ClusterAddress,
  namespace: string,
): Promise<Result<CloudLogin | null, StopReason>> => {
  const { auth, ciUser } = cli.options;
  if (auth === 'token') return ciUser === undefined ? ok(null) : problem('--ci-user needs OIDC. Remove --auth token');
  const cloud =
    CLOUDS.find(({ name }) => name === auth) ?? CLOUDS.find((other) => matchCloud(other, address).length > 0);
  if (cloud === undefined) {
    if (auth === undefined && ciUser === undefined) return ok(null);
    return problem('The kubeconfig does not show which cloud runs this cluster. Use --auth eks, gke or aks');
  }
  const usesOidc = await shouldUseOidc(cli, cloud);
  if (!usesOidc.ok) return usesOidc;
  if (!usesOidc.value) return ok(null);

  const facts: ClusterFacts = Object.assign({}, ...matchCloud(cloud, address).map(({ groups }) => groups));
  const knownUser = asString(ciUser) ?? cloud.suggestUser(facts, namespace);
  const user =
    knownUser === null
      ? await promptForText(cli, {
          question: `Enter ${cloud.userHint}`,
          unansweredError: `Add --ci-user with ${cloud.userHint} (docs/guides/cloud-authentication.md), or use --auth token`,
        })
      : ok(knownUser);
  return user.ok ? ok({ kubernetesUser: user.value, ...cloud.buildLogin(facts, user.value) }) : user;
};
