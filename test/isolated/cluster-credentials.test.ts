import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { setImmediate as turn } from 'node:timers/promises';
import { afterEach, describe, expect, test } from 'vitest';
import { createClusterClient } from '../../src/adapters/cluster/cluster.ts';
import { createCredentialReader } from '../../src/adapters/cluster/credentials.ts';
import { findProxyForUrl } from '../../src/adapters/system/http/proxy.ts';
import {
  SERVED_DEPLOYMENT,
  SERVED_DEPLOYMENT_REF,
  startDeploymentApiServer,
} from '../unit/adapters/state/one-deployment.ts';
import { buildTestKubeconfig, createTestClusterClient } from '../unit/base/kubeconfig/fixtures.ts';
import { startTestHttpProxy } from './http/server.ts';

const cleanups: (() => unknown)[] = [];
afterEach(async () => {
  for (const close of cleanups.splice(0)) await close();
});

const { signal } = new AbortController();

const createTempFolder = (): string => {
  const path = mkdtempSync(join(tmpdir(), 'canary-kubeconfig-'));
  cleanups.push(() => rmSync(path, { recursive: true }));
  return path;
};

const startMockApiServer = async (isValid?: (token: string) => boolean) => {
  const server = await startDeploymentApiServer(isValid);
  cleanups.push(server.close);
  return { ...server, tokens: () => server.requests.map(({ headers }) => headers.authorization) };
};

const getConnectError = (options: Partial<Parameters<typeof createClusterClient>[0]>): string => {
  const result = createClusterClient({
    kubeconfig: null,
    contextName: null,
    env: {},
    userAgent: 'x',
    findProxy: () => null,
    ...options,
  });
  return result.ok ? 'connected' : `${result.problem.rule}: ${result.problem.message}`;
};

const buildJwt = (claims: object): string => `e30.${Buffer.from(JSON.stringify(claims)).toString('base64url')}.c2ln`;

/** A self-signed certificate whose private key was discarded, as base64-encoded PEM for `client-certificate-data`. */
const CLIENT_CERTIFICATE_DATA = Buffer.from(
  `-----BEGIN CERTIFICATE-----\n${[
    'MIIBdTCCARugAwIBAgIUYkRqQlUL0cEfTe3omUvi/i4XCVQwCgYIKoZIzj0EAwIwDzENMAsGA1UEAwwEdGVzdDAgFw0yNjExMjEx',
    'NjU1NTBaGA8yMDgxMDgyNDE2NTU1MFowDzENMAsGA1UEAwwEdGVzdDBZMBMGByqGSM49AgEGCCqGSM49AwEHA0IABFopyLvTleTA',
    'OghWeQ0IB9xCCiEgxLgXtwdOQj+eagt969hXXHRBfQqlLFpzLUt7CsRt/Em0nOsFZFtDDtYgO8ejUzBRMB0GA1UdDgQWBBThgtzQ',
    '/8+l4Dav2xXnuNEGtfLsUTAfBgNVHSMEGDAWgBThgtzQ/8+l4Dav2xXnuNEGtfLsUTAPBgNVHRMBAf8EBTADAQH/MAoGCCqGSM49',
    'BAMCA0gAMEUCIGe5UhFy+VaRFW6jEUfwl95c8Tj6akg1xjWaAeh+xmP4AiEAvaB41JqyoKKOVRzbE9RMUb9ME+xSd56DSuTIY2oA',
    'Gec=',
  ].join('\n')}\n-----END CERTIFICATE-----\n`,
).toString('base64');

