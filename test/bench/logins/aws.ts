import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import fc from 'fast-check';
import type { Http } from '../../../src/ports/http.ts';
import { buildFormPostRequest, findXmlElementText } from '../../../src/providers/auth/credentials.ts';
import { createAuthenticators } from '../../../src/providers/auth/index.ts';
import { signAwsRequest } from '../../../src/providers/auth/sigv4.ts';
import { createHttpClient } from '../../../src/system/http/http.ts';
import { MOTO_VERSION, type Moto, startMoto } from '../../e2e/stack/moto.ts';
import { jwtOf, oidcVariables, ROLE, SUBJECT } from '../../sandbox/clouds.ts';
import { startServer } from '../../unit/system/http/server.ts';

// The login to Amazon against code that is not ours: botocore signs the same requests, and moto plays STS.

const SEED = Number(process.argv[2] ?? 1);
const NOW = Date.parse('2026-03-01T10:00:00Z');
const REGION = 'us-east-1';

const claim = (what: string, holds: boolean, seen: string): void => {
  console.log(`${holds ? 'ok  ' : 'FAIL'} ${what}: ${seen}`);
  if (!holds) process.exitCode = 1;
};

const text = fc.oneof(fc.string(), fc.string({ unit: 'grapheme' }), fc.constant('sum by (le) (a{pod=~"b-.*|c+"}[5m])'));
const CASE = fc.record({
  keys: fc.record({ id: fc.constant('ID'), secret: fc.base64String(), session: fc.constantFrom(null, 'a/b+c==') }),
  scope: fc.record({ region: fc.constant(REGION), service: fc.constantFrom('aps', 'monitoring', 'es') }),
  params: fc.array(fc.tuple(fc.constantFrom('a', 'a-b', 'A', 'match[]', 'query'), text)),
  request: fc.record({
    method: fc.constantFrom('GET', 'POST'),
    url: fc
      .tuple(fc.constantFrom('', ':443', ':8443'), fc.oneof(fc.webPath(), fc.constant('/logs-*,a%20b/_search')))
      .map(([port, path]) => new URL(`https://store.test${port}${path}`).href),
    headers: fc.subarray<[string, string]>([
      ['X-Amz-Target', 'A.B'],
      ['Content-Type', 'application/json;  charset=utf-8'],
    ]),
    body: text,
  }),
  time: fc.constant('20260301T100000Z'),
});

const compareSignatures = ({ python }: Moto): void => {
  const cases = fc.sample(CASE, { numRuns: 2_000, seed: SEED });
  const printed = execFileSync(python, [join(import.meta.dirname, 'sign.py')], { input: JSON.stringify(cases) });
  const theirs: readonly string[] = JSON.parse(String(printed));
  const others = cases.filter(({ request, params, keys, scope }, index) => {
    const ours = signAwsRequest({ ...request, url: `${request.url}?${new URLSearchParams(params)}` }, keys, scope, NOW);
    return ours.headers.at(-1)?.[1] !== theirs[index];
  });
  const seen = `${cases.length - others.length} of ${cases.length}, seed ${SEED} ${JSON.stringify(others[0]) ?? ''}`;
  claim("signatures equal botocore's", others.length === 0, seen.trim());
};

type Texts = Readonly<Record<string, string>>;

const post = async (http: Http, url: string, fields: Texts): Promise<string> => {
  const { headers, body } = buildFormPostRequest(url, fields);
  const answer = await http.send('POST', url, body, {
    headers,
    ca: null,
    timeoutMs: 60_000,
    signal: new AbortController().signal,
  });
  return answer.kind === 'answer' ? `${answer.status} ${answer.body}` : answer.message;
};

const jobOf = ({ url }: Moto, service: string, role: string | null, environment: Texts) => {
  const time = { ahead: 0 };
  const masked: string[] = [];
  const clock = { now: () => Date.now() + time.ahead };
  const logins = createAuthenticators({
    http: createHttpClient({ environment: {} }),
    clock,
    environment,
    readFile: () => null,
    mask: (all) => masked.push(...all),
  });
  const where = { origin: url, endpoint: url, region: REGION, service };
  const http = logins.logIn({ ...where, cloud: 'aws', input: 'login', audience: null, expiresAt: null, role });
  return { time, masked, logins, ask: (fields: Texts) => post(http, url, fields) };
};

const makeRole = async (moto: Moto): Promise<void> => {
  const { ask } = jobOf(moto, 'iam', null, { AWS_ACCESS_KEY_ID: 'made-up', AWS_SECRET_ACCESS_KEY: 'made-up' });
  const policy = JSON.stringify({
    Version: '2012-10-17',
    Statement: [{ Effect: 'Allow', Action: '*', Resource: '*' }],
  });
  await ask({ Action: 'CreateRole', RoleName: 'metrics', AssumeRolePolicyDocument: '{}' });
  await ask({ Action: 'PutRolePolicy', RoleName: 'metrics', PolicyName: 'all', PolicyDocument: policy });
};

/** moto wants every request signed or none, and a login is not signed. */
const checking = async ({ url }: Moto, act: () => Promise<string>): Promise<string> => {
  await fetch(`${url}/moto-api/reset-auth`, { method: 'POST', body: '0' });
  const answer = await act();
  await fetch(`${url}/moto-api/reset-auth`, { method: 'POST', body: 'inf' });
  return answer;
};

const WHO = { Action: 'GetCallerIdentity', Version: '2011-06-15' };

const logIn = async (moto: Moto, oidc: Texts): Promise<void> => {
  const job = jobOf(moto, 'sts', ROLE, oidc);
  for (const hours of [0, 1, 5]) {
    job.time.ahead = hours * 3_600_000;
    const before = job.masked.length;
    await job.ask(WHO);
    const answer = await checking(moto, () => job.ask(WHO));
    const holds = answer.includes('assumed-role/metrics/') && job.masked.length > before;
    claim(
      `moto ${MOTO_VERSION} verifies new keys after ${hours} h`,
      holds,
      findXmlElementText(answer, 'Arn') ?? answer,
    );
  }
  const [id = '', secret = '', session = ''] = job.masked.slice(-3);
  const left = { AWS_ACCESS_KEY_ID: id, AWS_SECRET_ACCESS_KEY: secret, AWS_SESSION_TOKEN: session };
  const wrong = await checking(moto, () =>
    jobOf(moto, 'sts', null, { ...left, AWS_SECRET_ACCESS_KEY: 'mistaken' }).ask(WHO),
  );
  claim(
    'and refuses a wrong secret',
    wrong.includes('SignatureDoesNotMatch'),
    findXmlElementText(wrong, 'Code') ?? wrong,
  );
  const after = jobOf(moto, 'sts', null, { ...left, ...oidc, GITHUB_RUN_ID: '2' });
  const arn = findXmlElementText(await after.ask(WHO), 'Arn') ?? '';
  claim("the role of a login action's keys is taken again", arn.endsWith('/metrics/canary-rollout-2'), arn);
};

const moto = await startMoto();
const runner = await startServer((_request, response) =>
  response.end(JSON.stringify({ value: jwtOf({ sub: SUBJECT }) })),
);
try {
  compareSignatures(moto);
  await makeRole(moto);
  await logIn(moto, oidcVariables(runner.origin));
} finally {
  await Promise.all([moto.stop(), runner.close()]);
}
