import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { buildFormPostRequest, findXmlElementText } from '../../../src/adapters/providers/auth/credentials.ts';
import { createAuthenticators } from '../../../src/adapters/providers/auth/index.ts';
import { signAwsRequest } from '../../../src/adapters/providers/auth/sigv4.ts';
import { createHttpClient } from '../../../src/adapters/system/http/http.ts';
import type { Http } from '../../../src/base/ports/http.ts';
import { MOTO_VERSION, type MotoServer, startMoto } from '../../e2e/stack/moto.ts';
import { startTestHttpServer } from '../../isolated/http/server.ts';
import { AWS_ROLE_ARN, buildJwt, buildOidcEnv, OIDC_SUBJECT } from '../../sandbox/clouds.ts';

// Checks AWS authentication against independent implementations: botocore signs the same requests, and moto mocks STS.

const SEED = Number(process.argv[2] ?? 1);
const NOW = Date.parse('2026-03-01T10:00:00Z');
const REGION = 'us-east-1';

const reportAssertion = (description: string, hasPassed: boolean, observed: string): void => {
  console.log(`${hasPassed ? 'ok  ' : 'FAIL'} ${description}: ${observed}`);
  if (!hasPassed) process.exitCode = 1;
};

const anyText = fc.oneof(
  fc.string(),
  fc.string({ unit: 'grapheme' }),
  fc.constant('sum by (le) (a{pod=~"b-.*|c+"}[5m])'),
);
const anySigningCase = fc.record({
  keys: fc.record({
    accessKeyId: fc.constant('ID'),
    secretAccessKey: fc.base64String(),
    sessionToken: fc.constantFrom(null, 'a/b+c=='),
  }),
  scope: fc.record({ region: fc.constant(REGION), signingService: fc.constantFrom('aps', 'monitoring', 'es') }),
  params: fc.array(fc.tuple(fc.constantFrom('a', 'a-b', 'A', 'match[]', 'query'), anyText)),
  request: fc.record({
    method: fc.constantFrom('GET', 'POST'),
    url: fc
      .tuple(fc.constantFrom('', ':443', ':8443'), fc.oneof(fc.webPath(), fc.constant('/logs-*,a%20b/_search')))
      .map(([port, path]) => new URL(`https://store.test${port}${path}`).href),
    headers: fc.subarray<[string, string]>([
      ['X-Amz-Target', 'A.B'],
      ['Content-Type', 'application/json;  charset=utf-8'],
    ]),
    body: anyText,
  }),
  time: fc.constant('20260301T100000Z'),
});

const compareSignaturesWithBotocore = async ({ python }: MotoServer): Promise<void> => {
  const cases = await fc.sample(anySigningCase, { numRuns: 2_000, seed: SEED });
  const output = execFileSync(python, [join(import.meta.dirname, 'sign.py')], { input: JSON.stringify(cases) });
  const botocoreSignatures: readonly string[] = JSON.parse(String(output));
  const mismatches = cases.filter(({ request, params, keys, scope }, index) => {
    const signedRequest = signAwsRequest(
      { ...request, url: `${request.url}?${new URLSearchParams(params)}` },
      keys,
      scope,
      NOW,
    );
    return signedRequest.headers.at(-1)?.[1] !== botocoreSignatures[index];
  });
  const observed = `${cases.length - mismatches.length} of ${cases.length}, seed ${SEED} ${JSON.stringify(mismatches[0]) ?? ''}`;
  reportAssertion("the SigV4 signatures match botocore's", mismatches.length === 0, observed.trim());
};

type StringMap = Readonly<Record<string, string>>;

const postForm = async (http: Http, url: string, fields: StringMap): Promise<string> => {
  const { headers, body } = buildFormPostRequest(url, fields);
  const response = await http.send('POST', url, body, {
    headers,
    ca: null,
    timeoutMs: 60_000,
    signal: new AbortController().signal,
  });
  return response.kind === 'answer' ? `${response.status} ${response.body}` : response.message;
};