describe('loading the kubeconfig', () => {
  test('reads the server and namespace from a kubeconfig given as content or as a path', () => {
    const path = join(createTempFolder(), 'config');
    writeFileSync(path, buildTestKubeconfig('https://k8s.example:6443/'));

    for (const kubeconfig of [buildTestKubeconfig('https://k8s.example:6443/'), path]) {
      const { server, defaultNamespace } = createTestClusterClient({ kubeconfig });
      expect({ server, defaultNamespace }).toEqual({ server: 'https://k8s.example:6443', defaultNamespace: 'shop' });
    }
  });

  test('merges the files of $KUBECONFIG, and the first entry of a name wins', () => {
    const folder = createTempFolder();
    writeFileSync(join(folder, 'a'), buildTestKubeconfig('https://a.example'));
    writeFileSync(join(folder, 'b'), buildTestKubeconfig('https://b.example'));
    const paths = ['missing', 'a', 'b'].map((name) => join(folder, name));

    expect(createTestClusterClient({ env: { KUBECONFIG: paths.join(delimiter) } }).server).toBe('https://a.example');
  });

  test('falls back to ~/.kube/config if $KUBECONFIG is unset', () => {
    const home = createTempFolder();
    const env = { HOME: home };
    const errorWithoutConfig = getConnectError({ env });
    mkdirSync(join(home, '.kube'));
    writeFileSync(join(home, '.kube', 'config'), buildTestKubeconfig('https://home.example'));
    writeFileSync(join(home, 'other'), buildTestKubeconfig('https://other.example'));

    expect(errorWithoutConfig).toContain('kubeconfig-missing');
    expect(createTestClusterClient({ env }).server).toBe('https://home.example');
    expect(createTestClusterClient({ env: { ...env, KUBECONFIG: join(home, 'other') } }).server).toBe(
      'https://other.example',
    );
  });

  test('uses the requested kubeconfig context instead of the current one', () => {
    expect(
      createTestClusterClient({ kubeconfig: buildTestKubeconfig('https://a.example'), contextName: 'other' })
        .defaultNamespace,
    ).toBe('default');
  });

  test.each<[string, Partial<Parameters<typeof createClusterClient>[0]>, string]>([
    ['an unknown context', { kubeconfig: buildTestKubeconfig('https://a.example'), contextName: 'x' }, 'main, other'],
    ['a path that does not exist', { kubeconfig: 'no/such/file' }, 'kubeconfig-missing'],
    ['YAML that is not a kubeconfig', { kubeconfig: 'a: 1\nb: 2\n' }, 'kubeconfig-wrong-content'],
    ['invalid YAML', { kubeconfig: '{ token: "s3cr3t"\n: [' }, 'kubeconfig-unreadable'],
    ['a server that is not a URL', { kubeconfig: buildTestKubeconfig('k8s') }, 'kubeconfig-server'],
    ['plain HTTP to a remote host', { kubeconfig: buildTestKubeconfig('http://k8s.example') }, 'kubeconfig-plain-http'],
  ])('rejects an invalid kubeconfig without quoting its token: %s', (_name, options, expectedText) => {
    const message = getConnectError(options);

    expect(message).toContain(expectedText);
    expect(message).not.toContain('s3cr3t');
  });
});

test('supports YAML merge keys in a kubeconfig, and emits no warning that quotes an unknown tag', async () => {
  const warnings: Error[] = [];
  const onWarning = (warning: Error): void => void warnings.push(warning);
  process.on('warning', onWarning);
  cleanups.push(() => process.off('warning', onWarning));
  const kubeconfig = `
current-context: main
clusters:
  - { name: c, cluster: { server: https://a.example } }
users:
  - { name: u, user: &user { token: !odd s3cr3t } }
contexts:
  - { name: base, context: &base { cluster: c, user: u, namespace: shop } }
  - { name: main, context: { <<: *base } }
`;

  expect(createTestClusterClient({ kubeconfig }).defaultNamespace).toBe('shop');
  await turn();
  expect(warnings).toEqual([]);
});

