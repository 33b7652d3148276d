import { createHash } from 'node:crypto';

/**
 * Mocks the token services of AWS, Google, Azure and GitHub, based on the vendors' own clients. Signatures are not
 * checked.
 */
export interface MockCloudAuth {
  /** Handles a request. Returns null if it is not for a token service. */
  answer(request: CloudRequest): CloudResponse | null;
  /** Whether a metrics provider would accept the request's credentials. */
  admits(request: CloudRequest): boolean;
  /** Each secret that was issued, with its expiry in epoch ms. */
  readonly issued: Map<string, number>;
  /** The audience that Entra's federated credential trusts. Null if it trusts any audience. */
  readonly federated: { audience: string | null };
}

export interface CloudRequest {
  readonly url: URL;
  /** The request's headers, with lower-case names. */
  readonly headers: Readonly<Record<string, unknown>>;
  readonly body: string;
}

export type CloudResponse = readonly [status: number, body: string];

export const AWS_ROLE_ARN = 'arn:aws:iam::123456789012:role/metrics';
export const GOOGLE_IDENTITY_PROVIDER = 'projects/1/locations/global/workloadIdentityPools/github/providers/acme';
export const AZURE_CLIENT_ID = '11111111-2222-3333-4444-555555555555';
export const OIDC_SUBJECT = 'repo:acme/checkout:ref:refs/heads/main';
const RUNNER_KEY = 'key-of-the-runner-4f9a';
const OIDC_TOKEN_TTL_MS = 300_000;

/** Returns the environment variables of a job that has `id-token: write`. */
export const buildOidcEnv = (origin: string): Readonly<Record<string, string>> => ({
  ACTIONS_ID_TOKEN_REQUEST_URL: `${origin}/oidc?api-version=2.0`,
  ACTIONS_ID_TOKEN_REQUEST_TOKEN: RUNNER_KEY,
});

export const buildJwt = (claims: object): string =>
  [{ alg: 'RS256' }, claims, 'signed'].map((part) => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.');

interface TokenIssuer {
  issue(): string;
  holds(secret: string | null): boolean;
  readonly lastsMs: number;
}

const buildJsonResponse = (status: number, content: object): CloudResponse => [status, JSON.stringify(content)];
const readBearerToken = ({ headers }: CloudRequest): string => String(headers['authorization']).replace(/^Bearer /, '');

const handleAwsStsRequest = ({ issue, holds }: TokenIssuer, form: URLSearchParams): CloudResponse => {
  if (form.get('Action') === 'GetCallerIdentity')
    return [200, '<Arn>arn:aws:sts::123456789012:assumed-role/metrics/GitHubActions</Arn>'];
  if (form.get('RoleArn') !== AWS_ROLE_ARN || !holds(form.get('WebIdentityToken')))
    return [403, '<Error><Message>Not authorized</Message></Error>'];
  return [
    200,
    ['AccessKeyId', 'SecretAccessKey', 'SessionToken'].map((name) => `<${name}>${issue()}</${name}>`).join(''),
  ];
};

/** Mocks the OAuth token endpoints of Google and Microsoft Entra. */
const handleOauthTokenRequest = ({ issue, holds, lastsMs }: TokenIssuer, form: URLSearchParams): CloudResponse => {
  const isKnownClient =
    form.get('client_id') === AZURE_CLIENT_ID ||
    form.get('audience') === `//iam.googleapis.com/${GOOGLE_IDENTITY_PROVIDER}`;
  const credential = form.get('subject_token') ?? form.get('client_assertion') ?? form.get('client_secret');
  return form.has('assertion') || (isKnownClient && holds(credential))
    ? buildJsonResponse(200, { access_token: issue(), expires_in: lastsMs / 1000, token_type: 'Bearer' })
    : buildJsonResponse(400, { error: 'invalid_grant', error_description: `Not authorized: ${credential}` });
};

export const createMockCloudAuth = (now: () => number, lastsMs = 3_600_000): MockCloudAuth => {
  const issued = new Map<string, number>();
  const audiences = new Map<string, string | null>();
  const federated: MockCloudAuth['federated'] = { audience: null };
  const registerSecret = (secret: string, ms: number): string => {
    issued.set(secret, now() + ms);
    return secret;
  };
  const issuer: TokenIssuer = {
    issue: () => registerSecret(createHash('sha256').update(String(issued.size)).digest('hex'), lastsMs),
    holds: (secret) => (issued.get(secret ?? '') ?? 0) > now(),
    lastsMs,
  };
  const admits: MockCloudAuth['admits'] = (request) =>
    issuer.holds(String(request.headers['x-amz-security-token'] ?? readBearerToken(request)));
  const answer: MockCloudAuth['answer'] = (request) => {
    const { pathname, searchParams } = request.url;
    const form = new URLSearchParams(request.body);
    if (form.has('Action')) return handleAwsStsRequest(issuer, form);
    const assertion = form.get('client_assertion');
    if (assertion !== null && federated.audience !== null && audiences.get(assertion) !== federated.audience)
      return buildJsonResponse(400, {
        error: 'invalid_request',
        error_description: 'No matching federated identity record found',
      });
    if (pathname.endsWith('/token')) return handleOauthTokenRequest(issuer, form);
    if (pathname.endsWith(':generateAccessToken'))
      return admits(request) ? buildJsonResponse(200, { accessToken: issuer.issue() }) : [401, ''];
    if (pathname !== '/oidc') return null;
    const token = buildJwt({ jti: issued.size, sub: OIDC_SUBJECT, aud: searchParams.get('audience') });
    audiences.set(token, searchParams.get('audience'));
    return readBearerToken(request) === RUNNER_KEY
      ? buildJsonResponse(200, { value: registerSecret(token, OIDC_TOKEN_TTL_MS) })
      : [401, ''];
  };
  return { answer, admits, issued, federated };
};
