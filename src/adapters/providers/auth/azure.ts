import type { AzureAuth } from '../../../base/model/auth-spec.ts';
import { readJwtClaims } from '../../../base/util/jwt.ts';
import { asArray, asRecord, asString, type UnknownRecord } from '../../../base/util/shape.ts';
import { ok, problem, type Result } from '../../../base/util/units.ts';
import {
  type AuthDependencies,
  buildFormPostRequest,
  buildOidcTrustPolicyAdvice,
  createBearerCredentials,
  fetchAccessToken,
  fetchJobOidcToken,
  getHomeDirectory,
  type LoginResult,
  parseOptionalJson,
  readEnvVariable,
  readOidcTokenFile,
} from './credentials.ts';

// The token request and the environment variables follow azure-identity 1.27.1 for Python: _internal/aad_client_base.py
// and _constants.py.

interface AzureIdentity {
  readonly clientId: string;
  readonly tenantId: string;
}

interface ClientCredential {
  readonly tokenRequestParams: Readonly<Record<string, string>>;
  readonly advice: string;
  /** True if neither the workflow nor azure/login specified the OIDC audience. */
  readonly isDefaultAudience?: boolean;
}

/**
 * azure/login sets no environment variables, and leaves only the Azure CLI's files (azure-cli-core 2.91.0: _profile.py,
 * auth/identity.py). The CLI itself is not called, because it reuses a single OIDC token that expires within minutes.
 */
const readAzureCliFile = (deps: AuthDependencies, name: string): unknown =>
  parseOptionalJson(
    deps.readFile(`${readEnvVariable(deps, 'AZURE_CONFIG_DIR') ?? `${getHomeDirectory(deps)}/.azure`}/${name}.json`),
  );

const findAzureCliAccount = (deps: AuthDependencies): UnknownRecord =>
  asArray(asRecord(readAzureCliFile(deps, 'azureProfile'))['subscriptions'])
    .map(asRecord)
    .find(({ isDefault, user }) => {
      const { type, assignedIdentityInfo } = asRecord(user);
      return isDefault === true && type === 'servicePrincipal' && assignedIdentityInfo === undefined;
    }) ?? {};

/**
 * Finds the Azure client ID and tenant ID. The job's azure/login takes precedence over environment variables, which may
 * describe the runner pod's own identity.
 */
const resolveAzureIdentity = (auth: AzureAuth, deps: AuthDependencies): AzureIdentity | null => {
  const account = findAzureCliAccount(deps);
  const clientId =
    auth.clientId ?? asString(asRecord(account['user'])['name']) ?? readEnvVariable(deps, 'AZURE_CLIENT_ID');
  const tenantId = auth.tenantId ?? asString(account['tenantId']) ?? readEnvVariable(deps, 'AZURE_TENANT_ID');
  return clientId === null || tenantId === null ? null : { clientId, tenantId };
};

const getAzureClientCredential = async (
  auth: AzureAuth,
  deps: AuthDependencies,
  { clientId }: AzureIdentity,
  defaultAudience: string,
): Promise<Result<ClientCredential, string>> => {
  const isClientFromEnvironment = (readEnvVariable(deps, 'AZURE_CLIENT_ID') ?? clientId) === clientId;
  const readClientVariable = (name: string): string | null =>
    isClientFromEnvironment ? readEnvVariable(deps, name) : null;
  const entries = asArray(readAzureCliFile(deps, 'service_principal_entries')).map(asRecord);
  const entry = entries.find((candidate) => candidate['client_id'] === clientId) ?? {};
  const secret = readClientVariable('AZURE_CLIENT_SECRET') ?? asString(entry['client_secret']);
  if (secret !== null) {
    deps.maskSecrets([secret]);
    return ok({
      tokenRequestParams: { client_secret: secret },
      advice: 'check that the client secret has not expired',
    });
  }
  const file = readClientVariable('AZURE_FEDERATED_TOKEN_FILE');
  const loginAudience = asString(readJwtClaims(asString(entry['client_assertion']) ?? '')['aud']);
  const token =
    file === null
      ? await fetchJobOidcToken(deps, auth.audience ?? loginAudience ?? defaultAudience)
      : readOidcTokenFile(deps, file, 'AZURE_FEDERATED_TOKEN_FILE');
  if (!token.ok) return token;
  return ok({
    tokenRequestParams: {
      client_assertion_type: 'urn:ietf:params:oauth:client-assertion-type:jwt-bearer',
      client_assertion: token.value,
    },
    advice: buildOidcTrustPolicyAdvice('a federated credential of the client', token.value),
    isDefaultAudience: file === null && (auth.audience ?? loginAudience) === null,
  });
};

