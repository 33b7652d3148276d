import { createVerify, generateKeyPairSync } from 'node:crypto';
import { describe, expect, test } from 'vitest';
import { readJwtClaims } from '../../../../../src/base/util/jwt.ts';
import { AWS_ROLE_ARN, AZURE_CLIENT_ID, buildJwt, GOOGLE_IDENTITY_PROVIDER } from '../../../../sandbox/clouds.ts';
import { CLOUD_LOGIN_INPUTS, createJobWithLogin, RUNNER_OIDC_ENV } from './job.ts';

const parseFormBody = (body = ''): Record<string, string> => Object.fromEntries(new URLSearchParams(body));

test.each([
  [CLOUD_LOGIN_INPUTS[0], 'sts.amazonaws.com', 'https://sts.eu-west-1.amazonaws.com/'],
  [`aws role=${AWS_ROLE_ARN} region=cn-north-1`, 'sts.amazonaws.com.cn', 'https://sts.cn-north-1.amazonaws.com.cn/'],
  [
    CLOUD_LOGIN_INPUTS[1],
    `https://iam.googleapis.com/${GOOGLE_IDENTITY_PROVIDER}`,
    'https://sts.googleapis.com/v1/token',
  ],
  [`${CLOUD_LOGIN_INPUTS[1]} audience=ours endpoint=https://private.test/`, 'ours', 'https://private.test/v1/token'],
  [
    CLOUD_LOGIN_INPUTS[2],
    'api://AzureADTokenExchange',
    'https://login.microsoftonline.com/acme.test/oauth2/v2.0/token',
  ],
  [
    `${CLOUD_LOGIN_INPUTS[2]} resource=https://api.loganalytics.us`,
    'api://AzureADTokenExchangeUSGov',
    'https://login.microsoftonline.us/acme.test/oauth2/v2.0/token',
  ],
  [
    `${CLOUD_LOGIN_INPUTS[2]} resource=https://api.loganalytics.azure.cn`,
    'api://AzureADTokenExchangeChina',
    'https://login.chinacloudapi.cn/acme.test/oauth2/v2.0/token',
  ],
  [`aws role=${AWS_ROLE_ARN} region=eusc-de-east-1`, 'sts.amazonaws.com', 'https://sts.eusc-de-east-1.amazonaws.eu/'],
])('the login `%s` requests an OIDC token for the audience %s, and exchanges it at %s', async (text, audience, url) => {
  const { ask, requests } = createJobWithLogin(text);

  expect(await ask()).toBe('data');
  expect([requests[0]?.url.searchParams.get('audience'), requests[1]?.url.href]).toEqual([audience, url]);
});

describe('an Azure Government federated credential that trusts the public audience', () => {
  const queryWithSettings = (settings: string): Promise<string> => {
    const { ask, clouds } = createJobWithLogin(
      `${CLOUD_LOGIN_INPUTS[2]} resource=https://api.loganalytics.us ${settings}`,
    );
    clouds.federated.audience = 'api://AzureADTokenExchange';
    return ask();
  };

  test('falls back to the public audience in Azure Government', async () => {
    expect(await queryWithSettings('')).toBe('data');
  });

  test('does not fall back to the public audience if the workflow sets `audience`', async () => {
    expect(await queryWithSettings('audience=ours')).toContain('with the audience `ours`');
  });
});

