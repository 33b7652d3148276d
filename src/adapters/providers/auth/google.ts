import { createSign } from 'node:crypto';
import type { GoogleAuth } from '../../../base/model/auth-spec.ts';
import { asRecord, asString, type UnknownRecord } from '../../../base/util/shape.ts';
import { ok, problem, type Result } from '../../../base/util/units.ts';
import {
  type AccessToken,
  type AuthDependencies,
  type AuthRequest,
  buildFormPostRequest,
  buildOidcTrustPolicyAdvice,
  createBearerCredentials,
  fetchAccessToken,
  fetchJobOidcToken,
  getJobOidcTokenUrl,
  HOUR_MS,
  type LoginResult,
  parseOptionalJson,
  readEnvVariable,
  readOidcTokenFile,
} from './credentials.ts';

// The token requests follow google-auth 2.63.7 for Python: google/oauth2/sts.py, google/oauth2/service_account.py and
// google/auth/impersonated_credentials.py.

type TokenResult = Result<AccessToken, string>;

const CREDENTIALS_FILE_VARIABLE = 'GOOGLE_APPLICATION_CREDENTIALS';
const MONITORING_READ_SCOPE = 'https://www.googleapis.com/auth/monitoring.read';

/**
 * Endpoint URLs are never taken from the credentials file, because the file is in the workspace and a pull request
 * could have supplied it.
 */
const getGoogleApiOrigin = ({ tokenServiceOrigin }: GoogleAuth, service: string): string =>
  tokenServiceOrigin ?? `https://${service}.googleapis.com`;

const exchangeOidc = async (
  auth: GoogleAuth,
  deps: AuthDependencies,
  audience: string,
  token: Result<string, string>,
): Promise<TokenResult> => {
  if (!token.ok) return token;
  const request = buildFormPostRequest(`${getGoogleApiOrigin(auth, 'sts')}/v1/token`, {
    grant_type: 'urn:ietf:params:oauth:grant-type:token-exchange',
    audience,
    scope: 'https://www.googleapis.com/auth/cloud-platform',
    requested_token_type: 'urn:ietf:params:oauth:token-type:access_token',
    subject_token_type: 'urn:ietf:params:oauth:token-type:jwt',
    subject_token: token.value,
  });
  const result = await fetchAccessToken(
    deps,
    request,
    buildOidcTrustPolicyAdvice('the workload identity provider', token.value),
  );
  return result.ok && auth.serviceAccount !== null ? impersonateServiceAccount(auth, deps, result.value) : result;
};

const impersonateServiceAccount = (
  auth: GoogleAuth,
  deps: AuthDependencies,
  { token }: AccessToken,
): Promise<TokenResult> => {
  const request: AuthRequest = {
    method: 'POST',
    url: `${getGoogleApiOrigin(auth, 'iamcredentials')}/v1/projects/-/serviceAccounts/${auth.serviceAccount}:generateAccessToken`,
    headers: [
      ['Content-Type', 'application/json'],
      ['Authorization', `Bearer ${token}`],
    ],
    body: JSON.stringify({ scope: [MONITORING_READ_SCOPE], lifetime: `${HOUR_MS / 1000}s` }),
  };
  const advice = 'grant the repository `roles/iam.workloadIdentityUser` on the service account';
  return fetchAccessToken(deps, request, advice, 'accessToken');
};

/**
 * Logs in with an `external_account` file in the format that google-github-actions/auth writes (at 120815f,
 * src/client/workload_identity_federation.ts).
 */
