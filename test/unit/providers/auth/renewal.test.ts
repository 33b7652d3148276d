import { describe, expect, test } from 'vitest';
import { CLIENT, SUBJECT } from '../../../sandbox/clouds.ts';
import { jobWith, LOGINS, OPTIONS, STORE } from './job.ts';

describe.each(LOGINS)('the login `%s`', (text) => {
  test('is renewed for five hours, twice an hour, with no request refused and every secret masked', async () => {
    const { askFor, hosts, masked, clouds, logins } = jobWith(text);

    expect(await askFor(300)).toEqual(['data']);
    expect(hosts().filter((host) => host === 'store.test')).toHaveLength(300);
    expect(hosts().filter((host) => host === 'runner.test')).toHaveLength(10);
    expect(masked).toEqual(expect.arrayContaining([...clouds.issued.keys()]));
    expect(logins.credentialEnds()).toEqual([]);
  });

  test('is made once for all who ask at the same time', async () => {
    const { ask, requests } = jobWith(text);

    expect(await Promise.all([ask(), ask(), ask()])).toEqual(['data', 'data', 'data']);
    expect(requests).toHaveLength(2 + 3);
  });

  test('outlasts a token service that is down, says so when it cannot, and recovers', async () => {
    const { askFor, faults } = jobWith(text);
    await askFor(30);
    faults.answer = ({ url }) => (url.origin === STORE ? null : [503, '']);

    expect(await askFor(27)).toEqual(['data']);
    expect(await askFor(1)).toEqual([expect.stringContaining('failed: runner.test returned HTTP 503')]);
    faults.answer = () => null;
    expect(await askFor(1)).toEqual(['data']);
  });

  test('replaces credentials that were revoked, within the same request', async () => {
    const { askFor, clouds } = jobWith(text);
    await askFor(2);
    for (const secret of clouds.issued.keys()) clouds.issued.set(secret, 0);

    expect(await askFor(1)).toEqual(['data']);
  });

  test('is not repeated for a store that refuses everybody, whose answer shows no secret', async () => {
    const { ask, faults, clouds, requests } = jobWith(text);
    faults.answer = ({ url, headers }) => (url.origin === STORE ? [403, JSON.stringify(headers)] : null);
    const said = `${await ask()}${await ask()}`;

    expect(said).toContain('***');
    expect([...clouds.issued.keys()].filter((secret) => said.includes(secret))).toEqual([]);
    expect(requests).toHaveLength(2 + 2);
  });

  test('names the subject that the cloud does not trust, without the token, and pauses', async () => {
    const { ask, requests } = jobWith(text.replace(/metrics|acme$/, 'other').replace(CLIENT, CLIENT.replace('1', '9')));

    expect(await ask()).toMatch(new RegExp(`Not authorized.*trusts the subject \`${SUBJECT}\``));
    expect(await ask()).not.toContain('eyJ');
    expect(requests).toHaveLength(2);
  });

  test('takes no page for credentials', async () => {
    const { ask, faults } = jobWith(text);
    faults.answer = ({ body }) => (body === '' ? null : [200, '<html>Sign in</html>']);

    expect(await ask()).toContain('returned no');
  });

  test('asks nobody without an OIDC token, without an identity, or for another origin', async () => {
    const jobs = [
      jobWith(text, {}),
      jobWith(text.split(' ')[0] ?? '', { AWS_REGION: 'eu-west-1' }),
      jobWith(text),
    ] as const;

    expect(await jobs[0].ask()).toContain('`permissions: id-token: write`');
    expect(await jobs[1].ask()).toContain('never used');
    expect(await jobs[2].ask(`${STORE}.other.test/`)).toContain(`sent only to ${STORE}`);
    expect(jobs.flatMap(({ requests }) => requests)).toEqual([]);
  });

  test('holds up neither a cancel nor a deadline', async () => {
    const { ask, faults } = jobWith(text);
    faults.answer = () => new Promise(() => undefined);
    const cancel = new AbortController();
    const asked = ask(STORE, { ...OPTIONS, signal: cancel.signal });
    cancel.abort();

    expect(await asked).toContain('cancelled');
    expect(await ask(STORE, { ...OPTIONS, timeoutMs: 1 })).toContain('waiting for credentials');
  });
});
