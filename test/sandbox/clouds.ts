import { createHash } from 'node:crypto';

/** The services that hand out credentials, written after the clients that the clouds publish. No signature is checked. */
export interface Clouds {
  /** null: the request is for none of them. */
  answer(request: CloudRequest): CloudAnswer | null;
  /** Whether a store would take the request's credentials. */
  admits(request: CloudRequest): boolean;
  /** Each secret that was handed out, with its end in epoch ms. */
  readonly issued: Map<string, number>;
  /** The audience that Entra's federated credential trusts; null: any. */
  readonly federated: { audience: string | null };
}

export interface CloudRequest {
  readonly url: URL;
  /** By their names in lower case. */
  readonly headers: Readonly<Record<string, unknown>>;
  readonly body: string;
}

export type CloudAnswer = readonly [status: number, body: string];

export const ROLE = 'arn:aws:iam::123456789012:role/metrics';
export const PROVIDER = 'projects/1/locations/global/workloadIdentityPools/github/providers/acme';
export const CLIENT = '11111111-2222-3333-4444-555555555555';
export const SUBJECT = 'repo:acme/checkout:ref:refs/heads/main';
const RUNNER_KEY = 'key-of-the-runner-4f9a';
const OIDC_MS = 300_000;

/** Of a job with `id-token: write`. */
export const oidcVariables = (origin: string): Readonly<Record<string, string>> => ({
  ACTIONS_ID_TOKEN_REQUEST_URL: `${origin}/oidc?api-version=2.0`,
  ACTIONS_ID_TOKEN_REQUEST_TOKEN: RUNNER_KEY,
});

export const jwtOf = (claims: object): string =>
  [{ alg: 'RS256' }, claims, 'signed'].map((part) => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.');

interface Desk {
  issue(): string;
  holds(secret: string | null): boolean;
  readonly lastsMs: number;
}

const json = (status: number, content: object): CloudAnswer => [status, JSON.stringify(content)];
const bearerOf = ({ headers }: CloudRequest): string => String(headers['authorization']).replace(/^Bearer /, '');

const ofAmazon = ({ issue, holds }: Desk, form: URLSearchParams): CloudAnswer => {
  if (form.get('Action') === 'GetCallerIdentity')
    return [200, '<Arn>arn:aws:sts::123456789012:assumed-role/metrics/GitHubActions</Arn>'];
  if (form.get('RoleArn') !== ROLE || !holds(form.get('WebIdentityToken')))
    return [403, '<Error><Message>Not authorized</Message></Error>'];
  return [
    200,
    ['AccessKeyId', 'SecretAccessKey', 'SessionToken'].map((name) => `<${name}>${issue()}</${name}>`).join(''),
  ];
};

/** Google's and Entra's. */
const ofOauth = ({ issue, holds, lastsMs }: Desk, form: URLSearchParams): CloudAnswer => {
  const isKnown = form.get('client_id') === CLIENT || form.get('audience') === `//iam.googleapis.com/${PROVIDER}`;
  const proof = form.get('subject_token') ?? form.get('client_assertion') ?? form.get('client_secret');
  return form.has('assertion') || (isKnown && holds(proof))
    ? json(200, { access_token: issue(), expires_in: lastsMs / 1000, token_type: 'Bearer' })
    : json(400, { error: 'invalid_grant', error_description: `Not authorized: ${proof}` });
};

export const createClouds = (now: () => number, lastsMs = 3_600_000): Clouds => {
  const issued = new Map<string, number>();
  const audiences = new Map<string, string | null>();
  const federated: Clouds['federated'] = { audience: null };
  const keep = (secret: string, ms: number): string => {
    issued.set(secret, now() + ms);
    return secret;
  };
  const desk: Desk = {
    issue: () => keep(createHash('sha256').update(String(issued.size)).digest('hex'), lastsMs),
    holds: (secret) => (issued.get(secret ?? '') ?? 0) > now(),
    lastsMs,
  };
  const admits: Clouds['admits'] = (request) =>
    desk.holds(String(request.headers['x-amz-security-token'] ?? bearerOf(request)));
  const answer: Clouds['answer'] = (request) => {
    const { pathname, searchParams } = request.url;
    const form = new URLSearchParams(request.body);
    if (form.has('Action')) return ofAmazon(desk, form);
    const assertion = form.get('client_assertion');
    if (assertion !== null && federated.audience !== null && audiences.get(assertion) !== federated.audience)
      return json(400, { error: 'invalid_request', error_description: 'No matching federated identity record found' });
    if (pathname.endsWith('/token')) return ofOauth(desk, form);
    if (pathname.endsWith(':generateAccessToken'))
      return admits(request) ? json(200, { accessToken: desk.issue() }) : [401, ''];
    if (pathname !== '/oidc') return null;
    const token = jwtOf({ jti: issued.size, sub: SUBJECT, aud: searchParams.get('audience') });
    audiences.set(token, searchParams.get('audience'));
    return bearerOf(request) === RUNNER_KEY ? json(200, { value: keep(token, OIDC_MS) }) : [401, ''];
  };
  return { answer, admits, issued, federated };
};