describe('AWS login after aws-actions/configure-aws-credentials', () => {
  const USER_KEYS = { AWS_REGION: 'eu-west-1', AWS_ACCESS_KEY_ID: 'ID-OF-JOB', AWS_SECRET_ACCESS_KEY: 'secret-of-job' };
  const SESSION_KEYS = { ...USER_KEYS, AWS_SESSION_TOKEN: 'session-of-job' };

  test("assumes the job's AWS role again through OIDC, and uses the job's session keys only once", async () => {
    const { askFor, logins, requests } = createJobWithLogin('aws', { ...SESSION_KEYS, ...RUNNER_OIDC_ENV });

    expect(await askFor(130)).toEqual(['data']);
    expect(requests.filter(({ headers }) => headers['x-amz-security-token'] === 'session-of-job')).toHaveLength(1);
    expect(logins.listCredentialExpiries()).toEqual([]);
  });

  const NOON = '2026-03-01T12:00:00.000Z';
  const ASSUMED_EXPIRY = [{ expiresAt: Date.parse('2026-03-01T11:00:00Z'), isKnown: false }];
  const KNOWN_EXPIRY = [{ expiresAt: Date.parse(NOON), isKnown: true }];

  test.each([
    ['of an IAM user never expire', 'aws', { ...USER_KEYS, AWS_SESSION_TOKEN: '' }, []],
    ['of a session are assumed to expire in an hour', 'aws', SESSION_KEYS, ASSUMED_EXPIRY],
    [
      'of a role that does not trust the job are assumed to expire in an hour',
      'aws',
      { ...SESSION_KEYS, ...RUNNER_OIDC_ENV },
      ASSUMED_EXPIRY,
    ],
    ['expire at the time in `expires`', `aws expires=${NOON}`, SESSION_KEYS, KNOWN_EXPIRY],
    [
      'expire at the time in AWS_CREDENTIAL_EXPIRATION',
      'aws',
      { ...SESSION_KEYS, AWS_CREDENTIAL_EXPIRATION: NOON },
      KNOWN_EXPIRY,
    ],
    ['come from the profile in AWS_PROFILE', 'aws region=eu-west-1', { HOME: '/h', AWS_PROFILE: 'dev' }, []],
  ])('AWS keys %s', async (_name, text, environment, expiries) => {
    const profiles =
      '[dev2]\naws_session_token = other\n[dev]\r\naws_access_key_id = ID-OF-JOB\r\naws_secret_access_key=secret-of-job';
    const { ask, logins, requests, faults, masked } = createJobWithLogin(text, environment, {
      '/h/.aws/credentials': profiles,
    });
    faults.answer = ({ body }) => (body.includes('AssumeRole') ? [403, ''] : null);
    await ask();

    expect(requests.at(-1)?.headers['authorization']).toContain('Credential=ID-OF-JOB/20260301/eu-west-1/aps/');
    expect(masked).toContain('secret-of-job');
    expect(logins.listCredentialExpiries()).toMatchObject(expiries);
  });
});

describe('Google login after google-github-actions/auth', () => {
  const createJobWithCredentialFile = (file: object) =>
    createJobWithLogin(
      'google',
      { ...RUNNER_OIDC_ENV, GOOGLE_APPLICATION_CREDENTIALS: '/f' },
      { '/f': JSON.stringify(file) },
    );
  const FEDERATED = {
    type: 'external_account',
    audience: `//iam.googleapis.com/${GOOGLE_IDENTITY_PROVIDER}`,
    token_url: 'https://other.test/v1/token',
    credential_source: { url: 'https://runner.test/oidc?audience=ours' },
    service_account_impersonation_url: 'https://other.test/v1/projects/-/serviceAccounts/a@b.test:generateAccessToken',
  };

  test("takes the identity from Google's credential file, but ignores its token URLs", async () => {
    const { askFor, hosts, requests } = createJobWithCredentialFile(FEDERATED);

    expect(await askFor(70)).toEqual(['data']);
    expect([...new Set(hosts())]).toEqual([
      'runner.test',
      'sts.googleapis.com',
      'iamcredentials.googleapis.com',
      'store.test',
    ]);
    expect(requests[0]?.url.searchParams.get('audience')).toBe('ours');
    expect(requests[2]?.url.pathname).toContain('/a@b.test:');
  });

  test.each([
    [{ credential_source: { url: 'https://machine.test/token' } }, 'not supported'],
    [{ credential_source: { executable: { command: 'a' } } }, 'not supported'],
    [{ credential_source: { file: '/f' } }, 'does not contain an OIDC token'],
    [{ type: 'authorized_user' }, 'is not of type `external_account`'],
    [{ type: 'service_account', private_key: 'cut' }, 'is not a valid key'],
  ])('rejects a Google credential file with %j before any request', async (change, expectedText) => {
    const { ask, requests } = createJobWithCredentialFile({ ...FEDERATED, ...change });

    expect(await ask()).toContain(expectedText);
    expect(requests).toEqual([]);
  });

  test('signs a JWT with a service account key, for the monitoring.read scope only', async () => {
    const { privateKey, publicKey } = generateKeyPairSync('rsa', { modulusLength: 1024 });
    const key = privateKey.export({ type: 'pkcs8', format: 'pem' });
    const { ask, requests } = createJobWithCredentialFile({
      type: 'service_account',
      client_email: 'a@b.test',
      private_key: key,
    });

    expect(await ask()).toBe('data');
    const { assertion = '' } = parseFormBody(requests[0]?.body);
    const [head, claims, signature = ''] = assertion.split('.');
    expect(createVerify('RSA-SHA256').update(`${head}.${claims}`).verify(publicKey, signature, 'base64url')).toBe(true);
    expect(readJwtClaims(assertion)).toMatchObject({
      iss: 'a@b.test',
      scope: expect.stringMatching(/monitoring\.read$/),
    });
  });
});