const fetchTokenForExternalAccount = async (
  auth: GoogleAuth,
  deps: AuthDependencies,
  file: UnknownRecord,
): Promise<TokenResult> => {
  const source = asRecord(file['credential_source']);
  const audience = asString(file['audience']) ?? '';
  const serviceAccountMatch = /\/serviceAccounts\/([\w.@%-]+):generateAccessToken$/.exec(
    asString(file['service_account_impersonation_url']) ?? '',
  );
  const authWithAccount = { ...auth, serviceAccount: serviceAccountMatch?.[1] ?? null };
  const path = asString(source['file']);
  if (path !== null)
    return exchangeOidc(authWithAccount, deps, audience, readOidcTokenFile(deps, path, '`credential_source`'));
  const url = URL.parse(asString(source['url']) ?? '');
  if (url === null || url.origin !== getJobOidcTokenUrl(deps)?.origin)
    return problem(
      `the file in ${CREDENTIALS_FILE_VARIABLE} gets its token from an executable or an external service, which is not supported. Add \`provider=NAME\``,
    );
  const token = await fetchJobOidcToken(deps, auth.audience ?? url.searchParams.get('audience') ?? `https:${audience}`);
  return exchangeOidc(authWithAccount, deps, audience, token);
};

const signWithRsaSha256 = (text: string, key: string): string | null => {
  try {
    return createSign('RSA-SHA256').update(text).sign(key, 'base64url');
  } catch {
    return null;
  }
};

const fetchTokenWithServiceAccountKey = async (
  auth: GoogleAuth,
  deps: AuthDependencies,
  file: UnknownRecord,
): Promise<TokenResult> => {
  const iat = Math.floor(deps.clock.now() / 1000);
  const unsignedJwt = [
    { alg: 'RS256', typ: 'JWT', kid: file['private_key_id'] },
    {
      iss: file['client_email'],
      scope: MONITORING_READ_SCOPE,
      aud: 'https://oauth2.googleapis.com/token',
      iat,
      exp: iat + HOUR_MS / 1000,
    },
  ]
    .map((part) => Buffer.from(JSON.stringify(part)).toString('base64url'))
    .join('.');
  const signature = signWithRsaSha256(unsignedJwt, asString(file['private_key']) ?? '');
  if (signature === null)
    return problem(
      `\`private_key\` in the file in ${CREDENTIALS_FILE_VARIABLE} is not a valid key. Store the file unmodified`,
    );
  const assertion = `${unsignedJwt}.${signature}`;
  deps.maskSecrets([assertion]);
  const fields = { grant_type: 'urn:ietf:params:oauth:grant-type:jwt-bearer', assertion };
  return fetchAccessToken(
    deps,
    buildFormPostRequest(`${getGoogleApiOrigin(auth, 'oauth2')}/token`, fields),
    'check that the key is still active',
  );
};

const fetchGoogleAccessToken = async (auth: GoogleAuth, deps: AuthDependencies): Promise<TokenResult> => {
  if (auth.identityProvider !== null) {
    const audience = `//iam.googleapis.com/${auth.identityProvider}`;
    return exchangeOidc(auth, deps, audience, await fetchJobOidcToken(deps, auth.audience ?? `https:${audience}`));
  }
  const path = readEnvVariable(deps, CREDENTIALS_FILE_VARIABLE);
  if (path === null)
    return problem(
      'the run has no Google credentials, and the metadata server is never used. Add `provider=NAME`, or run google-github-actions/auth first',
    );
  const text = deps.readFile(path);
  if (text === null)
    return problem(
      `the file in ${CREDENTIALS_FILE_VARIABLE} cannot be read. A checkout deletes it, so authenticate after the checkout`,
    );
  const file = asRecord(parseOptionalJson(text));
  if (file['type'] === 'external_account') return fetchTokenForExternalAccount(auth, deps, file);
  if (file['type'] === 'service_account') return fetchTokenWithServiceAccountKey(auth, deps, file);
  return problem(
    `the file in ${CREDENTIALS_FILE_VARIABLE} is not of type \`external_account\` or \`service_account\`. Add \`provider=NAME\``,
  );
};

/** Logs in through the configured workload identity provider, or else with the job's Google credentials file. */
export const logInToGoogle = async (auth: GoogleAuth, deps: AuthDependencies): Promise<LoginResult> => {
  const result = await fetchGoogleAccessToken(auth, deps);
  return result.ok ? ok(createBearerCredentials(result.value)) : result;
};