const createAwsJob = ({ url }: MotoServer, signingService: string, roleArn: string | null, env: StringMap) => {
  const time = { ahead: 0 };
  const masked: string[] = [];
  const clock = { now: () => Date.now() + time.ahead };
  const logins = createAuthenticators({
    http: createHttpClient({ env: {} }),
    clock,
    env,
    readFile: () => null,
    maskSecrets: (secrets) => masked.push(...secrets),
  });
  const endpoint = { providerOrigin: url, tokenServiceOrigin: url, region: REGION, signingService };
  const http = logins.logIn({
    ...endpoint,
    cloud: 'aws',
    inputName: 'login',
    audience: null,
    expiresAt: null,
    roleArn,
  });
  return { time, masked, logins, ask: (fields: StringMap) => postForm(http, url, fields) };
};

const createIamRole = async (moto: MotoServer): Promise<void> => {
  const { ask } = createAwsJob(moto, 'iam', null, { AWS_ACCESS_KEY_ID: 'made-up', AWS_SECRET_ACCESS_KEY: 'made-up' });
  const policy = JSON.stringify({
    Version: '2012-10-17',
    Statement: [{ Effect: 'Allow', Action: '*', Resource: '*' }],
  });
  await ask({ Action: 'CreateRole', RoleName: 'metrics', AssumeRolePolicyDocument: '{}' });
  await ask({ Action: 'PutRolePolicy', RoleName: 'metrics', PolicyName: 'all', PolicyDocument: policy });
};

/**
 * Turns on moto's signature checks for one call. moto checks either all requests or none, and the OIDC login request is
 * unsigned.
 */
const runWithSignatureChecks = async ({ url }: MotoServer, sendRequest: () => Promise<string>): Promise<string> => {
  await fetch(`${url}/moto-api/reset-auth`, { method: 'POST', body: '0' });
  const response = await sendRequest();
  await fetch(`${url}/moto-api/reset-auth`, { method: 'POST', body: 'inf' });
  return response;
};

const GET_CALLER_IDENTITY = { Action: 'GetCallerIdentity', Version: '2011-06-15' };

const verifyOidcLogin = async (moto: MotoServer, oidc: StringMap): Promise<void> => {
  const job = createAwsJob(moto, 'sts', AWS_ROLE_ARN, oidc);
  for (const hours of [0, 1, 5]) {
    job.time.ahead = hours * 3_600_000;
    const maskedBefore = job.masked.length;
    await job.ask(GET_CALLER_IDENTITY);
    const response = await runWithSignatureChecks(moto, () => job.ask(GET_CALLER_IDENTITY));
    const hasPassed = response.includes('assumed-role/metrics/') && job.masked.length > maskedBefore;
    reportAssertion(
      `moto ${MOTO_VERSION} verifies new keys after ${hours} h`,
      hasPassed,
      findXmlElementText(response, 'Arn') ?? response,
    );
  }
  const [id = '', secret = '', session = ''] = job.masked.slice(-3);
  const sessionKeys = { AWS_ACCESS_KEY_ID: id, AWS_SECRET_ACCESS_KEY: secret, AWS_SESSION_TOKEN: session };
  const wrongSecretResponse = await runWithSignatureChecks(moto, () =>
    createAwsJob(moto, 'sts', null, { ...sessionKeys, AWS_SECRET_ACCESS_KEY: 'mistaken' }).ask(GET_CALLER_IDENTITY),
  );
  reportAssertion(
    'moto rejects a wrong secret',
    wrongSecretResponse.includes('SignatureDoesNotMatch'),
    findXmlElementText(wrongSecretResponse, 'Code') ?? wrongSecretResponse,
  );
  const laterJob = createAwsJob(moto, 'sts', null, { ...sessionKeys, ...oidc, GITHUB_RUN_ID: '2' });
  const arn = findXmlElementText(await laterJob.ask(GET_CALLER_IDENTITY), 'Arn') ?? '';
  reportAssertion(
    "the role behind a login action's keys is assumed again",
    arn.endsWith('/metrics/canary-rollout-2'),
    arn,
  );
};

const moto = await startMoto();
const runner = await startTestHttpServer((_request, response) =>
  response.end(JSON.stringify({ value: buildJwt({ sub: OIDC_SUBJECT }) })),
);
try {
  await compareSignaturesWithBotocore(moto);
  await createIamRole(moto);
  await verifyOidcLogin(moto, buildOidcEnv(runner.origin));
} finally {
  await Promise.all([moto.stop(), runner.close()]);
}
