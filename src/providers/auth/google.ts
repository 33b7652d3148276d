import { createSign } from 'node:crypto';
import type { GoogleAuth } from '../../rollout/model/auth-spec.ts';
import { type Fields, fieldsOf, textOf } from '../../util/shape.ts';
import { ok, problem, type Result } from '../../util/units.ts';
import {
  type AuthDependencies,
  bearer,
  fetchToken,
  fileToken,
  formTo,
  HOUR_MS,
  jobToken,
  jobTokenUrl,
  jsonIn,
  type Obtained,
  type Request,
  type Token,
  trustAdvice,
  variable,
} from './credentials.ts';

// The requests are those of google-auth 2.63.7 for Python: google/oauth2/sts.py, google/oauth2/service_account.py and
// google/auth/impersonated_credentials.py.

type Got = Result<Token, string>;

const FILE = 'GOOGLE_APPLICATION_CREDENTIALS';
const READ = 'https://www.googleapis.com/auth/monitoring.read';

/** No address is taken from the credentials file: it lies in the workspace, and may have come with a pull request. */
const originOf = ({ endpoint }: GoogleAuth, service: string): string => endpoint ?? `https://${service}.googleapis.com`;

const federated = async (
  auth: GoogleAuth,
  deps: AuthDependencies,
  audience: string,
  token: Result<string, string>,
): Promise<Got> => {
  if (!token.ok) return token;
  const request = formTo(`${originOf(auth, 'sts')}/v1/token`, {
    grant_type: 'urn:ietf:params:oauth:grant-type:token-exchange',
    audience,
    scope: 'https://www.googleapis.com/auth/cloud-platform',
    requested_token_type: 'urn:ietf:params:oauth:token-type:access_token',
    subject_token_type: 'urn:ietf:params:oauth:token-type:jwt',
    subject_token: token.value,
  });
  const got = await fetchToken(deps, request, trustAdvice('the workload identity provider', token.value));
  return got.ok && auth.serviceAccount !== null ? impersonated(auth, deps, got.value) : got;
};

const impersonated = (auth: GoogleAuth, deps: AuthDependencies, { token }: Token): Promise<Got> => {
  const request: Request = {
    method: 'POST',
    url: `${originOf(auth, 'iamcredentials')}/v1/projects/-/serviceAccounts/${auth.serviceAccount}:generateAccessToken`,
    headers: [
      ['Content-Type', 'application/json'],
      ['Authorization', `Bearer ${token}`],
    ],
    body: JSON.stringify({ scope: [READ], lifetime: `${HOUR_MS / 1000}s` }),
  };
  const advice = 'grant the repository `roles/iam.workloadIdentityUser` on the service account';
  return fetchToken(deps, request, advice, 'accessToken');
};

/** As google-github-actions/auth writes it (at 120815f, src/client/workload_identity_federation.ts). */
const ofExternalAccount = async (auth: GoogleAuth, deps: AuthDependencies, file: Fields): Promise<Got> => {
  const source = fieldsOf(file['credential_source']);
  const audience = textOf(file['audience']) ?? '';
  const account = /\/serviceAccounts\/([\w.@%-]+):generateAccessToken$/.exec(
    textOf(file['service_account_impersonation_url']) ?? '',
  );
  const named = { ...auth, serviceAccount: account?.[1] ?? null };
  const path = textOf(source['file']);
  if (path !== null) return federated(named, deps, audience, fileToken(deps, path, '`credential_source`'));
  const url = URL.parse(textOf(source['url']) ?? '');
  if (url === null || url.origin !== jobTokenUrl(deps)?.origin)
    return problem(
      `the file in ${FILE} gets its token from an executable or an external service, which is not supported. Add \`provider=NAME\``,
    );
  const token = await jobToken(deps, auth.audience ?? url.searchParams.get('audience') ?? `https:${audience}`);
  return federated(named, deps, audience, token);
};

const signatureOf = (text: string, key: string): string | null => {
  try {
    return createSign('RSA-SHA256').update(text).sign(key, 'base64url');
  } catch {
    return null;
  }
};

const ofKey = async (auth: GoogleAuth, deps: AuthDependencies, file: Fields): Promise<Got> => {
  const iat = Math.floor(deps.clock.now() / 1000);
  const text = [
    { alg: 'RS256', typ: 'JWT', kid: file['private_key_id'] },
    {
      iss: file['client_email'],
      scope: READ,
      aud: 'https://oauth2.googleapis.com/token',
      iat,
      exp: iat + HOUR_MS / 1000,
    },
  ]
    .map((part) => Buffer.from(JSON.stringify(part)).toString('base64url'))
    .join('.');
  const signature = signatureOf(text, textOf(file['private_key']) ?? '');
  if (signature === null)
    return problem(`\`private_key\` in the file in ${FILE} is not a valid key. Store the file unmodified`);
  const assertion = `${text}.${signature}`;
  deps.mask([assertion]);
  const fields = { grant_type: 'urn:ietf:params:oauth:grant-type:jwt-bearer', assertion };
  return fetchToken(deps, formTo(`${originOf(auth, 'oauth2')}/token`, fields), 'check that the key is still active');
};

const tokenOf = async (auth: GoogleAuth, deps: AuthDependencies): Promise<Got> => {
  if (auth.provider !== null) {
    const audience = `//iam.googleapis.com/${auth.provider}`;
    return federated(auth, deps, audience, await jobToken(deps, auth.audience ?? `https:${audience}`));
  }
  const path = variable(deps, FILE);
  if (path === null)
    return problem(
      'the job has no Google credentials, and the metadata server is never used. Add `provider=NAME`, or run google-github-actions/auth first',
    );
  const text = deps.readFile(path);
  if (text === null)
    return problem(`the file in ${FILE} cannot be read. A checkout deletes it, so authenticate after the checkout`);
  const file = fieldsOf(jsonIn(text));
  if (file['type'] === 'external_account') return ofExternalAccount(auth, deps, file);
  if (file['type'] === 'service_account') return ofKey(auth, deps, file);
  return problem(
    `the file in ${FILE} is not of type \`external_account\` or \`service_account\`. Add \`provider=NAME\``,
  );
};

/** The provider that is named; else what the job's credentials file says. */
export const googleAuth = async (auth: GoogleAuth, deps: AuthDependencies): Promise<Obtained> => {
  const got = await tokenOf(auth, deps);
  return got.ok ? ok(bearer(got.value)) : got;
};
