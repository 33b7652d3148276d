// Recognises the logins to EKS, GKE and AKS that end during a job, although the kubeconfig does not state an expiry.

import type { LoadedKubeconfig } from '../../base/kubeconfig/load.ts';
import type { ExecPluginConfig } from '../../base/kubeconfig/user.ts';
import type { ExpiringLogin } from '../../base/ports/cluster.ts';
import type { Ms } from '../../base/util/units.ts';

type Environment = Readonly<Record<string, string | undefined>>;

const HOUR_MS: Ms = 3_600_000;
const EKS_TOKEN_PREFIX = 'k8s-aws-v1.';
/** The token is a signed URL, whose own `X-Amz-Expires` is ignored (aws-iam-authenticator, pkg/token/token.go). */
const EKS_TOKEN_LIFETIME_MS: Ms = 15 * 60_000;

const describeStaticToken = (token: string, now: Ms): ExpiringLogin | null => {
  // https://cloud.google.com/docs/authentication/token-types#access-tokens
  if (token.startsWith('ya29.'))
    return {
      description: 'A Google access token usually lasts an hour',
      expiresAt: now + HOUR_MS,
      isKnown: false,
      advice: 'Write the kubeconfig with `gcloud container clusters get-credentials`, which renews its token',
    };
  if (!token.startsWith(EKS_TOKEN_PREFIX)) return null;
  const url = Buffer.from(token.slice(EKS_TOKEN_PREFIX.length), 'base64url').toString();
  const [, date = ''] = /X-Amz-Date=(\d{8}T\d{6}Z)/.exec(url) ?? [];
  const signedAt = Date.parse(date.replace(/(....)(..)(..T..)(..)/, '$1-$2-$3:$4:')) || now;
  return {
    description: 'An EKS token lasts 15 minutes',
    expiresAt: signedAt + EKS_TOKEN_LIFETIME_MS,
    isKnown: true,
    advice: 'Write the kubeconfig with `aws eks update-kubeconfig`, which renews its token',
  };
};

/** A plugin renews the cluster's token only for as long as the login behind it lasts. */
const describePluginLogin = (plugin: ExecPluginConfig, jobEnv: Environment, now: Ms): ExpiringLogin | null => {
  const program = plugin.command.replace(/^.*[\\/]|\.exe$/g, '');
  const env = { ...jobEnv, ...plugin.env };
  // The default of `role-duration-seconds` is 3600 (aws-actions/configure-aws-credentials 6.2.3, action.yml).
  if (['aws', 'aws-iam-authenticator'].includes(program) && env['AWS_SESSION_TOKEN'])
    return {
      description: 'An AWS session lasts an hour by default',
      expiresAt: Date.parse(env['AWS_CREDENTIAL_EXPIRATION'] ?? '') || now + HOUR_MS,
      isKnown: false,
      advice: 'Check that `role-duration-seconds` of the login step outlasts the release',
    };
  // https://github.com/Azure/azure-cli/issues/28708
  if (program === 'kubelogin' && plugin.args.some((argument) => /^(?:--login=|-l=?)?azurecli$/.test(argument)))
    return {
      description: "The Azure CLI's OIDC login usually lasts an hour",
      expiresAt: now + HOUR_MS,
      isKnown: false,
      advice: 'Use `kubelogin convert-kubeconfig --login workloadidentity`, which renews its token',
    };
  return null;
};

export const findExpiringLogin = (
  { config, renewableCredential }: LoadedKubeconfig,
  env: Environment,
  now: Ms,
): ExpiringLogin | null => {
  if (renewableCredential === null) return describeStaticToken(config.getCurrentUser()?.token ?? '', now);
  return renewableCredential.kind === 'exec' ? describePluginLogin(renewableCredential, env, now) : null;
};
