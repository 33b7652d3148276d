import type { AzureAuth } from '../../rollout/model/auth-spec.ts';
import { claimsOf } from '../../util/jwt.ts';
import { type Fields, fieldsOf, listOf, textOf } from '../../util/shape.ts';
import { ok, problem, type Result } from '../../util/units.ts';
import { type AuthDependencies, bearer, homeOf, type Obtained, variable } from './credentials.ts';
import { askToken, fileToken, formTo, jobToken, jsonIn, trustAdvice } from './exchange.ts';

// The request and the variables are those of azure-identity 1.27.1 for Python: _internal/aad_client_base.py, _constants.py.

interface Identity {
  readonly clientId: string;
  readonly tenantId: string;
}

interface Proof {
  readonly fields: Readonly<Record<string, string>>;
  readonly advice: string;
  /** Neither the workflow nor azure/login named the audience. */
  readonly isDefaultAudience?: boolean;
}

/**
 * azure/login leaves no variable, only the files of the CLI (azure-cli-core 2.91.0: _profile.py, auth/identity.py). The CLI
 * is not asked: it keeps the one OIDC token that it was given, which ends after minutes.
 */
const ofCli = (means: AuthDependencies, name: string): unknown =>
  jsonIn(means.readFile(`${variable(means, 'AZURE_CONFIG_DIR') ?? `${homeOf(means)}/.azure`}/${name}.json`));

const accountOf = (means: AuthDependencies): Fields =>
  listOf(fieldsOf(ofCli(means, 'azureProfile'))['subscriptions'])
    .map(fieldsOf)
    .find(({ isDefault, user }) => {
      const { type, assignedIdentityInfo } = fieldsOf(user);
      return isDefault === true && type === 'servicePrincipal' && assignedIdentityInfo === undefined;
    }) ?? {};

/** A login of the job comes before the variables, which a runner's pod has for an identity of its own. */
const identityOf = (login: AzureAuth, means: AuthDependencies): Identity | null => {
  const account = accountOf(means);
  const clientId = login.clientId ?? textOf(fieldsOf(account['user'])['name']) ?? variable(means, 'AZURE_CLIENT_ID');
  const tenantId = login.tenantId ?? textOf(account['tenantId']) ?? variable(means, 'AZURE_TENANT_ID');
  return clientId === null || tenantId === null ? null : { clientId, tenantId };
};

const proofOf = async (
  login: AzureAuth,
  means: AuthDependencies,
  { clientId }: Identity,
  usualAudience: string,
): Promise<Result<Proof, string>> => {
  const isOfVariables = (variable(means, 'AZURE_CLIENT_ID') ?? clientId) === clientId;
  const own = (name: string): string | null => (isOfVariables ? variable(means, name) : null);
  const entries = listOf(ofCli(means, 'service_principal_entries')).map(fieldsOf);
  const entry = entries.find((one) => one['client_id'] === clientId) ?? {};
  const secret = own('AZURE_CLIENT_SECRET') ?? textOf(entry['client_secret']);
  if (secret !== null) {
    means.mask([secret]);
    return ok({ fields: { client_secret: secret }, advice: 'see that the client secret has not ended' });
  }
  const file = own('AZURE_FEDERATED_TOKEN_FILE');
  const earlier = textOf(claimsOf(textOf(entry['client_assertion']) ?? '')['aud']);
  const token =
    file === null
      ? await jobToken(means, login.audience ?? earlier ?? usualAudience)
      : fileToken(means, file, 'AZURE_FEDERATED_TOKEN_FILE');
  if (!token.ok) return token;
  return ok({
    fields: {
      client_assertion_type: 'urn:ietf:params:oauth:client-assertion-type:jwt-bearer',
      client_assertion: token.value,
    },
    advice: trustAdvice('a federated credential of the client', token.value),
    isDefaultAudience: file === null && (login.audience ?? earlier) === null,
  });
};

const authorityOf = ({ endpoint, resource }: AzureAuth, means: AuthDependencies): string => {
  const named = endpoint ?? variable(means, 'AZURE_AUTHORITY_HOST');
  if (named !== null) return `${named.includes('://') ? '' : 'https://'}${named.replace(/\/+$/, '')}`;
  if (resource.endsWith('.cn')) return 'https://login.chinacloudapi.cn';
  return `https://login.microsoftonline.${resource.endsWith('.us') ? 'us' : 'com'}`;
};

const PUBLIC_AUDIENCE = 'api://AzureADTokenExchange';

/** Each cloud has its own default: README of Azure/login at 833e823. */
const audienceOf = (login: AzureAuth, means: AuthDependencies): string => {
  const hosts = [URL.parse(authorityOf(login, means))?.hostname ?? '', URL.parse(login.resource)?.hostname ?? ''];
  if (hosts.some((host) => host.endsWith('.cn'))) return `${PUBLIC_AUDIENCE}China`;
  return hosts.some((host) => host.endsWith('.us')) ? `${PUBLIC_AUDIENCE}USGov` : PUBLIC_AUDIENCE;
};

export const azureAuth = async (login: AzureAuth, means: AuthDependencies): Promise<Obtained> => {
  const identity = identityOf(login, means);
  if (identity === null)
    return problem(
      'the job names no client and tenant, and the identity of its machine is never asked for; add `client-id=ID tenant-id=ID`, or run azure/login before',
    );
  const audience = audienceOf(login, means);
  const proof = await proofOf(login, means, identity, audience);
  if (!proof.ok) return proof;
  const got = await exchange(login, means, identity, proof.value);
  if (got.ok || audience === PUBLIC_AUDIENCE || proof.value.isDefaultAudience !== true) return got;
  // A federated credential may trust any audience, and azure/login asks for the public one in every cloud.
  const other = await proofOf(login, means, identity, PUBLIC_AUDIENCE);
  const again = other.ok ? await exchange(login, means, identity, other.value) : other;
  return again.ok ? again : got;
};

const exchange = async (
  login: AzureAuth,
  means: AuthDependencies,
  identity: Identity,
  proof: Proof,
): Promise<Obtained> => {
  const request = formTo(`${authorityOf(login, means)}/${encodeURIComponent(identity.tenantId)}/oauth2/v2.0/token`, {
    grant_type: 'client_credentials',
    client_id: identity.clientId,
    scope: `${login.resource.replace(/\/(?:\.default)?$/, '')}/.default`,
    ...proof.fields,
  });
  const got = await askToken(means, request, proof.advice);
  return got.ok ? ok(bearer(got.value)) : got;
};
