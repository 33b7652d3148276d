import type { AzureAuth } from '../../rollout/model/auth-spec.ts';
import { claimsOf } from '../../util/jwt.ts';
import { type Fields, fieldsOf, listOf, textOf } from '../../util/shape.ts';
import { ok, problem, type Result } from '../../util/units.ts';
import {
  type AuthDependencies,
  bearer,
  fetchToken,
  fileToken,
  formTo,
  homeOf,
  jobToken,
  jsonIn,
  type Obtained,
  trustAdvice,
  variable,
} from './credentials.ts';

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
const ofCli = (deps: AuthDependencies, name: string): unknown =>
  jsonIn(deps.readFile(`${variable(deps, 'AZURE_CONFIG_DIR') ?? `${homeOf(deps)}/.azure`}/${name}.json`));

const accountOf = (deps: AuthDependencies): Fields =>
  listOf(fieldsOf(ofCli(deps, 'azureProfile'))['subscriptions'])
    .map(fieldsOf)
    .find(({ isDefault, user }) => {
      const { type, assignedIdentityInfo } = fieldsOf(user);
      return isDefault === true && type === 'servicePrincipal' && assignedIdentityInfo === undefined;
    }) ?? {};

/** A login of the job comes before the variables, which a runner's pod has for an identity of its own. */
const identityOf = (auth: AzureAuth, deps: AuthDependencies): Identity | null => {
  const account = accountOf(deps);
  const clientId = auth.clientId ?? textOf(fieldsOf(account['user'])['name']) ?? variable(deps, 'AZURE_CLIENT_ID');
  const tenantId = auth.tenantId ?? textOf(account['tenantId']) ?? variable(deps, 'AZURE_TENANT_ID');
  return clientId === null || tenantId === null ? null : { clientId, tenantId };
};

const proofOf = async (
  auth: AzureAuth,
  deps: AuthDependencies,
  { clientId }: Identity,
  usualAudience: string,
): Promise<Result<Proof, string>> => {
  const isOfVariables = (variable(deps, 'AZURE_CLIENT_ID') ?? clientId) === clientId;
  const own = (name: string): string | null => (isOfVariables ? variable(deps, name) : null);
  const entries = listOf(ofCli(deps, 'service_principal_entries')).map(fieldsOf);
  const entry = entries.find((one) => one['client_id'] === clientId) ?? {};
  const secret = own('AZURE_CLIENT_SECRET') ?? textOf(entry['client_secret']);
  if (secret !== null) {
    deps.mask([secret]);
    return ok({ fields: { client_secret: secret }, advice: 'check that the client secret has not expired' });
  }
  const file = own('AZURE_FEDERATED_TOKEN_FILE');
  const earlier = textOf(claimsOf(textOf(entry['client_assertion']) ?? '')['aud']);
  const token =
    file === null
      ? await jobToken(deps, auth.audience ?? earlier ?? usualAudience)
      : fileToken(deps, file, 'AZURE_FEDERATED_TOKEN_FILE');
  if (!token.ok) return token;
  return ok({
    fields: {
      client_assertion_type: 'urn:ietf:params:oauth:client-assertion-type:jwt-bearer',
      client_assertion: token.value,
    },
    advice: trustAdvice('a federated credential of the client', token.value),
    isDefaultAudience: file === null && (auth.audience ?? earlier) === null,
  });
};

const authorityOf = ({ endpoint, resource }: AzureAuth, deps: AuthDependencies): string => {
  const named = endpoint ?? variable(deps, 'AZURE_AUTHORITY_HOST');
  if (named !== null) return `${named.includes('://') ? '' : 'https://'}${named.replace(/\/+$/, '')}`;
  if (resource.endsWith('.cn')) return 'https://login.chinacloudapi.cn';
  return `https://login.microsoftonline.${resource.endsWith('.us') ? 'us' : 'com'}`;
};

const PUBLIC_AUDIENCE = 'api://AzureADTokenExchange';

/** Each cloud has its own default: README of Azure/login at 833e823. */
const audienceOf = (auth: AzureAuth, deps: AuthDependencies): string => {
  const hosts = [URL.parse(authorityOf(auth, deps))?.hostname ?? '', URL.parse(auth.resource)?.hostname ?? ''];
  if (hosts.some((host) => host.endsWith('.cn'))) return `${PUBLIC_AUDIENCE}China`;
  return hosts.some((host) => host.endsWith('.us')) ? `${PUBLIC_AUDIENCE}USGov` : PUBLIC_AUDIENCE;
};

export const azureAuth = async (auth: AzureAuth, deps: AuthDependencies): Promise<Obtained> => {
  const identity = identityOf(auth, deps);
  if (identity === null)
    return problem(
      "the job has no Azure client and tenant ID, and the runner's managed identity is never used. Add `client-id=ID tenant-id=ID`, or run azure/login first",
    );
  const audience = audienceOf(auth, deps);
  const proof = await proofOf(auth, deps, identity, audience);
  if (!proof.ok) return proof;
  const got = await exchange(auth, deps, identity, proof.value);
  if (got.ok || audience === PUBLIC_AUDIENCE || proof.value.isDefaultAudience !== true) return got;
  // A federated credential may trust any audience, and azure/login asks for the public one in every cloud.
  const other = await proofOf(auth, deps, identity, PUBLIC_AUDIENCE);
  const again = other.ok ? await exchange(auth, deps, identity, other.value) : other;
  return again.ok ? again : got;
};

const exchange = async (
  auth: AzureAuth,
  deps: AuthDependencies,
  identity: Identity,
  proof: Proof,
): Promise<Obtained> => {
  const request = formTo(`${authorityOf(auth, deps)}/${encodeURIComponent(identity.tenantId)}/oauth2/v2.0/token`, {
    grant_type: 'client_credentials',
    client_id: identity.clientId,
    scope: `${auth.resource.replace(/\/(?:\.default)?$/, '')}/.default`,
    ...proof.fields,
  });
  const got = await fetchToken(deps, request, proof.advice);
  return got.ok ? ok(bearer(got.value)) : got;
};