describe('kubeconfig credentials', () => {
  test('reads `tokenFile` relative to the kubeconfig, and strips the trailing newline', async () => {
    const folder = createTempFolder();
    const server = await startMockApiServer();
    writeFileSync(join(folder, 'token'), 'from-file\n');
    writeFileSync(join(folder, 'config'), buildTestKubeconfig(server.origin, { tokenFile: 'token' }));

    await createTestClusterClient({ kubeconfig: join(folder, 'config') }).read(SERVED_DEPLOYMENT_REF, signal);

    expect(server.tokens()).toEqual(['Bearer from-file']);
  });

  test('reloads rejected credentials and retries once, for reads and writes', async () => {
    const folder = createTempFolder();
    const server = await startMockApiServer((token) => token === 'new');
    writeFileSync(join(folder, 'token'), 'old');
    const cluster = createTestClusterClient({
      kubeconfig: buildTestKubeconfig(server.origin, { tokenFile: join(folder, 'token') }),
    });
    await cluster.read(SERVED_DEPLOYMENT_REF, signal);
    writeFileSync(join(folder, 'token'), 'new');

    const result = await cluster.send(
      { verb: 'create', ref: SERVED_DEPLOYMENT_REF, contentType: 'application/json', body: SERVED_DEPLOYMENT },
      { dryRun: false, signal },
    );

    expect(result.kind).toBe('ok');
    expect(server.tokens()).toEqual(['old', 'old', 'old', 'new'].map((token) => `Bearer ${token}`));
  });

  const buildExecUser = (script: string) => ({
    exec: {
      apiVersion: 'client.authentication.k8s.io/v1',
      command: process.execPath,
      args: ['-e', script],
      env: [{ name: 'A', value: 'b' }],
    },
  });

  test("sends an exec plugin's token, and passes it `env` and KUBERNETES_EXEC_INFO", async () => {
    const server = await startMockApiServer();
    const script = `console.log(JSON.stringify({status: {token: process.env.A + JSON.parse(process.env.KUBERNETES_EXEC_INFO).kind,
      expirationTimestamp: '2999-01-01T00:00:00Z'}}))`;
    const cluster = createTestClusterClient({ kubeconfig: buildTestKubeconfig(server.origin, buildExecUser(script)) });

    await cluster.read(SERVED_DEPLOYMENT_REF, signal);
    await cluster.read(SERVED_DEPLOYMENT_REF, signal);

    expect(server.tokens()).toEqual(['Bearer bExecCredential', 'Bearer bExecCredential']);
    expect(cluster.credentialsExpireAt()).toBeNull();
  });

  test("reports a failed exec plugin's last output line, with token-like text redacted", async () => {
    const server = await startMockApiServer();
    const script = "console.error('log in first: ' + 'x'.repeat(40)); process.exit(3)";
    const cluster = createTestClusterClient({ kubeconfig: buildTestKubeconfig(server.origin, buildExecUser(script)) });

    const result = await cluster.read(SERVED_DEPLOYMENT_REF, signal);

    expect(result).toMatchObject({
      kind: 'unreachable',
      message: expect.stringMatching(/exit code 3\): log in first: \*\*\*$/),
    });
    expect(server.requests).toEqual([]);
  });

  test('reports a missing exec plugin by name', async () => {
    const user = { exec: { command: 'no-such-plugin-anywhere' } };
    const cluster = createTestClusterClient({ kubeconfig: buildTestKubeconfig('http://127.0.0.1:1', user) });

    expect(await cluster.read(SERVED_DEPLOYMENT_REF, signal)).toMatchObject({
      kind: 'unreachable',
      localFault: 'credential-plugin',
      message: expect.stringContaining('no-such-plugin-anywhere'),
    });
  });

  test("sends a kubeconfig's username and password as basic auth", async () => {
    const server = await startMockApiServer();
    const cluster = createTestClusterClient({
      kubeconfig: buildTestKubeconfig(server.origin, { username: 'u', password: 'p4ssw0rd' }),
    });

    await cluster.read(SERVED_DEPLOYMENT_REF, signal);

    expect(server.tokens()).toEqual([`Basic ${Buffer.from('u:p4ssw0rd').toString('base64')}`]);
  });

  test.each<[string, object, number | null]>([
    ['a JWT with `exp`', { token: buildJwt({ exp: 2_000_000_000 }) }, 2_000_000_000_000],
    ['a JWT without `exp`', { token: buildJwt({}) }, null],
    ['a token that is not a JWT', { token: 'abc' }, null],
    [
      'an OIDC id-token, which is not renewed',
      { 'auth-provider': { name: 'oidc', config: { 'id-token': buildJwt({ exp: 2_000_000_000 }) } } },
      2_000_000_000_000,
    ],
    ['an exec plugin', { exec: { command: 'x' } }, null],
    [
      'a client certificate',
      { 'client-certificate-data': CLIENT_CERTIFICATE_DATA },
      Date.parse('2081-08-24T16:55:50Z'),
    ],
    [
      'an exec plugin and a client certificate',
      { exec: { command: 'x' }, 'client-certificate-data': CLIENT_CERTIFICATE_DATA },
      null,
    ],
  ])('reports the expiry of credentials only if it is known and final: %s', (_name, user, expected) => {
    expect(
      createTestClusterClient({ kubeconfig: buildTestKubeconfig('https://a.example', user) }).credentialsExpireAt(),
    ).toBe(expected);
  });
});