describe('Azure login after azure/login', () => {
  const subscriptions = [
    { isDefault: false, tenantId: 'other', user: { type: 'servicePrincipal', name: 'other' } },
    { isDefault: true, tenantId: 'acme.test', user: { type: 'servicePrincipal', name: AZURE_CLIENT_ID } },
  ];
  const createJobWithPrincipalEntry = (entry: object) =>
    createJobWithLogin(
      'azure',
      { ...RUNNER_OIDC_ENV, HOME: '/h', AZURE_CLIENT_ID: 'of-the-runner', AZURE_CLIENT_SECRET: 'of-the-runner' },
      {
        '/h/.azure/azureProfile.json': `\uFEFF${JSON.stringify({ subscriptions })}`,
        '/h/.azure/service_principal_entries.json': JSON.stringify([{ client_id: AZURE_CLIENT_ID, ...entry }]),
      },
    );

  test("logs in as azure/login's client, with new OIDC tokens for the same audience", async () => {
    const { askFor, requests } = createJobWithPrincipalEntry({ client_assertion: buildJwt({ aud: 'ours' }) });

    expect(await askFor(70)).toEqual(['data']);
    expect(requests[0]?.url.searchParams.get('audience')).toBe('ours');
    expect(parseFormBody(requests[1]?.body)).toMatchObject({
      grant_type: 'client_credentials',
      scope: 'https://prometheus.monitor.azure.com/.default',
    });
  });

  test('uses and masks the client secret that azure/login saved', async () => {
    const { ask, clouds, masked } = createJobWithPrincipalEntry({ client_secret: 'a~b+c' });
    clouds.issued.set('a~b+c', Number.POSITIVE_INFINITY);

    expect(await ask()).toBe('data');
    expect(masked).toContain('a~b+c');
  });
});

test.each([
  ['aws', { AWS_REGION: 'eu-west-1', AWS_ROLE_ARN, AWS_WEB_IDENTITY_TOKEN_FILE: '/t' }],
  ['azure', { AZURE_CLIENT_ID, AZURE_TENANT_ID: 'acme.test', AZURE_FEDERATED_TOKEN_FILE: '/t' }],
])('a runner pod logs in to %s with the current content of its rotating token file', async (text, environment) => {
  const files = { '/t': '' };
  const { askFor, clouds, clock } = createJobWithLogin(text, environment, files);
  for (const jti of [1, 2, 3]) {
    files['/t'] = buildJwt({ jti });
    clouds.issued.set(files['/t'], clock.now() + 60_000);

    expect(await askFor(30)).toEqual(['data']);
  }
});
