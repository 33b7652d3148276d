import { describe, expect, test } from 'vitest';
import { AZURE_CLIENT_ID, OIDC_SUBJECT } from '../../../../sandbox/clouds.ts';
import { CLOUD_LOGIN_INPUTS, createJobWithLogin, LOGIN_HTTP_OPTIONS, LOGIN_PROMETHEUS_URL } from './job.ts';

describe.each(CLOUD_LOGIN_INPUTS)('the login `%s`', (text) => {
  test('renews credentials twice an hour for five hours, with no failed request and every secret masked', async () => {
    const { askFor, hosts, masked, clouds, logins } = createJobWithLogin(text);

    expect(await askFor(300)).toEqual(['data']);
    expect(hosts().filter((host) => host === 'store.test')).toHaveLength(300);
    expect(hosts().filter((host) => host === 'runner.test')).toHaveLength(10);
    expect(masked).toEqual(expect.arrayContaining([...clouds.issued.keys()]));
    expect(logins.listCredentialExpiries()).toEqual([]);
  });

  test('logs in only once for concurrent requests', async () => {
    const { ask, requests } = createJobWithLogin(text);

    expect(await Promise.all([ask(), ask(), ask()])).toEqual(['data', 'data', 'data']);
    expect(requests).toHaveLength(2 + 3);
  });

  test('survives a token service outage until the credentials expire, reports that, and recovers', async () => {
    const { askFor, faults } = createJobWithLogin(text);
    await askFor(30);
    faults.answer = ({ url }) => (url.origin === LOGIN_PROMETHEUS_URL ? null : [503, '']);

    expect(await askFor(27)).toEqual(['data']);
    expect(await askFor(1)).toEqual([expect.stringContaining('failed: runner.test returned HTTP 503')]);
    faults.answer = () => null;
    expect(await askFor(1)).toEqual(['data']);
  });

  test('replaces revoked credentials within the same request', async () => {
    const { askFor, clouds } = createJobWithLogin(text);
    await askFor(2);
    for (const secret of clouds.issued.keys()) clouds.issued.set(secret, 0);

    expect(await askFor(1)).toEqual(['data']);
  });

  test('does not log in again if the provider always returns 403, and masks secrets in its response', async () => {
    const { ask, faults, clouds, requests } = createJobWithLogin(text);
    faults.answer = ({ url, headers }) => (url.origin === LOGIN_PROMETHEUS_URL ? [403, JSON.stringify(headers)] : null);
    const responses = `${await ask()}${await ask()}`;

    expect(responses).toContain('***');
    expect([...clouds.issued.keys()].filter((secret) => responses.includes(secret))).toEqual([]);
    expect(requests).toHaveLength(2 + 2);
  });

  test('names the OIDC subject that the cloud does not trust, hides the token, and backs off', async () => {
    const { ask, requests } = createJobWithLogin(
      text.replace(/metrics|acme$/, 'other').replace(AZURE_CLIENT_ID, AZURE_CLIENT_ID.replace('1', '9')),
    );

    expect(await ask()).toMatch(new RegExp(`Not authorized.*trusts the subject \`${OIDC_SUBJECT}\``));
    expect(await ask()).not.toContain('eyJ');
    expect(requests).toHaveLength(2);
  });

  test('does not accept an HTML sign-in page as credentials', async () => {
    const { ask, faults } = createJobWithLogin(text);
    faults.answer = ({ body }) => (body === '' ? null : [200, '<html>Sign in</html>']);

    expect(await ask()).toContain('returned no');
  });

  test('sends no request without an OIDC token, without an identity, or to another origin', async () => {
    const jobs = [
      createJobWithLogin(text, {}),
      createJobWithLogin(text.split(' ')[0] ?? '', { AWS_REGION: 'eu-west-1' }),
      createJobWithLogin(text),
    ] as const;

    expect(await jobs[0].ask()).toContain('`permissions: id-token: write`');
    expect(await jobs[1].ask()).toContain('never used');
    expect(await jobs[2].ask(`${LOGIN_PROMETHEUS_URL}.other.test/`)).toContain(`sent only to ${LOGIN_PROMETHEUS_URL}`);
    expect(jobs.flatMap(({ requests }) => requests)).toEqual([]);
  });

  test('stops waiting for credentials when the request is cancelled or times out', async () => {
    const { ask, faults } = createJobWithLogin(text);
    faults.answer = () => new Promise(() => undefined);
    const cancel = new AbortController();
    const pendingResponse = ask(LOGIN_PROMETHEUS_URL, { ...LOGIN_HTTP_OPTIONS, signal: cancel.signal });
    cancel.abort();

    expect(await pendingResponse).toContain('cancelled');
    expect(await ask(LOGIN_PROMETHEUS_URL, { ...LOGIN_HTTP_OPTIONS, timeoutMs: 1 })).toContain(
      'waiting for credentials',
    );
  });
});