describe('credentials that expire soon', () => {
  test('reloads the kubeconfig before its token expires, so that no request is rejected', async () => {
    const path = join(createTempFolder(), 'config');
    const expiringToken = buildJwt({ exp: Math.floor(Date.now() / 1000) + 30 });
    const server = await startMockApiServer();
    writeFileSync(path, buildTestKubeconfig(server.origin, { token: expiringToken }));
    const cluster = createTestClusterClient({ kubeconfig: path });
    writeFileSync(path, buildTestKubeconfig(server.origin, { token: 'renewed' }));

    await cluster.read(SERVED_DEPLOYMENT_REF, signal);

    expect(server.tokens()).toEqual(['Bearer renewed']);
    expect(cluster.credentialsExpireAt()).toBeNull();
  });

  test('keeps using an expiring token while the kubeconfig is half written', async () => {
    const path = join(createTempFolder(), 'config');
    const expiringToken = buildJwt({ exp: Math.floor(Date.now() / 1000) + 30 });
    const server = await startMockApiServer();
    writeFileSync(path, buildTestKubeconfig(server.origin, { token: expiringToken }));
    const cluster = createTestClusterClient({ kubeconfig: path });
    writeFileSync(path, '{ half');

    expect((await cluster.read(SERVED_DEPLOYMENT_REF, signal)).kind).toBe('ok');
    expect(server.tokens()).toEqual([`Bearer ${expiringToken}`]);
  });

  test('runs the exec plugin again only once if six concurrent requests are rejected', async () => {
    const folder = createTempFolder();
    const callCountFile = join(folder, 'count');
    const server = await startMockApiServer((token) => token === 'token-2');
    const script = `const fs = require('fs'); fs.appendFileSync(${JSON.stringify(callCountFile)}, 'x');
      console.log(JSON.stringify({status: {token: 'token-' + fs.readFileSync(${JSON.stringify(callCountFile)}).length}}))`;
    const exec = { apiVersion: 'client.authentication.k8s.io/v1', command: process.execPath, args: ['-e', script] };
    const cluster = createTestClusterClient({ kubeconfig: buildTestKubeconfig(server.origin, { exec }) });

    const results = await Promise.all(Array.from({ length: 6 }, () => cluster.read(SERVED_DEPLOYMENT_REF, signal)));

    expect(results.map(({ kind }) => kind)).toEqual(Array.from({ length: 6 }, () => 'ok'));
    expect(readFileSync(callCountFile, 'utf8')).toBe('xx');
  });
});