const getAzureAuthorityUrl = ({ tokenServiceOrigin, resource }: AzureAuth, deps: AuthDependencies): string => {
  const configuredHost = tokenServiceOrigin ?? readEnvVariable(deps, 'AZURE_AUTHORITY_HOST');
  if (configuredHost !== null)
    return `${configuredHost.includes('://') ? '' : 'https://'}${configuredHost.replace(/\/+$/, '')}`;
  if (resource.endsWith('.cn')) return 'https://login.chinacloudapi.cn';
  return `https://login.microsoftonline.${resource.endsWith('.us') ? 'us' : 'com'}`;
};

const PUBLIC_CLOUD_AUDIENCE = 'api://AzureADTokenExchange';

/** Each Azure cloud has its own default OIDC audience (README of Azure/login at 833e823). */
const getDefaultAzureAudience = (auth: AzureAuth, deps: AuthDependencies): string => {
  const hosts = [URL.parse(getAzureAuthorityUrl(auth, deps))?.hostname ?? '', URL.parse(auth.resource)?.hostname ?? ''];
  if (hosts.some((host) => host.endsWith('.cn'))) return `${PUBLIC_CLOUD_AUDIENCE}China`;
  return hosts.some((host) => host.endsWith('.us')) ? `${PUBLIC_CLOUD_AUDIENCE}USGov` : PUBLIC_CLOUD_AUDIENCE;
};

export const logInToAzure = async (auth: AzureAuth, deps: AuthDependencies): Promise<LoginResult> => {
  const identity = resolveAzureIdentity(auth, deps);
  if (identity === null)
    return problem(
      "the run has no Azure client and tenant ID, and the runner's managed identity is never used. Add `client-id=ID tenant-id=ID`, or run azure/login first",
    );
  const audience = getDefaultAzureAudience(auth, deps);
  const credential = await getAzureClientCredential(auth, deps, identity, audience);
  if (!credential.ok) return credential;
  const result = await fetchAzureAccessToken(auth, deps, identity, credential.value);
  if (result.ok || audience === PUBLIC_CLOUD_AUDIENCE || credential.value.isDefaultAudience !== true) return result;
  // The failed login is retried with the OIDC audience of Azure's public cloud. The user's federated credential may
  // trust that audience even in another cloud, because azure/login requests it in every cloud.
  const publicCredential = await getAzureClientCredential(auth, deps, identity, PUBLIC_CLOUD_AUDIENCE);
  if (!publicCredential.ok) return result;
  const retryResult = await fetchAzureAccessToken(auth, deps, identity, publicCredential.value);
  return retryResult.ok ? retryResult : result;
};

const fetchAzureAccessToken = async (
  auth: AzureAuth,
  deps: AuthDependencies,
  identity: AzureIdentity,
  credential: ClientCredential,
): Promise<LoginResult> => {
  const request = buildFormPostRequest(
    `${getAzureAuthorityUrl(auth, deps)}/${encodeURIComponent(identity.tenantId)}/oauth2/v2.0/token`,
    {
      grant_type: 'client_credentials',
      client_id: identity.clientId,
      scope: `${auth.resource.replace(/\/(?:\.default)?$/, '')}/.default`,
      ...credential.tokenRequestParams,
    },
  );
  const result = await fetchAccessToken(deps, request, credential.advice);
  return result.ok ? ok(createBearerCredentials(result.value)) : result;
};