describe('createCredentialReader with an exec plugin', () => {
  const createPluginReader = (changes: { readonly failsFrom?: number } = {}) => {
    const callCountFile = join(createTempFolder(), 'count');
    const time = { now: Date.parse('2026-03-01T10:00:00Z') };
    const script = `const fs = require('fs'); fs.appendFileSync(${JSON.stringify(callCountFile)}, 'x');
      const calls = fs.readFileSync(${JSON.stringify(callCountFile)}).length;
      if (calls >= ${changes.failsFrom ?? 99}) process.exit(1);
      console.log(JSON.stringify({status: {token: 'token-' + calls,
        expirationTimestamp: calls === 1 ? '2026-03-01T10:10:00Z' : '2026-03-01T11:00:00Z'}}))`;
    const execCredential = {
      kind: 'exec',
      apiVersion: 'client.authentication.k8s.io/v1',
      command: process.execPath,
      args: ['-e', script],
      env: {},
      cluster: null,
      installHint: '',
      requiresTerminal: false,
    } as const;
    const read = createCredentialReader(execCredential, {}, () => time.now);
    return { read, time, calls: () => readFileSync(callCountFile, 'utf8').length };
  };
  const readToken = async (read: () => Promise<{ readonly token: string | null }>): Promise<string | null> =>
    (await read()).token;

  test("renews a plugin's token a minute before expiry, and returns the old token meanwhile", async () => {
    const { read, time, calls } = createPluginReader();
    await read();
    time.now = Date.parse('2026-03-01T10:08:59Z');
    const tokenBeforeRenewal = await readToken(read);
    time.now = Date.parse('2026-03-01T10:09:01Z');
    const tokenDuringRenewal = await readToken(read);
    while ((await readToken(read)) === 'token-1') await turn();

    expect([tokenBeforeRenewal, tokenDuringRenewal, await readToken(read)]).toEqual(['token-1', 'token-1', 'token-2']);
    expect(calls()).toBe(2);
  });

  test('waits for a new plugin token if the old one expires within seconds', async () => {
    const { read, time } = createPluginReader();
    await read();
    time.now = Date.parse('2026-03-01T10:09:58Z');

    expect(await readToken(read)).toBe('token-2');
  });

  test("keeps returning the old token until it expires if the plugin's renewal fails", async () => {
    const { read, time, calls } = createPluginReader({ failsFrom: 2 });
    await read();
    time.now = Date.parse('2026-03-01T10:09:01Z');
    const tokens = [await readToken(read)];
    while (calls() < 2) await turn();
    tokens.push(await readToken(read));
    time.now = Date.parse('2026-03-01T10:10:01Z');

    expect(tokens).toEqual(['token-1', 'token-1']);
    await expect(read()).rejects.toThrow('exit code 1');
  });
});

describe('a proxy for the API server', () => {
  const cluster = { 'insecure-skip-tls-verify': true };

  test("connects to the API server through HTTP_PROXY, with the proxy's credentials", async () => {
    const server = await startMockApiServer();
    const proxy = await startTestHttpProxy(server.port);
    cleanups.push(proxy.close);
    const environment = { HTTP_PROXY: `http://me:pr0xypass@127.0.0.1:${proxy.port}` };
    const kubeconfig = buildTestKubeconfig('http://k8s.example:8080', undefined, cluster);

    const result = await createTestClusterClient({
      kubeconfig,
      findProxy: (url) => findProxyForUrl(url, environment),
    }).read(SERVED_DEPLOYMENT_REF, signal);

    expect(result.kind).toBe('ok');
    expect(proxy.tunnels).toEqual(['k8s.example:8080']);
    expect(proxy.authorizations).toEqual([`Basic ${Buffer.from('me:pr0xypass').toString('base64')}`]);
  });

  test('bypasses the proxy if NO_PROXY lists the API server', async () => {
    const server = await startMockApiServer();
    const environment = { HTTP_PROXY: 'http://127.0.0.1:1', NO_PROXY: '127.0.0.1' };
    const kubeconfig = buildTestKubeconfig(server.origin);

    const result = await createTestClusterClient({
      kubeconfig,
      findProxy: (url) => findProxyForUrl(url, environment),
    }).read(SERVED_DEPLOYMENT_REF, signal);

    expect(result.kind).toBe('ok');
  });

  test("prefers the kubeconfig's `proxy-url` to the proxy from the environment", async () => {
    const server = await startMockApiServer();
    const proxy = await startTestHttpProxy(server.port);
    cleanups.push(proxy.close);
    const kubeconfig = buildTestKubeconfig('http://k8s.example:8080', undefined, {
      ...cluster,
      'proxy-url': proxy.origin,
    });

    const result = await createTestClusterClient({ kubeconfig, findProxy: () => 'http://127.0.0.1:1' }).read(
      SERVED_DEPLOYMENT_REF,
      signal,
    );

    expect(result.kind).toBe('ok');
  });
});
